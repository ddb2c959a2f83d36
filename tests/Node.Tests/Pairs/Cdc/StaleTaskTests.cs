using Baton.Core.Http.Messages;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Node.Tests.Harness;

namespace Baton.Node.Tests.Pairs.Cdc;

/// <summary>
/// A task that outlives its direction must end. If it waits until the target follows again, it replays old configurations there, and the
/// last of them makes the target accept writes.
/// </summary>
public sealed class StaleTaskTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_task_ends_when_its_direction_is_gone_and_the_target_does_not_follow(bool becomesSecondary)
    {
        await using var scene = await CdcScene.SetAsync(fixture);
        await scene.ConfigureTargetAsync(scene.AloneB);
        await scene.ConfigureAndRunAsync();
        await scene.StandsAsync(CdcPhase.Refused);

        await scene.ConfigureSourceAsync(becomesSecondary ? ToA(scene) : scene.AloneA);

        await Eventually.HoldsAsync(() => !scene.SourcePlane.CdcReports.IsEmpty, "the end is reported");
        Assert.True(Assert.Single(scene.SourcePlane.CdcReports).Body.Ended);
    }

    [Fact]
    public async Task A_task_that_was_cut_off_during_a_failback_and_a_switchover_replays_no_configuration()
    {
        await using var scene = await CdcScene.SetAsync(fixture);
        scene.Door.Decides = _ => Fate.Lost;
        await scene.ConfigureTargetAsync(scene.AloneB);
        await scene.ConfigureAndRunAsync();
        await scene.ConfigureSourceAsync(ToA(scene));
        await scene.ConfigureTargetAsync(ToA(scene));
        var fromB = new ReadMessage(3, 50, WalRecordType.Message, null, null, [1]);
        await TestNode.OkAsync<ReplicateResponse>(scene.Source.PostAsync(
            $"channels/{scene.SourceChannel}/replicate", new ReplicateRequest("b", scene.TargetChannel, [fromB]), scene.Source.Control));
        var handedOver = (await scene.ConfigureTargetAsync(scene.ToB)).Ack.Lsn;

        scene.Door.Decides = _ => Fate.Through;

        await Eventually.HoldsAsync(() => !scene.SourcePlane.CdcReports.IsEmpty, "the end is reported");
        var target = await scene.Target.StatusAsync(scene.TargetChannel);
        Assert.Equal((ClusterRole.Secondary, handedOver), (target.ReplicateRole, target.LastLsn));
    }

    [Fact]
    public async Task A_task_whose_channel_became_secondary_still_delivers_the_switchover()
    {
        await using var scene = await CdcScene.SetAsync(fixture);
        scene.Door.Decides = _ => Fate.Lost;
        await scene.ReplicateAsync();
        await scene.Source.AppendAsync(scene.SourceChannel, "before the switchover");
        await scene.ConfigureSourceAsync(ToA(scene));
        await scene.Source.StopAsync();
        await scene.LeadSourceAsync(2);

        scene.Door.Decides = _ => Fate.Through;

        await Eventually.HoldsAsync(() => !scene.SourcePlane.CdcReports.IsEmpty, "the end is reported");
        await scene.AreSameAsync();
        Assert.Equal(ClusterRole.Primary, (await scene.Target.StatusAsync(scene.TargetChannel)).ReplicateRole);
    }

    [Fact]
    public async Task A_task_learns_of_a_promotion_even_after_its_channel_became_secondary()
    {
        await using var scene = await CdcScene.SetAsync(fixture);
        scene.Door.Decides = _ => Fate.Lost;
        await scene.ReplicateAsync();
        await scene.Source.AppendAsync(scene.SourceChannel, "only here");
        await scene.ConfigureTargetAsync(scene.AloneB, forced: true);
        await scene.ConfigureSourceAsync(ToA(scene));

        scene.Door.Decides = _ => Fate.Through;

        await Eventually.HoldsAsync(() => scene.SourcePlane.CdcReports.Any(r => r.Body.Salvage is { Count: 1 }), "the record is listed");
    }

    [Fact]
    public async Task A_promoted_cluster_waits_for_a_former_primary_that_still_reports_its_own_earlier_promotion()
    {
        await using var scene = await CdcScene.SetAsync(fixture);
        await scene.ConfigureTargetAsync(scene.ToB);
        await scene.ConfigureTargetAsync(scene.AloneB, forced: true);
        var configLsn = (await scene.ConfigureSourceAsync(scene.ToB)).Ack.Lsn;
        await scene.StoreAsync(scene.TaskAs(CdcTaskState.Running) with { ConfigLsn = configLsn });
        MirrorPeer[] peers = [new("b", $"{scene.TargetPlane.Address}", TestNode.ReplicationSecret, null)];
        scene.SourcePlane.Replication = new ReplicateStanding(1, Replicates: true)
        {
            Mirror = new(TopicFilter.All, null, peers) { PromotedFrom = "b" },
        };

        await scene.StandsAsync(CdcPhase.Refused);
        await scene.ConfigureTargetAsync(scene.ToB);

        await scene.StandsAsync(CdcPhase.Shipping);
        Assert.Empty(scene.SourcePlane.CdcReports);
    }

    private static ReplicateConfiguration ToA(CdcScene scene) =>
        new([scene.ClusterA, scene.ClusterB], new ReplicateTopology([new ReplicateEdge("b", "a")]));
}
