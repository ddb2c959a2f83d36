using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Node.Cluster;
using Baton.Node.Promotion;

namespace Baton.Cluster.Tests.Promotion;

/// <summary>A role that another cluster has sent, and that is used when that cluster cannot be asked.</summary>
public sealed class ToldRoleTests
{
    [Theory]
    [InlineData(0, true)]
    [ExtraData(30, false)]
    public Task It_disowns_a_secondary_only_while_it_is_fresh(int ageSeconds, bool disowns) => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var cluster = pair.Cluster;
        var node = cluster.B.Nodes[0];
        await pair.UntilEqualAsync();
        var before = node.Service<MetadataCopy>().State.Mirror;
        node.Service<PromotionWatch>().Told(cluster.A.Role with { Epoch = 1, PromotedFrom = "b", Secondaries = [] });
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(ageSeconds));

        cluster.A.KillForNow();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));

        Assert.Equal(disowns, node.Service<MetadataCopy>().State.Mirror != before);
    });
}
