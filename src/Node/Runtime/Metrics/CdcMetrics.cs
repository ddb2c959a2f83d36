using Baton.Edge.Metrics;
using Prometheus;

namespace Baton.Node.Runtime.Metrics;

/// <summary>The counters of change data capture. Those of a channel are kept in its <see cref="ChannelCounts"/> and end with it.</summary>
internal sealed class CdcMetrics
{
    private readonly IReadOnlyDictionary<string, ChannelCounts> _channels;
    private readonly Counter _setbacks;

    public CdcMetrics(MetricRegistry metrics, IReadOnlyDictionary<string, ChannelCounts> channels)
    {
        _channels = channels;
        _setbacks = metrics.Counter("baton_cdc_setbacks_total", "Failed requests to targets, by reason.", "reason");
        PerTarget("baton_cdc_records_total", "Records that targets have accepted.", s => s.Records);
        PerTarget("baton_cdc_repeated_records_total", "Duplicate records that targets already had.", s => s.Repeats);
        PerTarget("baton_cdc_payload_bytes_total", "Payload bytes that targets accepted, including duplicates.", s => s.Bytes);

        void PerTarget(string name, string help, Func<CdcCounts, long> read) =>
            metrics.ObservedCounter(name, help, ["channel", "target"],
                () => channels.SelectMany(c => c.Value.Shipped.Select(s => new Sample(read(s.Value), c.Key, s.Key))));
    }

    /// <summary>A request was taken.</summary>
    /// <param name="channel">Of this channel.</param>
    /// <param name="target">By this cluster.</param>
    /// <param name="appended">Records that were new to it.</param>
    /// <param name="ignored">Records that it had.</param>
    /// <param name="payloadBytes">Their payload.</param>
    public void Taken(string channel, string target, int appended, int ignored, long payloadBytes) =>
        _channels.GetValueOrDefault(channel)?.Shipped.GetOrAdd(target, static _ => new CdcCounts()).Add(appended, ignored, payloadBytes);

    /// <summary>A request was not taken.</summary>
    /// <param name="kind">Why, in one of a few words.</param>
    public void SetBack(string kind) => _setbacks.WithLabels(kind).Inc();
}
