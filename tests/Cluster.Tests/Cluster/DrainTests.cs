using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Storage.Wal;
using Baton.Storage.Wal.JournalFormats;
using Baton.Storage.Wal.Takeover;
using static Baton.Cluster.Tests.Cluster.NodeControls;

namespace Baton.Cluster.Tests.Cluster;

/// <summary>A node that is told to stop.</summary>
public sealed class DrainTests
{
    private const string WaitsLong = "Node:DrainTimeoutMs=600000";

    private static readonly TimeSpan AtOnce = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AWhile = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan ForGood = TimeSpan.FromHours(1);

    [Fact, Tier(Tier.Nightly)]
    public Task With_nobody_to_take_over_it_says_so_once_and_waits_for_nothing() => RunAsync(nodes: 1, [WaitsLong], async (cluster, node) =>
    {
        var (leaves, state) = (Tap.Watch(cluster.A.ControlPlane, node.LeaveRoute()), await cluster.A.StateAsync());
        await node.AppendAsync("ch", "a");

        await node.TerminateAsync().WaitAsync(AtOnce, cluster.Test);

        var heartbeat = Assert.Single(leaves.Requests).BodyAs<HeartbeatRequest>();
        var held = heartbeat.Channels.Single(channel => channel.Name == "ch");
        Assert.Equal((true, state.Nodes[node.Host].Incarnation), (heartbeat.Leaving, heartbeat.Incarnation));
        Assert.Equal((state.Channels["ch"].Term, "leader"), (held.Term, held.Role));
        await cluster.UntilAsync("the next process leads", () => node.Leads("ch"));
        Assert.Equal(["a"], await node.TextsAsync("ch"));
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task It_serves_until_another_has_each_channel_also_one_that_nobody_writes_to(bool writes) =>
        RunAsync(nodes: 2, [WaitsLong, NoFailover], async (cluster, node) =>
        {
            var (next, leaves) = (cluster.A.OtherThan(node), Tap.Watch(cluster.A.ControlPlane, node.LeaveRoute()));
            var joins = Tap.Watch(cluster.A.ControlPlane, node.JoinRoute());
            List<string> texts = writes ? ["before", "meanwhile"] : ["before"];
            await node.AppendAsync("ch", "before");
            next.Pause(AWhile);

            var stopping = node.TerminateAsync();
            await cluster.UntilAsync("it has said so, and says it again while it waits", () => leaves.Count >= 2);
            if (writes)
            {
                await node.AppendAsync("ch", "meanwhile");
            }

            Assert.Equal(texts, await node.TextsAsync("ch"));
            Assert.False(stopping.IsCompleted);

            await stopping.WaitAsync(2 * AWhile, cluster.Test);
            Assert.False(next.Process.IsPaused);
            await cluster.UntilAsync("the other node leads", () => next.Leads("ch"), AtOnce);
            Assert.Equal(texts, await next.TextsAsync("ch"));
            Assert.Empty(joins.Requests);
        });

    [Theory]
    [InlineData(1, 10)]
    [InlineData(2, 10)]
    [InlineData(2, 59)]
    public Task It_saves_a_record_that_is_damaged_before_or_after_its_journal_s_checkpoint(int nodes, int damaged) =>
        RunAsync(nodes, [], async (cluster, node) =>
        {
            List<string> texts = [.. Enumerable.Range(0, 60).Select(n => $"record {n}.")];
            foreach (var text in texts)
            {
                await node.AppendAsync("ch", text);
            }

            cluster.DamageMessage(JournalFormat.NameOf(node.Service<NodeJournal>().Current!.Id), texts[damaged]);

            await node.TerminateAsync();

            // The next leader has flushed what it inherited by then.
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(40));
            Assert.Equal(texts, await cluster.A.BusiestNode.TextsAsync("ch"));
            await cluster.Operator.InsistAsync("status");
        });

    [Theory]
    [ExtraData(2)]
    [InlineData(3)]
    public Task A_channel_that_its_successor_has_closed_for_damage_reopens_once_the_record_is_saved(int nodes) =>
        RunAsync(nodes, [], async (cluster, node) =>
        {
            List<string> texts = [.. Enumerable.Range(0, 60).Select(n => $"record {n}.")];
            foreach (var text in texts)
            {
                await node.AppendAsync("ch", text);
            }

            cluster.DamageMessage(JournalFormat.NameOf(node.Service<NodeJournal>().Current!.Id), texts[10]);
            var leaves = Tap.Intercept(cluster.A.ControlPlane, node.LeaveRoute(), (http, next) =>
            {
                node.Pause(AWhile);
                return next(http);
            });
            var stopping = node.TerminateForNowAsync();
            await cluster.UntilAsync("another node leads", () => Successor() is not null);
            leaves.Remove();
            var log = Successor()!.Service<ChannelTable>().Led("ch").Log.Storage;
            await Assert.ThrowsAsync<WalDamagedException>(log.RollAsync);
            await cluster.UntilAsync("the channel is closed", () => Successor() is null);

            await stopping;

            await cluster.UntilAsync("it is open again", () => Successor() is not null, 3 * AWhile);
            Assert.Equal(texts, await Successor()!.TextsAsync("ch"));

            Server? Successor() => cluster.A.Nodes.FirstOrDefault(other => other != node && other.Leads("ch"));
        });

    [Fact]
    public Task It_is_not_failed_over_for_silence_while_the_HTTP_functions_start() => RunAsync(nodes: 2, [], async (cluster, node) =>
    {
        var started = cluster.AdvanceAsync(2 * AWhile);
        Tap.Intercept(cluster.A.ControlPlane, node.LeaveRoute(), async (http, next) =>
        {
            await started;
            await next(http);
        });

        await node.TerminateForNowAsync();

        Assert.True((await cluster.A.StateAsync()).Nodes[node.Host].Left);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Readers_that_wait_go_on_waiting_while_it_serves_and_get_what_comes() =>
        RunAsync(nodes: 2, [NoFailover, "Node:DrainTimeoutMs=3000"], async (cluster, node) =>
        {
            var leaves = Tap.Watch(cluster.A.ControlPlane, node.LeaveRoute());
            var reads = node.Service<ChannelTable>().Led("ch").PChannel!.Reads;
            cluster.A.OtherThan(node).Pause(ForGood);
            var before = ReadAsync(from: 1);
            await cluster.UntilAsync("the reader waits", () => reads.Waiting == 1);

            var stopping = node.TerminateAsync();
            await cluster.UntilAsync("it has said so", () => leaves.Count > 0);
            var after = ReadAsync(from: 1);
            await cluster.UntilAsync("both readers wait", () => reads.Waiting == 2);
            await node.AppendAsync("ch");

            Assert.Single((await before).Value.Messages);
            Assert.Single((await after).Value.Messages);
            var left = ReadAsync(from: 2);
            await cluster.UntilAsync("a third reader waits", () => reads.Waiting == 1);
            (await left).AssertProblem(ApiErrorCode.Unavailable);
            await stopping;

            Task<Response<ReadResponse>> ReadAsync(long from) =>
                node.GetAsync<ReadResponse>($"channels/ch/messages?from={from}&waitMs=60000");
        });

    [Fact, Tier(Tier.Nightly)]
    public Task An_unanswered_beat_is_said_again() => RunAsync(nodes: 1, [WaitsLong], async (cluster, node) =>
    {
        var answered = Tap.Watch(cluster.A.ControlPlane, node.LeaveRoute());
        var rejected = Tap.Reject(cluster.A.ControlPlane, node.LeaveRoute(), 503);

        var stopping = node.TerminateAsync();
        await cluster.UntilAsync("it is said again and again", () => rejected.Count >= 5);
        await node.AppendAsync("ch", "served meanwhile");
        rejected.Remove();

        await stopping.WaitAsync(AWhile, cluster.Test);
        Assert.Single(answered.Requests);
    });

    [Theory]
    [ExtraData(true)]
    [InlineData(false)]
    public Task Without_a_taker_or_without_any_answer_it_ends_when_its_time_is_over(bool isAnswered) =>
        RunAsync(nodes: 2, [NoFailover, "Node:DrainTimeoutMs=2000"], async (cluster, node) =>
        {
            (isAnswered ? cluster.A.OtherThan(node) : cluster.A.ControlPlane).Pause(ForGood);
            var began = cluster.Now;

            await node.TerminateAsync();

            Assert.InRange(cluster.Now - began, 2 * AtOnce, 3 * AtOnce);
        });

    [Theory, Tier(Tier.Nightly)]
    [ExtraData(true)]
    [InlineData(false)]
    public Task A_node_that_leads_nothing_says_so_once_answered_or_not(bool isAnswered) =>
        RunAsync(nodes: 2, [WaitsLong], async (cluster, leader) =>
        {
            var (node, controlPlane) = (cluster.A.OtherThan(leader), cluster.A.ControlPlane);
            var leaves = isAnswered ? Tap.Watch(controlPlane, node.LeaveRoute()) : Tap.Reject(controlPlane, node.LeaveRoute(), 503);

            await node.TerminateAsync().WaitAsync(AtOnce, cluster.Test);

            Assert.Single(leaves.Requests);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_node_that_has_not_joined_has_nothing_to_leave() => RunAsync(nodes: 1, [WaitsLong], async (cluster, node) =>
    {
        var joins = Tap.Reject(cluster.A.ControlPlane, node.JoinRoute(), 503);
        await node.RestartAsync();
        await cluster.UntilAsync("it is not taken in", () => joins.Count > 0);
        var leaves = Tap.Watch(cluster.A.ControlPlane, node.LeaveRoute());

        await node.TerminateAsync().WaitAsync(AtOnce, cluster.Test);

        Assert.Empty(leaves.Requests);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task What_it_hears_while_it_leaves_opens_nothing() => RunAsync(nodes: 1, [WaitsLong, NoFailover], async (cluster, node) =>
    {
        var unheard = Tap.Reject(cluster.A.ControlPlane, node.LeaveRoute(), 503);
        var stopping = node.TerminateAsync();
        await cluster.UntilAsync("it leaves", () => unheard.Count > 0);

        // An order of the control plane would open it.
        Tap.Reject(node, "POST /open", 503);
        await cluster.Operator.RunAsync("create other");
        Assert.Equal(node.Host, (await cluster.A.StateAsync()).Channels["other"].Leader);
        node.Service<EarlyBeat>().Ask();
        node.Service<StateFollower>().OnNews();
        var said = unheard.Count;
        await cluster.UntilAsync("it keeps sending heartbeats as leaving", () => unheard.Count > said + 1);

        Assert.Equal("none", (await node.GetAsync<ChannelStatus>("channels/other/status")).Value.Role);
        unheard.Remove();
        await stopping.WaitAsync(AWhile, cluster.Test);
    });
}
