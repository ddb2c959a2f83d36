using Azure;
using Azure.Data.Tables;
using Azure.Storage.Blobs.Models;
using Azure.Storage.Blobs.Specialized;
using static Baton.Storage.Tests.Accounts.AccountContractTests;

namespace Baton.Storage.Tests.Accounts;

/// <summary>What only the model has: its clock, its refusal of the unknown, and Azure's documented rules that Azurite lacks.</summary>
public sealed class ModelAccountTests
{
    private readonly TimeProvider _time = TestMachine.Time;
    private readonly ModelAccount _account;
    private readonly BatonStorage _storage;

    public ModelAccountTests()
    {
        _account = new ModelAccount("model", _time);
        _storage = Open(_account);
    }

    [Fact]
    public async Task Times_come_from_the_clock_and_ETags_from_the_order_of_writes()
    {
        await TestMachine.AdvanceAsync(TimeSpan.FromDays(3));
        var etags = new List<(ETag, ETag)>();
        foreach (var storage in new[] { _storage, Open(new ModelAccount("other", _time)) })
        {
            var table = await NewTableAsync(storage);
            await table.AddEntityAsync(new TableEntity("p", "a"));
            var row = await table.GetEntityAsync<TableEntity>("p", "a");
            BlobProperties blob = await (await NewBlobAsync(storage)).GetPropertiesAsync();

            DateTimeOffset?[] times = [row.Value.Timestamp, row.GetRawResponse().Headers.Date, blob.LastModified];
            Every.Item(times, time => Assert.Equal(_time.GetUtcNow(), time));
            etags.Add((row.Value.ETag, blob.ETag));
        }

        Assert.Equal(etags[0], etags[1]);
    }

    [Fact]
    public async Task What_is_not_modelled_is_refused_and_never_ignored()
    {
        var blob = await NewBlobAsync(_storage);
        var table = await NewTableAsync(_storage);

        await RefusedAsync(501, "NotImplemented", () => blob.CreateSnapshotAsync());
        await RefusedAsync(501, "NotImplemented", () => blob.DeleteAsync(conditions: new() { IfUnmodifiedSince = _time.GetUtcNow() }));
        await RefusedAsync(501, "NotImplemented", async () => await _storage.Tables.QueryAsync().ToListAsync());
        await RefusedAsync(400, "InvalidInput", async () => await table.QueryAsync<TableEntity>("RowKey eq 'a").ToListAsync());
    }

    [Fact]
    public void An_address_in_which_the_SDK_would_take_the_account_for_a_container_is_refused() =>
        Assert.Throws<ArgumentException>(() => _account.ConnectionString(new("http://storage.invalid"), new("http://storage.invalid")));

    [Fact, Tier(Tier.Gate)]
    public async Task An_empty_blob_has_no_range_and_a_full_one_takes_no_block()
    {
        var blob = await NewBlobAsync(_storage);
        await RefusedAsync(416, "InvalidRange", () => blob.DownloadStreamingAsync(new BlobDownloadOptions { Range = new HttpRange(0, 1) }));

        using var append = new HttpRequestMessage(HttpMethod.Put, $"{blob.Uri}?comp=appendblock");
        for (var i = 0; i < 50_000; i++)
        {
            using var response = _account.Serve(append, new byte[1]);
            response.EnsureSuccessStatusCode();
        }

        await RefusedAsync(409, "BlockCountExceedsLimit", () => blob.AppendBlockAsync(new MemoryStream([1])));
    }

    [Fact]
    public async Task An_entity_has_at_most_1_MiB_and_a_transaction_4_MiB_in_one_partition()
    {
        var table = await NewTableAsync(_storage);
        await table.AddEntityAsync(Large("a", 15));

        await RefusedAsync(400, "EntityTooLarge", () => table.AddEntityAsync(Large("b", 16)));
        await RefusedAsync(413, "RequestBodyTooLarge", () => AddAsync(Large("b", 15), Large("c", 15), Large("d", 15), Large("e", 15)));
        await RefusedAsync(400, "CommandsInBatchActOnDifferentPartitions", () => AddAsync(new("p", "b"), new("q", "b")));

        Task AddAsync(params TableEntity[] rows) =>
            table.SubmitTransactionAsync(rows.Select(row => new TableTransactionAction(TableTransactionActionType.Add, row)));

        static TableEntity Large(string key, int properties) =>
            new(Enumerable.Range(0, properties).ToDictionary(i => $"P{i}", object (_) => new byte[65_536]))
            {
                PartitionKey = "p",
                RowKey = key,
            };
    }

    private static async Task<TableClient> NewTableAsync(BatonStorage storage)
    {
        await storage.Tables.CreateTableAsync("Rows");
        return storage.Tables.GetTableClient("Rows");
    }

    private static async Task<AppendBlobClient> NewBlobAsync(BatonStorage storage)
    {
        var blob = (await storage.Blobs.CreateBlobContainerAsync("logs")).Value.GetAppendBlobClient("a");
        await blob.CreateAsync();
        return blob;
    }
}
