using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Storage.Cluster;

namespace Baton.Cluster.Tests.Pairs.Procedures;

/// <summary>
/// A fault interrupts the hand-over of a leader that got SIGTERM, under an exactly-once application. A step is a write to storage by any
/// process, other than an append or a heartbeat.
/// </summary>
public sealed class PlannedStopStepTests
{
    private static readonly ClusterPlan Plan = new() { Nodes = 2, Gateways = 1 };

    internal enum Fault
    {
        IsolateLeader,
        IsolateSuccessor,
        KillLeader,
        KillSuccessor,
        KillControlPlane,
    }

    public static IEnumerable<object[]> All => Enum.GetValues<Fault>().Select(fault => new object[] { fault });

    [Theory]
    [InlineData(Fault.KillLeader, 1)]
    [InlineData(Fault.IsolateLeader, 3)]
    [InlineData(Fault.KillSuccessor, 6)]
    internal async Task A_sample_of_faults_loses_nothing_and_the_node_exits(Fault fault, int step) =>
        Assert.True(await RunAsync(fault, step), "The stop has fewer steps.");

    [Theory, Tier(Tier.Nightly)]
    [MemberData(nameof(All))]
    internal Task A_fault_after_any_step_loses_nothing_and_the_node_exits(Fault fault) =>
        StepPoint.SweepAsync(step => RunAsync(fault, step));

    private static Task<bool> RunAsync(Fault fault, int step) => StepPoint.RunAsync(Plan, step, async cluster =>
    {
        var load = await KafkaLoad.StartAsync(cluster);
        var leader = cluster.A.BusiestNode;
        var point = new StepPoint(cluster, step, () => Inject(leader, fault));
        cluster.A.Storage.OnServed = (request, response) =>
        {
            var call = OperationCalls.NameOf(request);
            var isRoutine = StorageService.IsAppend(request) || call.EndsWith(TableNames.Nodes, StringComparison.Ordinal);
            if (!isRoutine && OperationCalls.IsWrite(call) && request.Method != HttpMethod.Head && response.IsSuccessStatusCode)
            {
                point.Passed(call);
            }
        };

        var exit = leader.TerminateAsync();
        var wasInterrupted = await point.InterruptsAsync(exit);

        await cluster.UntilAsync("the node exits within its grace period", () => exit.IsCompleted, TimeSpan.FromSeconds(60));
        await load.MoreAsync();
        await load.AssertExactAsync();
        await cluster.Operator.InsistAsync("status");

        // Consumers may have been served from memory or from a replica. This reads storage.
        await cluster.ExpectEventuallyAsync("repair --dry-run");
        return wasInterrupted;
    });

    private static void Inject(Server leader, Fault fault)
    {
        var successor = leader.Region.OtherThan(leader);
        Action<TimeSpan> inject = fault switch
        {
            Fault.IsolateLeader => leader.Isolate,
            Fault.IsolateSuccessor => successor.Isolate,
            Fault.KillLeader => leader.Kill,
            Fault.KillSuccessor => successor.Kill,
            _ => leader.Region.ControlPlane.Kill,
        };
        inject(StepPoint.Outage);
    }
}
