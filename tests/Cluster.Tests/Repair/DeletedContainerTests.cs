using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Specialized;
using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;
using Baton.Node.Log.Channels;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Store;
using static Baton.Cluster.Tests.Repair.StorageDamage;

namespace Baton.Cluster.Tests.Repair;

public sealed class DeletedContainerTests
{
    private const string Channel = "orders-0";

    private static readonly ClusterPlan Plan = new() { Nodes = 2, Gateways = 1 };

    [Theory]
    [ExtraData(Segments, false, false)]
    [InlineData(Segments, false, true)]
    [ExtraData(Segments, true, false)]
    [ExtraData(Segments, true, true)]
    [InlineData(Snapshots, false, true)]
    [InlineData(Snapshots, true, false)]
    public Task A_deleted_container_is_neither_used_nor_repaired_and_its_undelete_loses_nothing(
        string container, bool isCreatedAgain, bool restarts) => TestCluster.RunAsync(Plan, async cluster =>
    {
        await FillAsync(cluster);
        var client = ClientOf(cluster, container);
        var undelete = cluster.A.Storage.Account.SoftDelete(container);
        if (isCreatedAgain)
        {
            // Azure keeps the name from being used for that long.
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
            await client.CreateAsync();
        }

        await Record.ExceptionAsync(() => WriteSnapshotAsync(cluster));
        foreach (var node in cluster.A.Nodes.Where(_ => restarts))
        {
            node.Kill(TimeSpan.FromSeconds(1));
        }

        await Record.ExceptionAsync(() => cluster.A.Client.AppendOnceAsync("other-0"));
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));

        var advice = $"az storage container restore --account-name batona --auth-mode login --name {container}";
        Assert.DoesNotContain("baton repair", await cluster.ExpectAsync("status", 1, advice), StringComparison.Ordinal);
        await cluster.ExpectAsync("repair --yes", 1, advice);
        if (isCreatedAgain)
        {
            Assert.Empty(cluster.A.Storage.Account.Blobs(container));
            await client.DeleteAsync();
        }

        undelete();
        await cluster.ExpectEventuallyAsync("status");
        await cluster.A.Client.AppendAsync(Channel, "after");
        Assert.Equal("flushed journalled after", await cluster.A.Client.TextsAsync(Channel));
        await cluster.ExpectAsync("repair --dry-run", 0, "No channel needs a repair.");
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(false)]
    [InlineData(true)]
    public Task No_blob_of_a_deleted_container_counts_as_missing(bool isCreatedAgain) => TestCluster.RunAsync(Plan, async cluster =>
    {
        await FillAsync(cluster);
        var store = cluster.A.Nodes[0].Service<WalStore>();
        var (blobs, blob) = (store.Wal.Storage.Segments, new WalSegment(1, 1).BlobName(Channel));
        cluster.A.Storage.Account.SoftDelete(Segments);
        await (isCreatedAgain ? ClientOf(cluster, Segments).CreateAsync() : Task.CompletedTask);

        Func<Task>[] calls =
        [
            () => blobs.ReadAsync(blob, 0, new byte[1], default),
            () => blobs.AppendAsync(blob, 0, new byte[1], default),
            () => blobs.SealAsync(blob, default),
            () => blobs.IsOpenAsync(blob, default),
            () => blobs.DeleteAsync(blob, default),
            () => store.DiscardAsync(_ => Task.FromResult<IReadOnlySet<string>>(new HashSet<string>()), TimeSpan.Zero, default),
        ];
        foreach (var call in calls)
        {
            Assert.Contains("Container 'wal'", (await Assert.ThrowsAsync<WalFaultedException>(call)).Message, StringComparison.Ordinal);
        }
    });

    [Fact]
    public Task A_new_container_that_the_operator_marks_is_repaired() => TestCluster.RunAsync(Plan, async cluster =>
    {
        await FillAsync(cluster);
        cluster.A.Storage.Account.SoftDelete(Segments);
        await ClientOf(cluster, Segments).CreateAsync();
        await ClientOf(cluster, Segments).GetAppendBlobClient(LogContainer.Marker).CreateAsync();

        await cluster.ExpectAsync("repair --yes");

        await cluster.A.Client.AppendAsync(Channel, "after");
        Assert.EndsWith("after", await cluster.A.Client.TextsAsync(Channel), StringComparison.Ordinal);
    });

    [Fact]
    public Task An_empty_container_is_used_while_all_records_are_in_a_table_journal() =>
        TestCluster.RunAsync(Plan with { Settings = ["Wal:LowLatency=true"] }, async cluster =>
        {
            // As an earlier release leaves it.
            var start = cluster.A.LoseUntilReleased();
            var blobs = cluster.A.Storage.Account.Blobs(Segments);
            blobs.Remove(LogContainer.Marker);
            Assert.Empty(blobs);
            start();

            await cluster.ExpectEventuallyAsync("topics create orders");
            await cluster.ExpectEventuallyAsync("status");
        });

    private static async Task FillAsync(TestCluster cluster)
    {
        await cluster.A.Client.RunAsync(new CreateTopic("orders", 1, 1), new CreateTopic("other", 1, 1));
        await cluster.A.Client.AppendAsync(Channel, "flushed");
        await WriteSnapshotAsync(cluster);
        await cluster.FlushJournalsAsync();
        await cluster.A.Client.AppendAsync(Channel, "journalled");
    }

    private static Task<long?> WriteSnapshotAsync(TestCluster cluster) =>
        cluster.A.Nodes.Single(node => node.Leads(Channel)).Service<ChannelTable>().Led(Channel).Snapshots.WriteAsync(default);

    private static BlobContainerClient ClientOf(TestCluster cluster, string container)
    {
        var options = new BlobClientOptions();
        StorageService.Connect(options, cluster.Test, cluster.Accounts);
        return new BlobContainerClient(cluster.A.Storage.ConnectionString, container, options);
    }
}
