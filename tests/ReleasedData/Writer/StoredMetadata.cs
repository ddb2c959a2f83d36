using Azure.Data.Tables;
using Baton.Core.Cluster;
using Baton.Core.Log.Wal;
using Baton.Core.Metadata;
using Baton.DevHost.Clusters;
using Baton.Storage;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Verification;

namespace Baton.ReleasedData;

/// <summary>Reads a cluster's storage account, to check that its metadata has the formats that it is meant to have.</summary>
internal sealed class StoredMetadata(LocalCluster cluster)
{
    private readonly BatonStorage _storage = BatonStorage.Open(new StorageOptions { ConnectionString = cluster.StorageConnectionString });

    /// <summary>The last LSN in the newest snapshot.</summary>
    public async Task<long> SnapshotLsnAsync() => (await NewVerifier().ReadManifestAsync(MetadataChannel.Name, default))!.SnapshotLsn;

    /// <summary>The last offset that the log or its journals have for a group in a partition.</summary>
    public async Task<OffsetState?> OffsetAsync(string group, Confluent.Kafka.TopicPartition partition)
    {
        var verifier = NewVerifier();
        var manifest = (await verifier.ReadManifestAsync(MetadataChannel.Name, default))!;
        await verifier.ReadJournalsAsync([manifest], default);
        var commit = (await PayloadsAsync(verifier, manifest, manifest.FirstLsn)).Select(Decode).OfType<CommitOffset>()
            .LastOrDefault(c => c.GroupId == group && c.Topic == partition.Topic && c.Partition == partition.Partition.Value);
        return commit is null ? null : OffsetState.After(commit);
    }

    /// <summary>The commands behind the snapshot that are both in the metadata's own segments and in the journals' table.</summary>
    public async Task<List<MetadataCommand>> WrittenTwiceAsync()
    {
        var verifier = NewVerifier();
        var manifest = (await verifier.ReadManifestAsync(MetadataChannel.Name, default))!;
        var rows = await new TableClient(cluster.StorageConnectionString, "WalJournals").QueryAsync<TableEntity>().ToListAsync();
        var blocks = rows.Select(row => row.GetBinary("Data0")).OfType<byte[]>().ToList();
        var flushed = await PayloadsAsync(verifier, manifest, manifest.SnapshotLsn + 1);
        return [.. flushed.Where(payload => blocks.Exists(block => block.AsSpan().IndexOf(payload) >= 0)).Select(Decode)];
    }

    private static ValueTask<List<byte[]>> PayloadsAsync(WalVerifier verifier, WalManifest manifest, long firstLsn) => verifier
        .ScanAsync(manifest, firstLsn, long.MaxValue, default)
        .SelectMany(scanned => scanned.Batch!.Entries)
        .Where(entry => entry.Lsn >= firstLsn && entry.Record.Type == WalRecordType.Message)
        .Select(entry => entry.Record.Payload.ToArray())
        .ToListAsync();

    private static MetadataCommand Decode(byte[] payload)
    {
        var command = MetadataCodec.Decode(payload);
        return command is StageCommand staged ? staged.Command : command;
    }

    private WalVerifier NewVerifier() => new(_storage, new WalOptions(), TimeProvider.System);
}
