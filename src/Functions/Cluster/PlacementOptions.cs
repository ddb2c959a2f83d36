using Baton.Core.Cluster.Balancing;

namespace Baton.Functions.Cluster;

/// <summary>Where leaders and replicas are placed.</summary>
/// <param name="LeaderPolicy">Breaks ties between nodes: PreferCoordinator picks the metadata leader, and Spread ignores it.</param>
/// <param name="AutoRebalance">Whether a rebalance starts automatically after a node joins, fails or is removed.</param>
/// <param name="RebalanceDelay">
/// The wait after the last such change. It should outlast a restart, so that nothing moves away and back. A new node is idle meanwhile.
/// </param>
internal sealed record PlacementOptions(LeaderPolicy LeaderPolicy, bool AutoRebalance, TimeSpan RebalanceDelay)
{
    public static PlacementOptions From(IConfiguration configuration) => new(
        configuration.Setting("Placement:LeaderPolicy", byDefault: LeaderPolicy.PreferCoordinator),
        configuration.Setting("Placement:AutoRebalance", byDefault: true),
        configuration.Milliseconds("Placement:RebalanceDelayMs", byDefault: 60_000, min: 0, max: 86_400_000));
}
