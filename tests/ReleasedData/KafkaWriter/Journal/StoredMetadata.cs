using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Wal;
using Baton.DevHost.Clusters;

namespace Baton.ReleasedData;

/// <summary>Tells where a cluster's storage account has the commands of its metadata.</summary>
internal sealed class StoredMetadata(LocalCluster cluster)
{
    private readonly StoredLogs _logs = new(cluster);

    /// <summary>The last LSN in the metadata's own segments; 0 if nothing was flushed.</summary>
    public async Task<long> FlushedLsnAsync()
    {
        var manifest = await _logs.ManifestAsync(MetadataChannel.Name);
        var scanned = _logs.NewVerifier().ScanAsync(manifest, 1, long.MaxValue, default);
        return await scanned.Select(s => s.Batch!.LastLsn).LastOrDefaultAsync();
    }

    /// <summary>The commands that are neither flushed nor in a snapshot. Staged ones count as themselves.</summary>
    public async Task<List<MetadataCommand>> OnlyInJournalAsync()
    {
        var manifest = await _logs.ManifestAsync(MetadataChannel.Name);
        var firstLsn = Math.Max(manifest.SnapshotLsn, await FlushedLsnAsync()) + 1;
        var verifier = _logs.NewVerifier();
        await verifier.ReadJournalsAsync([manifest], default);
        return await verifier.ScanAsync(manifest, firstLsn, long.MaxValue, default)
            .SelectMany(scanned => scanned.Batch!.Entries)
            .Where(entry => entry.Lsn >= firstLsn && entry.Record.Type == WalRecordType.Message)
            .Select(entry => MetadataCodec.Decode(entry.Record.Payload.Span))
            .Select(command => command is StageCommand staged ? staged.Command : command)
            .ToListAsync();
    }
}
