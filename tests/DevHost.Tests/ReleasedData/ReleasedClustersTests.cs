using Baton.Core.Cluster;
using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Runtime.Errors;
using Baton.DevHost.Clusters;
using Baton.DevHost.Tests.EndToEnd;

namespace Baton.DevHost.Tests.ReleasedData;

/// <summary>
/// What was running at b6cc148 goes on with its own task hub and replica folders, which the tests in virtual time lack.
/// tests/ReleasedData/README.md describes the data. The tests share the clusters.
/// </summary>
[Tier(Tier.Nightly)]
public sealed class ReleasedClustersTests(ReleasedClusters fixture) : IClassFixture<ReleasedClusters>
{
    private static readonly TimeSpan Patience = OneCluster.Patience;

    // The files under Replicas:Folder, table Recovery.
    [Fact]
    public async Task Replicas_come_in_sync_beside_the_files_of_the_release()
    {
        await UntilAsync(
            "every copy is in sync",
            async () => (await fixture.A.Client.TopologyAsync(CancellationToken.None)).PChannels.All(
                c => c.Replicas is [{ State: ReplicaProgress.InSync, Following: FollowState.Following }]));

        Assert.True(await fixture.AnyReplicaHoldsAsync("a-ch0", 27));
    }

    // Table Operations. Whether the engine still has their instances does not matter: a lost attempt is followed by another.
    [Fact]
    public async Task A_move_and_a_rebalance_that_were_under_way_end_however_long_everything_was_down()
    {
        Assert.Equal(["move", "rebalance"], fixture.Manifest.UnderWay.Select(id => id.Split('-')[0]));
        foreach (var id in fixture.Manifest.UnderWay)
        {
            var operation = await EndedAsync(id);

            // Nodes that have not joined again when something is asked of them are failed over, and a failover wins over a move.
            var overtaken = operation is { Kind: "move", Error.Code: nameof(ApiErrorCode.Conflict) };
            Assert.True(operation.Status == OperationStatus.Succeeded || overtaken, $"{id}: {operation.Error?.Detail}");
        }

        var again = (await fixture.A.Client.MoveAsync("a-ch1", fixture.A.NodeId(1), CancellationToken.None)).Value;
        Assert.Equal(OperationStatus.Succeeded, (await EndedAsync(again.OperationId)).Status);
    }

    // Table BroadcastTasks.
    [Fact]
    public async Task A_broadcast_that_was_half_delivered_is_completed_once_on_every_channel_and_on_the_secondary()
    {
        var id = (long)fixture.Manifest.Facts["half-delivered broadcast"];
        (LocalCluster Cluster, string Channel)[] channels =
            [(fixture.A, "a-ch0"), (fixture.A, "a-ch1"), (fixture.B, "b-ch0"), (fixture.B, "b-ch1")];
        foreach (var (cluster, channel) in channels)
        {
            async Task<int> CopiesAsync() => (await ReadAsync(cluster, channel)).Messages.Count(m => m.BroadcastId == id);
            await UntilAsync($"{channel} has the broadcast", async () => await CopiesAsync() > 0);
            Assert.Equal((channel, 1), (channel, await CopiesAsync()));
        }

        await UntilAsync(
            "nothing of it is pending",
            async () => (await fixture.A.Client.BroadcastAsync(id, CancellationToken.None)).Value.State == BroadcastState.Tombstone);
    }

    private static Task UntilAsync(string what, Func<Task<bool>> holds) =>
        ClusterClient.UntilAsync(what, holds, Patience, CancellationToken.None);

    // From the first message that there still is.
    private static async Task<ReadResponse> ReadAsync(LocalCluster cluster, string channel, long from = 1)
    {
        var path = $"messages?from={from}&max=1000";
        var read = await cluster.Client.LeaderAsync<ReadResponse>(HttpMethod.Get, channel, path, null, false, CancellationToken.None);
        return read is { Status: 416, Problem.FirstAvailable: { } first } ? await ReadAsync(cluster, channel, first) : read.Value;
    }

    private Task<Operation> EndedAsync(string id) => fixture.A.Client.OperationEndedAsync(id, Patience, CancellationToken.None);
}
