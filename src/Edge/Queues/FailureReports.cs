using System.Threading.Channels;
using Baton.Core.Failover.Detection;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Jobs;
using Microsoft.Extensions.Logging;

namespace Baton.Edge.Queues;

/// <summary>
/// Sends what a gateway or node has witnessed to the control plane, in the background. The same observation of one incarnation is sent
/// once a second for as long as it is made, because a message may be lost. A failover ends the incarnation, so an observation that is
/// still made after <see cref="FailureMessages.DirectAfter"/> has changed nothing, and is sent directly too.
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

    private readonly Lock _lock = new();
    private readonly Dictionary<(string NodeId, long? Incarnation, string? ObservedBy), Observation> _observations = [];

    // A report sets out on its finder's thread: in the pool it would wait behind all the requests that broke in the same moment.
    private readonly Channel<Pending> _forQueue =
        Channel.CreateBounded<Pending>(new BoundedChannelOptions(MaxQueued) { AllowSynchronousContinuations = true });

    // These have their own senders, because a queue that is down keeps each of its senders for seconds.
    private readonly Channel<Pending> _direct = Channel.CreateBounded<Pending>(MaxQueued);

    private TimeSpan Now => time.GetElapsedTime(0);

    /// <summary>Queues a report, unless its like was sent within the last second. Returns at once.</summary>
    public void Send(FailureReport report)
    {
        ArgumentNullException.ThrowIfNull(report);
        Pending pending;
        lock (_lock)
        {
            var observation = ObservationOf(report);
            if (Now < observation.NextAt)
            {
                return;
            }

            observation.NextAt = Now + Interval;
            var reason = report.Request.Reason[..Math.Min(report.Request.Reason.Length, MaxReason)];
            pending = new Pending(report.NodeId, report.Request with { Reason = reason }, observation);
            if (Now >= observation.NextDirectAt && _direct.Writer.TryWrite(pending))
            {
                observation.NextDirectAt = TimeSpan.MaxValue;
            }
        }

        if (!_forQueue.Writer.TryWrite(pending))
        {
            count?.Invoke("dropped");
        }
    }

    /// <summary>Several at once: one node's report must not wait for that of another.</summary>
    public IEnumerable<Job> Jobs() =>
    [
        .. Senders("failure-reports", "without the control plane's queue, a failover starts late", _forQueue, SendAsync),
        .. Senders("direct-failure-reports", "a failover now depends on the control plane's queue", _direct, SendDirectAsync),
    ];

    private static IEnumerable<Job> Senders(string name, string effect, Channel<Pending> reports, Func<Pending, JobRun, Task> sendAsync)
    {
        var job = new Job(name, $"Run `baton doctor`: {effect}.", SendNextAsync)
        {
            Interval = TimeSpan.Zero,
            ForgetAfter = TimeSpan.FromSeconds(30),
        };
        return Enumerable.Repeat(job, MaxAtOnce);

        async Task SendNextAsync(JobRun run)
        {
            var next = reports.Reader.ReadAsync(run.Token).AsTask();
            await run.IdleAsync(next);

            // No backoff: Send limits the retries, and the report of another node must not wait.
            run.NextAfter = TimeSpan.Zero;
            await sendAsync(await next, run);
        }
    }

    private async Task SendAsync(Pending report, JobRun run)
    {
        try
        {
            await messages.SendAsync(report.NodeId, report.Request, run.Token);
            count?.Invoke("sent");
            LogReported(log, report.NodeId, report.Request.Incarnation, report.Request.Reason);
        }
        catch (ApiException)
        {
            count?.Invoke("failed");
            lock (_lock)
            {
                report.Observation.NextAt = Now + RetryInterval;
            }

            throw;
        }
    }

    private async Task SendDirectAsync(Pending report, JobRun run)
    {
        try
        {
            await messages.SendDirectAsync(report.NodeId, report.Request, run.Token);
            LogReportedDirectly(log, report.NodeId);
        }
        catch (ApiException e)
        {
            // Status shows a control plane that is down.
            run.BackOff(e.Message);
        }
        finally
        {
            lock (_lock)
            {
                report.Observation.NextDirectAt = Now + Interval;
            }
        }
    }

    private Observation ObservationOf(FailureReport report)
    {
        var key = (report.NodeId, report.Request.Incarnation, report.Request.ObservedBy);
        if (_observations.TryGetValue(key, out var known))
        {
            return known;
        }

        // Nodes restart without end, and each time with another incarnation.
        if (_observations.Count >= MaxRemembered)
        {
            _observations.Remove(_observations.MinBy(o => o.Value.NextAt).Key);
        }

        return _observations[key] = new Observation { NextAt = Now, NextDirectAt = Now + FailureMessages.DirectAfter };
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Reported node {NodeId} (incarnation {Incarnation}) as unreachable: {Reason}")]
    private static partial void LogReported(ILogger log, string nodeId, long? incarnation, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Sent the report of node {NodeId} over HTTP too: the queued one changed nothing")]
    private static partial void LogReportedDirectly(ILogger log, string nodeId);

    private sealed record Pending(string NodeId, NodeFailedRequest Request, Observation Observation);

    private sealed class Observation
    {
        public TimeSpan NextAt { get; set; }

        /// <summary><see cref="TimeSpan.MaxValue"/> while a direct report is in flight.</summary>
        public TimeSpan NextDirectAt { get; set; }
    }
}
