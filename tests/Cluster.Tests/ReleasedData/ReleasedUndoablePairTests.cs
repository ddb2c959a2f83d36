using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Restore;
using Baton.ReleasedData;

namespace Baton.Cluster.Tests.ReleasedData;

/// <summary>Work continues on the pair of 06424340, whose primary is a. tests/ReleasedData/README.md has the data.</summary>
public sealed class ReleasedUndoablePairTests
{
    private static readonly Release Data = new("06424340", PortOfA: 21_443, PortOfB: 21_445) { Settings = Release.KeepsRestoreWindow };
    private static readonly string[] Outputs = ["ledger-0", "payments-0", "payments-1"];

    [Fact]
    public Task The_running_restore_ends_and_the_secondary_undoes_the_finished_one() => Data.RunAsync(async clusters =>
    {
        await clusters.UntilRestoredAsync();

        await AssertRecordsAsync(clusters, clusters.A, "earlier", Enumerable.Range(0, 33).Select(index => $"events-{index}"));
        await AssertRecordsAsync(clusters, clusters.A, "earlier", Outputs);
        Assert.Equal(1, await clusters.A.CommittedAsync("billing", "requests-0"));

        await clusters.Pair.SwitchOverAsync();
        await clusters.B.OperateAsync(HttpMethod.Post, $"api/restores/{clusters.Fact<string>("finished restore")}/undo");

        await AssertRecordsAsync(clusters, clusters.B, "replaced", Outputs);
        Assert.Equal(2, await clusters.B.CommittedAsync("billing", "requests-0"));
    });

    [Fact]
    public Task The_finished_undo_is_listed_and_can_be_undone() => Data.RunAsync(async clusters =>
    {
        var id = clusters.Fact<string>("finished undo");
        await clusters.AssertRecordsAsync(clusters.A, clusters.A, "customers-0");
        var restores = (await clusters.A.GetAsync<RestoreList>("api/restores")).Restores;
        Assert.Equal(RestoreState.Done, Assert.Single(restores, restore => restore.Id == id).State);

        await clusters.A.OperateAsync(HttpMethod.Post, $"api/restores/{id}/undo");

        await AssertRecordsAsync(clusters, clusters.A, "earlier", ["customers-0"]);
    });

    [Fact]
    public Task An_emptied_partition_goes_on_and_a_commit_outlasts_the_pending_offset_before_it() => Data.RunAsync(async clusters =>
    {
        Assert.Empty(await clusters.A.ConsumeAsync("emptied-0"));
        var offset = await clusters.A.ProduceAsync("emptied-0");
        Assert.InRange(offset, 6, long.MaxValue);
        Assert.Equal(offset, Assert.Single(await clusters.A.ConsumeAsync("emptied-0")).Offset);

        await clusters.A.TransactAsync("clerk", "invoices", 0);
        Assert.Equal(2, await clusters.A.CommittedAsync("shipping", "invoices-0"));
    });

    private static async Task AssertRecordsAsync(
        ReleasedClusters clusters, RegionClient region, string when, IEnumerable<string> partitions)
    {
        foreach (var partition in partitions)
        {
            Assert.Equal(clusters.Fact<List<KafkaRecord>>($"{when} records of {partition}"), await region.ConsumeAsync(partition));
        }
    }
}
