using System.Text;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Functions.Recovery;
using Baton.Functions.Runtime;
using Baton.Functions.Tests.Harness;
using Baton.Functions.Tests.Recovery;

namespace Baton.Functions.Tests.Failover;

/// <summary>A failover of ten thousand channels costs as many calls as one of one.</summary>
public sealed class ManyChannelsTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    private const int Channels = 10_000;

    private static readonly string[] Nodes = ["n1", "n2", "n3"];

    [Theory]
    [InlineData(1)]
    [InlineData(Channels)]
    public async Task However_many_channels_are_one_read_one_conditional_write_one_call_per_new_leader_and_one_small_message(int channels)
    {
        await using var plane = await StartAsync(channels);

        var outputs = await plane.HandleAsync(UrgentQueue.Report("n1"));

        Assert.Equal(["GET ClusterState", "PUT ClusterState"], plane.Storage.Calls);
        var state = await plane.StateAsync();
        var leaders = state.Channels.Values.Select(c => c.Leader).ToHashSet(StringComparer.Ordinal);
        Every.Item(Nodes, n => Assert.Equal(leaders.Contains(n) ? 1 : 0, plane.Network.RequestsTo(n).Count));
        var told = plane.Network.Requests
            .SelectMany(request => request.BodyAs<OpenChannelsRequest>().Channels.Select(c => (c.Channel, c.Term, request.NodeId)))
            .ToList();
        Assert.Equal(channels, told.Count);
        Every.Item(told, t => Assert.Equal((t.NodeId, t.Term), (state.Channels[t.Channel].Leader, state.Channels[t.Channel].Term)));
        Assert.InRange(told.Count(t => t.NodeId == "n2"), (channels / 2) - 1, (channels / 2) + 1);
        Assert.InRange(Encoding.UTF8.GetByteCount(outputs.Reconcile!), 1, 2_000);
    }

    [Theory]
    [InlineData(10, 1)]
    [InlineData(600, 3)]
    public async Task Simultaneous_reports_of_one_node_make_one_write_unless_that_is_slow(int writeMs, int writes)
    {
        await using var plane = await StartAsync(Channels);
        plane.Storage.Before = call => Task.Delay(TimeSpan.FromMilliseconds(call == "PUT ClusterState" ? writeMs : 0), TestMachine.Time);

        var handled = Task.WhenAll(Enumerable.Range(0, 3).Select(_ => plane.HandleAsync(UrgentQueue.Report("n1"))));
        await TestMachine.AdvanceAsync(TimeSpan.FromSeconds(2));
        await handled;

        Assert.Equal(writes, plane.Storage.Calls.Count(call => call == "PUT ClusterState"));
        Assert.DoesNotContain((await plane.StateAsync()).Channels.Values, c => c.Leader == "n1");
    }

    [Fact]
    public async Task After_a_lost_race_they_are_two_reads_and_two_writes_and_the_leaders_hear_only_of_the_plan_that_won()
    {
        await using var plane = await StartAsync(Channels);
        await using var other = await ControlPlane.StartAsync(plane.Account);
        var raced = false;
        plane.Storage.Before = async call =>
        {
            if (call == "PUT ClusterState" && !raced)
            {
                raced = true;
                await other.JoinNodesAsync("n4");
            }
        };

        await plane.HandleAsync(UrgentQueue.Report("n1"));

        Assert.Equal(["GET ClusterState", "PUT ClusterState", "GET ClusterState", "PUT ClusterState"], plane.Storage.Calls);
        var state = await plane.StateAsync();
        Assert.True(state.Nodes.ContainsKey("n4"));
        Assert.DoesNotContain(state.Channels.Values, c => c.Leader == "n1");
        Every.Item(Nodes[1..], n => Every.Item(plane.Network.SingleOpenHintTo(n), c => Assert.Equal(n, state.Channels[c.Channel].Leader)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_reconciliation_after_a_large_failover_waits_until_the_channels_are_open_or_for_eight_seconds(bool opens)
    {
        await using var plane = await StartAsync(333, ("Failover:HeartbeatTimeoutMs", "600000"));
        plane.Network.Accepts = request => request.Path.EndsWith("/open", StringComparison.Ordinal);
        var message = (await plane.HandleAsync(UrgentQueue.Report("n1"))).Reconcile!;
        plane.ClearCalls();

        var handling = plane.AskAsync(message);
        await TestMachine.UntilIdleAsync();
        Assert.InRange(plane.Storage.Calls.Count, 1, 4);
        Assert.Empty(plane.Engine.InstanceIds);

        if (opens)
        {
            await plane.SendHeartbeatsAsync();
        }

        var began = TestMachine.Time.GetTimestamp();
        await handling;
        Assert.Equal(opens ? 1 : ReconcileRequests.MaxTakeover.TotalSeconds, TestMachine.Time.GetElapsedTime(began).TotalSeconds, 1.5);
        await plane.PassIsOverAsync();
        Assert.Single(await plane.TimelineAsync(), e => e.Kind == TimelineKinds.Failover);
    }

    [Fact]
    public async Task The_reports_of_many_nodes_share_their_checks_of_the_takeover()
    {
        await using var plane = await StartAsync(333, ("Failover:HeartbeatTimeoutMs", "600000"));
        plane.Network.Accepts = request => request.Path.EndsWith("/open", StringComparison.Ordinal);
        await plane.HandleAsync(UrgentQueue.Report("n1"));
        var (requests, failedOverAt) = (plane.Get<ReconcileRequests>(), plane.Time.GetUtcNow());
        plane.ClearCalls();

        await Task.WhenAll(Enumerable.Range(0, 16).Select(_ => requests.AwaitTakeoverAsync(failedOverAt, default)));

        Assert.InRange(plane.Storage.Calls.Count, 8, 3 * ReconcileRequests.MaxTakeover.TotalSeconds);
    }

    [Fact]
    public async Task A_second_report_of_the_same_failure_does_not_start_the_reconciliation_early()
    {
        await using var plane = await StartAsync(333, ("Failover:HeartbeatTimeoutMs", "600000"));
        await plane.HandleAsync(UrgentQueue.Report("n1"));

        var handling = plane.AskAsync((await plane.HandleAsync(UrgentQueue.Report("n1"))).Reconcile!);
        await TestMachine.UntilIdleAsync();

        Assert.Empty(plane.Engine.InstanceIds);
        await handling;
    }

    [Theory]
    [InlineData("Spread", 10)]
    [InlineData("PreferCoordinator", 30)]
    public async Task After_a_restart_of_the_whole_cluster_the_joins_place_the_leaders_by_the_policy(string policy, int ledByEach)
    {
        await using var plane = await StartAsync(30, ("Failover:HeartbeatTimeoutMs", "600000"), ("Placement:LeaderPolicy", policy));
        await TestMachine.AdvanceAsync(TimeSpan.FromHours(1));

        foreach (var nodeId in Nodes)
        {
            Assert.Equal(200, (await plane.JoinProcessAsync(nodeId, "restarted")).Status);
        }

        Every.Item((await plane.StateAsync()).PChannels.CountBy(c => c.Value.Leader!), led => Assert.Equal(ledByEach, led.Value));
    }

    // n1 leads everything.
    private async Task<ControlPlane> StartAsync(int channels, params (string Name, string Value)[] settings)
    {
        var plane = await ControlPlane.StartAsync(storage.NewAccount(), settings);
        await plane.JoinNodesAsync(Nodes);
        IReadOnlyList<ReplicaState> replicas = [new("n2", ReplicaMode.Sync, ReplicaProgress.InSync, 12_345), new("n3", ReplicaMode.Sync, ReplicaProgress.InSync, 12_345)];
        await plane.States.UpdateAsync(
            s => s with
            {
                Version = s.Version + 1,
                Channels = Enumerable.Range(0, channels).ToDictionary(i => $"channel-{i:D5}", i => new ChannelState("n1", 1 + (i % 7), 3, replicas, i), StringComparer.Ordinal),
            },
            default);
        plane.ClearCalls();
        return plane;
    }
}
