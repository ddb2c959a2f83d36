using Baton.Core.Cluster;
using Baton.Core.Monitoring.Lag;
using Baton.Edge.Metrics;
using Baton.Node.Log.Channels;

namespace Baton.Node.Monitoring.Lag;

/// <summary>
/// The lag gauges of the metadata leader. Nothing is measured unless they are read. A scrape waits for a survey. An export cannot wait:
/// it takes the last survey and starts the next.
/// </summary>
internal sealed partial class LagMetrics(LagSurveyor surveyor, ChannelTable channels, TimeProvider time, ILogger<LagMetrics> log)
{
    /// <summary>What the names of its metrics begin with.</summary>
    public const string Prefix = "baton_consumer_lag_";

    private static readonly TimeSpan FreshFor = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private Task _running = Task.CompletedTask;
    private volatile Result? _last;

    public void AddTo(MetricRegistry metrics)
    {
        PerTopic("messages", "Messages that a group has not consumed.", t => t.Lag?.Messages);
        PerTopic("seconds", "Age of the oldest message that a group has not consumed.", t => t.Lag?.AgeMs / 1_000.0);
        PerTopic("held_messages", "Messages that an open transaction keeps from a group.", t => t.Lag is { } lag ? lag.Held ?? 0 : null);
        PerTopic("unknown_partitions", "Partitions whose lag could not be measured.", t => t.UnknownPartitions);
        metrics.Gauge($"{Prefix}omitted_groups", "Groups without lag series, because there are too many.", [],
            () => Read() is { } report ? [new Sample(report.OmittedGroups)] : []);

        void PerTopic(string name, string help, Func<TopicLag, double?> value) => metrics.Gauge(Prefix + name, help, ["group", "topic"],
            () => (Read()?.Topics ?? []).Where(t => value(t) is not null).Select(t => new Sample(value(t)!.Value, t.Group, t.Topic)));
    }

    /// <summary>Starts a survey, or joins the one that is running. It ends within the timeout of a call, and never fails.</summary>
    public Task RefreshAsync()
    {
        lock (_gate)
        {
            if (_running.IsCompleted && channels.Find(MetadataChannel.Name) is { Term: var term })
            {
                _running = Task.Run(() => SurveyAsync(term), CancellationToken.None);
            }

            return _running;
        }
    }

    private LagReport? Read()
    {
        var last = _last;
        if (last is null || time.GetElapsedTime(last.At) >= FreshFor)
        {
            _ = RefreshAsync();
        }

        return last?.Term == channels.Find(MetadataChannel.Name)?.Term ? last?.Report : null;
    }

    private async Task SurveyAsync(long term)
    {
        LagReport? report = null;
        try
        {
            report = await surveyor.ReadAsync(null, CancellationToken.None);
        }
        catch (Exception e)
        {
            LogFailed(log, e);
        }

        _last = new Result(report, term, time.GetTimestamp());
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Failed to measure consumer lag; its series are absent until the next scrape")]
    private static partial void LogFailed(ILogger log, Exception exception);

    private sealed record Result(LagReport? Report, long Term, long At);
}
