namespace Baton.Functions.Cluster.Operations;

/// <summary>
/// How long an orchestration has waited for nodes. A gap between two polls counts for at most <see cref="MaxGap"/>: nodes cannot report
/// progress while the control plane is down, and must not time out for that.
/// </summary>
internal sealed class WaitingTime(TaskOrchestrationContext context)
{
    // More than the longest backoff plus one poll.
    private static readonly TimeSpan MaxGap = TimeSpan.FromSeconds(10);

    private DateTime _lastPoll = context.CurrentUtcDateTime;
    private TimeSpan _waited;

    /// <summary>Call it at each poll. Returns the total so far.</summary>
    public TimeSpan Poll()
    {
        var gap = context.CurrentUtcDateTime - _lastPoll;
        _lastPoll += gap;
        return _waited += gap < MaxGap ? gap : MaxGap;
    }

    /// <summary>Call it after progress.</summary>
    public void Restart() => _waited = TimeSpan.Zero;
}
