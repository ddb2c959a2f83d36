using Baton.Node.Cluster;
using Baton.Node.Log.Broadcasts;
using Baton.Node.Log.Channels.Opening;
using Baton.Node.Log.Partitions;
using Baton.Node.Metadata;
using Baton.Node.Pairs.Protection;
using Baton.Node.Runtime.Metrics;
using Baton.Node.Runtime.Settings;
using Baton.Storage.Wal.Store;
using Microsoft.Extensions.Options;

namespace Baton.Node.Log.Channels;

/// <summary>What all channels of a node share.</summary>
internal sealed class ChannelDependencies(
    WalStore store,
    LeaderHints hints,
    MirrorRole role,
    SharedPeerRoles peers,
    MetadataCopy metadata,
    HistoryRetention history,
    TopicPolicies policies,
    ImportGuard imports,
    CleanupLimits cleanup,
    SnapshotTurns snapshotTurns,
    ControlPlaneClient controlPlane,
    AckTurns ackTurns,
    NodeMetrics metrics,
    IOptions<NodeSettings> node,
    TimeProvider time,
    Random random,
    ILogger<LedChannel> logger)
{
    public LogDependencies Log { get; } = new(store, hints, time, logger);

    public CleanupDependencies Cleanup { get; } = new(store, role, cleanup, metrics, time, logger);

    public WalStore Store => store;

    public MirrorRole Role => role;

    public SharedPeerRoles Peers => peers;

    public MetadataCopy Metadata => metadata;

    public HistoryRetention History => history;

    public TopicPolicies Policies => policies;

    public ImportGuard Imports => imports;

    public MirrorAdmission Admission { get; } = new(time);

    public SnapshotTurns SnapshotTurns => snapshotTurns;

    public NodeMetrics Metrics => metrics;

    public NodeSettings Settings => node.Value;

    public TimeProvider Time => time;

    public ILogger Logger => logger;

    public BroadcastAcks StartAcks(string channel) => new(channel, controlPlane, ackTurns, time, random, logger);
}
