using System.Text.Json.Nodes;
using Azure.Data.Tables;
using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Wal;
using Baton.DevHost.Clusters;
using Baton.Storage.Tables;

namespace Baton.ReleasedData;

/// <summary>Finds the formats of 0.4.0 in a cluster's storage account.</summary>
internal sealed class StoredFormats(LocalCluster cluster)
{
    private const int MaxAppendBytes = 4 * 1024 * 1024;
    private readonly StoredLogs _logs = new(cluster);
    private readonly TableServiceClient _tables = new(cluster.StorageConnectionString);

    /// <summary>The blobs that have an append of 4 MiB with another after it. Only Azurite's database, once saved, tells that.</summary>
    public static IReadOnlyList<string> BlobsWithSplitBlock(string dataFolder)
    {
        var database = JsonNode.Parse(File.ReadAllText(Path.Combine(dataFolder, "azurite", "__azurite_db_blob__.json")))!;
        return
        [
            .. database["collections"]!.AsArray()
                .SelectMany(collection => collection!["data"]!.AsArray())
                .Where(blob => blob!["committedBlocksInOrder"]?.AsArray().SkipLast(1).Any(a => (int)a!["size"]! == MaxAppendBytes) == true)
                .Select(blob => (string)blob!["name"]!),
        ];
    }

    /// <summary>Whether the journal that holds a channel has an incremental checkpoint that is not older than its full one.</summary>
    public async Task<bool> HasIncrementalCheckpointAsync(string channel)
    {
        var journal = await JournalAsync(channel);
        var row = await _tables.GetTableClient("WalManifests")
            .GetEntityIfExistsAsync<TableEntity>("__journals", $"checkpoint-{journal["id"]}");
        return row.HasValue
            && LargeValue.Read<JsonNode>(row.Value!) is { } checkpoint
            && checkpoint["ranges"]!.AsArray().Count > 0
            && PlaceOf(checkpoint["place"]).CompareTo(PlaceOf(journal["checkpoint"])) > 0;

        static (long, long) PlaceOf(JsonNode? place) => place is null ? (0, 0) : ((long)place["segment"]!, (long)place["offset"]!);
    }

    /// <summary>For each segment that a channel still needs of its journal, whether it has blocks in the table.</summary>
    public async Task<IReadOnlyList<bool>> SegmentsInTableAsync(string channel)
    {
        var journal = await JournalAsync(channel);
        var first = (int)(await _logs.DirectoryAsync())["channels"]![channel]!.AsArray()[^1]!["firstSegment"]!;
        var blocks = _tables.GetTableClient("WalJournals").Query<TableEntity>().Where(row => row.RowKey != "header").ToList();
        return
        [
            .. Enumerable.Range(first, (int)journal["lastSegment"]! - first + 1).Select(segment =>
                blocks.Exists(row => row.PartitionKey.Contains($"~{journal["id"]}~{segment:D10}-", StringComparison.Ordinal))),
        ];
    }

    /// <summary>The commands of the metadata log, and whether its newest snapshot covers each. Staged ones count as themselves.</summary>
    public async Task<IReadOnlyList<(MetadataCommand Command, bool IsInSnapshot)>> CommandsAsync()
    {
        var manifest = await _logs.ManifestAsync(MetadataChannel.Name);
        return
        [
            .. _logs.NewVerifier().ScanAsync(manifest, 1, long.MaxValue, default).ToBlockingEnumerable()
                .SelectMany(scanned => scanned.Batch!.Entries)
                .Where(entry => entry.Record.Type == WalRecordType.Message)
                .Select(entry => (Unstaged(MetadataCodec.Decode(entry.Record.Payload.Span)), entry.Lsn <= manifest.SnapshotLsn)),
        ];

        static MetadataCommand Unstaged(MetadataCommand command) => command is StageCommand staged ? staged.Command : command;
    }

    private async Task<JsonNode> JournalAsync(string channel)
    {
        var directory = await _logs.DirectoryAsync();
        var id = (long)directory["channels"]![channel]!.AsArray()[^1]!["journal"]!;
        return directory["journals"]!.AsArray().Single(journal => (long)journal!["id"]! == id)!;
    }
}
