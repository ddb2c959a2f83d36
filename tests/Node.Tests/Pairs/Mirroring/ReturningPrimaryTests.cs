using Baton.Core.Metadata;
using Baton.Core.Pairs.Mirroring;
using Baton.Node.Cluster;
using Baton.Node.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;
using static Baton.Node.Tests.Pairs.Mirroring.PairScene;

namespace Baton.Node.Tests.Pairs.Mirroring;

/// <summary>What a node that has just started tells its gateways, while its copy of the metadata catches up.</summary>
public sealed class ReturningPrimaryTests(NodeFixture fixture) : IClassFixture<NodeFixture>, IAsyncLifetime
{
    private readonly MetadataCopy _copy = new(TestMachine.Time);
    private PairScene _pair = null!;
    private MetadataState _beforePromotion = null!;

    private MirrorRole B => RoleOf(_pair.B.Leader);

    public async ValueTask InitializeAsync()
    {
        _pair = await StartAsync(fixture);
        await Eventually.HoldsAsync(() => B.Metadata.Mirror is { IsCopy: true }, "b has the metadata of a");
        _beforePromotion = B.Metadata;
        await PromoteAsync(_pair.B);
        await _pair.ServeAsync(_pair.B);
    }

    public async ValueTask DisposeAsync() => await _pair.DisposeAsync();

    [Theory, Tier(Tier.Gate)]
    [InlineData(1, "a")]
    [InlineData(-1, "b")]
    public void It_names_no_primary_until_it_can_compare_its_epoch_with_that_of_a_cluster_that_claims_its_place(int ahead, string primary)
    {
        var claim = new MirrorRoleView("a", "a", 1, "a", []) { PromotedFrom = "b", Epoch = B.Metadata.Mirror!.Epoch + ahead };
        var started = Start(claim);
        Assert.True(started.View().IsAttaching);

        _copy.Publish(_beforePromotion);
        Assert.True(started.View().IsAttaching);

        _copy.Publish(B.Metadata);
        var view = started.View();
        Assert.Equal((false, primary, 1), (view.IsAttaching, view.Primary, Assert.Single(view.Brokers).BrokerId));
    }

    [Fact]
    public void It_does_not_claim_the_broker_id_of_the_other_cluster_and_does_not_wait_for_its_own_epoch()
    {
        var started = Start(claim: null);
        Assert.True(started.View().IsAttaching);

        _copy.Publish(_beforePromotion);
        var view = started.View();
        Assert.Equal((false, "b", 2), (view.IsAttaching, view.Primary, view.BrokerId));
    }

    [Fact]
    public void The_first_primary_names_no_successor_whose_broker_id_it_does_not_know()
    {
        var started = ActivatorUtilities.CreateInstance<MirrorRole>(_pair.A.Leader.Services, _copy);
        started.Checked(new(started.Standing!.Version, [B.View() with { PromotedFrom = "a" }]));
        Assert.True(started.View().IsAttaching);

        _copy.Publish(RoleOf(_pair.A.Leader).Metadata);
        var view = started.View();
        Assert.Equal((false, "b", 2), (view.IsAttaching, view.Primary, Assert.Single(view.Brokers).BrokerId));
    }

    private MirrorRole Start(MirrorRoleView? claim)
    {
        var started = ActivatorUtilities.CreateInstance<MirrorRole>(_pair.B.Leader.Services, _copy);
        started.Checked(new(started.Standing!.Version, claim is null ? [] : [claim]));
        return started;
    }
}
