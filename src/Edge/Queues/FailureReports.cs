using System.Collections.Concurrent;
using System.Threading.Channels;
using Baton.Core.Api;
using Baton.Core.Detection;
using Baton.Edge.Jobs;
using Microsoft.Extensions.Logging;

namespace Baton.Edge.Queues;

/// <summary>
/// Sends what a gateway or node has witnessed to the control plane, in the background. The same observation of one incarnation is sent
/// once a second for as long as it is made, because a message may be lost.
/// </summary>
/// <param name="messages">Sends a report.</param>
/// <param name="time">The clock.</param>
/// <param name="log">The log.</param>
/// <param name="count">Gets each report's outcome, for a metric.</param>
public sealed partial class FailureReports(
    FailureMessages messages, TimeProvider time, ILogger<FailureReports> log, Action<string>? count = null) : IJobSource
{
    private const int MaxQueued = 256;
    private const int MaxAtOnce = 8;
    private const int MaxRemembered = 1_024;
    private const int MaxReason = 500;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>After a report that was not taken.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>When the next report of each node may go, as a timestamp.</summary>
    private readonly ConcurrentDictionary<(string NodeId, long? Incarnation, string? ObservedBy), long> _nextAt = new();

    // A report sets out on its finder's thread: in the pool it would wait behind all the requests that broke in the same moment.
    private readonly Channel<FailureReport> _queue =
        Channel.CreateBounded<FailureReport>(new BoundedChannelOptions(MaxQueued) { AllowSynchronousContinuations = true });

    /// <summary>Queues a report, unless its like was sent within the last second. Returns at once.</summary>
    public void Send(FailureReport report)
    {
        ArgumentNullException.ThrowIfNull(report);
        var now = time.GetTimestamp();
        var (nodeId, request) = report;
        var key = (nodeId, request.Incarnation, request.ObservedBy);
        if (_nextAt.TryGetValue(key, out var next))
        {
            if (now < next || !_nextAt.TryUpdate(key, After(now, Interval), next))
            {
                return;
            }
        }
        else
        {
            Forget(now);
            if (!_nextAt.TryAdd(key, After(now, Interval)))
            {
                return;
            }
        }

        var reason = request.Reason[..Math.Min(request.Reason.Length, MaxReason)];
        if (!_queue.Writer.TryWrite(new FailureReport(nodeId, request with { Reason = reason })))
        {
            count?.Invoke("dropped");
        }
    }

    /// <summary>Several at once: one node's report must not wait for that of another.</summary>
    public IEnumerable<Job> Jobs() => Enumerable.Repeat(
        new Job("failure-reports", "Run `baton doctor`: without the control plane's queue, a failover starts late.", SendNextAsync)
        {
            Interval = TimeSpan.Zero,
            ForgetAfter = TimeSpan.FromSeconds(30),
        },
        MaxAtOnce);

    private async Task SendNextAsync(JobRun run)
    {
        var next = _queue.Reader.ReadAsync(run.Token).AsTask();
        await run.IdleAsync(next);

        // No backoff: Send limits the retries, and the report of another node must not wait.
        run.NextAfter = TimeSpan.Zero;
        await SendAsync(await next, run.Token);
    }

    private async Task SendAsync(FailureReport report, CancellationToken ct)
    {
        try
        {
            await messages.SendAsync(report.NodeId, report.Request, ct);
            count?.Invoke("sent");
            LogReported(log, report.NodeId, report.Request.Incarnation, report.Request.Reason);
        }
        catch (ApiException)
        {
            count?.Invoke("failed");
            _nextAt[(report.NodeId, report.Request.Incarnation, report.Request.ObservedBy)] = After(time.GetTimestamp(), RetryInterval);
            throw;
        }
    }

    /// <summary>Nodes restart without end, and each time with another incarnation.</summary>
    private void Forget(long now)
    {
        if (_nextAt.Count < MaxRemembered)
        {
            return;
        }

        foreach (var (key, next) in _nextAt)
        {
            if (next < now)
            {
                _nextAt.TryRemove(key, out _);
            }
        }
    }

    private long After(long now, TimeSpan span) => now + (long)(span.TotalSeconds * time.TimestampFrequency);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Reported node {NodeId} (incarnation {Incarnation}) as unreachable: {Reason}")]
    private static partial void LogReported(ILogger log, string nodeId, long? incarnation, string reason);
}
