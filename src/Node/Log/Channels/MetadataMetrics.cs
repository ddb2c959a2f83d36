using Baton.Core.Cluster;
using Baton.Core.Runtime.Limits;
using Baton.Edge.Metrics;
using Baton.Node.Cluster;
using Prometheus;

namespace Baton.Node.Log.Channels;

/// <summary>The metrics of this node's replica of the metadata: docs/reference/metrics.md.</summary>
internal sealed class MetadataMetrics
{
    private readonly Counter _commands;
    private readonly Counter _forwarded;
    private readonly Counter _gaps;
    private readonly Counter _evictions;
    private readonly Counter.Child _equal;
    private readonly Counter.Child _different;
    private readonly Counter.Child _incomparable;
    private double _recoverySeconds;

    public MetadataMetrics(MetricRegistry metrics, MetadataCopy copy, ChannelTable channels)
    {
        _commands = metrics.Counter("baton_metadata_commands_total", "Metadata commands of clients and other nodes written here.");
        _forwarded = metrics.Counter("baton_metadata_forwards_total", "Metadata requests forwarded to the leader, including retries.");
        _gaps = metrics.Counter("baton_metadata_gaps_total", "Times that the replica read from the log what the leader had not pushed.");
        _evictions = metrics.Counter(
            "baton_metadata_evictions_total", "Idle groups and transactional ids that were deleted.", "table", "reason");
        var compared = metrics.Counter("baton_metadata_comparisons_total", "Comparisons of the replica with the leader.", "outcome");
        (_equal, _different, _incomparable) = (compared.WithLabels("equal"), compared.WithLabels("different"), compared.WithLabels("none"));
        metrics.Gauge("baton_metadata_is_leader", "1 if this node leads the metadata.", () => IsLeader() ? 1 : 0);
        metrics.Gauge("baton_metadata_lsn", "LSN of this node's replica of the metadata.", () => copy.State.LastLsn);
        metrics.Gauge("baton_metadata_age_seconds", "Time since the replica was last known to be in sync; 0 at the leader.", [],
            () => (IsLeader() ? TimeSpan.Zero : copy.Age) is { } age ? [new Sample(age.TotalSeconds)] : []);
        metrics.Gauge("baton_metadata_recovery_seconds", "Duration of the replica's last rebuild from the log.",
            () => Volatile.Read(ref _recoverySeconds));

        bool IsLeader() => channels.Find(MetadataChannel.Name) is not null;
    }

    /// <summary>Commands are durable.</summary>
    public void Written(int commands) => _commands.Inc(commands);

    /// <summary>Idle entries of a table were deleted.</summary>
    public void Evicted(Limit table, string reason, int count) => _evictions.WithLabels(table.Name, reason).Inc(count);

    /// <summary>A request was sent on to the leader.</summary>
    public void Forwarded() => _forwarded.Inc();

    /// <summary>Something that the leader called durable had not been pushed, and was read from the log.</summary>
    public void Gap() => _gaps.Inc();

    /// <summary>This copy was compared with the leader's; null: the two could not be had at one LSN.</summary>
    public void Compared(bool? equal) => (equal is null ? _incomparable : equal.Value ? _equal : _different).Inc();

    /// <summary>This copy was made from the log.</summary>
    public void Recovered(TimeSpan elapsed) => Volatile.Write(ref _recoverySeconds, elapsed.TotalSeconds);
}
