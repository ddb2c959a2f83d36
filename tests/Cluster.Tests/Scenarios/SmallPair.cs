using Baton.Cluster.Tests.Clusters;
using Baton.Core.Mirror;
using Baton.Node.Mirror;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Cluster.Tests.Scenarios;

/// <summary>Two regions of one node and one gateway each. The first primary is a.</summary>
internal static class SmallPair
{
    public static ClusterPlan Plan { get; } = new() { Regions = 2, Nodes = 1, Gateways = 1, Timeout = TimeSpan.FromSeconds(90) };

    /// <summary>Enough for a forced promotion.</summary>
    public static TimeSpan PromotionTime { get; } = TimeSpan.FromSeconds(10);

    public static MirrorRoleView Role(this Region region) => region.Nodes[0].Services.GetRequiredService<MirrorRole>().View();

    /// <summary>Makes b the secondary, and waits until it has caught up.</summary>
    public static async Task AttachAsync(this TestCluster cluster, string options = "")
    {
        await cluster.Operator.InsistAsync($"attach b -c a --yes {options}".TrimEnd());
        await cluster.Operator.InsistAsync("verify a b");
    }

    /// <summary>Cuts a region off from everything but the test's own connections.</summary>
    public static void CutOff(this TestCluster cluster, Region region, TimeSpan duration) => cluster.Network.Cut(
        (from, to) => from != cluster.Test && to != cluster.Test && (from.Region == region.Id) != (to.Region == region.Id), duration);

    public static Task PromoteAsync(this TestCluster cluster) =>
        cluster.Operator.InsistAsync("promote --force --primary-timeout 1 -c b --yes");

    /// <summary>Cuts a off at once, promotes b, and waits until a has heard of that.</summary>
    public static async Task SupersedeAsync(this TestCluster cluster)
    {
        cluster.CutOff(cluster.A, PromotionTime);
        await cluster.PromoteAsync();
        await cluster.UntilAsync("a is superseded", () => cluster.A.Nodes[0].IsStarted && cluster.A.Role().IsSuperseded);
    }
}
