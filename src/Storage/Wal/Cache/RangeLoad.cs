using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Pages;
using Baton.Storage.Wal.Segments;

namespace Baton.Storage.Wal.Cache;

/// <summary>One read into the cache, from the batch that holds an LSN. Where the seek index allows, it is one storage call.</summary>
internal sealed class RangeLoad
{
    private readonly RangeSource _source;
    private readonly string _channel;
    private readonly SegmentPlaces? _places;
    private readonly WalSegmentPlace _start;
    private readonly long _endOffset;

    /// <summary>Plans the read.</summary>
    /// <param name="source">The storage.</param>
    /// <param name="channel">The channel.</param>
    /// <param name="segment">The segment that holds the first LSN; null if it is not flushed.</param>
    /// <param name="firstLsn">The first LSN wanted.</param>
    /// <param name="throughLsn">Nothing behind it is wanted.</param>
    /// <param name="bytes">About so much is wanted.</param>
    public RangeLoad(RangeSource source, string channel, WalSegment? segment, long firstLsn, long throughLsn, int bytes)
    {
        (_source, _channel, Segment, FirstLsn, ThroughLsn, Bytes) = (source, channel, segment, firstLsn, throughLsn, bytes);
        if (segment is not null)
        {
            _places = source.Index.Of(channel, segment);
            _start = _places.Before(firstLsn);
            (_endOffset, var nextLsn) = RangeFrom(_start);
            NextLsn = nextLsn > firstLsn ? nextLsn : null;
        }
    }

    public WalSegment? Segment { get; }

    public long FirstLsn { get; }

    public long ThroughLsn { get; }

    public int Bytes { get; }

    /// <summary>The LSN behind it. Where that is known beforehand, the next load can run beside this one.</summary>
    public long? NextLsn { get; set; }

    /// <summary>What was loaded in sequence, through this load. An estimate until it is done.</summary>
    public long RunBytes { get; set; }

    /// <summary>A reader has reached it, and has started the read-ahead behind it.</summary>
    public bool IsReached { get; set; }

    /// <summary>The load that was started behind it, until a reader reaches this one.</summary>
    public RangeLoad? Next { get; set; }

    /// <summary>Reads the segment. None if the first batch is damaged, missing or not there yet.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task<IReadOnlyList<WalRawBatch>> ReadAsync()
    {
        List<WalRawBatch> batches = [];
        try
        {
            var place = await ReadRangeAsync(_start, _endOffset, batches).ConfigureAwait(false);
            while (batches.Count == 0 && place is { } from)
            {
                place = await ReadRangeAsync(from, RangeFrom(from).EndOffset, batches).ConfigureAwait(false);
            }
        }
        catch (WalDamagedException)
        {
            // The reader that gets this far reads the batch without the cache, which tells damage from a trim and reports it.
        }

        return batches;
    }

    private (long EndOffset, long? NextLsn) RangeFrom(WalSegmentPlace place)
    {
        // Without a later place there is no estimate, so the ranges of a search grow with the way that it has come.
        var skipBytes = Math.Max(_places!.EstimateOffset(FirstLsn) - place.Offset, (place.Offset - _start.Offset) / 2);
        var bytes = Math.Min(skipBytes + Bytes, _source.MaxBytes);
        var end = _places.EndWithin(place.Offset + bytes, ThroughLsn);
        var isWorthACall = end.Offset - place.Offset >= Math.Min(bytes / 2, WalRangeReader.FirstRangeBytes);
        return isWorthACall || end.Lsn > ThroughLsn || end.Lsn > Segment!.LastLsn ? (end.Offset, end.Lsn) : (place.Offset + bytes, null);
    }

    /// <summary>Reads the batches that begin in a range. Returns the place behind them; null at the segment's end.</summary>
    private async Task<WalSegmentPlace?> ReadRangeAsync(WalSegmentPlace from, long endOffset, List<WalRawBatch> batches)
    {
        var reader = new WalSegmentReader(_source.Storage, _source.Retry, _channel, Segment!, from, _source.MaxBytes)
        {
            FirstRangeBytes = (int)(endOffset - from.Offset),
            ReadsAhead = false,
        };
        await using var closing = reader.ConfigureAwait(false);
        while (await reader.NextAsync(WalBatchForm.Checked, CancellationToken.None).ConfigureAwait(false) is { } batch)
        {
            _source.Failures.Succeeded(_channel, batch.FirstLsn, batch.LastLsn);
            _places!.Note(reader.Place, always: reader.Place.Offset >= endOffset);
            if (batch.LastLsn >= FirstLsn)
            {
                batches.Add(batch);
            }

            if (reader.Place.Offset >= endOffset)
            {
                return reader.Place;
            }
        }

        return null;
    }
}

/// <summary>Where ranges of segments are read from, and who learns what a read has found.</summary>
internal sealed record RangeSource(
    IWalStorage Storage, WalRetry Retry, WalSegmentIndex Index, PageReader Pages, WalReadFailures Failures, int MaxBytes);
