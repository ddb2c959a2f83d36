using System.Diagnostics;

namespace Baton.Bench.Overload;

/// <summary>What a producer was told. A transaction's messages are acknowledged by its commit.</summary>
internal enum Outcome
{
    InFlight,
    Acknowledged,
    Failed,
    Aborted,
}

/// <summary>A message as its producer saw it. One thread completes it, and any may read it.</summary>
internal sealed class SentMessage
{
    private volatile Outcome _outcome;
    private TimeSpan _latency;

    public long SentAt { get; } = Stopwatch.GetTimestamp();

    public Outcome Outcome => _outcome;

    /// <summary>Until its outcome, or until now if it has none.</summary>
    public TimeSpan Latency => _outcome == Outcome.InFlight ? Stopwatch.GetElapsedTime(SentAt) : _latency;

    /// <summary>The client does not report its retries. But a message that was completed sooner cannot have timed out.</summary>
    public bool MayHaveTimedOut(ProducerTimeouts timeouts) => Latency >= timeouts.Shortest;

    public void Complete(Outcome outcome)
    {
        _latency = Stopwatch.GetElapsedTime(SentAt);
        _outcome = outcome;
    }
}
