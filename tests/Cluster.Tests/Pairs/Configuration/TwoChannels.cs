using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Core.Pairs.Configuration;

namespace Baton.Cluster.Tests.Pairs.Configuration;

/// <summary>Region <c>a</c> with the channels ch1 and ch2. The cluster <c>b</c> of its configurations is gone.</summary>
internal static class TwoChannels
{
    public static ClusterPlan Plan { get; } = new() { Nodes = 1, Gateways = 1 };

    public static ReplicateCluster A { get; } = new("a", "http://a-functions", ["ch1", "ch2"], "the-token-of-cluster-a");

    public static ReplicateCluster B { get; } = new("b", "http://b-functions", ["ch1", "ch2"], "the-token-of-cluster-b");

    public static ReplicateConfiguration FromA { get; } = new([A, B], new ReplicateTopology([new("a", "b")]));

    public static ReplicateConfiguration FromB { get; } = new([A, B], new ReplicateTopology([new("b", "a")]));

    public static ReplicateConfiguration WithChannels(ReplicateConfiguration configuration, params string[] channels) =>
        configuration with { Clusters = [.. configuration.Clusters!.Select(cluster => cluster! with { PChannels = channels })] };

    public static Task StandaloneAsync(Func<Region, Task> test) => StandaloneAsync(Plan, test);

    public static Task StandaloneAsync(ClusterPlan plan, Func<Region, Task> test) => TestCluster.RunAsync(plan, async cluster =>
    {
        await CreateAsync(cluster.A);
        await test(cluster.A);
    });

    public static Task SecondaryAsync(Func<Region, Task> test) => SecondaryAsync(Plan, test);

    public static Task SecondaryAsync(ClusterPlan plan, Func<Region, Task> test) => StandaloneAsync(plan, async a =>
    {
        await a.ApplyAsync(new(FromB));
        await test(a);
    });

    public static async Task CreateAsync(Region region)
    {
        await region.Client.CreateChannelAsync("ch1", 1);
        await region.Client.CreateChannelAsync("ch2", 1);
    }
}
