using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Core.Cluster;
using Baton.Functions.Cluster;
using Baton.Functions.Recovery;

namespace Baton.Cluster.Tests.Recovery.Reconcile;

/// <summary>Nodes that send heartbeats, and do not respond to the control plane.</summary>
public sealed class UnresponsiveNodeTests
{
    private static readonly long ProbeTimeoutMs = (long)ReconcileOptions.Default.ProbeTimeout.TotalMilliseconds;

    [Fact, Tier(Tier.Nightly)]
    public Task Nodes_that_respond_are_done_while_the_other_half_hangs_and_the_next_pass_skips_that_half() =>
        Passes.RunAsync(4, [], async cluster =>
        {
            var (hung, cutOff, engine) = (cluster.A.Nodes[0], cluster.A.Nodes[1], cluster.A.Engine);
            var probes = Hang(hung);
            cluster.Network.Cut((from, to) => from == cluster.A.ControlPlane.Process && to == cutOff.Process, TimeSpan.FromMinutes(1));
            var (repairs, visits) = (engine.Runs(nameof(RepairReplicas)), engine.Runs(nameof(ReconcileNodes)));

            await cluster.RequestPassAsync();

            await cluster.UntilAsync("the replicas are repaired", () => engine.Runs(nameof(RepairReplicas)) > repairs);
            Assert.Equal(visits, engine.Runs(nameof(ReconcileNodes)));
            var pass = await cluster.UntilNoPassRunsAsync();
            var elapsedMs = pass.Steps!.ToDictionary(step => step.Name, step => step.ElapsedMs, StringComparer.Ordinal);
            Assert.Contains("Reconciled: 2 nodes", pass.Summary, StringComparison.Ordinal);
            Assert.InRange(elapsedMs["Answering"], 0, ProbeTimeoutMs);

            // Both are probed at the same time, until their circuits open, and not once more.
            Assert.InRange(elapsedMs["NotAnswering"], 3 * ProbeTimeoutMs, 5 * ProbeTimeoutMs);
            var circuits = await CircuitsAsync(cluster);
            Assert.Equal([hung.Host, cutOff.Host], circuits.Keys.Order(StringComparer.Ordinal));
            Every.Item(circuits.Values, circuit => Assert.Equal(TimeSpan.FromSeconds(5), circuit.OpenFor));

            var second = await cluster.PassAsync();

            Assert.Matches($"skipped: {hung} [^;]*circuit breaker[^;]*; {cutOff} [^;]*circuit breaker", second.Summary);
            Assert.Equal(3, probes.Count);
        });

    [Fact]
    public Task A_half_open_circuit_lets_one_probe_through_whose_failure_doubles_its_time_and_whose_success_closes_it() =>
        Passes.RunAsync(1, [], async cluster =>
        {
            var node = cluster.A.Nodes[0];
            var hang = Hang(node);
            var probes = Tap.Watch(node, "GET ^/health");

            Assert.Equal((3, 5), await PassAfterAsync(seconds: 0));
            Assert.Equal((3, 5), await PassAfterAsync(seconds: 2));
            Assert.Equal((4, 10), await PassAfterAsync(seconds: 5));
            hang.Remove();
            Assert.Equal((5, null), await PassAfterAsync(seconds: 12));

            async Task<(int Probes, int? OpenForSeconds)> PassAfterAsync(int seconds)
            {
                await cluster.AdvanceAsync(TimeSpan.FromSeconds(seconds));
                await cluster.PassAsync();
                return (probes.Count, (await CircuitsAsync(cluster)).GetValueOrDefault(node.Host)?.OpenFor.Seconds);
            }
        });

    private static Tap Hang(Server node) => Tap.Intercept(node, "GET ^/health", (_, _) => node.Process.Ended);

    private static Task<IReadOnlyDictionary<string, NodeCircuit>> CircuitsAsync(TestCluster cluster) =>
        cluster.A.ControlPlane.Service<CircuitStore>().ReadAllAsync(default);
}
