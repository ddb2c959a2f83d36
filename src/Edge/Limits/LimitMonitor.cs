using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using Baton.Core.Monitoring.Status;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Limits;
using Baton.Edge.Metrics;
using Baton.Edge.Status;
using Microsoft.Extensions.Logging;
using Prometheus;

namespace Baton.Edge.Limits;

/// <summary>Makes limits visible: how near each is, in a metric, and each that is hit, in the log, a counter and the status.</summary>
public sealed partial class LimitMonitor : IProblemSource
{
    /// <summary>The usage from which a table counts as nearly full, as in the alert rules.</summary>
    public const double NearlyFull = 0.8;

    /// <summary>A limit is logged once in this time, because a client may repeat a rejected request in a loop.</summary>
    private static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(1);

    /// <summary>The largest request counts as the usage in its own window and the next, so that a recurring one leaves no dip.</summary>
    private static readonly TimeSpan Window = TimeSpan.FromMinutes(10);

    // Keyed by limit name. Names are constants of the source, so these are bounded.
    private readonly ConcurrentDictionary<string, (Func<Limit> Limit, Func<long> Used)> _tables = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, Peak> _peaks = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, long> _logged = new(StringComparer.Ordinal);
    private readonly Counter _rejections;
    private readonly TimeProvider _time;
    private readonly long _started;
    private readonly ILogger _log;

    /// <summary>Defines the metrics.</summary>
    public LimitMonitor(MetricRegistry metrics, TimeProvider time, ILogger<LimitMonitor> log)
    {
        (_time, _started, _log) = (time, time.GetTimestamp(), log);
        _rejections = metrics.Counter("baton_limit_rejections_total", "Requests that were rejected at a limit.", "limit");
        metrics.Gauge("baton_limit_usage_ratio", "Usage of a limit, where 1 is full.", ["limit"], Usage);
    }

    private long CurrentWindow => _time.GetElapsedTime(_started).Ticks / Window.Ticks;

    /// <summary>Writes the log line of a rejection. The control plane has no monitor, and uses only this.</summary>
    public static void Log(ILogger log, Limit limit, string detail) =>
        LogRejected(log, limit.Name, limit.Max, detail.TrimEnd('.'), limit.Fix);

    /// <summary>Watches a table that rejects new entries when it is full. <paramref name="used"/> is read at each scrape.</summary>
    public void Track(Limit limit, Func<long> used) => Track(() => limit, used);

    /// <summary>The same for a limit whose value changes.</summary>
    public void Track(Func<Limit> limit, Func<long> used) => _tables[limit().Name] = (limit, used);

    /// <summary>Records the size of one request, group or transaction. It takes no lock unless the size is a new peak.</summary>
    public void Observe(Limit limit, long used)
    {
        var seen = new Peak(CurrentWindow, Ratio(limit, used), 0);
        if (!_peaks.TryGetValue(limit.Name, out var peak) || peak.Merge(seen) != peak)
        {
            _peaks.AddOrUpdate(limit.Name, static (_, next) => next, static (_, known, next) => known.Merge(next), seen);
        }
    }

    /// <summary>Records that a request was rejected. <paramref name="detail"/> says whose it was and what it asked for.</summary>
    public void Rejected(Limit limit, string detail)
    {
        _rejections.WithLabels(limit.Name).Inc();
        if (IsDue(limit.Name))
        {
            Log(_log, limit, detail);
        }
    }

    /// <summary>Records an error on its way to the caller, if a limit or backpressure caused it.</summary>
    /// <param name="error">The error.</param>
    /// <param name="subject">The request's path or channel.</param>
    public void Report(ApiError error, string subject)
    {
        if (error.Limit is { } limit)
        {
            Rejected(limit, $"{subject}: {error.Detail}");
        }
        else if (error.Code == ApiErrorCode.Overloaded && IsDue(nameof(ApiErrorCode.Overloaded)))
        {
            LogOverloaded(_log, subject, error.Detail);
        }
    }

    /// <summary>The full tables. An oversized request is its client's problem, not the service's.</summary>
    public IEnumerable<ServiceProblem> Problems()
    {
        foreach (var (readLimit, readUsed) in _tables.Values)
        {
            // A table whose entries differ in size rejects before it is exactly full.
            var (limit, used) = (readLimit(), readUsed());
            var hasRejected = _logged.TryGetValue(limit.Name, out var at) && _time.GetElapsedTime(at) < Window;
            if (Ratio(limit, used) >= (hasRejected ? NearlyFull : 1))
            {
                var cause = FormattableString.Invariant($"The limit {limit.Name} of {limit.Max:N0} is reached: {used:N0} are in use.");
                yield return new ServiceProblem(ServiceProblem.Limit, limit.Name, cause, limit.Fix);
            }
        }
    }

    // A topic's max.message.bytes may be 0.
    private static double Ratio(Limit limit, long used) => (double)used / Math.Max(1, limit.Max);

    private bool IsDue(string name)
    {
        var now = _time.GetTimestamp();
        return _logged.TryGetValue(name, out var last)
            ? _time.GetElapsedTime(last, now) >= LogInterval && _logged.TryUpdate(name, now, last)
            : _logged.TryAdd(name, now);
    }

    private IEnumerable<Sample> Usage() =>
    [
        .. _tables.Select(t => new Sample(Ratio(t.Value.Limit(), t.Value.Used()), t.Key)),
        .. _peaks.Where(p => !_tables.ContainsKey(p.Key)).Select(p => new Sample(p.Value.Merge(new(CurrentWindow, 0, 0)).Highest, p.Key)),
    ];

    [LoggerMessage(Level = LogLevel.Warning, Message = "Rejected a request at the limit {Limit} of {Max}: {Detail}. {Fix}")]
    private static partial void LogRejected(ILogger log, string limit, long max, string detail, string fix);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Overloaded, requests have to wait or retry: {Subject}: {Detail}")]
    private static partial void LogOverloaded(ILogger log, string subject, string detail);

    /// <summary>The highest ratios of the window with this number, and of the one before.</summary>
    [StructLayout(LayoutKind.Auto)]
    private readonly record struct Peak(long Number, double Current, double Previous)
    {
        public double Highest => Math.Max(Current, Previous);

        public Peak Merge(Peak next) => next.Number <= Number
            ? this with { Current = Math.Max(Current, next.Current) }
            : next with { Previous = next.Number == Number + 1 ? Current : 0 };
    }
}
