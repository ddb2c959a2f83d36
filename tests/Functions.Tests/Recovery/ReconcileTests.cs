using System.Text.Json;
using Baton.Core.Cluster;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Json;
using Baton.Functions.Cluster;
using Baton.Functions.Recovery;
using Baton.Functions.Runtime;
using Baton.Functions.Runtime.Messaging;
using Baton.Functions.Tests.Failover;
using Baton.Functions.Tests.Harness;
using Baton.Functions.Tests.Promotion;

namespace Baton.Functions.Tests.Recovery;

public sealed class ReconcileTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    [Fact]
    public async Task Nodes_that_are_silent_failed_or_removed_are_skipped_before_any_call_and_reported_with_the_reason()
    {
        await using var plane = await StartAsync();
        await plane.JoinNodesAsync("n3");
        await plane.States.UpdateAsync(
            s => s with
            {
                Version = s.Version + 1,
                Nodes = Nodes(s, ("n2", n => n with { Failed = true }), ("n3", n => n with { RemovedAt = plane.Time.GetUtcNow() })),
            },
            default);
        await TestMachine.AdvanceAsync(TimeSpan.FromSeconds(700));
        plane.ClearCalls();

        var pass = await plane.PassAsync();

        Assert.Empty(plane.Network.Requests);
        Assert.Contains("skipped: n1 (silent); n2 (failed); n3 (removed)", pass.Summary, StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_is_kept_of_nodes_that_the_state_has_forgotten_goes_with_the_next_pass()
    {
        await using var plane = await StartAsync();
        var beats = plane.Get<HeartbeatStore>();
        var circuits = plane.Get<CircuitStore>();
        await beats.WriteAsync("gone", [], default);
        await circuits.UpdateAsync("gone", c => c.Failed(plane.Time.GetUtcNow()), default);
        await TestMachine.AdvanceAsync(ReplicaSets.RemovedRowsStayFor + TimeSpan.FromMinutes(1));
        await beats.WriteAsync("joining", [], default);

        await plane.PassAsync();

        // The state's nodes stay, however long they have been silent, and so does one whose join has got as far as its beat.
        Assert.Equal(
            ["joining", "n1", "n2"], (await beats.ReadAllAsync(default)).Keys.Order(StringComparer.Ordinal), StringComparer.Ordinal);
        Assert.Empty(await circuits.ReadAllAsync(default));
    }

    [Fact]
    public async Task A_pass_gives_a_channel_the_copies_that_it_lacks_once_there_is_a_node_for_them()
    {
        await using var plane = await StartAsync();
        await plane.States.UpdateAsync(
            s => s with
            {
                Version = s.Version + 1,
                Channels = s.Channels.ToDictionary(c => c.Key, c => c.Value with { ReplicationFactor = 2, Replicas = [] }),
            },
            default);
        await FailAsync(plane, "n2");
        await plane.PassAsync();
        Every.Item((await plane.StateAsync()).Channels.Values, c => Assert.Empty(c.Replicas));

        await plane.JoinNodesAsync("n3");
        await plane.PassAsync();

        Every.Item(
            (await plane.StateAsync()).Channels.Values,
            c => Assert.Equal(["n1", "n3"], c.Replicas.Select(r => r.NodeId).Append(c.Leader!).Order(StringComparer.Ordinal)));
    }

    [Fact]
    public async Task A_join_asks_for_a_pass()
    {
        await using var plane = await StartAsync();

        await plane.JoinNodesAsync("n1");

        Assert.Equal("n1", plane.Sent.LastIn<RoutineMessage.Reconcile>(QueueNames.Routine)!.Scope!.NodeId);
        Assert.Null((await plane.AskAsync(plane.Sent.In(QueueNames.Routine)[^1])).DeadLetter);
        await plane.PassIsOverAsync();
    }

    [Fact]
    public async Task Requests_during_a_pass_are_one_more_pass_and_requests_afterwards_run_it_again()
    {
        await using var plane = await StartAsync();
        var hold = new TaskCompletionSource();
        plane.Engine.BeforeActivity = name => name == nameof(ReportReconcile) ? hold.Task : Task.CompletedTask;

        await plane.AskAsync();
        await Eventually.HoldsAsync(() => plane.Engine.Runs(nameof(ReconcileNodes)) == 1, "the pass is running");
        await plane.AskAsync();
        await plane.AskAsync();
        hold.SetResult();
        await ForcedPromotionTests.FinishedAsync(plane, ReconcileRequests.OperationId);
        Assert.Equal(2, plane.Engine.Runs(nameof(PlanReconcile)));

        await plane.AskAsync();
        await Eventually.HoldsAsync(() => plane.Engine.Runs(nameof(PlanReconcile)) == 3, "a third pass runs");
        Assert.Equal(OperationStatus.Succeeded, (await ForcedPromotionTests.FinishedAsync(plane, ReconcileRequests.OperationId)).Status);
    }

    [Theory]
    [InlineData("{")]
    [InlineData("""{"eventId":"e","reason":"r","requestedAt":"2026-01-02T03:04:05Z","scope":{"nodeId":"nobody"}}""")]
    public async Task A_body_that_nobody_can_act_on_goes_to_the_dead_letters_at_once(string body)
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());

        var outputs = await plane.AskAsync(body);

        Assert.NotNull(outputs.DeadLetter);
        Assert.Contains(await plane.TimelineAsync(), e => e.Kind == TimelineKinds.DeadLetter);
        Assert.Empty(plane.Engine.InstanceIds);
    }

    internal static Task<UrgentFailoverOutputs> FailAsync(ControlPlane plane, string nodeId) =>
        plane.RunAsync<UrgentFailover, UrgentFailoverOutputs>(f => f.RunAsync(
            JsonSerializer.SerializeToUtf8Bytes(
            new UrgentFailoverMessage($"{TestMachine.Ids.NewGuid():N}", nodeId, "test", plane.Time.GetUtcNow()), BatonJson.Options),
        plane.Engine,
        default));

    // Silent after ten minutes: none of these tests is about silence.
    private async Task<ControlPlane> StartAsync()
    {
        var plane = await ControlPlane.StartAsync(storage.NewAccount(), ("Failover:HeartbeatTimeoutMs", "600000"));
        await plane.WithTwoChannelsAsync();
        return plane;
    }

    private static Dictionary<string, NodeState> Nodes(
        ClusterState state, params (string Id, Func<NodeState, NodeState> Change)[] changes) =>
        state.Nodes.ToDictionary(n => n.Key, n => changes.Where(c => c.Id == n.Key).Aggregate(n.Value, (node, c) => c.Change(node)));
}
