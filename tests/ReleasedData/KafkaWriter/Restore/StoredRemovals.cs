using Azure.Data.Tables;
using Azure.Storage.Blobs;
using Baton.Core.Cluster;
using Baton.DevHost.Clusters;
using Baton.Storage.Tables;
using Baton.Storage.Wal;

namespace Baton.ReleasedData;

/// <summary>Finds in a cluster's storage account what the restore window keeps.</summary>
internal sealed class StoredRemovals(LocalCluster cluster)
{
    private readonly TableClient _manifests = new(cluster.StorageConnectionString, "WalManifests");
    private readonly BlobContainerClient _blobs = new(cluster.StorageConnectionString, "wal");
    private readonly BlobContainerClient _snapshots = new(cluster.StorageConnectionString, "snapshots");
    private readonly StoredLogs _logs = new(cluster);

    /// <summary>A channel's row <c>removals</c>.</summary>
    public async Task<WalRemovals> RowAsync(string channel) =>
        await _manifests.GetEntityIfExistsAsync<TableEntity>(channel, "removals") is { HasValue: true } row
            ? LargeValue.Read<WalRemovals>(row.Value!)!
            : WalRemovals.None;

    /// <summary>The segments that the row lists and the manifest does not, if all their blobs exist; else none.</summary>
    public async Task<IReadOnlyList<KeptSegment>> KeptAsync(string channel)
    {
        var manifest = await _logs.ManifestAsync(channel);
        var listed = manifest.AllSegments.Select(segment => segment.BlobName(channel)).ToHashSet(StringComparer.Ordinal);
        var kept = (await RowAsync(channel)).Blobs.Where(segment => !listed.Contains(NameOf(segment))).ToList();
        return manifest.HasPages || kept.Select(NameOf).Except(BlobsOf(channel), StringComparer.Ordinal).Any() ? [] : kept;

        string NameOf(KeptSegment s) => new WalSegment(s.Term, s.FirstLsn, s.LastLsn, s.Bytes) { Pass = s.Pass }.BlobName(channel);
    }

    /// <summary>Whether the metadata still has this snapshot's blob, although the manifest no longer lists it.</summary>
    public async Task<bool> KeepsForHistoryAsync(WalSnapshotEntry snapshot) =>
        (await _logs.ManifestAsync(MetadataChannel.Name)).Snapshots.All(listed => listed.Lsn > snapshot.Lsn)
        && await _snapshots.GetBlobClient(snapshot.BlobName(MetadataChannel.Name)).ExistsAsync();

    private IEnumerable<string> BlobsOf(string channel) =>
        _blobs.GetBlobs().Select(blob => blob.Name).Where(name => name.StartsWith($"{channel}/", StringComparison.Ordinal));
}
