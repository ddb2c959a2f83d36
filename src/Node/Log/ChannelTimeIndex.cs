using System.Runtime.CompilerServices;
using Baton.Core.Time;
using Baton.Core.Topics;
using Baton.Core.Wal;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Writers;

namespace Baton.Node.Log;

/// <summary>
/// The <see cref="TimeIndex"/> of a led channel. Snapshots carry it from leader to leader. A segment that no snapshot's index covers, and
/// a compacted one, is a coarse range until somebody needs more: it is then read once.
/// </summary>
/// <param name="index">What the opening has restored and replayed.</param>
/// <param name="writer">The log.</param>
/// <param name="records">Its records, void or not.</param>
internal sealed class ChannelTimeIndex(TimeIndex index, IWalWriter writer, ReadLog records) : IChannelObserver
{
    private readonly Lock _gate = new();
    private readonly long _openedLsn = writer.LastDurableLsn;
    private Task _refining = Task.CompletedTask;

    /// <summary>One record as a range.</summary>
    public static TimeRange RangeOf(long lsn, WalRecord record) => new(
        lsn - record.Positions + 1,
        lsn,
        WalBatchCodec.MinRecordSizeBytes + record.Payload.Length + (record.Key?.Length ?? 0),
        MessageTimes.AppendMs(record),
        MessageTimes.AppendMs(record),
        MessageTimes.Max(record));

    /// <summary>Covers what the index lacks of a log that was just opened.</summary>
    public void Begin(long lastLsn, long lastTimeTick)
    {
        var manifest = writer.Manifest;
        var (indexedLsn, indexedMs) = index.Ranges is [var first, ..]
            ? (first.FirstLsn, first.LastAppendMs)
            : (lastLsn + 1, lastTimeTick / TimeTicks.PerMillisecond);
        index.ReplaceBeginning([.. manifest.Segments.Where(s => s.FirstLsn < indexedLsn).Select(Unread)]);
        FollowCompaction();
        ForgetTrimmed();

        // Of the segment in which the index begins, the size is known only as far as a snapshot has noted an offset.
        TimeRange Unread(WalSegment s) => s.LastLsn < indexedLsn
            ? new(s.FirstLsn, s.LastLsn.Value, s.LengthBytes ?? 0, 0, s.SealedAt?.ToUnixTimeMilliseconds() ?? indexedMs, long.MaxValue)
            {
                IsCoarse = true,
            }
            : new(s.FirstLsn, indexedLsn - 1, NotedOffset(s), 0, indexedMs, long.MaxValue) { IsCoarse = true };

        long NotedOffset(WalSegment s) =>
            manifest.Snapshots.LastOrDefault(n => n.NextBatchLsn > s.FirstLsn && n.NextBatchLsn <= indexedLsn)?.NextBatchOffset ?? 0;
    }

    /// <summary>Takes over the compacted segments of the manifest.</summary>
    public void FollowCompaction()
    {
        var compacted = (writer.Manifest.Compacted?.Segments ?? []).Select(s => new TimeRange(
            s.FirstLsn, s.LastLsn!.Value, s.LengthBytes!.Value, s.Times!.FirstAppendMs, s.Times.LastAppendMs, s.Times.MaxTimestamp)
        {
            IsCoarse = true,
        });
        lock (_gate)
        {
            index.ReplaceBeginning([.. compacted]);
        }
    }

    /// <summary>Forgets what is no longer stored.</summary>
    public void ForgetTrimmed()
    {
        lock (_gate)
        {
            index.ForgetBelow(writer.Manifest.FirstStoredLsn);
        }
    }

    public void OnApplied(in AppliedRecord applied)
    {
        var range = RangeOf(applied.Lsn, applied.Record);
        lock (_gate)
        {
            index.Add(range);
        }
    }

    /// <summary>The index for a snapshot.</summary>
    public byte[] Encode() => Read(i =>
    {
        i.Locate(writer.PlaceBefore);
        return i.Encode();
    });

    /// <summary>What <paramref name="read"/> makes of the index, which does not change meanwhile.</summary>
    public T Read<T>(Func<TimeIndex, T> read)
    {
        lock (_gate)
        {
            return read(index);
        }
    }

    /// <summary>Lets a read of <paramref name="lsn"/> start near it, also in a segment that has no seek index.</summary>
    public void Seek(long lsn)
    {
        // This leader knows where it has written the tail.
        if ((lsn <= _openedLsn || lsn < writer.Manifest.Tail?.FirstLsn) && Read(i => i.PlaceBefore(lsn)) is { Lsn: > 0 } place)
        {
            writer.NotePlace(place.Lsn, place.Offset);
        }
    }

    /// <summary>The first range within these LSNs that may have a message at or after <paramref name="timestamp"/>.</summary>
    public Task<TimeRange?> FindAsync(long fromLsn, long endLsn, long timestamp, CancellationToken ct) =>
        PickAsync(fromLsn, endLsn, ranges => ranges.Where(r => r.MaxTimestamp >= timestamp), ct);

    /// <summary>The ranges within these LSNs that are wanted by first LSN and maximum, from the highest maximum down.</summary>
    public async IAsyncEnumerable<TimeRange> ByMaxTimestampAsync(
        long fromLsn, long endLsn, Func<long, long, bool> isWanted, [EnumeratorCancellation] CancellationToken ct)
    {
        var given = new List<TimeRange>();
        while (await PickAsync(fromLsn, endLsn, Candidates, ct) is { } range)
        {
            given.Add(range);
            yield return range;
        }

        IEnumerable<TimeRange> Candidates(IEnumerable<TimeRange> ranges) => ranges
            .Where(r => isWanted(r.FirstLsn, r.MaxTimestamp))
            .OrderByDescending(r => r.MaxTimestamp)
            .Where(r => !given.Exists(g => g.FirstLsn <= Math.Max(r.FirstLsn, fromLsn) && Math.Min(r.LastLsn, endLsn) <= g.LastLsn));
    }

    /// <summary>Reads a coarse range, or waits for the one that is being read. The read goes on when the caller gives up.</summary>
    public Task RefineAsync(TimeRange coarse, CancellationToken ct)
    {
        lock (_gate)
        {
            if (_refining.IsCompleted)
            {
                _refining = Task.Run(() => ReadRangeAsync(coarse), CancellationToken.None);
            }

            return _refining.WaitAsync(ct);
        }
    }

    /// <summary>The first of the candidates, cut to the LSNs.</summary>
    private async Task<TimeRange?> PickAsync(
        long fromLsn, long endLsn, Func<IEnumerable<TimeRange>, IEnumerable<TimeRange>> candidates, CancellationToken ct)
    {
        while (fromLsn <= endLsn && Read(i => candidates(i.Ranges.Where(HasMessages)).Take(1).ToArray()) is [var range])
        {
            if (!range.IsCoarse)
            {
                return range with { FirstLsn = Math.Max(range.FirstLsn, fromLsn), LastLsn = Math.Min(range.LastLsn, endLsn) };
            }

            await RefineAsync(range, ct);
        }

        return null;

        bool HasMessages(TimeRange r) => r.LastLsn >= fromLsn && r.FirstLsn <= endLsn && r.MaxTimestamp != TimeIndex.NoTimestamp;
    }

    private async Task ReadRangeAsync(TimeRange coarse)
    {
        var fine = new TimeIndex();
        await foreach (var entry in records(Math.Max(coarse.FirstLsn, writer.Manifest.FirstStoredLsn), coarse.LastLsn, default))
        {
            fine.Add(RangeOf(entry.Lsn, entry.Record));
        }

        lock (_gate)
        {
            index.Refine(coarse, fine.Ranges);
        }
    }
}
