using Baton.Node.Cluster;
using Baton.Node.Runtime.Metrics;
using Baton.Storage.Wal.Store;

namespace Baton.Node.Log.Partitions;

/// <summary>What the retention and compaction of all partitions of a node share.</summary>
internal sealed record CleanupDependencies(
    WalStore Store, MirrorRole Role, CleanupLimits Limits, NodeMetrics Metrics, TimeProvider Time, ILogger Logger);
