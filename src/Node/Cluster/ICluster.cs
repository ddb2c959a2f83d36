using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Monitoring.Audit;
using Baton.Core.Pairs.Configuration;

namespace Baton.Node.Cluster;

/// <summary>What this node hears of its cluster, and tells it, while nothing fails. The function app has no part in it.</summary>
internal interface ICluster
{
    /// <summary>The cluster's state as it was last read; null before the first time.</summary>
    public ClusterState? Known { get; }

    /// <summary>Says that this node lives and what it holds, and answers what it should own.</summary>
    /// <exception cref="ControlPlaneException">That could not be written, or the state could not be read.</exception>
    public Task<HeartbeatResponse> BeatAsync(HeartbeatRequest beat, CancellationToken ct);

    /// <summary>What this incarnation should own, by the state as it is stored now. One read, and no write.</summary>
    /// <exception cref="ControlPlaneException">It cannot be read.</exception>
    public Task<IReadOnlyList<Assignment>> AssignmentsAsync(long incarnation, CancellationToken ct);

    /// <summary>The state as it is stored now.</summary>
    /// <exception cref="ControlPlaneException">It cannot be read.</exception>
    public Task<ClusterState> StateAsync(CancellationToken ct);

    /// <summary>Who leads what, as it is stored now.</summary>
    /// <exception cref="ControlPlaneException">It cannot be read.</exception>
    public Task<RouteView> RouteAsync(CancellationToken ct);

    /// <summary>Nodes and channels, as they are stored now.</summary>
    /// <exception cref="ControlPlaneException">They cannot be read.</exception>
    public Task<TopologyView> TopologyAsync(CancellationToken ct);

    /// <summary>The replicate configuration as it is stored now; null before the first.</summary>
    /// <exception cref="ControlPlaneException">It cannot be read.</exception>
    public Task<ReplicateConfiguration?> ReplicateConfigurationAsync(CancellationToken ct);

    /// <summary>Adds an entry to the timeline. Repeating it changes nothing.</summary>
    /// <exception cref="ControlPlaneException">It may not have been written.</exception>
    public Task AddToTimelineAsync(ChangeEntry entry, CancellationToken ct);
}
