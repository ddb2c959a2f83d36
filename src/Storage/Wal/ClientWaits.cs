namespace Baton.Storage.Wal;

/// <summary>
/// Whether this node's clients are being kept waiting: by openings, by a block without room for them, or by a slow append. Background work
/// yields meanwhile, here and in the control plane, each part up to its own deadline.
/// </summary>
public sealed class ClientWaits(TimeProvider time)
{
    /// <summary>More than a full block takes. Storage or the processors are then busy.</summary>
    internal static readonly TimeSpan SlowAppend = TimeSpan.FromMilliseconds(100);

    /// <summary>Longer than the time between two plans or heartbeats, so that each sees it.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(1.5);

    private long _seenAt = long.MinValue;

    /// <summary>Some have waited just now.</summary>
    public bool AreRecent => Volatile.Read(ref _seenAt) is not long.MinValue and var at && time.GetElapsedTime(at) < Memory;

    internal void Note() => Volatile.Write(ref _seenAt, time.GetTimestamp());
}
