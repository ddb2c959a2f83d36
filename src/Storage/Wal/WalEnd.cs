namespace Baton.Storage.Wal;

/// <summary>Why a writer ended.</summary>
public enum WalEndReason
{
    /// <summary>Its owner closed it.</summary>
    Closed,

    /// <summary>Another opener has the channel.</summary>
    Fenced,

    /// <summary>The storage failed for too long.</summary>
    Faulted,
}

/// <summary>The end of a writer.</summary>
/// <param name="Reason">Why.</param>
/// <param name="Cause">What it failed with; null when it was closed.</param>
public sealed record WalEnd(WalEndReason Reason, Exception? Cause)
{
    /// <summary>The end by a failure.</summary>
    internal static WalEnd By(Exception cause) => new(cause is WalFencedException ? WalEndReason.Fenced : WalEndReason.Faulted, cause);

    /// <summary>What appends get after a failure.</summary>
    internal Func<Exception> Refusal(string channel, long term) => Reason == WalEndReason.Fenced
        ? () => new WalFencedException(channel, term, "it has stopped")
        : () => new WalFaultedException($"The writer of channel '{channel}' at term {term} has stopped.", Cause);
}
