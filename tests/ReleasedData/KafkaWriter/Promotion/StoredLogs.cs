using System.Text.Json.Nodes;
using Azure.Data.Tables;
using Baton.DevHost.Clusters;
using Baton.Storage;
using Baton.Storage.Tables;
using Baton.Storage.Wal;

namespace Baton.ReleasedData;

/// <summary>Reads a cluster's storage account, to check that the data has the formats that it is meant to have.</summary>
internal sealed class StoredLogs(LocalCluster cluster)
{
    private readonly BatonStorage _storage = BatonStorage.Open(new StorageOptions { ConnectionString = cluster.StorageConnectionString });

    /// <summary>A channel's manifest.</summary>
    public async Task<WalManifest> ManifestAsync(string channel) => (await NewVerifier().ReadManifestAsync(channel, default))!;

    /// <summary>How many batches of a channel are in a journal and not in its own segments.</summary>
    public async Task<int> UnflushedBatchesAsync(string channel)
    {
        var (verifier, manifest) = (NewVerifier(), await ManifestAsync(channel));
        var flushed = Count();
        await verifier.ReadJournalsAsync([manifest], default);
        return Count() - flushed;

        int Count() => verifier.ScanAsync(manifest, 1, long.MaxValue, default).ToBlockingEnumerable().Count(s => s.Batch is not null);
    }

    /// <summary>Whether the journal that holds a channel has a checkpoint.</summary>
    public async Task<bool> HasCheckpointAsync(string channel)
    {
        var directory = await DirectoryAsync();
        var journal = (long)directory["channels"]![channel]!.AsArray()[^1]!["journal"]!;
        return directory["journals"]!.AsArray().Any(j => (long)j!["id"]! == journal && j["checkpoint"] is not null);
    }

    /// <summary>Waits for the flush that follows a restart by 30 s. What is written after it stays in the journal.</summary>
    public Task TakeoverFlushedAsync() => Scribe.UntilAsync(
        $"{cluster.ClusterId} needs no earlier journal",
        async () => (await DirectoryAsync())["channels"]!.AsObject().All(tenures => tenures.Value!.AsArray().Count == 1));

    /// <summary>The directory of the journals.</summary>
    public async Task<JsonNode> DirectoryAsync()
    {
        var row = (await _storage.Tables.GetTableClient("WalManifests").GetEntityAsync<TableEntity>("__journals", "directory")).Value;
        return (row.ContainsKey("TableEncoding") ? LargeValue.Read<JsonNode>(row, "Table") : LargeValue.Read<JsonNode>(row))!;
    }

    /// <summary>A reader of logs that has read no journal yet.</summary>
    public WalVerifier NewVerifier() => new(_storage, new WalOptions(), TimeProvider.System);
}
