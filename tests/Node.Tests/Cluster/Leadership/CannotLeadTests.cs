using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Text;
using Baton.Edge.Queues;
using Baton.Node.Log.Channels;
using Baton.Node.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Cluster.Leadership;

/// <summary>A node that lives and cannot open a channel that it should lead: it says so, and keeps everything else.</summary>
public sealed class CannotLeadTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private static readonly (string, string)[] FewAttempts = [("Wal:MaxAttempts", "2"), ("Wal:RetryDelayMs", "1"), ("Wal:GiveUpMs", "100")];

    [Fact]
    public async Task Half_opened_it_is_reported_once_and_another_node_leads_it_while_this_one_keeps_its_own()
    {
        var (bad, good) = (NodeFixture.NewChannel(), NodeFixture.NewChannel());
        var fault = new StorageFault { Kind = LogCallKind.Seal };
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using (var former = await TestNode.LeadingAsync(fixture, plane, bad, id: "node-0"))
        {
            await former.AppendAsync(bad, "earlier");
        }

        plane.Assign("node-1", term: 1, good);
        await using var node = await TestNode.StartAsync(fixture, plane, "node-1", fault, [.. FewAttempts, ("Node:OpenGiveUpMs", "60000")]);
        await node.LeadsAsync(good, 1);
        fault.Broken = true;
        plane.Assign("node-1", term: 7, bad);
        await Eventually.HoldsAsync(() => !plane.Queue.Reports.IsEmpty, "it reports itself");
        await node.HeartbeatsAsync(5);
        fault.Broken = false;

        var report = Assert.Single(plane.Queue.Reports);
        Assert.Equal(
            ("node-1", new ChannelAtTerm(bad, 7), 1L, "node-1"),
            (report.NodeId, Assert.Single(report.Leaderships!), report.Incarnation, report.ObservedBy));
        Assert.True(Names.IsValidId(report.EventId));
        Assert.InRange(report.Reason.Length, 1, 1_000);
        await using var next = await TestNode.LeadingAsync(fixture, plane, bad, term: 8, id: "node-2");
        Assert.Equal(2, (await next.AppendAsync(bad, "served")).FirstLsn);
        Assert.Equal(1, (await node.AppendAsync(good, "kept")).FirstLsn);
        Assert.Equal(1, plane.JoinsOf("node-1"));
    }

    [Fact]
    public async Task A_log_that_cannot_be_reached_is_reported_after_its_time_and_not_before_and_tried_on()
    {
        var channel = NodeFixture.NewChannel();
        var away = TablesAway();
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await StartAsync(plane, away, ("Node:OpenGiveUpMs", "300"));
        var since = TestMachine.Time.GetTimestamp();
        plane.Assign("node-1", term: 1, channel);
        await Eventually.HoldsAsync(() => !plane.Queue.Reports.IsEmpty, "it reports itself");
        Assert.InRange(TestMachine.Time.GetElapsedTime(since).TotalMilliseconds, 300, double.MaxValue);
        var refused = away.Dropped;
        await Eventually.HoldsAsync(() => away.Dropped > refused + 4, "it tries on");
        Assert.Single(plane.Queue.Reports);

        // Nobody else was there to lead it.
        away.Broken = false;
        await node.LeadsAsync(channel, 1);
        Assert.Single(plane.Joins);

        away.Broken = true;
        plane.Assign("node-1", term: 2, channel);
        await Eventually.HoldsAsync(() => plane.Queue.Reports.Count == 2, "the next term is another report");
        Assert.Equal([new ChannelAtTerm(channel, 2)], plane.Queue.Reports.Last().Leaderships!);
    }

    [Fact]
    public async Task A_report_that_is_not_taken_comes_again_until_it_is_and_a_heartbeat_never_waits_for_it()
    {
        var channel = NodeFixture.NewChannel();
        var away = TablesAway();
        await using var plane = await TestControlPlane.StartAsync(fixture);
        plane.Queue.IsDown = true;
        plane.Assign("node-1", term: 1, channel);
        await using var node = await StartAsync(plane, away, ("Node:OpenGiveUpMs", "10"));
        await Eventually.HoldsAsync(() => plane.Queue.Reports.Count >= 3, "it says so again");
        plane.Queue.IsDown = false;
        var said = plane.Queue.Reports.Count;
        await Eventually.HoldsAsync(() => plane.Queue.Reports.Count > said, "it is taken");
        said = plane.Queue.Reports.Count;
        await node.HeartbeatsAsync(5);
        Assert.InRange(plane.Queue.Reports.Count, said, said + 1);
        Assert.Single(plane.Queue.Reports.Select(f => f.EventId).Distinct());
    }

    [Fact]
    public async Task It_is_said_twenty_times_at_most()
    {
        var channel = NodeFixture.NewChannel();
        await using var plane = await TestControlPlane.StartAsync(fixture);
        plane.Queue.IsDown = true;
        plane.Assign("node-1", term: 1, channel);
        await using var node = await StartAsync(plane, TablesAway(), ("Node:OpenGiveUpMs", "10"), ("Node:HeartbeatIntervalMs", "10"));
        await Eventually.HoldsAsync(() => plane.Queue.Reports.Count == 20, "it says so");
        await node.HeartbeatsAsync(20);
        Assert.Equal(20, plane.Queue.Reports.Count);
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task Ten_thousand_channels_are_each_reported_once_and_take_no_more_than_a_report_a_heartbeat_besides_the_full_ones()
    {
        // The queue itself: where an answer may come too late, a report is rightly repeated.
        const int Channels = 10_000;
        var urgent = new UrgentQueue();
        await using var plane = await TestControlPlane.StartAsync(fixture);
        plane.Assign("node-1", term: 3, [.. Enumerable.Range(0, Channels).Select(i => $"many-{i}")]);
        await using var node = await StartAsync(
            plane,
            TablesAway(),
            services => services.AddSingleton<IMessageQueues>(urgent),
            ("Node:OpenGiveUpMs", "10"),
            ("Node:HeartbeatIntervalMs", "1000"),
            ("Wal:MaxAttempts", "1"));

        await Eventually.HoldsAsync(() => urgent.Reports.Sum(r => r.Leaderships!.Count) >= Channels, "all are reported");

        // Each round goes out after an answered join or heartbeat, and only its last report is not full.
        var reports = urgent.Reports.ToList();
        var rounds = node.Tables.Heartbeats + plane.Joins.Count;
        Assert.InRange(reports.Count, Channels / Leaderships.Max, (Channels / Leaderships.Max) + rounds);
        Every.Item(reports, r => Assert.True(Leaderships.AreValid(r.Leaderships!)));
        Assert.Equal(Channels, reports.SelectMany(r => r.Leaderships!).Distinct().Count());
        Assert.Equal(Channels, reports.Sum(r => r.Leaderships!.Count));
    }

    [Fact]
    public async Task A_damaged_log_is_not_reported_as_no_other_node_could_open_it()
    {
        var channel = NodeFixture.NewChannel();
        await using (var writer = await fixture.OpenStore().OpenAsync(channel, 1, TestWalStore.Ignore))
        {
            await writer.FlushAsync(default);
        }

        var manifest = await fixture.OpenStore().ReadManifestAsync(channel, CancellationToken.None);
        await fixture.Logs().Segments.DeleteAsync(manifest!.Segments[^1].BlobName(channel), CancellationToken.None);
        await using var plane = await TestControlPlane.StartAsync(fixture);
        plane.Assign("node-1", term: 2, channel);
        await using var node = await TestNode.StartAsync(fixture, plane, "node-1", ("Node:OpenGiveUpMs", "10"));
        await Eventually.HoldsAsync(() => node.Services.GetRequiredService<ChannelTable>().TermSeen(channel) == 2, "it has tried");
        await node.HeartbeatsAsync(5);
        Assert.Empty(plane.Queue.Reports);
        Assert.Single(plane.Joins);
    }

    private static StorageFault TablesAway() => new() { Kind = LogCallKind.ReadRow, Broken = true };

    private Task<TestNode> StartAsync(TestControlPlane plane, StorageFault away, params (string, string)[] settings) =>
        StartAsync(plane, away, _ => { }, settings);

    private async Task<TestNode> StartAsync(
        TestControlPlane plane, StorageFault away, Action<IServiceCollection> add, params (string, string)[] settings)
    {
        var node = await TestNode.StartAsync(
            fixture,
            plane,
            "node-1",
            builder => add(builder.Services.AddSingleton<ILogInterceptor>(away)),
            [.. FewAttempts, .. settings]);
        await Eventually.HoldsAsync(() => !plane.Joins.IsEmpty, "it has joined");
        return node;
    }
}
