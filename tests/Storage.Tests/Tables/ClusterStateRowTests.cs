using System.Text.Json;
using Azure;
using Azure.Data.Tables;
using Baton.Core.Cluster;
using Baton.Core.Runtime.Json;
using Baton.Storage.Cluster;
using Baton.Storage.Tables;

namespace Baton.Storage.Tests.Tables;

public sealed class ClusterStateRowTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    private static readonly StoredClusterState None = new(ClusterState.Empty("a"), default);

    [Fact]
    public async Task A_caller_that_knows_the_topic_names_neither_decodes_nor_writes_them()
    {
        var table = await fixture.NewTableAsync();
        await WriteAsync(table, None, State(1, "Orders"));
        var known = await ReadAsync(table);
        var unreadable = new TableEntity(ClusterStateRow.Partition, "a") { ["NamesEncoding"] = "untouched" };
        await table.UpdateEntityAsync(unreadable, ETag.All, TableUpdateMode.Merge);

        var read = await ReadAsync(table, known);
        var written = await WriteAsync(table, read, read.State with { Version = 2 });

        Assert.Equal("untouched", (await RowAsync(table)).GetString("NamesEncoding"));
        Assert.Same(written, await ReadAsync(table, written));
        Assert.Equal(2, (await ReadAsync(table, known)).State.Version);
        Assert.Equal(412, (await Assert.ThrowsAsync<RequestFailedException>(() => WriteAsync(table, read, written.State))).Status);
    }

    [Fact]
    public async Task Whatever_a_reader_knew_it_gets_the_stored_names()
    {
        var table = await fixture.NewTableAsync();
        List<StoredClusterState> known = [None];
        ClusterState[] states = [State(1, "Orders"), State(2, "Orders"), State(3, "Payments"), State(4, null), State(5, "Orders")];
        foreach (var state in states)
        {
            known.Add(await WriteAsync(table, known[^1], state));

            var reads = await Task.WhenAll(known.Select(earlier => ReadAsync(table, earlier)));
            Every.Item(reads, read => Assert.Equal(state.TopicNames, read.State.TopicNames));
            Assert.Null(LargeValue.Read<ClusterState>(await RowAsync(table))!.TopicNames);
        }
    }

    [Fact]
    public async Task Names_that_were_stored_inside_the_state_are_read_and_move_to_their_columns()
    {
        var table = await fixture.NewTableAsync();
        var row = new TableEntity(ClusterStateRow.Partition, "a") { [ClusterStateRow.VersionColumn] = 1L };
        LargeValue.WriteUtf8(row, JsonSerializer.SerializeToUtf8Bytes(State(1, "Orders"), BatonJson.Options));
        await table.AddEntityAsync(row);

        var read = await ReadAsync(table);
        await WriteAsync(table, read, read.State with { Version = 2 });

        Assert.Equal("Orders", (await ReadAsync(table)).State.TopicNames!["hashed"]);
        Assert.Null(LargeValue.Read<ClusterState>(await RowAsync(table))!.TopicNames);
    }

    private static ClusterState State(long version, string? topic) => None.State with
    {
        Version = version,
        Nodes = new Dictionary<string, NodeState>(StringComparer.Ordinal) { ["n"] = new(new("http://n.test"), 1) },
        TopicNames = topic is null ? null : new Dictionary<string, string>(StringComparer.Ordinal) { ["hashed"] = topic },
    };

    private static Task<StoredClusterState> ReadAsync(TableClient table, StoredClusterState? known = null) =>
        ClusterStateRow.ReadAsync(table, "a", known, default);

    private static Task<StoredClusterState> WriteAsync(TableClient table, StoredClusterState read, ClusterState next) =>
        ClusterStateRow.WriteAsync(table, "a", read, next, default);

    private static async Task<TableEntity> RowAsync(TableClient table) =>
        await table.GetEntityAsync<TableEntity>(ClusterStateRow.Partition, "a");
}
