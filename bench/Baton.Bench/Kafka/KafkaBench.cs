using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Azure;
using Azure.Storage.Blobs.Models;
using Baton.Bench.Node;
using Baton.Bench.Wal;
using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.DevHost.Clusters;
using Baton.Storage;
using Spectre.Console;

namespace Baton.Bench.Kafka;

/// <summary>A Kafka client at a whole local cluster, beside the HTTP path and the raw calls to the storage, in turns in one run.</summary>
internal static class KafkaBench
{
    private const string Topic = "bench";
    private const int MessageBytes = 1_024;

    /// <summary>Each row takes turns with its raw call: the machine's own pace changes.</summary>
    private const int Turns = 3;

    /// <summary>What has just started still compiles its code, and takes half of the machine for it.</summary>
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(15);

    public static Command Command()
    {
        var seconds = WholeNumber.Option("--seconds", "How long each row runs", 1, 600, () => 10);
        var command = new Command(
            "kafka", "Kafka's clients: one producer, a consumer at the end of the log, and reading back, beside raw calls.")
        {
            seconds,
        };
        command.SetAction((parsed, ct) => RunAsync(TimeSpan.FromSeconds(parsed.GetValue(seconds)), ct));
        return command;
    }

    private static async Task<int> RunAsync(TimeSpan duration, CancellationToken ct)
    {
        var folder = Directory.CreateTempSubdirectory("baton-bench-").FullName;
        try
        {
            await using var machine = await LocalMachine.StartAsync(folder, ["a"], keepData: false, ct);
            var cluster = await machine.StartClusterAsync("a", o => o with { Nodes = 1, Channels = 1, KafkaPort = 0 }, ct);
            var create = ClusterClient.Json(new MetadataCommandsRequest([new CreateTopic(Topic, 1, 1)]));
            var created = (await cluster.Client.NodeAsync<MetadataCommandsResponse>(
                cluster.Gateway, HttpMethod.Post, "metadata/commands", create, false, ct)).Value;
            var channel = created.Topics![0].Partitions[0].Channel;
            var storage = BatonStorage.Open(new StorageOptions { ConnectionString = cluster.StorageConnectionString });
            await storage.Blobs.GetBlobContainerClient("raw").CreateIfNotExistsAsync(cancellationToken: ct);
            using var client = new KafkaClients(cluster.Kafka.ToString(), Topic, MessageBytes);
            (string, int)[] processes =
            [
                ("client", Environment.ProcessId), ("gateway", cluster.GatewayProcessId), ("node", cluster.NodeProcessId(0)),
                ("storage", machine.Azurite.Process.Id),
            ];
            ProcessorTimes producing = new(processes), reading = new(processes);

            await client.ProduceAsync(WarmUp, ct);
            var block = await Appends.BytesPerBlockAsync(storage, channel, ct);
            var turn = duration / Turns;
            var (produced, raw) = await InTurnsAsync(
                () => producing.OfAsync(() => client.ProduceAsync(turn, ct)), () => Appends.RawRateAsync(storage, block, turn, ct));
            var http = await OverHttpAsync(cluster, duration, ct);
            var delay = await client.DelaysAsync(duration, ct);
            var (read, downloaded) = await InTurnsAsync(
                () => reading.OfAsync(() => client.ReadBackAsync(turn, ct)), () => DownloadAsync(storage, channel, turn, ct));

            var table = new Table().Border(TableBorder.Markdown).AddColumns("what", "Baton", "raw", "ratio", "must reach");
            var appended = Text($"{MegaBytes(raw)} (AppendBlock of {block:N0} B)");
            table.AddRow($"one producer, {MessageBytes} B", MegaBytes(produced), appended, Ratio(produced / raw), "≥ 0.8");
            table.AddRow("the same over HTTP, 64 producers of 200 messages", MegaBytes(http), "", Ratio(http / raw), "");
            table.AddRow("from the acknowledgement to the consumer, p50", Samples.Ms(delay.Median), "", "", "≤ 15 ms");
            table.AddRow("the same, p99", Samples.Ms(delay.Percentile(0.99)), "", "", "");
            var ranges = Text($"{MegaBytes(downloaded)} (ranged download)");
            table.AddRow("reading back", MegaBytes(read), ranges, Ratio(read / downloaded), "≥ 0.8");
            AnsiConsole.Write(table);
            Console.WriteLine($"Milliseconds of processor time for a megabyte. Written: {producing}. Read back: {reading}.");
            Console.WriteLine(
                $"{Environment.ProcessorCount} cores, .NET {Environment.Version}, Confluent.Kafka with its defaults, "
                    + $"Azurite in memory, {DateTimeOffset.UtcNow:yyyy-MM-dd}");
            return 0;
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static async Task<(double Baton, double Raw)> InTurnsAsync(Func<Task<double>> batonAsync, Func<Task<double>> rawAsync)
    {
        var (baton, raw) = (0d, 0d);
        for (var turn = 0; turn < Turns; turn++)
        {
            baton += await batonAsync() / Turns;
            raw += await rawAsync() / Turns;
        }

        return (baton, raw);
    }

    private static async Task<double> OverHttpAsync(LocalCluster cluster, TimeSpan duration, CancellationToken ct)
    {
        const int producers = 64;
        const int batch = 200;
        using var load = new Load(
            new LoadPlan(producers, batch, 0, duration),
            [new Uri(cluster.Gateway, $"channels/{cluster.Channels[0]}/messages")],
            cluster.Secrets.ClientSecret);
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

    private static string MegaBytes(double bytesPerSecond) => Text($"{bytesPerSecond / 1e6:0.0} MB/s");

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
