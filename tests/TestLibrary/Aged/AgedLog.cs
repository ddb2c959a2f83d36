using System.Text;
using Baton.Core.Log.Retention;
using Baton.Core.Log.Wal;
using Baton.Core.Runtime.Time;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Pages;

namespace Baton.TestLibrary;

/// <summary>Computes any segment or leaf page of a channel's history, without the others. Segments are numbered from 0.</summary>
internal sealed class AgedLog
{
    /// <summary>Below the term of a new channel's first leader, who therefore takes the log over.</summary>
    public const long Term = 0;

    private const int RangesPerSegment = 64;

    private readonly long _endMs;
    private readonly int _headerBytes;
    private readonly int _batchBytes;

    public AgedLog(string channel, LogHistory history, DateTimeOffset end)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(history.Messages, history.Age.TotalMilliseconds, nameof(history));
        Channel = channel;
        History = history;
        _endMs = end.ToUnixTimeMilliseconds();
        _headerBytes = Header(1).Length;
        _batchBytes = Batch(1).Length;
    }

    public string Channel { get; }

    public LogHistory History { get; }

    public long LastLsn => History.Messages;

    /// <summary>A message's size as retention counts it.</summary>
    public long RecordBytes => WalBatchCodec.MinRecordSizeBytes + History.MessageBytes + 1;

    public long PagedSegments => History.Layout == ManifestLayout.Paged ? History.Segments - 1 : 0;

    public long TimestampOf(long lsn) => _endMs - (long)((Int128)(long)History.Age.TotalMilliseconds * (LastLsn - lsn) / LastLsn);

    public long SegmentOf(long lsn) => (lsn - 1) / History.SegmentMessages;

    /// <summary>A segment without its indexes, or the sums of several.</summary>
    public WalSegment Segment(long number, long count = 1)
    {
        var firstLsn = (number * History.SegmentMessages) + 1;
        var lastLsn = Math.Min(LastLsn, (number + count) * History.SegmentMessages);
        return new WalSegment(Term, firstLsn, lastLsn, (count * _headerBytes) + ((lastLsn - firstLsn + 1) * _batchBytes))
        {
            SealedAt = DateTimeOffset.FromUnixTimeMilliseconds(TimestampOf(lastLsn)).AddTicks(new Random((int)number).Next(10_000)),
            FormatVersion = WalSegmentHeader.CurrentVersion,
        };
    }

    public WalSegment IndexedSegment(long number) => SegmentTimes.With(Segment(number), RangesOf(number));

    public TimeRange Range(long firstLsn, long lastLsn) =>
        new(firstLsn, lastLsn, (lastLsn - firstLsn + 1) * RecordBytes, TimestampOf(firstLsn), TimestampOf(lastLsn), TimestampOf(lastLsn))
        {
            Place = (firstLsn, (firstLsn - 1) % History.SegmentMessages is > 0 and var before ? _headerBytes + (before * _batchBytes) : 0),
        };

    /// <summary>A segment's time index. Ranges of one size would compress to nothing.</summary>
    public List<TimeRange> RangesOf(long number)
    {
        var segment = Segment(number);
        var random = new Random((int)number);
        var most = History.SegmentMessages / RangesPerSegment;
        List<TimeRange> ranges = [];
        for (var lsn = segment.FirstLsn; lsn <= segment.LastLsn; lsn = ranges[^1].LastLsn + 1)
        {
            ranges.Add(Range(lsn, Math.Min(segment.LastLsn.Value, lsn + random.Next(most * 3 / 4, most))));
        }

        return ranges;
    }

    /// <summary>The entries that stand for the leaf pages.</summary>
    public IEnumerable<WalPage> Leaves()
    {
        for (var first = 0L; first < PagedSegments; first += PageFormat.LeafEntries)
        {
            var count = Math.Min(PageFormat.LeafEntries, PagedSegments - first);
            var sums = Segment(first, count);
            var name = new PageName(Revision: 0, SegmentList.Written, Level: 0, sums.FirstLsn, sums.LastLsn!.Value, Checksum: 0);
            var blob = new WalPageBlob(name.ToString(), count, sums.FirstLsn + History.SegmentMessages - 1);
            yield return new WalPage(Term, sums.FirstLsn, sums.LastLsn, sums.LengthBytes, blob)
            {
                SealedAt = sums.SealedAt,
                FormatVersion = sums.FormatVersion,
                Times = SegmentTimes.Of([Range(name.FirstLsn, name.LastLsn)]),
            };
        }
    }

    public byte[] EncodeLeaf(PageName leaf)
    {
        var first = SegmentOf(leaf.FirstLsn);
        var count = (int)(SegmentOf(leaf.LastLsn) - first + 1);
        return PageFormat.Encode([.. Enumerable.Range(0, count).Select(i => IndexedSegment(first + i))]);
    }

    /// <summary>Up to <paramref name="count"/> bytes of a segment's blob.</summary>
    public ReadOnlyMemory<byte> Read(WalSegment segment, long offset, long count)
    {
        var end = Math.Min(segment.LengthBytes!.Value, offset + count);
        var skipped = Math.Max(0, offset - _headerBytes) / _batchBytes;
        var start = skipped == 0 ? 0 : _headerBytes + (skipped * _batchBytes);
        using var bytes = new MemoryStream((int)(end - start) + _batchBytes);
        bytes.Write(skipped == 0 ? Header(segment.FirstLsn) : []);
        for (var lsn = segment.FirstLsn + skipped; start + bytes.Length < end; lsn++)
        {
            bytes.Write(Batch(lsn));
        }

        return bytes.GetBuffer().AsMemory((int)(offset - start), (int)(end - offset));
    }

    private byte[] Header(long firstLsn) =>
        new WalSegmentHeader(Channel, Term, firstLsn, DateTimeOffset.FromUnixTimeMilliseconds(TimestampOf(firstLsn)))
        {
            Version = WalSegmentHeader.CurrentVersion,
        }.Encode();

    private byte[] Batch(long lsn)
    {
        var payload = new byte[History.MessageBytes];
        Encoding.UTF8.GetBytes(LogHistory.TextOf(lsn), payload);
        var tick = TimestampOf(lsn) * TimeTicks.PerMillisecond;
        return WalBatchCodec.Encode(
            lsn, [new WalRecord { Type = WalRecordType.Message, TimeTick = tick, Key = LogHistory.KeyOf(lsn), Payload = payload }]);
    }
}
