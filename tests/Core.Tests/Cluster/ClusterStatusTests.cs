using System.Text.Json;
using Baton.Core.Cluster;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Http.Messages;
using Baton.Core.Monitoring.Status;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Tests.Cluster;

public sealed class ClusterStatusTests
{
    private static readonly DateTimeOffset Now = new(2026, 1, 1, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public void A_cluster_of_many_channels_shows_those_with_something_wrong_and_counts_all()
    {
        var many = Enumerable.Range(0, 1_000).Select(i => ($"ch-{i}", States.Led(i == 700 ? null : "n1", 1))).ToArray();

        var status = ClusterStatus.Of(Read(States.Of(["n1", "n2"], many)));

        Assert.Equal((1_000, 1, ClusterStatus.MostChannels), (status.ChannelCount, status.OfflineCount, status.Channels.Count));
        Assert.Equal(["ch-0", "ch-98", "ch-700"], [status.Channels[0].Name, .. status.Channels.TakeLast(2).Select(c => c.Name)]);
        Assert.Equal([("n1", 999), ("n2", 0)], status.Nodes.Select(n => (n.NodeId, n.Leads)));
    }

    [Fact]
    public void Another_cluster_is_as_far_as_the_channel_that_is_least_far_by_the_word_of_its_present_leader()
    {
        var state = States.Of(["n1", "n2"], ("x", States.Led("n1", 2)), ("y", States.Led("n1", 1)));
        var read = Read(state) with
        {
            Configuration = new([], new([new("b", "c"), new("b", "d")])),
            Beats = new Dictionary<string, NodeBeat>(StringComparer.Ordinal)
            {
                ["n1"] = new(Now.AddSeconds(-3), [Leads("x", 2, CdcPhase.Shipping, 900), Leads("y", 1, CdcPhase.Refused, 20)]),
                ["n2"] = new(Now, [Leads("x", 1, CdcPhase.Superseded, 50_000)]),
            },
        };

        var status = ClusterStatus.Of(read);

        Assert.Equal(
            [new TargetStatus("c", CdcPhase.Refused, 900, "y", "because", 0), new TargetStatus("d", null, null, null, null, 0)],
            status.Targets);
        Assert.Equal([3_000, 0], status.Nodes.Select(n => n.SilentMs!.Value));
        Assert.Equal(ClusterRole.Primary, status.Role);
    }

    [Fact]
    public void Passes_of_reconciliation_leave_the_timeline_to_what_people_look_for()
    {
        var rows = Enumerable.Range(0, 60)
            .Select(i => JsonSerializer.SerializeToElement(new { kind = i % 2 == 0 ? "reconciled" : "failover" }, BatonJson.Options));

        var status = ClusterStatus.Of(Read(States.Of([])) with { Timeline = [.. rows] });

        Assert.Equal(ClusterStatus.MostHappenings, status.Timeline.Count);
        Every.Item(status.Timeline, t => Assert.Equal("failover", t.GetProperty("kind").GetString()));
    }

    private static HeartbeatChannel Leads(string channel, long term, CdcPhase phase, long lagMs) =>
        new(channel, term, Assignments.Leader, 1, 1)
        {
            Cdc = [new CdcProgress("c", phase, 1, lagMs, phase == CdcPhase.Refused ? "because" : null)],
        };

    private static ClusterTablesRead Read(ClusterState state) =>
        new(Now, state, new Dictionary<string, NodeBeat>(StringComparer.Ordinal), null, null, [], []);
}
