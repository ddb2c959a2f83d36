using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Baton.Node.Log;

namespace Baton.Node.Pairs.Mirroring;

/// <summary>
/// Tells a busy secondary from one that is slow or stuck. A backlog takes time to arrive and to be stored, and all partitions of its fetch
/// may wait behind it. That wait is the load's doing, and no reason to give up RPO 0.
/// <code>
/// a partition of a fetch                                      is busy
/// still lacks the records that were in flight last time       no longer than it was: the secondary has not stored them
/// any other, if a second's worth or more is in flight         for as long as that takes at the least rate
/// </code>
/// </summary>
internal sealed class SecondaryBacklog(TimeProvider time)
{
    /// <summary>A small part of what a journal writes, so that a secondary with busy cores still reaches it.</summary>
    public const double LeastBytesPerSecond = 1024 * 1024;

    private readonly ConditionalWeakTable<ChannelLog, ConcurrentDictionary<string, Progress>> _progress = [];

    /// <summary>Whether the channel's writes wait behind a large response that is not overdue.</summary>
    public bool IsBusy(ChannelLog log, string secondary) => time.GetElapsedTime(0) < Of(log, secondary)?.BusyUntil;

    /// <summary>Takes each partition of a fetch, where the secondary's log ends, and the bytes in flight behind that.</summary>
    public void Shipped(string secondary, IReadOnlyList<(ChannelLog Log, long AfterLsn, long Bytes)> parts)
    {
        var advanced = parts.Where(part => part.AfterLsn != Of(part.Log, secondary)?.ShippedAfterLsn);
        var seconds = parts.Sum(part => part.Bytes) / LeastBytesPerSecond;
        TimeSpan? dueAt = seconds >= 1 ? time.GetElapsedTime(0) + TimeSpan.FromSeconds(seconds) : null;
        foreach (var (log, afterLsn, bytes) in advanced.Where(part => part.Bytes > 0 || dueAt is not null))
        {
            // The response before may still be on its way to the secondary's storage.
            var before = Of(log, secondary)?.BusyUntil;
            _progress.GetOrCreateValue(log)[secondary] = new(bytes > 0 ? afterLsn : null, before > dueAt ? before : dueAt ?? before);
        }
    }

    private Progress? Of(ChannelLog log, string secondary) =>
        _progress.TryGetValue(log, out var secondaries) ? secondaries.GetValueOrDefault(secondary) : null;

    private sealed record Progress(long? ShippedAfterLsn, TimeSpan? BusyUntil);
}
