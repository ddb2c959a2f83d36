using System.Text;
using Baton.Core.Http.Messages;
using Baton.DevHost.Clusters;
using Baton.DevHost.FunctionsHost;

namespace Baton.DevHost.Tests.EndToEnd;

/// <summary>
/// Real processes get each kind of signal, under load through the gateway. The clients repeat nothing and must see no error. Afterwards
/// every acknowledged write is in the log, once, in its writer's order. <c>tests/Cluster.Tests/Failover</c> combines such faults.
/// </summary>
[Collection(nameof(RunsAlone))]
public sealed partial class FailoverTests(FailoverCluster fixture, ITestOutputHelper output) : IClassFixture<FailoverCluster>
{
    private LocalCluster Cluster => fixture.Cluster;

    private string Channel => Cluster.Channels[0];

    [Fact, Tier(Tier.Gate)]
    public Task A_leader_killed_by_SIGKILL_costs_its_clients_no_error_and_no_write() => fixture.UnderLoadAsync(output, async load =>
    {
        var (leader, channel) = await fixture.LeaderAsync(Channel);
        fixture.Collector.Spans.Clear();

        await Cluster.KillNodeAsync(leader);

        var first = await load.Acknowledgements.FirstAboveAsync(Channel, channel.Term).WaitAsync(FailoverCluster.Patience);
        Assert.Equal(Channel, first.Channel);
        await fixture.MovedAwayAsync(leader);
        await TimelineSaysAsync($"Node {Cluster.NodeId(leader)} is gone");
        await IsOneTraceAsync(Cluster.NodeId(leader));
    });

    [Fact, Tier(Tier.Gate)]
    public Task A_leader_that_goes_silent_is_replaced_without_its_answer_and_accepts_nothing_when_it_goes_on() => fixture.UnderLoadAsync(output, async load =>
    {
        var (leader, channel) = await fixture.LeaderAsync(Channel);
        var endpoint = (await fixture.Client.TopologyAsync(CancellationToken.None)).Nodes.Single(n => n.NodeId == channel.Leader).Endpoint;

        await Cluster.FreezeNodeAsync(leader, CancellationToken.None);
        try
        {
            await load.Acknowledgements.FirstAboveAsync(Channel, channel.Term).WaitAsync(FailoverCluster.Patience);
        }
        finally
        {
            await Cluster.ThawNodeAsync(leader, CancellationToken.None);
        }

        var late = await fixture.Client.NodeAsync<AppendResponse>(
            endpoint, HttpMethod.Post, $"channels/{Channel}/messages", ClusterClient.Json(new AppendRequest([new MessageBody(Encoding.UTF8.GetBytes("to the old leader"))])), false, CancellationToken.None);
        Assert.True(late.Status is 421 or 503, $"{late.Status} {late.Text}");
        await load.MoreAsync(3, FailoverCluster.Patience, CancellationToken.None);
        var log = await fixture.Client.ReadAllAsync(Channel, Isolation.All, CancellationToken.None);
        Assert.DoesNotContain(log, m => Encoding.UTF8.GetString(m.Payload) == "to the old leader");
        await fixture.Client.WaitForNodesAsync(FailoverCluster.Nodes, FailoverCluster.Patience, CancellationToken.None);
    });

    [Fact, Tier(Tier.Gate)]
    public Task A_leader_that_gets_SIGTERM_hands_over_before_it_ends() => fixture.UnderLoadAsync(output, async _ =>
    {
        var (leader, _) = await fixture.LeaderAsync(Channel);

        Assert.Equal(0, await Cluster.StopNodeAsync(leader, CancellationToken.None).WaitAsync(FailoverCluster.Patience));

        await fixture.MovedAwayAsync(leader);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_failover_whose_control_plane_is_killed_in_the_middle_of_it_is_finished_by_the_next_one() =>
        fixture.UnderLoadAsync(output, async _ =>
        {
            var (leader, _) = await fixture.LeaderAsync(Channel);
            await Cluster.CrashControlPlaneAsync(CrashPoint.Parse("UrgentFailover:after:1"), CancellationToken.None);

            await Cluster.KillNodeAsync(leader);
            await Cluster.WaitForControlPlaneExitAsync(CancellationToken.None).WaitAsync(FailoverCluster.Patience);
            await Cluster.StartControlPlaneAsync(null, CancellationToken.None);

            await fixture.MovedAwayAsync(leader);
        });

    [Fact, Tier(Tier.Nightly)]
    public async Task Everything_started_at_once_after_everything_was_killed_has_one_leader_for_each_channel_and_all_that_was_acknowledged()
    {
        await fixture.WholeAsync();
        await using var before = fixture.StartLoad();
        await before.MoreAsync(3, FailoverCluster.Patience, CancellationToken.None);
        await before.FinishAsync(FailoverCluster.Patience);

        await Cluster.KillEverythingAsync();
        await Task.WhenAll(
            [Cluster.StartGatewayAsync(CancellationToken.None), .. Enumerable.Range(0, FailoverCluster.Nodes).Select(i => Cluster.StartNodeAsync(i, CancellationToken.None)), Cluster.StartControlPlaneAsync(null, CancellationToken.None)]);

        await fixture.UnderLoadAsync(output, async _ => await OneLeaderEachAsync());
        await FailoverCluster.AssertNothingLostAsync(before);
    }

    private async Task OneLeaderEachAsync()
    {
        var topology = await fixture.Client.TopologyAsync(CancellationToken.None);
        foreach (var channel in topology.Channels)
        {
            var leaders = new List<string>();
            foreach (var node in topology.Nodes)
            {
                var status = await fixture.Client.NodeAsync<ChannelStatus>(node.Endpoint, HttpMethod.Get, $"channels/{channel.Name}/status", null, false, CancellationToken.None);
                if (status.Body is { Role: "leader" })
                {
                    leaders.Add(node.NodeId);
                }
            }

            Assert.Equal([channel.Leader!], leaders);
        }
    }

    private Task TimelineSaysAsync(string what) => ClusterClient.UntilAsync(
        $"the timeline says: {what}",
        async () => (await fixture.Client.TimelineAsync(50, CancellationToken.None)).Any(e => e.Summary.Contains(what, StringComparison.Ordinal)),
        FailoverCluster.Patience,
        CancellationToken.None);
}
