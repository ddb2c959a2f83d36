using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Monitoring.Drill;
using Baton.Functions.Runtime;
using Baton.Functions.Tests.Harness;
using Baton.Functions.Tests.Recovery;

namespace Baton.Functions.Tests.Monitoring;

/// <summary><c>POST /api/nodes/{nodeId}/drill</c>.</summary>
public sealed class NodeDrillTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    [Fact]
    public async Task A_node_is_told_to_fail_only_where_another_could_lead_at_once()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.WithTwoChannelsAsync();

        var refused = await plane.SendAsync("POST nodes/n1/drill", "{}");
        Assert.Equal(409, refused.Status);
        Assert.Contains("none for ch1", refused.Problem.Detail, StringComparison.Ordinal);
        Assert.Empty(plane.Network.RequestsTo("n1", "/outage"));

        await plane.ChangeChannelsAsync(c => c with
        {
            ReplicationFactor = 2,
            Replicas = [new ReplicaState(c.Leader == "n1" ? "n2" : "n1", ReplicaMode.Sync, ReplicaProgress.InSync, 0)],
        });
        var dry = await plane.SendAsync("POST nodes/n1/drill?dryRun=true");
        Every.Item(dry.Read<DrillView>().Preconditions, p => Assert.True(p.Passed, p.Detail));
        Assert.Empty(plane.Network.RequestsTo("n1", "/outage"));

        var unreached = await plane.SendAsync("POST nodes/n1/drill", """{"outageMs":5000}""");

        Assert.Equal(new OutageRequest(5_000), Assert.Single(plane.Network.RequestsTo("n1", "/outage")).BodyAs<OutageRequest>());
        Assert.Equal(503, unreached.Status);
        Assert.DoesNotContain(await plane.TimelineAsync(), e => e.Kind == TimelineKinds.Drill);
    }

    [Fact]
    public async Task The_report_of_a_drill_is_on_the_timeline_with_its_author_and_what_was_lost()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        var report = """
            {"nodeId":"n1","channel":"ch1","newLeader":"n2","acknowledged":90,"longestGapMs":400,"errors":0,"lost":1,"doubled":0,
              "misplaced":0,"restored":true}
            """;

        Assert.Equal(200, (await plane.SendAsync("PUT drills/drill-1", report, (BatonHeaders.By, "anna"))).Status);

        var entry = Assert.Single(await plane.TimelineAsync(), e => e.Kind == TimelineKinds.Drill);
        Assert.Equal("a key of the function app (client: anna)", entry.By);
        Assert.Matches("n1 failed: 1 acknowledged .*lost", entry.Summary);
    }
}
