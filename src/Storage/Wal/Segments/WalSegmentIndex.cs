using BitFaster.Caching.Lru;

namespace Baton.Storage.Wal.Segments;

/// <summary>The places of the segments that this process reads or writes: the stored ones, and finer ones that it has seen.</summary>
/// <param name="maxSegments">How many are kept besides each log's open segment, at least 3. The least recently used leaves first.</param>
internal sealed class WalSegmentIndex(int maxSegments = 1_024)
{
    private const int MaxLogs = 16_384;

    /// <summary>Places of at least 125 GiB. Versions up to 0.6.0 kept a fifth more, so a row that they filled gets room here.</summary>
    private const int MaxStoredChars = 320 * 1024;

    private readonly Lock _gate = new();
    private readonly ClassicLru<string, SegmentPlaces> _others = new(maxSegments);

    // Apart from the others, so that a replay does not evict places that are not stored yet.
    private readonly ClassicLru<string, (WalSegment Segment, SegmentPlaces Places)> _open = new(MaxLogs);

    /// <summary>The segments as a manifest may list them: the oldest of a huge log lose their places.</summary>
    public static WalExtent[] WithinLimit(IReadOnlyList<WalExtent> segments)
    {
        var (listed, chars) = (segments.ToArray(), 0);
        for (var i = listed.Length - 1; i >= 0; i--)
        {
            if (listed[i] is WalSegment { Places: { } places } segment)
            {
                chars += places.Length;
                listed[i] = chars > MaxStoredChars ? segment with { Places = null } : segment;
            }
        }

        return listed;
    }

    public SegmentPlaces Of(string channel, WalSegment segment)
    {
        lock (_gate)
        {
            var isKnown = _open.TryGet(channel, out var open);
            var order = isKnown ? (segment.Term, segment.FirstLsn).CompareTo((open.Segment.Term, open.Segment.FirstLsn)) : 1;
            var places = order == 0 && segment.Pass == 0
                ? open.Places
                : _others.GetOrAdd(segment.BlobName(channel), _ => new SegmentPlaces(segment.FirstLsn));
            if (order > 0 && !segment.Sealed)
            {
                _open.AddOrUpdate(channel, (segment, places));
            }

            places.Restore(segment);
            return places;
        }
    }

    /// <summary>The segment with the places to store.</summary>
    public WalSegment WithPlaces(string channel, WalSegment segment) =>
        segment with { Places = Of(channel, segment).Encode(segment.LengthBytes) };

    /// <summary>What a channel's state carries; null if that is nothing.</summary>
    public WalSeekIndex? Capture(WalManifest manifest, string? windows)
    {
        var open = manifest.Tail is { } tail && WithPlaces(manifest.Channel, tail) is { Places: not null } placed ? placed : null;
        return open is null && windows is null ? null : new WalSeekIndex(open, windows);
    }

    /// <summary>Takes the places that a channel's state carried.</summary>
    public void Restore(string channel, WalSeekIndex? stored)
    {
        if (stored?.Open is { } open)
        {
            Of(channel, open);
        }
    }
}
