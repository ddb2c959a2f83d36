using Azure.Data.Tables;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Retention;
using Baton.Core.Log.Wal;
using Baton.Core.Runtime.Time;
using Baton.Storage;
using Baton.Storage.Tables;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Pages;
using Baton.Storage.Wal.Segments;

namespace Baton.TestLibrary;

/// <summary>Stores an <see cref="AgedLog"/> in a cluster's account, before its topic is created.</summary>
/// <param name="account">The account.</param>
/// <param name="clusterId">The cluster.</param>
/// <param name="time">The clock of retries.</param>
/// <param name="encodeState">The node's encoder of a machine and a time index. This library does not reference the node.</param>
internal sealed class AgedLogWriter(
    BatonStorage account, string clusterId, TimeProvider time, Func<ChannelMachine, byte[], byte[]> encodeState)
{
    /// <summary>In a flat row, 0.6.0 kept the seek index of about so many segments. Older ones get one time range each.</summary>
    private const int IndexedSegments = 760;

    private readonly AzureWalStorage _storage = new(account);
    private readonly WalRetry _retry = new(new WalOptions(), time);

    /// <summary>Writes the snapshot, the pages above the leaves, and the manifest, which it returns.</summary>
    public async Task<WalManifest> WriteManifestAsync(AgedLog log, CancellationToken ct)
    {
        List<WalExtent> segments = [.. await WriteInnerPagesAsync(log, ct)];
        List<TimeRange> ranges = [];
        for (var number = log.PagedSegments; number < log.History.Segments; number++)
        {
            var isIndexed = number >= log.History.Segments - IndexedSegments;
            var segment = log.Segment(number) with { Places = isIndexed ? log.IndexedSegment(number).Places : null };
            segments.Add(segment);
            ranges.AddRange(
                segment.LastLsn == log.LastLsn ? IndexAsLeader(log, segment)
                : isIndexed ? log.RangesOf(number)
                : [log.Range(segment.FirstLsn, segment.LastLsn!.Value)]);
        }

        var manifest = new WalManifest(log.Channel, AgedLog.Term, "history", "history", segments)
        {
            Version = WalManifest.PresentVersion,
            Revision = 1,
            Snapshots = [await WriteSnapshotAsync(log, ranges, ct)],
        };
        manifest = log.History.Layout == ManifestLayout.FullRow ? FillRow(manifest) : manifest;
        return await _storage.WriteManifestAsync(manifest, expected: null, ct) is null
            ? throw new InvalidOperationException($"Channel {log.Channel} has a log already. Write its history before creating its topic.")
            : manifest;
    }

    /// <summary>Writes the leaf pages and the newest segments, where no <c>GeneratedBlobs</c> stand in for them.</summary>
    public async Task WriteBlobsAsync(AgedLog log, long segments, CancellationToken ct)
    {
        foreach (var leaf in log.Leaves())
        {
            await WriteBlobAsync(leaf.BlobName(log.Channel), log.EncodeLeaf(PageName.Of(leaf)), ct);
        }

        for (var number = log.History.Segments - segments; number < log.History.Segments; number++)
        {
            var segment = log.Segment(number);
            await WriteBlobAsync(segment.BlobName(log.Channel), log.Read(segment, 0, segment.LengthBytes!.Value), ct);
        }
    }

    private static IReadOnlyList<TimeRange> IndexAsLeader(AgedLog log, WalSegment segment)
    {
        var index = new TimeIndex();
        for (var lsn = segment.FirstLsn; lsn <= segment.LastLsn; lsn++)
        {
            index.Add(log.Range(lsn, lsn));
        }

        return index.Ranges;
    }

    private static WalManifest FillRow(WalManifest whole)
    {
        if (Fits(whole))
        {
            throw new ArgumentException($"{whole.Segments.Count} segments do not fill a row. Use a larger history.", nameof(whole));
        }

        var fitting = 1;
        for (var tooMany = whole.Segments.Count; tooMany - fitting > 1;)
        {
            var count = (fitting + tooMany) / 2;
            if (Fits(Newest(count)))
            {
                fitting = count;
            }
            else
            {
                tooMany = count;
            }
        }

        return Newest(fitting);

        WalManifest Newest(int count) =>
            whole with { Segments = [.. whole.Segments.TakeLast(count)], FirstLsn = whole.Segments[^count].FirstLsn };
    }

    private static bool Fits(WalManifest manifest)
    {
        try
        {
            LargeValue.Write(new TableEntity(), manifest);
            return true;
        }
        catch (LargeValueTooLongException)
        {
            return false;
        }
    }

    /// <summary>Returns the root, if there are pages.</summary>
    private async Task<List<WalPage>> WriteInnerPagesAsync(AgedLog log, CancellationToken ct)
    {
        var pages = log.Leaves().ToList();
        for (var level = 1; pages.Count > 1; level++)
        {
            List<WalPage> above = [];
            foreach (var some in pages.Chunk(PageFormat.InnerEntries))
            {
                var name = new PageName(Revision: 0, SegmentList.Written, level, some[0].FirstLsn, some[^1].LastLsn!.Value, Checksum: 0);
                above.Add(PageFormat.EntryFor(name.ToString(), some));
                await WriteBlobAsync(above[^1].BlobName(log.Channel), PageFormat.Encode(some), ct);
            }

            pages = above;
        }

        return pages;
    }

    private async Task<WalSnapshotEntry> WriteSnapshotAsync(AgedLog log, List<TimeRange> ranges, CancellationToken ct)
    {
        // Messages without a producer leave as little in the machine as a hole does.
        var machine = new ChannelMachine(clusterId, log.Channel);
        var tick = log.TimestampOf(log.LastLsn) * TimeTicks.PerMillisecond;
        machine.Apply(log.LastLsn, new WalRecord { Type = WalRecordType.Hole, TimeTick = tick, Positions = log.LastLsn });
        var state = encodeState(machine, TimeIndex.Encode(ranges));
        var length = await new WalSnapshots(_storage, _retry).WriteAsync(log.Channel, AgedLog.Term, log.LastLsn, state, ct);
        return new WalSnapshotEntry(log.LastLsn, AgedLog.Term, length, log.LastLsn + 1, NextBatchOffset: 0);
    }

    private async Task WriteBlobAsync(string blob, ReadOnlyMemory<byte> bytes, CancellationToken ct)
    {
        if (!await new PageBlobs(_storage.Segments, _retry).TryWriteAsync(blob, bytes.ToArray(), ct))
        {
            throw new InvalidOperationException($"Blob {blob} exists with other bytes.");
        }
    }
}
