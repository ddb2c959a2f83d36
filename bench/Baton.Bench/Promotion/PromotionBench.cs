using System.CommandLine;
using System.Globalization;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.DevHost.Clusters;
using Spectre.Console;

namespace Baton.Bench.Promotion;

/// <summary>
/// Forced promotions of a real cluster, and in turns with them orchestrations of one empty activity.
/// Between promotions a normal update makes the cluster a secondary again.
/// </summary>
internal static class PromotionBench
{
    private const int Writers = 4;
    private static readonly TimeSpan WriterPause = TimeSpan.FromMilliseconds(10);

    public static Command Command()
    {
        var rounds = WholeNumber.Option("--rounds", "Promotions", 1, 1_000, () => 20);
        var channels = WholeNumber.Option("--channels", "Channels of the cluster", 1, 256, () => 2);
        var partitions = WholeNumber.Option("--partitions", "Mirrored partitions whose calls are counted", 20, 1_011, () => 1_000);
        var onlyThroughput = new Option<bool>("--only-throughput") { Description = "Measures only how fast a backlog is mirrored." };
        const string about = "Forced promotions: times against empty orchestrations, calls with many partitions, and mirroring throughput. "
            + "Fails when a budget is missed.";
        var command = new Command("promotion", about) { rounds, channels, partitions, onlyThroughput };
        var options = ConditionsOptions.AddTo(command);
        command.SetAction(async (parsed, cancellationToken) =>
        {
            var folder = Directory.CreateTempSubdirectory("baton-bench-").FullName;
            try
            {
                var conditions = options.Read(parsed);
                int? counted = null;
                if (!parsed.GetValue(onlyThroughput))
                {
                    await TimeAsync(folder, parsed.GetValue(rounds), parsed.GetValue(channels), conditions, cancellationToken);
                    counted = parsed.GetValue(partitions);
                }

                var missed = await MirrorScale.RunAsync(folder, counted, conditions, cancellationToken);
                var date = DateTimeOffset.UtcNow.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
                Console.WriteLine($"{conditions}, {date}");
                return missed ? 1 : 0;
            }
            finally
            {
                Directory.Delete(folder, recursive: true);
            }
        });
        return command;
    }

    private static async Task TimeAsync(string folder, int rounds, int channels, Conditions conditions, CancellationToken cancellationToken)
    {
        await using var machine = await LocalMachine.StartAsync(
            Path.Combine(folder, "times"), ["b"], keepData: false, conditions.Storage, cancellationToken);
        var b = await machine.StartClusterAsync(
            "b", o => conditions.Apply(machine, o) with { Gateway = false, Channels = channels }, cancellationToken);
        await using var orchestrations = await EmptyOrchestrations.StartAsync(
            Path.Combine(folder, "empty"), conditions.Storage, cancellationToken);
        var times = new Times();

        // The first rounds warm the processes up and do not count.
        for (var round = -2; round < rounds; round++)
        {
            await RoundAsync(b, orchestrations, round < 0 ? new Times() : times, cancellationToken);
        }

        Console.WriteLine($"{rounds} promotions of {channels} channels without a topic:");
        times.Print();
    }

    private static async Task RoundAsync(
        LocalCluster b, EmptyOrchestrations orchestrations, Times times, CancellationToken cancellationToken)
    {
        await times.Empty.TimeAsync(() => orchestrations.RunAsync(cancellationToken));
        var self = new ReplicateCluster("b", b.ControlPlane.GetLeftPart(UriPartial.Authority), [.. b.Channels]);
        var gone = new ReplicateCluster("a", "http://127.0.0.1:9", [.. b.Channels.Select((_, i) => $"a-ch{i}")]);
        var attached = new UpdateReplicateConfigurationRequest(new([gone, self], new([new("a", "b")])), WaitMs: 60_000);
        _ = (await b.Client.UpdateReplicateConfigurationAsync(attached, cancellationToken)).Value;
        var leaders = (await b.Client.RouteAsync(cancellationToken)).Channels;

        var writing = times.Writable.TimeAsync(() => Parallel.ForEachAsync(
            b.Channels,
            new ParallelOptions { MaxDegreeOfParallelism = Writers, CancellationToken = cancellationToken },
            async (channel, ct) => await WriteAsync(b.Client, leaders[channel].Endpoint, channel, ct)));
        UpdateReplicateConfigurationResponse? answer = null;
        var forced = new UpdateReplicateConfigurationRequest(new([self]), ForceUpdate: true, WaitMs: 60_000);
        await times.Applied.TimeAsync(
            async () => answer = (await b.Client.UpdateReplicateConfigurationAsync(forced, cancellationToken)).Value);
        await writing;
        times.AddSteps(answer!.Promotion!);
    }

    // Until the channel takes one: a secondary refuses.
    private static async Task WriteAsync(ClusterClient client, Uri leader, string channel, CancellationToken cancellationToken)
    {
        var path = $"channels/{channel}/messages";
        while (true)
        {
            var message = ClusterClient.Json(new AppendRequest([new MessageBody(new byte[] { 1 })]));
            var answer = await client.NodeAsync<AppendResponse>(
                leader, HttpMethod.Post, path, message, asControlPlane: false, cancellationToken);
            if (answer.Body is not null)
            {
                return;
            }

            await Task.Delay(WriterPause, cancellationToken);
        }
    }

    private sealed class Times
    {
        private readonly Dictionary<string, Samples> _steps = new(StringComparer.Ordinal);

        public Samples Empty { get; } = new();

        public Samples Writable { get; } = new();

        public Samples Applied { get; } = new();

        // A step lasts until the next begins; the last one until the report is made.
        public void AddSteps(PromotionReport report)
        {
            for (var i = 0; i + 1 < report.Steps.Count; i++)
            {
                var name = report.Steps[i].Name;
                if (!_steps.TryGetValue(name, out var samples))
                {
                    _steps[name] = samples = new Samples();
                }

                samples.Add((report.Steps[i + 1].At - report.Steps[i].At).TotalMilliseconds);
            }
        }

        public void Print()
        {
            var table = new Table().Border(TableBorder.Markdown).AddColumns("what", "median", "worst", "median / empty orchestration");
            Add("orchestration of one empty activity", Empty);
            Add("every channel has accepted a write", Writable);
            Add("applied", Applied);
            foreach (var (name, samples) in _steps)
            {
                Add($"step {name}", samples);
            }

            AnsiConsole.Write(table);

            void Add(string what, Samples samples) => table.AddRow(
                what, Samples.Ms(samples.Median), Samples.Ms(samples.Worst),
                (samples.Median / Empty.Median).ToString("0.0", CultureInfo.InvariantCulture));
        }
    }
}
