using System.Text.Json;
using Baton.Core.Cluster.Operations;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Promotion;
using Baton.DevHost.Chaos.Rounds;
using Baton.DevHost.Clusters;
using Baton.DevHost.FunctionsHost;
using Baton.DevHost.FunctionsHost.Http;

namespace Baton.DevHost.Tests.EndToEnd;

/// <summary>
/// The control plane dies by SIGKILL after an activity of a promotion, is started again, and the promotion is found finished, each step
/// done once. With it dies the node that leads one of the channels.
/// </summary>
[Collection(PromotableClusterGroup.Name)]
public sealed class KilledControlPlaneTests(SharedPromotableCluster shared)
{
    /// <summary>
    /// After every function that a promotion calls, whose answer is then lost. Each call inside them, in process: <c>Functions.Tests</c>.
    /// </summary>
    private static readonly CrashPoint[] Steps =
    [
        new("PromoteChannels", After: true, 1),
        new("CompletePromotion", After: true, 1),
        new("ForcedPromotion", After: true, 1),
    ];

    /// <summary>Where the control plane dies after one of these, a leader dies too: of the one channel and the other in turn.</summary>
    private static readonly string[] Activities = ["PromoteChannels", "CompletePromotion"];

    [Fact, Tier(Tier.Nightly)]
    public Task A_control_plane_and_a_node_killed_at_the_first_step_of_a_promotion_end_as_if_nothing_had_died() =>
        KillAtAsync(Steps[..1]);

    [Fact, Tier(Tier.Nightly)]
    public Task A_control_plane_killed_at_any_later_step_of_a_promotion_ends_as_if_nothing_had_died() => KillAtAsync(Steps[1..]);

    // One cluster goes through all of it: after each promotion a normal update makes it a secondary again, and the control plane
    // that took over is told where to die next.
    private async Task KillAtAsync(CrashPoint[] steps)
    {
        var b = shared.Cluster;
        var promotions = 0;
        var before = await b.ForcedRecordsAsync(b.Cluster.Channels[0]);
        foreach (var crashAt in steps)
        {
            await b.BecomeSecondaryAsync();
            var half = await b.LeaveHalfDoneAsync();
            var operationId = await OperationIdAsync(b);
            await NothingRunsAsync(b);
            await b.Cluster.CrashControlPlaneAsync(crashAt, CancellationToken.None);

            var leader = await LeaderAsync(b, b.Cluster.Channels[promotions % b.Cluster.Channels.Count]);
            await using var watch = OperationWatch.Start(b.Client, operationId, CancellationToken.None);
            await AskAsync(b);
            await b.Cluster.WaitForControlPlaneExitAsync(CancellationToken.None).WaitAsync(PromotableCluster.Patience);
            var died = DateTimeOffset.UtcNow;
            var nodeDies = crashAt is { After: true, Nth: 1 } && Activities.Contains(crashAt.Function, StringComparer.Ordinal);
            if (nodeDies)
            {
                await b.Cluster.KillNodeAsync(leader);
            }

            await b.Cluster.StartControlPlaneAsync(null, CancellationToken.None);
            var operation = await EndedAsync(b, operationId);

            Assert.True(operation.Status == OperationStatus.Succeeded, $"{crashAt}: {operation.Status} {operation.Error?.Detail}");
            Assert.True(operation.StartedAt < died, $"{crashAt}: the promotion had not begun when the control plane died");
            Assert.Equal(["FenceIn", "Append", "Persist", "Supplement", "Report"], operation.Steps.Select(s => s.Name));

            // Whoever looked meanwhile saw it running, then succeeded, and nothing else.
            Assert.Equal(OperationStatus.Succeeded, (await watch.Ended.WaitAsync(PromotableCluster.Patience)).Status);
            Assert.Empty(watch.Findings);
            await b.Client.WaitUntilServingAsync(b.Cluster.Channels, PromotableCluster.Patience, CancellationToken.None);
            await b.AssertPromotedAsync(half);
            promotions++;
            foreach (var channel in b.Cluster.Channels)
            {
                Assert.Equal((crashAt, before + promotions), (crashAt, await b.ForcedRecordsAsync(channel)));
            }

            if (nodeDies)
            {
                await b.Cluster.StartNodeAsync(leader, CancellationToken.None);
            }
        }
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task A_worker_killed_inside_an_orchestrator_turn_does_not_stop_the_promotion()
    {
        var b = shared.Cluster;
        var before = await b.ForcedRecordsAsync(b.Cluster.Channels[0]);
        await b.BecomeSecondaryAsync();
        var half = await b.LeaveHalfDoneAsync();
        var operationId = await OperationIdAsync(b);
        await b.Cluster.KillControlPlaneAsync();
        await b.Cluster.StartControlPlaneAsync(
            new CrashPoint("ForcedPromotion", After: false, 2, CrashScope.Handler), CancellationToken.None);

        await AskAsync(b);
        var operation = await EndedAsync(b, operationId);

        Assert.True(operation.Status == OperationStatus.Succeeded, $"{operation.Status} {operation.Error?.Detail}");
        await b.AssertPromotedAsync(half);
        foreach (var channel in b.Cluster.Channels)
        {
            Assert.Equal(before + 1, await b.ForcedRecordsAsync(channel));
        }
    }

    private static async Task<int> LeaderAsync(PromotableCluster b, string channel)
    {
        var leader = (await b.Client.RouteAsync(CancellationToken.None)).Channels[channel].NodeId;
        return Enumerable.Range(0, SharedPromotableCluster.Nodes).Single(i => b.Cluster.NodeId(i) == leader);
    }

    private static async Task<string> OperationIdAsync(PromotableCluster b)
    {
        var view = await b.Client.ReplicateConfigurationAsync(CancellationToken.None);
        return PromotionOperationId.For(b.ForceUpdate.Configuration!, new ReplicateConfigurationMeta(view.Configuration, view.Version, false, null));
    }

    // The answer may be lost with the control plane: what counts is what is found afterwards.
    private static async Task AskAsync(PromotableCluster b)
    {
        try
        {
            await b.Client.UpdateReplicateConfigurationAsync(b.ForceUpdate with { WaitMs = 0 }, CancellationToken.None);
        }
        catch (HttpRequestException)
        {
            // Killed while it answered.
        }
    }

    // The operation before may have ended and the last turn of its instance not yet: that turn must not be counted.
    private static Task NothingRunsAsync(PromotableCluster b) => ClusterClient.UntilAsync(
        "no instance runs",
        async () => (await b.Client.ControlPlaneAsync<JsonElement[]>(
            HttpMethod.Get, ManagementApi.BasePath[1..] + "/instances?runtimeStatus=Pending,Running", null, b.Cluster.Secrets.SystemKey, CancellationToken.None)).Value.Length == 0,
        PromotableCluster.Patience,
        CancellationToken.None);

    private static async Task<Operation> EndedAsync(PromotableCluster b, string operationId)
    {
        Operation? found = null;
        await ClusterClient.UntilAsync(
            $"operation {operationId} has ended",
            async () => (found = (await b.Client.OperationAsync(operationId, CancellationToken.None)).Body) is { Status: not OperationStatus.Running },
            PromotableCluster.Patience,
            CancellationToken.None);
        return found!;
    }
}
