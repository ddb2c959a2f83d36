using System.CommandLine;
using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Azure.Storage.Blobs.Models;
using Baton.Core.Metadata;
using Baton.DevHost.Clusters;
using Baton.Storage;
using Confluent.Kafka;
using Spectre.Console;

namespace Baton.Bench.Kafka;

/// <summary>Updates of a compacted topic with short segments: what stays in the storage account, and what a restore reads.</summary>
internal static class CompactionBench
{
    private const string Topic = "table";
    private const int ValueBytes = 100;
    private const double MaxRatio = 3;

    /// <summary>Several checks of the cleaner.</summary>
    private static readonly TimeSpan Settled = TimeSpan.FromSeconds(16);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(10);

    public static Command Command()
    {
        var updates = WholeNumber.Option("--updates", "Messages to write", 1, 20_000_000, () => 1_000_000);
        var keys = WholeNumber.Option("--keys", "Keys that they are drawn from", 1, 5_000_000, () => 10_000);
        var command = new Command("compaction", "A compacted topic's size after many updates, and what a restore reads.") { updates, keys };
        var conditions = ConditionsOptions.AddTo(command);
        command.SetAction((parsed, ct) => RunAsync(parsed.GetValue(updates), parsed.GetValue(keys), conditions.Read(parsed), ct));
        return command;
    }

    private static async Task<int> RunAsync(int updates, int keys, Conditions conditions, CancellationToken ct)
    {
        var folder = Directory.CreateTempSubdirectory("baton-bench-").FullName;
        try
        {
            await using var machine = await LocalMachine.StartAsync(folder, ["a"], keepData: false, conditions.Storage, ct);
            var cluster = await machine.StartClusterAsync(
                "a", o => conditions.Apply(machine, o) with { Nodes = 1, Channels = 1, KafkaPort = 0 }, ct);
            var config = new Dictionary<string, string>(StringComparer.Ordinal) { ["cleanup.policy"] = "compact", ["segment.ms"] = "1000" };
            var create = ClusterClient.Json(new MetadataCommandsRequest([new CreateTopic(Topic, 1, 1, config)]));
            var channel = (await cluster.Client.NodeAsync<MetadataCommandsResponse>(
                cluster.Gateway, HttpMethod.Post, "metadata/commands", create, false, ct)).Value.Topics![0].Partitions[0].Channel;

            Console.WriteLine(FormattableString.Invariant($"Writing {updates:N0} updates …"));
            var latest = Produce(cluster, updates, keys, ct);
            Console.WriteLine("Waiting until the size stands still …");
            var stored = await SettledBytesAsync(cluster, channel, ct);
            var (messages, fetched) = Restore(cluster, latest, ct);

            var live = latest.Keys.Sum(k => (long)Encoding.UTF8.GetByteCount(k) + ValueBytes);
            var table = new Table().Border(TableBorder.Markdown).AddColumns("what", "bytes", "× live data", "must reach");
            Add(FormattableString.Invariant($"live data: keys and values of {latest.Count:N0} keys"), live, "");
            Add("in the storage account, with snapshots", stored, $"≤ {MaxRatio}");
            Add(FormattableString.Invariant($"a restore receives, in {messages:N0} messages"), fetched, $"≤ {MaxRatio}");
            AnsiConsole.Write(table);
            Console.WriteLine($"{conditions}, {DateTimeOffset.UtcNow:yyyy-MM-dd}");
            return Math.Max(stored, fetched) <= MaxRatio * live ? 0 : 1;

            void Add(string what, long bytes, string goal) => table.AddRow(
                what, FormattableString.Invariant($"{bytes:N0}"), FormattableString.Invariant($"{(double)bytes / live:0.00}"), goal);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>Writes random keys, uncompressed and in batches of 16 KB as Java's producer does. Returns each key's last update.</summary>
    private static Dictionary<string, int> Produce(LocalCluster cluster, int updates, int keys, CancellationToken ct)
    {
        var config = new ProducerConfig(KafkaClients.Config(cluster))
        {
            EnableIdempotence = true,
            EnableDeliveryReports = false,
            BatchSize = 16_384,
        };
        using var producer = new ProducerBuilder<string, byte[]>(config).Build();
        var (latest, random, value) = (new Dictionary<string, int>(StringComparer.Ordinal), new Random(1), new byte[ValueBytes]);
        for (var update = 0; update < updates; update++)
        {
            var key = FormattableString.Invariant($"key-{random.Next(keys):D7}");
            random.NextBytes(value);
            BitConverter.TryWriteBytes(value, latest[key] = update);
            producer.Produce(Topic, new Message<string, byte[]> { Key = key, Value = value });
            if ((update + 1) % 50_000 == 0)
            {
                producer.Flush(ct);
            }
        }

        producer.Flush(ct);
        return latest;
    }

    private static async Task<long> SettledBytesAsync(LocalCluster cluster, string channel, CancellationToken ct)
    {
        var storage = BatonStorage.Open(new StorageOptions { ConnectionString = cluster.StorageConnectionString });
        var (bytes, all, unchanged) = (-1L, Stopwatch.StartNew(), Stopwatch.StartNew());
        while (unchanged.Elapsed < Settled && all.Elapsed < Timeout)
        {
            await Task.Delay(TimeSpan.FromSeconds(1), ct);
            var now = await BytesAsync("wal") + await BytesAsync("snapshots");
            (bytes, unchanged) = (now, now == bytes ? unchanged : Stopwatch.StartNew());
        }

        return bytes;

        async Task<long> BytesAsync(string container)
        {
            var sum = 0L;
            var blobs = storage.Blobs.GetBlobContainerClient(container).GetBlobsAsync(new GetBlobsOptions { Prefix = $"{channel}/" }, ct);
            await foreach (var blob in blobs)
            {
                sum += blob.Properties.ContentLength ?? 0;
            }

            return sum;
        }
    }

    /// <summary>Reads the topic into a dictionary, and checks it. The bytes are all that the client has received from the broker.</summary>
    private static (long Messages, long Bytes) Restore(LocalCluster cluster, Dictionary<string, int> latest, CancellationToken ct)
    {
        var config = new ConsumerConfig(KafkaClients.Config(cluster))
        {
            GroupId = Topic,
            EnableAutoCommit = false,
            EnablePartitionEof = true,
            StatisticsIntervalMs = 200,
        };
        long? received = null;
        using var consumer = new ConsumerBuilder<string, byte[]>(config)
            .SetStatisticsHandler((_, json) => received = JsonElement.Parse(json).GetProperty("rx_bytes").GetInt64())
            .Build();
        consumer.Assign(new TopicPartitionOffset(Topic, 0, Offset.Beginning));
        var (restored, messages) = (new Dictionary<string, int>(StringComparer.Ordinal), 0L);
        for (; consumer.Consume(ct) is { IsPartitionEOF: false } got; messages++)
        {
            restored[got.Message.Key] = BitConverter.ToInt32(got.Message.Value);
        }

        // Statistics from before the end may still be queued.
        consumer.Consume(TimeSpan.FromSeconds(1));
        return restored.Count == latest.Count && latest.All(k => restored.GetValueOrDefault(k.Key, -1) == k.Value)
            ? (messages, received ?? throw new InvalidOperationException("The client has given no statistics."))
            : throw new InvalidOperationException($"The restore has {restored.Count} of {latest.Count} keys, or an old value.");
    }
}
