using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Azure.Storage.Blobs;
using Baton.Core.Channels;
using Baton.DevHost.Clusters;

namespace Baton.ReleasedData;

/// <summary>Finds where a cluster's storage account has a partition's state, and with it the table of its producers.</summary>
internal sealed partial class StoredStates(LocalCluster cluster, string channel)
{
    private readonly StoredLogs _logs = new(cluster);

    /// <summary>Whether the channel needs no earlier leader's journal. The flush that ends that follows a restart by 30 s.</summary>
    public async Task<bool> IsTakeoverFlushedAsync() => (await _logs.DirectoryAsync())["channels"]![channel]!.AsArray().Count == 1;

    /// <summary>The state in the newest snapshot.</summary>
    public async Task<ChannelMachine> SnapshotAsync()
    {
        var snapshot = await _logs.NewVerifier().ReadSnapshotAsync(await _logs.ManifestAsync(channel), default);
        return Restore(JsonNode.Parse(snapshot!.Content.Span)!["machine"]!.ToJsonString())!;
    }

    /// <summary>The highest LSN that a snapshot or a state in a journal covers.</summary>
    public async Task<long> LastCoveredLsnAsync()
    {
        var states = MachineField().Matches(await JournalsAsync()).Select(field => Restore(field.Groups["value"].Value));
        var inJournals = states.Max(state => state?.LastLsn)
            ?? throw new InvalidOperationException($"No journal has a state of {channel}.");
        return Math.Max(inJournals, (await _logs.ManifestAsync(channel)).SnapshotLsn);
    }

    /// <summary>How often the journals have a producer's only batch: once, and again for each outline of it in a checkpoint.</summary>
    public async Task<int> CountInJournalsAsync(SentBatch batch)
    {
        var verifier = _logs.NewVerifier();
        var manifest = (await verifier.ReadJournalsAsync([await _logs.ManifestAsync(channel)], default))[0];
        var record = verifier.ScanAsync(manifest, 1, long.MaxValue, default).ToBlockingEnumerable()
            .SelectMany(scanned => scanned.Batch!.Entries)
            .Single(entry => entry.Lsn == batch.Offset + SentBatch.Count).Record;
        return (await JournalsAsync()).AsSpan().Count(record.ProducerId!);
    }

    [GeneratedRegex("""
        "machine":(?<value>"[^"]+")
        """)]
    private static partial Regex MachineField();

    // Null for another channel's.
    private ChannelMachine? Restore(string json) =>
        ChannelMachine.TryRestore(cluster.ClusterId, channel, JsonSerializer.Deserialize<byte[]>(json), out _);

    // One character for each byte.
    private async Task<string> JournalsAsync()
    {
        var (container, text) = (new BlobContainerClient(cluster.StorageConnectionString, "wal"), new StringBuilder());
        foreach (var blob in container.GetBlobs().Where(blob => blob.Name.StartsWith("__journals/", StringComparison.Ordinal)))
        {
            text.Append(Encoding.Latin1.GetString((await container.GetBlobClient(blob.Name).DownloadContentAsync()).Value.Content));
        }

        return text.ToString();
    }
}
