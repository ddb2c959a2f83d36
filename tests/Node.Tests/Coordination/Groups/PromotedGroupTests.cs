using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Node.Cluster;
using Baton.Node.Metadata.Store;
using Baton.Node.Tests.Harness;

namespace Baton.Node.Tests.Coordination.Groups;

/// <summary>A static member at cluster a, which b mirrors under RPO 0.</summary>
public sealed class PromotedGroupTests(NodeFixture fixture) : IClassFixture<NodeFixture>, IAsyncLifetime
{
    private const string Instance = "pod-0";

    private CoordinatorScene _a = null!;
    private CoordinatorScene _b = null!;
    private JoinGroupResponse _member = null!;

    public async ValueTask InitializeAsync()
    {
        _a = await CoordinatorScene.StartAsync(fixture, 1, ("Cluster:Id", "a"));
        _b = await CoordinatorScene.StartAsync(fixture, 1, ("Cluster:Id", "b"));
        await JoinAsync("");
        await _a.MirrorToAsync(_b);
        _a.ChangeMirroring(standing => standing with { MaxLagMs = 0 });
        await Eventually.HoldsAsync(() => _b.State.BestMode() == PromotionMode.Lossless, "b relies on RPO 0");
    }

    public async ValueTask DisposeAsync()
    {
        await _b.DisposeAsync();
        await _a.DisposeAsync();
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData(PromotionMode.Lossless, KafkaError.None)]
    [InlineData(PromotionMode.Cut, KafkaError.UnknownMemberId)]
    public async Task A_member_continues_after_a_lossless_promotion_and_not_after_a_cut(PromotionMode mode, KafkaError error)
    {
        _b.ChangeMirroring(_ => new(TopicFilter.All, null, []) { PrimarySince = 2, PromotedFrom = "a", PromoteAs = mode });
        await Eventually.HoldsAsync(() => _b.Service<MirrorRole>().CheckGroups() is null, "b coordinates groups");

        Assert.Equal(error, await HeartbeatAsync(_b));
    }

    [Fact]
    public async Task A_group_rebalances_once_when_RPO_0_ends_without_the_secondary()
    {
        await _b.Cluster.LoseAsync(_b.Cluster.Leader.Id, noticed: false);
        _a.ChangeMirroring(standing => standing with { MaxLagMs = null });
        await Eventually.HoldsAsync(() => _a.State.Mirror!.Sync!.Phase == SyncPhase.Unconfirmed, "a has stopped waiting");

        Assert.Equal(KafkaError.RebalanceInProgress, await HeartbeatAsync(_a));
        await JoinAsync(_member.MemberId);
        Assert.Equal(KafkaError.None, await HeartbeatAsync(_a));
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_member_gets_no_assignment_that_the_secondary_lacks_even_by_a_retry(bool hasRestarted)
    {
        await _b.Cluster.LoseAsync(_b.Cluster.Leader.Id, noticed: false);
        var joined = await _a.JoinAsync(CoordinatorScene.Join(hasRestarted ? "" : _member.MemberId) with { InstanceId = Instance });
        Assert.NotEqual((_member.Generation, _member.MemberId), (joined.Generation, joined.MemberId));
        var sync = new SyncGroupRequest(CoordinatorScene.Group, joined.Generation, joined.MemberId, Instance, null, null, []);

        await TestNode.ProblemAsync(_a.Client.PostAsync("groups/sync", sync), ApiErrorCode.Unavailable);
        await TestNode.ProblemAsync(_a.Client.PostAsync("groups/sync", sync), ApiErrorCode.Unavailable);

        _a.ChangeMirroring(standing => standing with { MaxLagMs = null });
        await Eventually.HoldsAsync(() => _a.State.Mirror!.Sync!.Phase == SyncPhase.Unconfirmed, "a has stopped waiting");
        await JoinAsync(joined.MemberId);
    }

    [Fact]
    public async Task A_member_gets_no_assignment_that_was_being_written_when_its_cluster_became_a_secondary()
    {
        await _b.Cluster.LoseAsync(_b.Cluster.Leader.Id, noticed: false);
        var joined = await _a.JoinAsync(CoordinatorScene.Join(_member.MemberId) with { InstanceId = Instance });
        var write = _a.Calls.HoldAppends();
        var sync = _a.Leader.HandleAsync(
            new SyncGroupRequest(CoordinatorScene.Group, joined.Generation, joined.MemberId, Instance, null, null, []));
        await TestMachine.UntilIdleAsync();
        Assert.False(sync.IsCompleted);

        await BecomeSecondaryAsync();
        write.SetResult();

        await Assert.ThrowsAsync<ApiException>(() => sync);
    }

    [Fact]
    public async Task A_former_primary_does_not_confirm_that_the_other_cluster_has_its_state()
    {
        await _b.Cluster.LoseAsync(_b.Cluster.Leader.Id, noticed: false);
        await BecomeSecondaryAsync();

        await Assert.ThrowsAsync<ApiException>(() => _a.Coordinator.Store.ReadConfirmedAsync(Confirmation.Replicated, default));
    }

    private async Task BecomeSecondaryAsync()
    {
        _a.ChangeMirroring(standing => standing with { Source = "b" });
        await Eventually.HoldsAsync(() => _a.Service<MirrorRole>().Mirror is PairRole.Secondary, "a is a secondary");
    }

    private async Task JoinAsync(string memberId)
    {
        _member = await _a.JoinAsync(CoordinatorScene.Join(memberId) with { InstanceId = Instance });
        Assert.Equal(KafkaError.None, (await _a.SyncAsync(_member)).Error);
    }

    private async Task<KafkaError> HeartbeatAsync(CoordinatorScene at) => (await at.Client.CallAsync<HeartbeatResponse>(
        "groups/heartbeat", new HeartbeatRequest(CoordinatorScene.Group, _member.Generation, _member.MemberId, Instance))).Error;
}
