namespace Baton.Storage.Wal;

/// <summary>
/// Whether this node's clients are being kept waiting: by openings, by a block without room for them, or by a slow append. Background work
/// yields meanwhile, here and in the control plane, each part up to its own deadline.
/// </summary>
public sealed class ClientWaits(TimeProvider time)
{
    /// <summary>More than a full block takes. Storage or the processors are then busy.</summary>
    private static readonly TimeSpan LongWait = TimeSpan.FromMilliseconds(100);

    /// <summary>Longer than the time between two plans or heartbeats, so that each sees it.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(1.5);

    /// <summary>A longer run of waits is an overload, which periodic jobs cannot sit out.</summary>
    private static readonly TimeSpan MaxYield = TimeSpan.FromSeconds(5);

    private long _since;
    private long _seenAt = long.MinValue;

    /// <summary>Some have waited just now.</summary>
    public bool AreRecent => Volatile.Read(ref _seenAt) is not long.MinValue and var at && time.GetElapsedTime(at) < Memory;

    /// <summary>Returns when clients no longer wait, or have been waiting for five seconds.</summary>
    public async Task YieldAsync(CancellationToken ct)
    {
        var since = Volatile.Read(ref _since);
        while (AreRecent && time.GetElapsedTime(since) < MaxYield)
        {
            await Task.Delay(LongWait, time, ct).ConfigureAwait(false);
        }
    }

    /// <summary>An append or an opening has taken so long.</summary>
    internal void Note(TimeSpan waited)
    {
        if (waited >= LongWait)
        {
            Note();
        }
    }

    internal void Note()
    {
        if (!AreRecent)
        {
            Volatile.Write(ref _since, time.GetTimestamp());
        }

        Volatile.Write(ref _seenAt, time.GetTimestamp());
    }
}
