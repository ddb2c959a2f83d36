using Baton.Core.Log.Wal;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Manifests;
using Baton.Storage.Wal.Segments;

namespace Baton.TestLibrary;

/// <summary>
/// A log's first leader as it could be up to 0.10.0: it acknowledges what is in the log's own segment, which has the first format.
/// </summary>
internal sealed class UnjournalledLog(IWalStorage storage, string channel, long term)
{
    private const int BlocksPerPlace = 20;

    private readonly WalRetry _retry = new(new WalOptions { RetryDelayMs = 0, RetryMaxDelayMs = 0 }, TestMachine.Time);
    private readonly List<long[]> _places = [];
    private VersionedManifest? _held;
    private WalSegmentAppender? _segment;

    /// <summary>Keeps the place of every 20th block in the manifest, as a metadata log did.</summary>
    public bool StoresPlaces { get; init; }

    public long LastLsn { get; private set; }

    private WalFence Fence => field ??= new WalFence(storage, _retry, new DirectoryClient(storage, _retry), TestMachine.Time);

    /// <summary>False if the channel has a log already, or if the response was lost.</summary>
    public async Task<bool> TryCreateAsync()
    {
        var manifest = new WalManifest(channel, term, "released", $"released-{term}", []) { Revision = 1 };
        try
        {
            _held = await storage.WriteManifestAsync(manifest, expected: null, default) is { } etag ? new(manifest, etag) : null;
        }
        catch (WalStorageUncertainException)
        {
            return false;
        }

        await (_held is null ? Task.CompletedTask : RollAsync());
        return _held is not null;
    }

    /// <summary>Appends one block, and returns its last LSN.</summary>
    public async Task<long> AppendAsync(params WalRecord[] records)
    {
        long[] place = [term, LastLsn + 1, _segment!.Length];
        await _segment.AppendAsync(WalBatchCodec.Encode(LastLsn + 1, records), default);
        LastLsn += records.Sum(record => record.Positions);
        if (StoresPlaces && _segment.Blocks % BlocksPerPlace == 0)
        {
            _places.Add(place);
            var places = WalSeekIndex.EncodeRows(_places);
            _held = (await Fence.ChangeAsync(_held!, m => m.RecentPlaces == places ? m : m with { RecentPlaces = places }, default)).Now;
        }

        return LastLsn;
    }

    public async Task RollAsync()
    {
        var ended = _segment is null ? null : _segment.Segment with { LastLsn = LastLsn, LengthBytes = _segment.Length };
        await (ended is null ? Task.CompletedTask : Fence.SealAsync(channel, ended, default));
        var next = new WalSegmentAppender(storage, _retry, channel, new WalSegment(term, LastLsn + 1));
        await _retry.RunAsync("create a segment", ct => storage.Segments.CreateAsync(next.Segment.BlobName(channel), ct), default);
        var header = new WalSegmentHeader(channel, term, LastLsn + 1, TestMachine.Time.GetUtcNow()) { Version = 1 };
        await next.AppendAsync(header.Encode(), default);
        _held = await Fence.ListSegmentAsync(_held!, ended, next.Segment, [], default);
        _segment = next;
    }
}
