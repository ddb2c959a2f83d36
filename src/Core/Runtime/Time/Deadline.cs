namespace Baton.Core.Runtime.Time;

/// <summary>A token that is cancelled after a timeout, or as soon as one of the linked tokens is.</summary>
/// <remarks>A linked source with <c>CancelAfter</c> does the same, but always on the system's timers.</remarks>
public sealed class Deadline : CancellationTokenSource
{
    private readonly CancellationTokenRegistration _first;
    private readonly CancellationTokenRegistration _second;
    private readonly CancellationTokenRegistration _third;

    /// <summary>Starts the timeout, which may be <see cref="Timeout.InfiniteTimeSpan"/> until <see cref="Restart"/>.</summary>
    public Deadline(
        TimeSpan timeout, TimeProvider time, CancellationToken first, CancellationToken second = default, CancellationToken third = default)
        : base(timeout, time)
    {
        _first = Link(first);
        _second = Link(second);
        _third = Link(third);
    }

    /// <summary>Replaces the timeout with one that starts now. It has no effect once the token is cancelled.</summary>
    public void Restart(TimeSpan timeout) => CancelAfter(timeout);

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _first.Dispose();
            _second.Dispose();
            _third.Dispose();
        }

        base.Dispose(disposing);
    }

    private CancellationTokenRegistration Link(CancellationToken token) =>
        token.UnsafeRegister(static deadline => ((Deadline)deadline!).Cancel(), this);
}
