using System.Collections.Concurrent;
using Baton.Edge.Metrics;
using Prometheus;

namespace Baton.Node.Runtime.Metrics;

/// <summary>The counters and histograms of a node: docs/reference/metrics.md. <c>NodeGauges</c> has the gauges.</summary>
internal sealed class NodeMetrics
{
    // Only Opened adds a channel, so nothing that is counted late brings a deleted one back.
    private readonly ConcurrentDictionary<string, ChannelCounts> _channels = new(StringComparer.Ordinal);
    private readonly Counter _openings;
    private readonly Counter _leadershipEnds;
    private readonly Counter _controlPlaneCalls;
    private readonly Counter.Child _snapshotsWritten;
    private readonly Counter.Child _snapshotsFailed;
    private readonly Counter _compactedBytes;
    private readonly Counter _cleanupsFailed;
    private readonly DurationHistogram _appendSeconds;
    private readonly DurationHistogram _openSeconds;
    private readonly TimeProvider _time;
    private long _lastHeartbeat;

    public NodeMetrics(MetricRegistry metrics, TimeProvider time)
    {
        (_time, _lastHeartbeat) = (time, time.GetTimestamp());
        Cdc = new CdcMetrics(metrics, _channels);
        _openings = metrics.Counter("baton_channel_openings_total", "Attempts to open a channel, by outcome.", "outcome");
        _openSeconds = metrics.Histogram("baton_channel_open_seconds", "Time from the open request until the channel serves requests.");
        _leadershipEnds = metrics.Counter("baton_channel_leadership_ends_total", "Channels that this node stopped leading.", "reason");
        _controlPlaneCalls = metrics.Counter("baton_node_control_plane_calls_total", "Calls to the control plane.", "call", "outcome");
        _appendSeconds = metrics.Histogram("baton_wal_append_seconds", "Time from an append to the log until it is durable.");
        var snapshots = metrics.Counter("baton_wal_snapshots_total", "Snapshots of channels.", "status");
        (_snapshotsWritten, _snapshotsFailed) = (snapshots.WithLabels("written"), snapshots.WithLabels("failed"));
        _compactedBytes = metrics.Counter("baton_wal_compacted_bytes_total", "Bytes that compaction has written.");
        _cleanupsFailed = metrics.Counter("baton_wal_cleanup_failures_total", "Failures of a partition's retention or compaction.");
        metrics.Gauge("baton_node_last_heartbeat_age_seconds", "Time since the last accepted join or heartbeat, or since the start.",
            () => time.GetElapsedTime(Volatile.Read(ref _lastHeartbeat)).TotalSeconds);
        PerChannel("baton_txn_rollback_after_failover_total", "Transactions that a forced configuration rolled back.", c => c.RolledBack);
        PerChannel("baton_node_appends_total", "Appends made durable: requests, or parts of them, that wrote something.", c => c.Appends);
        PerChannel("baton_node_appended_records_total", "Records made durable.", c => c.AppendedRecords);
        PerChannel("baton_node_overloads_total", "Requests rejected with 429.", c => c.Overloads);
        PerChannel("baton_wal_replayed_records_total", "Records replayed after the snapshot when a channel was opened.", c => c.Replayed);

        void PerChannel(string name, string help, Func<ChannelCounts, long> read) =>
            metrics.ObservedCounter(name, help, ["channel"], () => _channels.Select(c => new Sample(read(c.Value), c.Key)));
    }

    /// <summary>Change data capture.</summary>
    public CdcMetrics Cdc { get; }

    /// <summary>Snapshots that failed.</summary>
    public long SnapshotsFailed => (long)_snapshotsFailed.Value;

    /// <summary>A forced configuration ended <paramref name="count"/> transactions of a channel.</summary>
    public void TransactionsRolledBack(string channel, int count) => _channels.GetValueOrDefault(channel)?.AddRolledBack(count);

    /// <summary>
    /// A channel was opened, in <paramref name="elapsed"/>, by reading <paramref name="records"/> records behind its snapshot.
    /// </summary>
    public void Opened(string channel, int records, TimeSpan elapsed)
    {
        _channels.GetOrAdd(channel, static _ => new ChannelCounts()).AddReplayed(records);
        _openings.WithLabels("opened").Inc();
        _openSeconds.Record(elapsed);
    }

    /// <summary>A channel could not be opened.</summary>
    /// <param name="refused">Its log has seen this term or a higher one.</param>
    public void OpenFailed(bool refused) => _openings.WithLabels(refused ? "refused" : "failed").Inc();

    /// <summary>A leadership has ended.</summary>
    public void LeadershipEnded(string reason) => _leadershipEnds.WithLabels(reason).Inc();

    /// <summary>Ends the series of a deleted channel.</summary>
    public void Forget(string channel) => _channels.TryRemove(channel, out _);

    /// <summary>A snapshot is in the storage.</summary>
    public void SnapshotWritten() => _snapshotsWritten.Inc();

    /// <summary>A snapshot was not written, or what it makes superfluous was not deleted.</summary>
    public void SnapshotFailed() => _snapshotsFailed.Inc();

    /// <summary>A pass of compaction has written so many bytes.</summary>
    public void Compacted(long bytes) => _compactedBytes.Inc(bytes);

    /// <summary>Retention or compaction of a partition has failed.</summary>
    public void CleanupFailed() => _cleanupsFailed.Inc();

    /// <summary>
    /// An append of <paramref name="records"/> records became durable <paramref name="elapsed"/> after it was handed to the log.
    /// </summary>
    public void Appended(string channel, int records, TimeSpan elapsed)
    {
        _channels.GetValueOrDefault(channel)?.Appended(records);
        _appendSeconds.Record(elapsed);
    }

    /// <summary>A request was answered 429. Counted for channels that were led here: a caller names what it likes.</summary>
    public void Overloaded(string channel) => _channels.GetValueOrDefault(channel)?.Overloaded();

    /// <summary>A call to the control plane was answered, or not.</summary>
    /// <param name="call">Which.</param>
    /// <param name="answered">With a success.</param>
    public void ControlPlaneCalled(string call, bool answered) => _controlPlaneCalls.WithLabels(call, answered ? "ok" : "failed").Inc();

    /// <summary>A join or a heartbeat was taken.</summary>
    public void HeartbeatTaken() => Volatile.Write(ref _lastHeartbeat, _time.GetTimestamp());
}
