using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Replication;
using Baton.Node.Cluster;
using Baton.Storage.Wal;

namespace Baton.Node.Rehearsal;

/// <summary>
/// The state of a cluster that there is not: another node leads nearly everything, and is gone; this one has the copy that will lead
/// next.
/// </summary>
/// <param name="nodeId">This node.</param>
/// <param name="gone">Where the others listened.</param>
internal sealed class MadeUpCluster(string nodeId, Uri gone) : ICluster
{
    private const string Name = "rehearsal";
    private const string Leader = "rehearsal-leader";
    private static readonly string[] Others = ["rehearsal-1", "rehearsal-2"];

    public ClusterState Known { get; private set; } = ClusterState.Empty(Name);

    /// <summary>Who led.</summary>
    public LeaderHint Lost => new(Leader, gone, Known.Version);

    /// <summary>The leader is another process each time: it is news that it is gone.</summary>
    public void Lose(long term)
    {
        var copies = Others.Prepend(nodeId).Select((id, at) =>
            new ReplicaState(id, ReplicaMode.Sync, at == 0 ? ReplicaProgress.InSync : ReplicaProgress.CatchingUp, term)).ToList();
        Known = new ClusterState(
            Name,
            term,
            Others.Append(nodeId).Append(Leader).ToDictionary(id => id, _ => new NodeState(gone, term), StringComparer.Ordinal),
            new Dictionary<string, ChannelState>(StringComparer.Ordinal)
            {
                [MetadataChannel.Name] = new(Leader, term, 1, [], -1),
                [WalStore.RehearsedChannel] = new(Leader, term, copies.Count + 1, copies, 0),
                ["rehearsal-elsewhere"] = new(Others[0], term, 1, [], 1),
            });
    }

    public Task<RouteView> RouteAsync(CancellationToken ct) => Task.FromResult(Routes.Of(Known));

    public Task<TopologyView> TopologyAsync(CancellationToken ct) =>
        Task.FromResult(Topologies.Of(Known, ClusterRole.Standalone, beats: null));

    public Task<ReplicateConfiguration?> ReplicateConfigurationAsync(CancellationToken ct) =>
        Task.FromResult<ReplicateConfiguration?>(null);

    public Task<HeartbeatResponse> BeatAsync(HeartbeatRequest beat, CancellationToken ct) =>
        throw new NotSupportedException("The warm-up cluster has no membership.");
}
