using System.Diagnostics.CodeAnalysis;
using Baton.Gateway.Failover.Reports;

namespace Baton.Gateway.Failover.Forwarding;

/// <summary>
/// Ends the wait for a call to a node, and tells a slow node from a silent one by its responses to pings and to other calls.
/// <code>
/// time                      the node responds    the node is silent
/// before the first check    the call waits       the call waits
/// until the timeout         the call waits       ended
/// at the timeout            ended, as slow       ended
/// </code>
/// <para>
/// At a slow leader a request waits 25 s, and never less than <c>Gateway:HoldMs</c>. An HTTP read adds its <c>waitMs</c>, ListOffsets
/// counts from its last result, and DeleteRecords keeps its own timeout if that is shorter. Then an HTTP request gets 503, a Fetch no
/// records, and ListOffsets and DeleteRecords REQUEST_TIMED_OUT. Metadata and logins wait only <c>Gateway:HoldMs</c>, and then use what was
/// last seen.
/// </para>
/// </summary>
internal sealed class CallTimer : IDisposable
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(250);

    [SuppressMessage("Usage", "CA2213", Justification = "It has no timer, and a check may still cancel it after the disposal.")]
    private readonly CancellationTokenSource _ended = new();
    private readonly Func<bool> _isSilent;
    private readonly TimeSpan _timeout;
    private readonly TimeProvider _time;
    private readonly long _began;
    private readonly ITimer _timer;

    /// <summary>Starts the timer.</summary>
    /// <param name="isSilent">See <see cref="NodeMonitor.IsSilent"/>.</param>
    /// <param name="firstCheck">How long the call waits for a silent node.</param>
    /// <param name="timeout">How long it waits for a node that responds, if that is longer.</param>
    /// <param name="time">The clock.</param>
    public CallTimer(Func<bool> isSilent, TimeSpan firstCheck, TimeSpan timeout, TimeProvider time)
    {
        _isSilent = isSilent;
        _timeout = timeout > firstCheck ? timeout : firstCheck;
        _time = time;
        _began = time.GetTimestamp();
        _timer = time.CreateTimer(static timer => ((CallTimer)timer!).Check(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        CheckAfter(firstCheck);
    }

    /// <summary>Is cancelled when the wait ends.</summary>
    public CancellationToken Token => _ended.Token;

    /// <summary>The wait has ended at the timeout, and the node still responds.</summary>
    public bool IsSlow { get; private set; }

    /// <summary>Moves the next check. It rounds up, because a timer drops fractions of a millisecond.</summary>
    public void CheckAfter(TimeSpan delay) =>
        _timer.Change(TimeSpan.FromMilliseconds(Math.Max(0, Math.Ceiling(delay.TotalMilliseconds))), Timeout.InfiniteTimeSpan);

    public void Dispose() => _timer.Dispose();

    private void Check()
    {
        var left = _timeout - _time.GetElapsedTime(_began);
        var isSilent = _isSilent();
        if (isSilent || left <= TimeSpan.Zero)
        {
            IsSlow = !isSilent;
            _ended.Cancel();
        }
        else
        {
            CheckAfter(left < CheckInterval ? left : CheckInterval);
        }
    }
}
