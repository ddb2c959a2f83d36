using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Baton.Bench.Idle;
using Baton.Bench.Kafka;
using Baton.Bench.Promotion;
using Baton.Bench.Recovery;
using Baton.DevHost.Clusters;
using Baton.DevHost.FunctionsHost.Worker;

namespace Baton.Bench.Scale;

/// <summary>The counts that must not grow with the number of partitions, on three nodes with three replicas.</summary>
internal static partial class ScaleBench
{
    private const int MessagesPerSecond = 1_000;

    /// <summary>The goals hold up to so many partitions, and for the deployed pace. Other runs are only reported.</summary>
    private const int GoalPartitions = 1_000;

    private static readonly TimeSpan Counted = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    public static Command Command()
    {
        var partitions = WholeNumber.List(
            "--partitions", "Partitions of the topic, one cluster for each number", 3, 10_000, [10, 100, 1_000, 5_000]);
        var command = new Command("scale", "Storage calls, connections and orchestrations by partition count.") { partitions };
        var conditions = ConditionsOptions.AddTo(command, isPaced: true);
        command.SetAction(async (parsed, ct) =>
        {
            var hasMissed = false;
            foreach (var count in parsed.GetValue(partitions)!)
            {
                hasMissed |= await RunAsync(count, conditions.Read(parsed).Paced(), ct);
            }

            return hasMissed ? 1 : 0;
        });
        return command;
    }

    /// <returns>Whether a goal was missed.</returns>
    private static async Task<bool> RunAsync(int partitions, Conditions conditions, CancellationToken ct)
    {
        var folder = Directory.CreateTempSubdirectory("baton-bench-").FullName;
        try
        {
            var storageLog = Path.Combine(folder, "requests");
            Environment.SetEnvironmentVariable(IdleBench.StorageLogVariable, storageLog);
            Environment.SetEnvironmentVariable(CallLog.Variable, Path.Combine(folder, "functions"));
            await using var machine = await LocalMachine.StartAsync(folder, ["a"], keepData: false, conditions.Storage, ct);
            var cluster = await ReplicatedTopic.StartClusterAsync(machine, "a", conditions, ct);
            var budgets = new Budgets();
            await MeasureAsync(cluster, new CallCounter(cluster, storageLog), partitions, conditions, budgets, ct);
            await cluster.KillEverythingAsync();
            budgets.Print();
            Console.WriteLine($"{conditions}, {DateTimeOffset.UtcNow:yyyy-MM-dd}");
            return budgets.Missed;
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static async Task MeasureAsync(
        LocalCluster cluster, CallCounter counter, int partitions, Conditions conditions, Budgets budgets, CancellationToken ct)
    {
        Console.WriteLine($"{partitions} partitions, {conditions.DescribePace()}: creating the topic …");
        var clock = Stopwatch.StartNew();
        var topic = await ReplicatedTopic.CreateAsync(cluster, partitions, ct);
        using var producer = new PacedProducer(topic, idempotent: false, KafkaBench.MessageBytes);
        await producer.WriteToAllAsync(ct);
        await topic.InSyncAsync(ct);
        Add("seconds until the topic is created, each partition written, and all replicas in sync", clock.Elapsed.TotalSeconds, 60);

        Console.WriteLine($"Writing {MessagesPerSecond} messages a second …");
        var isPaced = conditions.IsPacedAsDeployed;
        var load = await SteadyLoad.MeasureAsync(topic, producer, counter, MessagesPerSecond, Counted, ct);
        Add(Text($"billed writes a second, {load.Bill.LaterFlushes:0.0} later flushes included"), load.Bill.Writes, isPaced ? 35 : null);
        Add("USD a month for them", load.Bill.WritesUsd, isPaced ? 600 : null);
        var latencyGoalMs = partitions <= 100 ? 50 : 200;
        Add(Text($"median latency in ms, at {load.Messages:0} messages a second"), load.LatencyMs, isPaced ? latencyGoalMs : null);
        if (NodeConnections.MostBetweenTwo(cluster) is { } connections)
        {
            Add("connections between two nodes", connections, 10);
        }

        var before = await topic.InSyncAsync(ct);
        Add("partitions whose leader changed without a fault", before.Count(p => p.Term > 1), 0);
        var log = await ControlPlaneLogAsync(cluster, ct);
        foreach (var failover in log.Where(line => line.Contains("Failover of node", StringComparison.Ordinal)))
        {
            Console.WriteLine(failover);
        }

        var (leader, led) = before.CountBy(p => p.Leader!, StringComparer.Ordinal).MaxBy(l => l.Value);
        Console.WriteLine($"Killing {leader}, which leads {led} partitions …");
        var (recoveries, outageMs) = (await RecoveriesAsync(cluster, ct), 0.0);
        var calls = await counter.CountAsync(
            async () => outageMs = await producer.OutageAsync(() => cluster.KillNodeAsync(cluster.NodeIndex(leader)), ct), ct);
        Add($"storage calls from the kill of the leader of {led} partitions until all have accepted a write", calls.Storage.Count, 60);
        Console.WriteLine($"Those calls: {Tally(calls.Storage.Select(KindOf))}.");
        Add("milliseconds until then", outageMs, null);
        clock.Restart();
        var resumedAt = DateTimeOffset.UtcNow;
        while (!await SessionLog.AreReadyAsync(cluster.Client, node => node != leader, replicasOfEach: 0, ct))
        {
            await Task.Delay(clock.Elapsed < Timeout ? 500 + partitions : throw new TimeoutException("The replicas are not in sync."), ct);
        }

        var inSyncAt = DateTimeOffset.UtcNow;
        Add("seconds more until the remaining replicas are in sync", clock.Elapsed.TotalSeconds, null);
        Add("recovery orchestrations for that", await RecoveriesAsync(cluster, ct) - recoveries, 10);
        AddByKind("functions run for that, without this benchmark's polls", await FunctionsAsync(resumedAt, inSyncAt, ct));
        var recovery = await counter.StorageCallsAsync(resumedAt, inSyncAt, ct);
        AddByKind("table calls meanwhile, with heartbeats and polls", [.. recovery.Storage.Select(KindOf).Where(IsOfTable)]);
        Add("client errors", producer.Failed, 0);

        void AddByKind(string what, IReadOnlyList<string> kinds)
        {
            Add(what, kinds.Count, null);
            Console.WriteLine($"The {what}: {Tally(kinds)}.");
        }

        void Add(string what, double value, int? goal)
        {
            if (goal is { } most && partitions <= GoalPartitions)
            {
                budgets.AddCount(what, (int)Math.Ceiling(value), most);
            }
            else
            {
                budgets.AddCount(what, (int)Math.Ceiling(value));
            }
        }
    }

    private static Task<string[]> ControlPlaneLogAsync(LocalCluster cluster, CancellationToken ct) =>
        File.ReadAllLinesAsync(cluster.LogOf($"{cluster.ClusterId}-control-plane"), ct);

    private static async Task<int> RecoveriesAsync(LocalCluster cluster, CancellationToken ct) =>
        (await ControlPlaneLogAsync(cluster, ct))
            .Count(line => line.Contains(" of Recovery", StringComparison.Ordinal) && line.Contains(" started", StringComparison.Ordinal));

    private static async Task<IReadOnlyList<string>> FunctionsAsync(DateTimeOffset began, DateTimeOffset ended, CancellationToken ct) =>
    [
        .. from line in await File.ReadAllLinesAsync(Environment.GetEnvironmentVariable(CallLog.Variable)!, ct)
           let fields = line.Split(' ')
           where fields is [_, _, "begin", _, not ("RecoveryReplicas" or "TopologyRead")]
           let at = DateTimeOffset.FromUnixTimeMilliseconds(long.Parse(fields[0], CultureInfo.InvariantCulture))
           where at >= began && at <= ended
           select fields[4],
    ];

    private static string Tally(IEnumerable<string> kinds) =>
        string.Join(", ", kinds.CountBy(k => k, StringComparer.Ordinal).OrderByDescending(k => k.Value).Select(k => $"{k.Value} {k.Key}"));

    // Containers have lowercase names.
    private static bool IsOfTable(string kind) => !char.IsLower(kind.Split(' ')[1][0]);

    // The method, the container or table, and a blob's operation.
    private static string KindOf(string call) => KindPattern().Match(call) is { Success: true, Groups: var parts }
        ? $"{parts["verb"]} {parts["place"]} {parts["comp"]}".TrimEnd()
        : call;

    [GeneratedRegex(@"^(?<verb>\w+) /\w+/(?<place>[\w$-]+)(?:.*comp=(?<comp>\w+))?", RegexOptions.NonBacktracking)]
    private static partial Regex KindPattern();

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
