using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Functions;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Recovery;

namespace Baton.Cluster.Tests.Recovery;

/// <summary>For a test that decides when the control plane sweeps, so that no session begins unless the test wants it.</summary>
internal static class Sweeps
{
    /// <summary>Loses every message of the routine queue. The timer still sweeps every five minutes.</summary>
    public static void LoseSweepRequests(this Region region) => region.Queues.Triggers[QueueNames.Routine] = _ => Task.FromResult(true);

    /// <summary>One sweep of operations and recoveries.</summary>
    public static Task SweepAsync(this Region region) => region.ControlPlane.Service<Sweep>().RunAsync(region.Engine, default);

    /// <summary>Sweeps until every replica is in sync, in table <c>Recovery</c> and in the cluster state, and no operation runs.</summary>
    public static Task SweepUntilInSyncAsync(this TestCluster cluster) => cluster.EventuallyAsync(
        "every replica is in sync",
        async () =>
        {
            await cluster.A.SweepAsync();
            var known = await cluster.A.ControlPlane.Service<RecoveryStore>().ListAsync(default);
            return known.Values.All(c => c.Senders.All(s => s.Session is null))
                && (await cluster.A.StateAsync()).Channels.Values.All(c => c.Replicas.All(r => r.State == ReplicaProgress.InSync))
                && !(await RunningAsync(cluster)).Any();
        },
        interval: TimeSpan.FromMilliseconds(500));

    /// <summary>Waits until no operation runs sessions.</summary>
    public static Task UntilSessionsEndAsync(this TestCluster cluster) => cluster.EventuallyAsync(
        "all sessions have ended",
        async () => !(await RunningAsync(cluster)).Any(o => o.Kind == RecoveryPairOrchestration.Name));

    private static async Task<IEnumerable<OperationHead>> RunningAsync(TestCluster cluster) =>
        await cluster.A.ControlPlane.Service<OperationStore>().ListRunningAsync(default);
}
