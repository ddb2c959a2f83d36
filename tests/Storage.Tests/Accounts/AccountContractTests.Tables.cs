using Azure;
using Azure.Data.Tables;
using static Azure.Data.Tables.TableTransactionActionType;

namespace Baton.Storage.Tests.Accounts;

public sealed partial class AccountContractTests
{
    private static readonly DateTimeOffset Noon = new(2026, 1, 2, 12, 0, 0, TimeSpan.Zero);

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_table_is_created_once_and_its_rows_go_with_it(string kind)
    {
        var table = await NewTableAsync(kind);
        await table.AddEntityAsync(Row("a"));
        await table.CreateIfNotExistsAsync();
        await RefusedAsync(409, "TableAlreadyExists", () => table.CreateAsync());
        Assert.Equal("a", await KeysAsync(table));

        await table.DeleteAsync();

        await RefusedAsync(404, "TableNotFound", () => table.GetEntityIfExistsAsync<TableEntity>("p", "a"));
        await RefusedAsync(404, "TableNotFound", () => table.AddEntityAsync(Row("a")));
        await RefusedAsync(404, "TableNotFound", () => KeysAsync(table));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Every_type_is_read_as_it_was_written(string kind)
    {
        var table = await NewTableAsync(kind);
        var row = new TableEntity("it's p", "é (1), 'x' + 50%")
        {
            ["Text"] = "\"é\"\n😀",
            ["Empty"] = "",
            ["Flag"] = true,
            ["Small"] = int.MinValue,
            ["Large"] = long.MaxValue,
            ["Whole"] = 2.0,
            ["Fraction"] = 0.1,
            ["Id"] = Guid.NewGuid(),
            ["At"] = Noon.AddTicks(1_234_567),
            ["Bytes"] = new byte[] { 0, 255, 62 },
        };
        var written = await table.AddEntityAsync(new TableEntity(new Dictionary<string, object?>(row) { ["Nothing"] = null }));

        TableEntity read = await table.GetEntityAsync<TableEntity>(row.PartitionKey, row.RowKey);

        Every.Item(row, property => Assert.Equal(property.Value, read[property.Key]));
        Assert.False(read.ContainsKey("Nothing"));
        Assert.Equal(written.Headers.ETag, read.ETag);
        Assert.InRange(read.Timestamp!.Value, TestMachine.Time.GetUtcNow().AddMinutes(-10), TestMachine.Time.GetUtcNow().AddMinutes(10));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_merge_keeps_the_other_properties_and_a_replacement_drops_them(string kind)
    {
        var table = await NewTableAsync(kind);
        await table.UpsertEntityAsync(Row("a", "A", 1), TableUpdateMode.Merge);
        await table.UpsertEntityAsync(Row("a", "B", 2L), TableUpdateMode.Merge);
        await table.UpdateEntityAsync(Row("a", "A", 3), ETag.All, TableUpdateMode.Merge);
        Assert.Equal((3, 2L), await ReadAsync());

        await table.UpdateEntityAsync(Row("a", "A", 4), ETag.All, TableUpdateMode.Replace);
        Assert.Equal((4, null), await ReadAsync());

        await table.UpsertEntityAsync(Row("a", "B", 5L), TableUpdateMode.Replace);
        Assert.Equal((null, 5L), await ReadAsync());

        async Task<(int?, long?)> ReadAsync()
        {
            TableEntity row = await table.GetEntityAsync<TableEntity>("p", "a");
            return (row.GetInt32("A"), row.GetInt64("B"));
        }
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_conditional_write_needs_the_row_and_its_latest_ETag(string kind)
    {
        var table = await NewTableAsync(kind);
        var first = (await table.AddEntityAsync(Row("a"))).Headers.ETag!.Value;
        var second = (await table.UpdateEntityAsync(Row("a"), first, TableUpdateMode.Replace)).Headers.ETag!.Value;

        await RefusedAsync(409, "EntityAlreadyExists", () => table.AddEntityAsync(Row("a")));
        await RefusedAsync(412, "UpdateConditionNotSatisfied", () => table.UpdateEntityAsync(Row("a"), first, TableUpdateMode.Replace));
        await RefusedAsync(412, "UpdateConditionNotSatisfied", () => table.UpdateEntityAsync(Row("a"), first, TableUpdateMode.Merge));
        await RefusedAsync(412, "UpdateConditionNotSatisfied", () => table.DeleteEntityAsync("p", "a", first));
        Assert.Equal(204, (await table.DeleteEntityAsync("p", "a", second)).Status);

        Assert.Equal(404, (await table.DeleteEntityAsync("p", "a", second)).Status);
        await RefusedAsync(404, "ResourceNotFound", () => table.GetEntityAsync<TableEntity>("p", "a"));
        await RefusedAsync(404, "ResourceNotFound", () => table.UpdateEntityAsync(Row("a"), second, TableUpdateMode.Replace));
        await RefusedAsync(404, "ResourceNotFound", () => table.UpdateEntityAsync(Row("a"), ETag.All, TableUpdateMode.Merge));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_filter_compares_keys_and_properties(string kind)
    {
        var table = await NewTableAsync(kind);
        await table.AddEntityAsync(new TableEntity("q", "a") { ["Done"] = true, ["Count"] = 10 });
        await table.AddEntityAsync(new TableEntity("p", "c") { ["Owner"] = "", ["At"] = Noon, ["Term"] = 2L, ["Count"] = 9 });
        await table.AddEntityAsync(new TableEntity("p", "b") { ["Owner"] = "it's (or) me", ["At"] = Noon.AddDays(1), ["Term"] = 3L });
        await table.AddEntityAsync(new TableEntity("o", "d") { ["Done"] = false });

        (string Filter, string Keys)[] cases =
        [
            ("", "d b c a"),
            ("PartitionKey eq 'p'", "b c"),
            ("PartitionKey ne 'p'", "d a"),
            ("PartitionKey eq 'p' and RowKey gt 'b'", "c"),
            ("PartitionKey eq 'p' and RowKey ge 'b' and RowKey lt 'c'", "b"),
            ("PartitionKey ge 'o' and PartitionKey le 'q' and RowKey le 'b'", "b a"),
            ("PartitionKey gt 'o' and RowKey ge 'c'", "c"),
            ("RowKey eq 'a' or RowKey eq 'b' and PartitionKey eq 'p'", "b a"),
            ("(RowKey eq 'a' or RowKey eq 'b') and PartitionKey eq 'p'", "b"),
            ("not (PartitionKey eq 'p')", "d a"),
            ("Owner eq 'it''s (or) me'", "b"),
            ("Owner ne ''", "b"),
            ("Done eq true", "a"),
            ("Count gt 9", "a"),
            ("Term ge 3L", "b"),
            (TableClient.CreateQueryFilter($"At lt {Noon.AddHours(1)}"), "c"),
            (TableClient.CreateQueryFilter($"Timestamp lt {Noon.AddYears(-20)}"), ""),
        ];
        foreach (var (filter, keys) in cases)
        {
            Assert.Equal((filter, keys), (filter, await KeysAsync(table, filter)));
        }
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_query_comes_in_pages_with_the_selected_properties(string kind)
    {
        var table = await NewTableAsync(kind);
        foreach (var key in new[] { "b", "B", "a é", "~", "10" })
        {
            await table.AddEntityAsync(new TableEntity("p", key) { ["Wanted"] = 1L, ["Other"] = 2 });
        }

        var pages = await table.QueryAsync<TableEntity>("PartitionKey eq 'p'", 2, ["RowKey", "Wanted", "Absent"]).AsPages().ToListAsync();
        TableEntity one = await table.GetEntityAsync<TableEntity>("p", "b", ["Wanted"]);

        Assert.Equal(["10,B", "a é,b", "~"], pages.Select(page => string.Join(',', page.Values.Select(row => row.RowKey))));
        Every.Item(pages.SelectMany(page => page.Values).Append(one), row =>
        {
            Assert.Equal((1L, null, null), (row.GetInt64("Wanted"), row.GetInt32("Other"), row.GetString("Absent")));
            Assert.NotEmpty(row.ETag.ToString());
        });
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_transaction_makes_all_its_changes_and_returns_their_ETags(string kind)
    {
        var table = await NewTableAsync(kind);
        await table.SubmitTransactionAsync([new(Add, Row("a", "A", 1)), new(Add, Row("b", "A", 1)), new(Add, Row("c", "A", 1))]);
        TableEntity a = await table.GetEntityAsync<TableEntity>("p", "a");

        var responses = await table.SubmitTransactionAsync(
        [
            new(UpdateReplace, Row("a", "B", 2), a.ETag),
            new(UpdateMerge, Row("b", "B", 2), ETag.All),
            new(UpsertReplace, Row("d e", "B", 2)),
            new(Delete, Row("c"), ETag.All),
        ]);

        var rows = await table.QueryAsync<TableEntity>().ToListAsync();
        Assert.Equal(["a::2", "b:1:2", "d e::2"], rows.Select(row => $"{row.RowKey}:{row.GetInt32("A")}:{row.GetInt32("B")}"));
        Assert.Equal(rows.Select(row => row.ETag), responses.Value.Take(3).Select(response => response.Headers.ETag!.Value));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_transaction_that_fails_changes_nothing_and_names_the_operation(string kind)
    {
        var table = await NewTableAsync(kind);
        var old = (await table.AddEntityAsync(Row("a"))).Headers.ETag!.Value;
        await table.UpsertEntityAsync(Row("a"));

        (TableTransactionAction Action, int Status, string Code)[] cases =
        [
            (new(Add, Row("a")), 409, "EntityAlreadyExists"),
            (new(UpdateReplace, Row("a"), old), 412, "UpdateConditionNotSatisfied"),
            (new(UpdateMerge, Row("z"), ETag.All), 404, "ResourceNotFound"),
            (new(Delete, Row("z"), ETag.All), 404, "ResourceNotFound"),
            (new(UpsertReplace, Row("b")), 400, "InvalidDuplicateRow"),
        ];
        foreach (var (action, status, code) in cases)
        {
            var failure = await RefusedAsync(status, code, () => table.SubmitTransactionAsync([new(Add, Row("b")), action]));
            Assert.Equal(1, Assert.IsType<TableTransactionFailedException>(failure).FailedTransactionActionIndex);
            Assert.Equal("a", await KeysAsync(table));
        }
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_transaction_has_at_most_a_hundred_operations(string kind)
    {
        var table = await NewTableAsync(kind);
        var actions = Enumerable.Range(0, 101).Select(i => new TableTransactionAction(Add, Row($"r{i}"))).ToList();

        // The SDK cannot parse Azurite's refusal.
        await Assert.ThrowsAnyAsync<Exception>(() => table.SubmitTransactionAsync(actions));

        Assert.Equal("", await KeysAsync(table));
        Assert.Equal(100, (await table.SubmitTransactionAsync(actions[..100])).Value.Count);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_property_has_at_most_64_KiB_and_a_key_has_no_slash(string kind)
    {
        var table = await NewTableAsync(kind);
        await table.AddEntityAsync(new TableEntity("p", "a") { ["Text"] = new string('x', 32_768), ["Bytes"] = new byte[65_536] });

        await RefusedAsync(400, "PropertyValueTooLarge", () => table.AddEntityAsync(Row("b", "Text", new string('x', 32_769))));
        await RefusedAsync(400, "PropertyValueTooLarge", () => table.AddEntityAsync(Row("b", "Bytes", new byte[65_537])));
        Assert.Equal(400, (await Assert.ThrowsAsync<RequestFailedException>(() => table.AddEntityAsync(Row("a/b")))).Status);
    }

    private static TableEntity Row(string key, string property = "Value", object? value = null) =>
        new("p", key) { [property] = value ?? 0 };

    private static async Task<string> KeysAsync(TableClient table, string filter = "") =>
        string.Join(' ', await table.QueryAsync<TableEntity>(filter.Length == 0 ? null : filter).Select(row => row.RowKey).ToListAsync());
}
