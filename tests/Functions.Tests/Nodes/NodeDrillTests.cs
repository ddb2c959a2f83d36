using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Drill;
using Baton.Functions.Tests.Doubles;
using Baton.Functions.Tests.Recovery;
using Baton.Functions.Timeline;
using Baton.Testing;

namespace Baton.Functions.Tests.Nodes;

/// <summary><c>POST /api/nodes/{nodeId}/drill</c>.</summary>
public sealed class NodeDrillTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    [Fact]
    public async Task A_node_is_told_to_fail_only_where_another_could_lead_at_once()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.WithTwoNodesAsync();

        var refused = await plane.SendAsync("POST nodes/n1/drill", "{}");
        Assert.Equal(409, refused.Status);
        Assert.Contains("none for ch1", refused.Problem.Detail, StringComparison.Ordinal);
        Assert.Empty(plane.Nodes[0].Of("outage"));

        await plane.ChangeChannelsAsync(c => c with
        {
            ReplicationFactor = 2,
            Replicas = [new ReplicaState(c.Leader == "n1" ? "n2" : "n1", ReplicaMode.Sync, ReplicaProgress.InSync, 0)],
        });
        var dry = await plane.SendAsync("POST nodes/n1/drill?dryRun=true");
        Assert.All(dry.Read<DrillView>().Preconditions, p => Assert.True(p.Passed, p.Detail));
        Assert.Empty(plane.Nodes[0].Of("outage"));

        var begun = await plane.SendAsync("POST nodes/n1/drill", """{"outageMs":5000}""", (BatonHeaders.By, "anna"));

        Assert.Equal(202, begun.Status);
        Assert.Equal(new OutageRequest(5_000), Assert.Single(plane.Nodes[0].Of("outage")).Order);
        var report = """
            {"nodeId":"n1","channel":"ch1","newLeader":"n2","acknowledged":90,"longestGapMs":400,"errors":0,"lost":1,"doubled":0,
              "misplaced":0,"restored":true}
            """;
        var id = begun.Read<DrillView>().DrillId;
        Assert.Equal(200, (await plane.SendAsync($"PUT drills/{id}", report, (BatonHeaders.By, "anna"))).Status);
        Assert.All((await plane.TimelineAsync()).Where(e => e.Kind == TimelineKinds.Drill), e => Assert.Equal("anna", e.By));
        var said = (await plane.TimelineAsync()).Where(e => e.Kind == TimelineKinds.Drill).Select(e => e.Summary).ToList();
        Assert.Equal(2, said.Count);
        Assert.Contains(said, s => s.StartsWith("The drill of node n1 failed: 1 acknowledged writes are lost", StringComparison.Ordinal));
    }
}
