using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Azure;
using Azure.Storage.Blobs.Models;
using Baton.Bench.Node;
using Baton.Bench.Wal;
using Baton.Core.Metadata;
using Baton.DevHost.Clusters;
using Baton.Storage;
using Confluent.Kafka;
using Spectre.Console;

namespace Baton.Bench.Kafka;

/// <summary>
/// Kafka throughput and latency: the <see cref="DefaultCase"/>, then the best case of one node, no replicas and 1 MB batches, which
/// alternates with raw calls to the storage.
/// </summary>
internal static class KafkaBench
{
    private const string Topic = "bench";
    public const int MessageBytes = 1_024;

    /// <summary>Each row takes turns with its raw call: the machine's own pace changes.</summary>
    private const int Turns = 5;

    /// <summary>What has just started still compiles its code, and takes half of the machine for it.</summary>
    public static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(15);

    public static Command Command()
    {
        var seconds = WholeNumber.Option("--seconds", "How long each row runs", 1, 600, () => 15);
        var partitions = WholeNumber.Option("--partitions", "Partitions of the topic in the best case", 1, 256, () => 1);
        var command = new Command(
            "kafka", "Kafka throughput and latency: with three replicas and 16 KB batches, and in the best case beside raw calls.")
        {
            seconds,
            partitions,
        };
        var conditions = ConditionsOptions.AddTo(command);
        command.SetAction((parsed, ct) => RunAsync(
            TimeSpan.FromSeconds(parsed.GetValue(seconds)), parsed.GetValue(partitions), conditions.Read(parsed), ct));
        return command;
    }

    private static async Task RunAsync(TimeSpan duration, int partitions, Conditions conditions, CancellationToken ct)
    {
        var folder = Directory.CreateTempSubdirectory("baton-bench-").FullName;
        try
        {
            await DefaultCase.RunAsync(Path.Combine(folder, "default"), duration, conditions, ct);
            await using var machine = await LocalMachine.StartAsync(
                Path.Combine(folder, "best"), ["a"], keepData: false, conditions.Storage, ct);
            var cluster = await machine.StartClusterAsync(
                "a", o => conditions.Apply(machine, o) with { Nodes = 1, Channels = 1, KafkaPort = 0 }, ct);
            var create = ClusterClient.Json(new MetadataCommandsRequest([new CreateTopic(Topic, partitions, 1)]));
            var created = (await cluster.Client.NodeAsync<MetadataCommandsResponse>(
                cluster.Gateway, HttpMethod.Post, "metadata/commands", create, false, ct)).Value;
            var channel = created.Topics![0].Partitions[0].Channel;
            var storage = BatonStorage.Open(new StorageOptions { ConnectionString = cluster.StorageConnectionString });
            await storage.Blobs.GetBlobContainerClient("raw").CreateIfNotExistsAsync(cancellationToken: ct);
            using var client = new KafkaClients(cluster, Topic, partitions, MessageBytes, new ProducerConfig());
            (string, int)[] processes =
            [
                ("client", Environment.ProcessId), ("gateway", cluster.GatewayProcessId), ("node", cluster.NodeProcessId(0)),
                ("storage", machine.Azurite.Process.Id),
            ];
            ProcessorTimes producing = new(processes), reading = new(processes);

            Console.WriteLine("Warming up …");
            client.Produce(WarmUp, new ProcessorTimes(), ct);
            client.ReadBack(WarmUp, new ProcessorTimes(), ct);
            await DownloadAsync(storage, channel, WarmUp, ct);
            var block = await Appends.BytesPerBlockAsync(storage, channel, ct);
            var turn = duration / Turns;
            var read = await InTurnsAsync(
                "Read back", () => client.ReadBack(turn, reading, ct), () => DownloadAsync(storage, channel, turn, ct));
            var written = await InTurnsAsync(
                "Written",
                () => client.Produce(turn, producing, ct),
                () => Appends.RawRateAsync(storage, KafkaClients.BatchBytes, turn / 2, ct),
                () => Appends.RawRateAsync(storage, block, turn / 2, ct));
            var http = await OverHttpAsync(cluster, turn, ct);
            var latency = await client.LatenciesAsync(turn, ct);

            var table = new Table().Border(TableBorder.Markdown).AddColumns("best case", "Baton", "raw", "ratio");
            var batches = Text($"AppendBlock of {KafkaClients.BatchBytes:N0} B, as its batches");
            AddRate($"one producer, {MessageBytes} B", written[0], written[1], batches);
            AddRate("the same beside blocks as large as the log's", written[0], written[2], Text($"AppendBlock of {block:N0} B"));
            AddRate("over HTTP, 64 producers of 200 messages", http, written[2], "the same");
            AddRate("reading back", read[0], read[1], "ranged download");
            table.AddRow("from send to consume, p50", Samples.Ms(latency.Median), "", "");
            table.AddRow("the same, p99", Samples.Ms(latency.Percentile(0.99)), "", "");
            AnsiConsole.Write(table);
            Console.WriteLine($"Milliseconds of processor time for a megabyte. Written: {producing}. Read back: {reading}.");
            Console.WriteLine($"{conditions}, {DateTimeOffset.UtcNow:yyyy-MM-dd}");

            void AddRate(string what, double baton, double raw, string call) =>
                table.AddRow(what, MegaBytes(baton), $"{MegaBytes(raw)} ({call})", Ratio(baton / raw));
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>Bytes a second of the client, and then of each raw call.</summary>
    private static async Task<double[]> InTurnsAsync(string what, Func<double> client, params Func<Task<double>>[] rawAsync)
    {
        var turns = new List<List<double>>();
        while (turns.Count < Turns)
        {
            List<double> rates = [client()];
            foreach (var raw in rawAsync)
            {
                rates.Add(await raw());
            }

            turns.Add(rates);
            Console.WriteLine($"{what}, turn {turns.Count} of {Turns}: {string.Join(" beside ", rates.Select(MegaBytes))}");
        }

        return [.. Enumerable.Range(0, 1 + rawAsync.Length).Select(i => turns.Average(rates => rates[i]))];
    }

    private static async Task<double> OverHttpAsync(LocalCluster cluster, TimeSpan duration, CancellationToken ct)
    {
        const int producers = 64;
        const int batch = 200;
        using var load = new Load(
            new LoadPlan(producers, batch, 0, duration),
            [new Uri(cluster.Gateway, $"channels/{cluster.Channels[0]}/messages")],
            cluster);
        var started = Stopwatch.GetTimestamp();
        await load.RunAsync(ct);
        return load.Messages * (double)LoadMessages.MessageBytes / Stopwatch.GetElapsedTime(started).TotalSeconds;
    }

    private static async Task<double> DownloadAsync(BatonStorage storage, string channel, TimeSpan duration, CancellationToken ct)
    {
        var container = storage.Blobs.GetBlobContainerClient("wal");
        var range = new byte[4 * 1024 * 1024];
        var (bytes, started) = (0L, Stopwatch.GetTimestamp());
        await foreach (var item in container.GetBlobsAsync(new GetBlobsOptions { Prefix = $"{channel}/" }, ct))
        {
            for (var length = item.Properties.ContentLength!.Value; length > 0 && Stopwatch.GetElapsedTime(started) < duration;)
            {
                var at = item.Properties.ContentLength!.Value - length;
                using var answer = (await container.GetBlobClient(item.Name).DownloadStreamingAsync(
                    new BlobDownloadOptions { Range = new HttpRange(at, range.Length) }, ct)).Value;
                var got = await answer.Content.ReadAtLeastAsync(range, range.Length, throwOnEndOfStream: false, ct);
                (bytes, length) = (bytes + got, length - got);
            }
        }

        return bytes / Stopwatch.GetElapsedTime(started).TotalSeconds;
    }

    private static string Ratio(double ratio) => Text($"{ratio:0.00}");

    public static string MegaBytes(double bytesPerSecond) => Text($"{bytesPerSecond / 1e6:0.0} MB/s");

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
