using System.Diagnostics;
using System.Globalization;
using Baton.Bench.Node;
using Baton.Core.Http.Messages;
using Baton.DevHost.Chaos;
using Baton.DevHost.Chaos.Network;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Baton.DevHost.Tests.Chaos.Partitions;
using Spectre.Console;

namespace Baton.Bench.Promotion;

/// <summary>
/// Two clusters that mirror topics: what a promotion, a new topic and an idle link cost with few partitions and with many, and how fast one
/// partition is mirrored over a long link.
/// </summary>
internal sealed class MirrorScale(LocalCluster a, LocalCluster b, string storageLog)
{
    private const int Nodes = 2;
    private const int Few = 10;
    private const int RoundTripMs = 50;
    private const int LeastMegabytesPerSecond = 20;
    private const long BacklogBytes = 400_000_000;
    private const string Prefix = "topic";
    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(10);

    /// <summary>Prints the throughput, and the calls if <paramref name="partitions"/> is set.</summary>
    /// <returns>Whether a budget was missed.</returns>
    public static async Task<bool> RunAsync(string folder, int? partitions, Conditions conditions, CancellationToken ct)
    {
        var storageLog = Path.Combine(folder, "requests");
        Environment.SetEnvironmentVariable(Idle.IdleBench.StorageLogVariable, storageLog);
        var links = Enumerable.Range(0, Nodes).Select(_ => new TcpRelay()).ToArray();
        try
        {
            await using var machine = await LocalMachine.StartAsync(
                Path.Combine(folder, "mirror"), ["a", "b"], keepData: false, conditions.Storage, ct);
            var a = await machine.StartClusterAsync("a", o => Behind(links, Options(conditions.Apply(machine, o))), ct);
            var b = await machine.StartClusterAsync("b", o => Options(conditions.Apply(machine, o)), ct);
            var scale = new MirrorScale(a, b, storageLog);
            var (rate, calls) = await scale.ThroughputAsync(links, ct);
            Console.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"One partition, {RoundTripMs} ms between the clusters: {rate / 1e6:0.0} MB/s (budget {LeastMegabytesPerSecond}), "
                    + $"{calls.MirrorRequests} requests for {BacklogBytes / 1_000_000} MB."));
            var missed = rate < LeastMegabytesPerSecond * 1e6;
            if (partitions is { } many)
            {
                var few = await scale.CountAsync("few", Few, ct);
                missed |= Print(many, few, await scale.CountAsync("many", many - Few - 1, ct));
            }

            return missed;
        }
        finally
        {
            await Task.WhenAll(links.Select(l => l.DisposeAsync().AsTask()));
        }
    }

    // A machine that stands still for seconds is no reason for a failover here, whose calls would be counted.
    private static LocalClusterOptions Options(LocalClusterOptions options) => options with
    {
        Nodes = Nodes,
        Channels = 1,
        KafkaPort = 0,
        IsThrowaway = true,
        AppSettings = new Dictionary<string, string>(StringComparer.Ordinal) { ["Failover__HeartbeatTimeoutMs"] = "60000" },
    };

    private static LocalClusterOptions Behind(TcpRelay[] links, LocalClusterOptions options) => options with
    {
        NodeSettingsOf = i => new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["Node__Endpoint"] = $"{(options.Tls is null ? "http" : "https")}://{links[i].Address.Authority}/",
        },
        NodeStarted = (i, address) => links[i].Aim(address),
    };

    private static bool Print(int partitions, Counts few, Counts many)
    {
        var missed = false;
        var table = new Table().Border(TableBorder.Markdown)
            .AddColumns($"{Nodes} nodes a cluster", $"{Few + 1} partitions", $"{partitions} partitions", "budget");
        Level("promotion: storage calls", c => c.Promotion.Storage.Count);
        None("of them, for a partition", c => c.Promotion.OfChannels(Prefix).Count());
        Level("promotion: node calls", c => c.Promotion.NodeRequests);
        table.AddRow("promotion: applied after", Elapsed(few), Elapsed(many), "");
        None("a new topic: writes to other partitions", c => c.OtherWrites);
        Level($"idle: requests between the clusters in {IdleTime.TotalSeconds} s", c => c.Idle.MirrorRequests);
        AnsiConsole.Write(table);
        return missed;

        static string Elapsed(Counts counts) => Samples.Ms(counts.Promotion.Elapsed.TotalMilliseconds);

        // Heartbeats and long polls are counted too, so the two figures differ with the time taken.
        void Level(string what, Func<Counts, int> count) => Row(what, count, "at most twice", count(many) <= 2 * count(few));

        void None(string what, Func<Counts, int> count) => Row(what, count, "0", count(few) + count(many) == 0);

        void Row(string what, Func<Counts, int> count, string budget, bool holds)
        {
            missed |= !holds;
            table.AddRow(what, $"{count(few)}", $"{count(many)}", $"{budget} {(holds ? "ok" : "NOT")}");
        }
    }

    /// <summary>Bytes of payload a second while a new secondary copies a backlog, from its first record to its last.</summary>
    private async Task<(double Rate, Calls Calls)> ThroughputAsync(TcpRelay[] links, CancellationToken ct)
    {
        Console.WriteLine($"Writing {BacklogBytes / 1_000_000} MB to one partition …");
        var channel = (await Topics.CreateAsync(a, $"{Prefix}-large", 1, 1, 1, Deadline, ct))[0];
        using var load = new Load(new LoadPlan(8, 200, 0, Deadline), [new Uri(a.Gateway, $"channels/{channel}/messages")], a);
        var writing = load.RunAsync(ct);
        await ClusterClient.UntilAsync(
            "the backlog is written", () => Task.FromResult(writing.IsCompleted || Bytes(load.Messages) >= BacklogBytes), Deadline, ct);
        load.Stop();
        await writing;

        Array.ForEach(links, l => l.Delay(TimeSpan.FromMilliseconds(RoundTripMs / 2)));
        var rate = 0.0;
        var calls = await new CallCounter(a, storageLog).CountAsync(
            async () =>
            {
                var attaching = Mirroring.AttachAsync(a, b, ct);
                var (first, clock) = (await ReachedAsync(channel, 1, ct), Stopwatch.StartNew());
                rate = Bytes(await ReachedAsync(channel, load.LastLsn(0), ct) - first) / clock.Elapsed.TotalSeconds;
                await attaching;
            },
            ct);
        Array.ForEach(links, l => l.Delay(TimeSpan.Zero));
        return (rate, calls);

        static long Bytes(long messages) => messages * LoadMessages.MessageBytes;
    }

    private async Task<long> ReachedAsync(string channel, long lsn, CancellationToken ct)
    {
        var reached = 0L;
        await ClusterClient.UntilAsync(
            $"the secondary has LSN {lsn}",
            async () => (reached = (await b.Client.StatusAsync(channel, ct)).LastLsn) >= lsn,
            Deadline,
            ct);
        return reached;
    }

    /// <summary>Adds a topic with a record in each partition, counts, and attaches the promoted cluster again.</summary>
    private async Task<Counts> CountAsync(string name, int partitions, CancellationToken ct)
    {
        Console.WriteLine($"Mirroring {partitions} more partitions …");
        var (atA, atB) = (new CallCounter(a, storageLog), new CallCounter(b, storageLog));
        var (topic, channels, createdAtA) = ($"{Prefix}-{name}", (IReadOnlyList<string>)[], (Calls?)null);
        await SettleAsync(ct);
        var createdAtB = await atB.CountAsync(async () => createdAtA = await atA.CountAsync(CreateAsync, ct), ct);
        var otherWrites = new[] { createdAtA!, createdAtB }.Sum(
            c => c.OfChannels(Prefix).Except(c.OfChannels(topic), StringComparer.Ordinal).Count(w => w[0] is not ('G' or 'H')));

        await Parallel.ForEachAsync(channels, ct, async (channel, token) =>
        {
            using var body = ClusterClient.Json(new AppendRequest([new MessageBody([1])]));
            var path = $"channels/{channel}/messages";
            _ = (await a.Client.NodeAsync<AppendResponse>(a.Gateway, HttpMethod.Post, path, body, false, token)).Value;
        });
        await SettleAsync(ct);
        var idle = await atA.CountAsync(() => Task.Delay(IdleTime, ct), ct);
        var promotion = await atB.CountAsync(() => TwoClusters.AppliedAsync(b, TwoClusters.ForceUpdate(b), ct), ct);

        await Mirroring.AttachAsync(b, a, ct);
        await Mirroring.EqualAsync(b, ct);
        await Mirroring.SwitchOverAsync(b, a, ct);
        return new Counts(otherWrites, idle, promotion);

        async Task CreateAsync()
        {
            channels = await Topics.CreateAsync(a, topic, 1, partitions, 1, Deadline, ct);
            await Mirroring.EqualAsync(a, ct);
        }
    }

    // Logs take their snapshots some seconds after a write, which must not be counted for what comes next.
    private async Task SettleAsync(CancellationToken ct)
    {
        await Mirroring.EqualAsync(a, ct);
        await Task.Delay(IdleTime, ct);
    }

    private sealed record Counts(int OtherWrites, Calls Idle, Calls Promotion);
}
