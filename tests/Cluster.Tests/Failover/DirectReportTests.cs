using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Promotion.Witness;
using Baton.Core.Failover.Detection;
using Baton.Core.Http.Messages;
using Baton.Core.Promotion.Witness;
using Baton.Core.Runtime.Errors;
using static Baton.Cluster.Tests.Cluster.NodeControls;

namespace Baton.Cluster.Tests.Failover;

/// <summary>Failovers while the queues' triggers are stuck, or the queues are down.</summary>
public sealed class DirectReportTests
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ForGood = TimeSpan.FromHours(1);

    [Fact, Tier(Tier.Nightly)]
    public Task While_the_queue_works_no_report_goes_over_HTTP() => RunAsync(nodes: 2, [], async (cluster, leader) =>
    {
        var reports = Tap.Watch(cluster.A.ControlPlane, "POST /failed");
        leader.KillForNow();

        await cluster.A.Client.AppendAsync("ch", "m");
        await cluster.AdvanceAsync(Soon);

        Assert.Empty(reports.Requests);
    });

    [Theory]
    [ExtraData(false)]
    [InlineData(true)]
    public Task A_node_has_a_silent_leader_replaced(bool areDown) => RunAsync(nodes: 2, [], async (cluster, leader) =>
    {
        cluster.A.Gateways[0].KillForNow();
        cluster.A.StopQueues(areDown);

        leader.Vanish(ForGood);

        await cluster.UntilAsync("the other node leads", () => cluster.A.OtherThan(leader).Leads("ch"), Soon);
        await cluster.A.Client.UntilTimelineSaysAsync($"Node {leader} is gone");
    });

    [Theory, Tier(Tier.Nightly)]
    [ExtraData(false)]
    [InlineData(true)]
    public Task A_gateway_has_a_silent_leader_replaced(bool areDown) => RunAsync(nodes: 2, [NoFailover], async (cluster, leader) =>
    {
        cluster.A.StopQueues(areDown);

        leader.Vanish(ForGood);

        await cluster.A.Client.AppendAsync("ch", "m").WaitAsync(Soon, cluster.Test);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_leader_that_cannot_open_a_log_gives_it_up(bool areDown) => RunAsync(nodes: 2, [], async (cluster, leader) =>
    {
        var storage = cluster.A.Storage;
        cluster.A.StopQueues(areDown);
        storage.Faults = (caller, call) =>
            caller.Host == leader.Host && call.RequestUri!.AbsolutePath.Contains("WalManifests", StringComparison.Ordinal)
                ? StorageFault.Throttled
                : StorageFault.None;

        var created = await cluster.A.Client.ControlAsync<ChannelView>(HttpMethod.Put, "api/channels/new", new CreateChannelRequest(2));

        Assert.Equal(leader.Host, created.Value.Leader);
        await cluster.UntilAsync("the other node leads it", () => cluster.A.OtherThan(leader).Leads("new"));
    });

    [Fact]
    public Task A_direct_report_of_a_silence_that_has_ended_or_of_an_unknown_node_changes_nothing() =>
        RunAsync(nodes: 2, [], async (cluster, leader) =>
        {
            var before = await cluster.A.Client.ChannelAsync("ch");

            Assert.Equal(202, (await ReportAsync(leader.Host)).Status);
            (await ReportAsync("nobody")).AssertProblem(ApiErrorCode.NotFound);

            Assert.Equal(before.Term, (await cluster.A.Client.ChannelAsync("ch")).Term);

            Task<Response<object>> ReportAsync(string id) => cluster.A.Client.ControlAsync<object>(
                HttpMethod.Post, $"api/nodes/{id}/failed?direct=true", new NodeFailedRequest("silent", FailureDetector.HeartbeatReporter));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task The_command_leaves_one_timeline_entry() =>
        RunAsync(nodes: 2, [], async (cluster, leader) =>
        {
            await cluster.ExpectAsync($"failover {leader}");
            await cluster.AdvanceAsync(Soon);

            Assert.Single(await cluster.A.Client.TimelineAsync(), entry => entry.Kind == "failover");
        });

    [Theory, Tier(Tier.Nightly)]
    [ExtraData(false)]
    [InlineData(true)]
    public Task A_witness_promotes_the_secondary_and_restores_the_pair(bool areDown) => WitnessedPair.ProtectedAsync(async pair =>
    {
        pair.A.StopQueues(areDown);
        pair.B.StopQueues(areDown);

        pair.A.KillForNow();
        await WitnessedPair.UntilInPhaseAsync(pair.B, WitnessPhase.Alone).WaitAsync(WitnessedPair.Delay + (3 * Soon), pair.Cluster.Test);

        await pair.A.StartAsync();
        await WitnessedPair.UntilInPhaseAsync(pair.B, WitnessPhase.Protected).WaitAsync(9 * Soon, pair.Cluster.Test);
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_witness_lets_the_primary_go_on_alone(bool areDown) => WitnessedPair.ProtectedAsync(async pair =>
    {
        pair.A.StopQueues(areDown);

        pair.B.KillForNow();

        await WitnessedPair.UntilInPhaseAsync(pair.A, WitnessPhase.Alone).WaitAsync(WitnessedPair.Delay + Soon, pair.Cluster.Test);
    });
}
