using System.Diagnostics.CodeAnalysis;

namespace Baton.Node.Runtime;

/// <summary>Wakes all who wait for some state to change.</summary>
internal sealed class Signal
{
    private TaskCompletionSource _moved = New();

    /// <summary>Completes at the next <see cref="Pulse"/>. Take it before reading the state, so that no change is missed.</summary>
    public Task Moved => Volatile.Read(ref _moved).Task;

    /// <summary>Runs inside each <see cref="Pulse"/>, so before a write is acknowledged. Its owner's locks may be held.</summary>
    [SuppressMessage("Design", "MA0046", Justification = "A watch needs neither sender nor arguments.")]
    public event Action? Pulsed;

    /// <summary>The state has changed.</summary>
    public void Pulse()
    {
        Interlocked.Exchange(ref _moved, New()).TrySetResult();
        Pulsed?.Invoke();
    }

    private static TaskCompletionSource New() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
