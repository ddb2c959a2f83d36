using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Monitoring.Status;

/// <summary><c>GET /api/queues</c>: what waits for the control plane. Each number ends at <see cref="MostCounted"/>.</summary>
/// <param name="Name">One of <see cref="QueueNames"/>.</param>
/// <param name="Waiting">Messages that could be worked on now.</param>
/// <param name="OldestAt">When the oldest of them came (UTC); absent where none waits.</param>
/// <param name="Scheduled">Messages that are held back until their time.</param>
/// <param name="DeadLetters">Messages that were given up, the newest first.</param>
/// <param name="Advice">What is wrong and what to do; absent where nothing is.</param>
public sealed record QueueView(
    string Name, int Waiting, DateTimeOffset? OldestAt, int Scheduled, IReadOnlyList<DeadLetterView> DeadLetters, string? Advice = null)
{
    /// <summary>No more messages of a kind are looked at.</summary>
    public const int MostCounted = 100;

    /// <summary>A message waits no longer than it takes to wake a function app that sleeps.</summary>
    private static readonly TimeSpan LongWait = TimeSpan.FromSeconds(30);

    /// <summary>Whether a message that arrived at <paramref name="oldestAt"/> should have been consumed by now.</summary>
    public static bool IsStuck(DateTimeOffset oldestAt, DateTimeOffset now) => now - oldestAt > LongWait;

    /// <summary>The same with its advice.</summary>
    public QueueView Advised(DateTimeOffset now) => this with
    {
        Advice = OldestAt is { } oldest && IsStuck(oldest, now)
            ? $"Messages have been waiting since {InWords.Time(oldest)} and are not being consumed: check that the function app is running."
            : DeadLetters.Count > 0
                ? "Some messages were dead-lettered. Their reasons say what to fix. None needs to be resent: "
                    + "`baton queues --forget` deletes them."
                : null,
    };
}

/// <summary>A message that was given up.</summary>
/// <param name="At">When (UTC).</param>
/// <param name="Reason">Why.</param>
public sealed record DeadLetterView(DateTimeOffset At, string Reason);

/// <summary>200 of <c>DELETE /api/queues/{name}/dead-letters</c>.</summary>
/// <param name="Deleted">How many there were.</param>
public sealed record DeadLettersDeleted(int Deleted);
