using System.Runtime.CompilerServices;
using Baton.Core.Log.Retention;
using Baton.Core.Log.Wal;
using Baton.Core.Runtime.Time;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Journals;
using Baton.Storage.Wal.Pages;

namespace Baton.Node.Log;

/// <summary>
/// The <see cref="TimeIndex"/> of a led channel. States carry its recent part from leader to leader, and pages have the rest.
/// A page, a compacted segment and a segment that was never indexed are each a coarse range until somebody needs more.
/// </summary>
/// <param name="index">What the opening has restored and replayed.</param>
/// <param name="writer">The log.</param>
/// <param name="pages">Its pages.</param>
/// <param name="records">Its records, void or not.</param>
internal sealed class ChannelTimeIndex(TimeIndex index, JournalledWriter writer, LogPages pages, ReadLog records) : IChannelObserver
{
    /// <summary>Above so many ranges from pages, the index goes back to the coarse ones.</summary>
    private const int MaxListedRanges = 4_096;

    private readonly Lock _gate = new();
    private readonly long _openedLsn = writer.LastDurableLsn;
    private Task _refining = Task.CompletedTask;
    private List<TimeRange> _listed = [];

    /// <summary>The manifest has segments to move to a page.</summary>
    public bool IsPagingDue => writer.Manifest is not { Segments.Count: < 2, Compacted: null } && LogPages.IsDue(writer, PageableLsn);

    // A promotion's gap has no age until a message follows it, and a page would give it one.
    private long PageableLsn => Read(i => i.Ranges switch
    {
        [.., { IsGap: true } gap] => gap.FirstLsn - 1,
        [.., var last] => last.LastLsn,
        _ => 0,
    });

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
        FollowManifest();

        // Of the segment in which the index begins, the size is known only as far as a snapshot has noted an offset.
        TimeRange Unread(WalExtent s) => s.LastLsn < indexedLsn
            ? new(s.FirstLsn, s.LastLsn.Value, s.LengthBytes ?? 0, 0, s.SealedAt?.ToUnixTimeMilliseconds() ?? indexedMs, long.MaxValue)
            {
                IsCoarse = true,
            }
            : new(s.FirstLsn, indexedLsn - 1, NotedOffset(s), 0, indexedMs, long.MaxValue) { IsCoarse = true };

        long NotedOffset(WalExtent s) =>
            manifest.Snapshots.LastOrDefault(n => n.NextBatchLsn > s.FirstLsn && n.NextBatchLsn <= indexedLsn)?.NextBatchOffset ?? 0;
    }

    /// <summary>Takes over the manifest's compacted segments and pages, and forgets what is no longer stored.</summary>
    public void FollowManifest()
    {
        lock (_gate)
        {
            var manifest = writer.Manifest;
            var paged = manifest.Segments.TakeWhile(s => s is WalPage).Select(SegmentTimes.Whole);
            List<TimeRange> listed =
            [
                .. (manifest.Compacted?.Segments ?? []).Select(SegmentTimes.Whole),
                .. TimeIndex.Within(paged, manifest.CompactedLsn + 1, long.MaxValue),
            ];
            if (!listed.SequenceEqual(_listed) || index.ListedRanges > listed.Count + MaxListedRanges)
            {
                index.FollowManifest(_listed = listed);
            }

            index.ForgetBelow(manifest.FirstStoredLsn);
        }
    }

    /// <summary>Moves sealed segments, with their ranges, to a page.</summary>
    public async Task PageAsync(CancellationToken ct)
    {
        await pages.PageAsync(writer, PageableLsn, s => Read(i => TimeIndex.Within(i.From(s.FirstLsn), s.FirstLsn, s.LastLsn!.Value)), ct);
        FollowManifest();
    }

    /// <summary>Whether pages can tell more about a coarse range.</summary>
    public bool IsPaged(TimeRange range) => writer.Manifest.AllSegments.Any(s => s is WalPage && s.LastLsn >= range.LastLsn);

    /// <summary>Refines the paged and uncompacted ranges that <paramref name="isNeeded"/> picks, until it picks none.</summary>
    public async Task RefinePagedAsync(Func<TimeRange, bool> isNeeded, CancellationToken ct)
    {
        while (writer.Manifest is { Segments: [WalPage root, ..], CompactedLsn: var compactedLsn }
            && Read(i => i.From(compactedLsn + 1).FirstOrDefault(r => r.IsCoarse && r.LastLsn <= root.LastLsn && isNeeded(r)))
                is { IsCoarse: true } coarse)
        {
            await RefineAsync(coarse, ct);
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
        var ranges = IsPaged(coarse) ? await pages.SplitAsync(writer.Manifest, coarse, CancellationToken.None) : [];
        ranges = ranges.Count > 0 ? ranges : await ReadRecordsAsync(coarse);
        lock (_gate)
        {
            index.Refine(coarse, ranges);
        }
    }

    private async Task<IReadOnlyList<TimeRange>> ReadRecordsAsync(TimeRange coarse)
    {
        var fine = new TimeIndex();
        await foreach (var entry in records(Math.Max(coarse.FirstLsn, writer.Manifest.FirstStoredLsn), coarse.LastLsn, default))
        {
            fine.Add(RangeOf(entry.Lsn, entry.Record));
        }

        return fine.Ranges;
    }
}
