using System.Text.Json;
using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Json;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Recovery;
using Baton.Functions.Runtime;
using TimelineEntry = Baton.Functions.Runtime.TimelineEntry;

namespace Baton.Cluster.Tests.Recovery.Reconcile;

/// <summary>Passes of a region's reconciliation, on demand.</summary>
internal static class Passes
{
    /// <summary>Runs a test once the passes that the joins ask for have ended. No node is failed over unless the test does that.</summary>
    public static Task RunAsync(int nodes, string[] settings, Func<TestCluster, Task> test) => TestCluster.RunAsync(
        new()
        {
            Nodes = nodes,
            Gateways = 1,
            Settings = [NodeControls.NoFailover, "Placement:LeaderPolicy=Spread", "Placement:AutoRebalance=false", .. settings],
        },
        async cluster =>
        {
            await cluster.EventuallyAsync("all nodes have joined", async () => (await cluster.A.StateAsync()).Nodes.Count == nodes);

            // A join's message is on its queue for some milliseconds.
            await cluster.AdvanceAsync(TimeSpan.FromMilliseconds(500));
            await cluster.UntilNoPassRunsAsync();
            await test(cluster);
        });

    /// <summary>Delivers a routine message, and returns once the pass is requested.</summary>
    public static async Task RequestPassAsync(this TestCluster cluster)
    {
        var message = new RoutineReconcileMessage($"test-{cluster.Now.Ticks}", "test", cluster.Clock.Now);
        Assert.True(await cluster.A.Queues.Triggers[QueueNames.Routine](JsonSerializer.SerializeToUtf8Bytes(message, BatonJson.Options)));
    }

    /// <summary>Waits for the end of the reconciliation, and returns the timeline's entry of its last pass.</summary>
    public static async Task<TimelineEntry> UntilNoPassRunsAsync(this TestCluster cluster)
    {
        var operations = cluster.A.ControlPlane.Service<OperationStore>();
        await cluster.EventuallyAsync(
            "no pass runs", async () => await operations.ReadHeadAsync(ReconcileRequests.OperationId, default) is { Running: false });
        var timeline = await cluster.A.ControlPlane.Service<TimelineStore>().ReadAsync(100, default);
        return timeline.First(entry => entry.Kind == TimelineKinds.Reconciled);
    }

    public static async Task<TimelineEntry> PassAsync(this TestCluster cluster)
    {
        await cluster.RequestPassAsync();
        return await cluster.UntilNoPassRunsAsync();
    }
}
