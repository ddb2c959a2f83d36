using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Pairs.Procedures;
using Baton.Core.Runtime.Errors;
using Baton.Node.Runtime;

namespace Baton.Cluster.Tests.Restore;

/// <summary>A process dies when a node has done a step of a restore, and the control plane does not have the response.</summary>
public sealed class InterruptedRestoreTests
{
    private static readonly string[] Steps =
        ["restores/begin", "restore/plan", "restore/copy", "restores/copied", "restore/skip", "restores/watch"];

    [Theory, Tier(Tier.Nightly)]
    [InlineData(false)]
    [ExtraData(true)]
    public Task A_restore_survives_a_kill_after_any_step(bool killsControlPlane) =>
        StepPoint.SweepAsync(step => StepPoint.RunAsync(new() { Nodes = 2, Gateways = 1 }, step, async cluster =>
        {
            var orders = await Orders.CreateAndSpoilAsync(cluster);
            var victim = cluster.A.ControlPlane;
            var point = new StepPoint(cluster, step, () => victim.Kill(StepPoint.Outage));
            foreach (var (node, name) in cluster.A.Nodes.SelectMany(_ => Steps, (node, name) => (node, name)))
            {
                Tap.Intercept(node, $"POST /{name}", async (http, next) =>
                {
                    var response = await ResponseFaults.CaptureAsync(http, next);
                    victim = killsControlPlane ? victim : node;
                    point.Passed(name);
                    await http.Response.Body.WriteAsync(response);
                });
            }

            var restore = cluster.ExpectAsync(orders.Restore("--replace"));
            var wasInterrupted = await point.InterruptsAsync(restore);
            await restore;

            Assert.Equal(5, await orders.AssertRestoredAsync("orders"));
            Assert.Single(await orders.Primary.TimelineAsync(), entry => entry.Kind == "topicRestored");
            return wasInterrupted;
        }));

    [Fact]
    public Task A_step_that_outlasts_its_request_is_joined_by_the_next() => KafkaScenario.RunAsync(async scenario =>
    {
        var (calls, result) = (scenario.Node.Service<LongCalls>(), new TaskCompletionSource<int>());

        var pending = await Assert.ThrowsAsync<ApiException>(() => calls.RunAsync("step", _ => result.Task, default));
        result.SetResult(1);

        Assert.Equal(ApiErrorCode.Unavailable, pending.Error.Code);
        Assert.Equal(1, await calls.RunAsync("step", _ => Task.FromResult(2), default));
        Assert.Equal(3, await calls.RunAsync("step", _ => Task.FromResult(3), default));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_restore_outlasts_failing_steps_and_its_window() => TestCluster.RunAsync(KafkaScenario.Smallest, async cluster =>
    {
        var orders = await Orders.CreateAndSpoilAsync(cluster, "file.delete.delay.ms=20000");
        var (restore, copies) = await RestoreCommandTests.HoldAsync(cluster, orders.Restore("--as before"), "copy");

        // More rounds than one execution of the orchestration has.
        await cluster.UntilAsync("it has retried", () => copies.Count > 60, TimeSpan.FromMinutes(5));
        copies.Remove();

        Assert.True((await restore).Succeeded);
        await orders.AssertRestoredAsync("before");
        await cluster.ExpectEventuallyAsync(orders.Restore("--as again --dry-run"), 1, "have left the restore window");
    });
}
