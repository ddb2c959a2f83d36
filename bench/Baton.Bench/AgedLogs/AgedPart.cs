using System.Diagnostics;
using Baton.Bench.Failover;
using Baton.Bench.Kafka;
using Baton.DevHost.Clusters;

namespace Baton.Bench.AgedLogs;

/// <summary>
/// Failovers after minutes of paced load. A successor then reads the journal since its checkpoint and <c>__metadata</c> since its snapshot,
/// and a lagging consumer needs the unflushed backlog. Logs age in real time, because pacing decides how many blocks they have. A failover
/// ends a node's journal, so they age again before each fault.
/// </summary>
internal sealed class AgedPart(LocalMachine machine, FailoverRun run, Budgets budgets, CancellationToken ct)
{
    public const string ClusterId = "aged";
    public const int DefaultPartitions = 100;
    public const int SecondKillAfterSeconds = 10;
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(30);
    private readonly List<AgedOutage> _outages = [];
    private readonly Random _random = new(run.Seed);

    public static string SignalOf(LeaderFault fault) => fault switch
    {
        LeaderFault.Kill => "SIGKILL",
        LeaderFault.Freeze => "SIGSTOP",
        LeaderFault.Stop => "SIGTERM",
        _ => "a second SIGKILL",
    };

    public async Task RunAsync()
    {
        var conditions = run.Conditions.Paced();
        run.Say($"Starting a cluster with {run.AgedPartitions} partitions, {conditions.DescribePace()} …");

        // A node's default. Local clusters shorten it, and with it the time in which a stopping leader checks its journal.
        Environment.SetEnvironmentVariable("Node__DrainTimeoutMs", "10000");
        var topic = run.History > TimeSpan.Zero
            ? await new PastLoad(run.History, run.AgedPartitions).StartAsync(machine, ClusterId, conditions, ct)
            : await ReplicatedTopic.StartAsync(machine, ClusterId, run.AgedPartitions, o => conditions.Apply(machine, o), ct);
        try
        {
            await using var cluster = new AgedCluster(topic, machine.Proxy, run);
            await cluster.Committer.AddIdleGroupsAsync(ct);
            var ofPastProducers = await cluster.AddPastProducersAsync(ct);
            await FailLeadersAsync(cluster);

            // The plot may be of the last fault, and needs the messages after it.
            await Task.Delay(LatencyPlot.Margin, ct);
            await cluster.StopLoadAsync();
            if (run.PlotFile is { } file)
            {
                await PlotMedianKillAsync(cluster.Plot, file);
            }

            var stored = cluster.Producer.Stored();
            await cluster.Consumers.WaitUntilReadAsync(stored, ct);
            var difference = (int)Math.Abs(stored - cluster.Producer.Acknowledged - ofPastProducers);
            budgets.AddCount("aged logs: producer errors", cluster.Producer.Failed, 0);
            budgets.AddCount("aged logs: difference between messages acknowledged and stored", difference, 0);
            budgets.AddCount("aged logs: messages that the consumers got out of order", cluster.Consumers.OutOfOrder, 0);
            budgets.AddCount("aged logs: offset commits that found no coordinator", cluster.Committer.Refused);
        }
        finally
        {
            await topic.Cluster.KillEverythingAsync();
        }
    }

    private async Task FailLeadersAsync(AgedCluster cluster)
    {
        // In turns, so that a run that is out of time has all kinds.
        (LeaderFault Fault, int Count)[] kinds =
        [
            (LeaderFault.Kill, run.Kills), (LeaderFault.Freeze, run.Freezes), (LeaderFault.Stop, run.Stops),
            (LeaderFault.SecondKill, run.SecondKills),
        ];
        var faults = kinds.SelectMany(k => Enumerable.Repeat(k.Fault, k.Count).Index()).OrderBy(f => f.Index).Select(f => f.Item);
        var clock = Stopwatch.StartNew();
        try
        {
            foreach (var fault in faults.TakeWhile(_ => clock.Elapsed < run.Time))
            {
                if (fault == LeaderFault.SecondKill && _outages is [.., var first])
                {
                    await AgeAsync(until: first.Began.AddSeconds(SecondKillAfterSeconds));
                }
                else
                {
                    // Checkpoints are periodic: at a fixed age, every leader would fail at the same distance from one.
                    var (since, age) = _outages is [.., var last] ? (last.Ended, run.Age) : (DateTimeOffset.UtcNow, run.FirstAge);
                    await AgeAsync(until: since + age + TimeSpan.FromSeconds(_random.NextDouble()));
                    await cluster.WaitUntilHealthyAsync(ct);
                }

                _outages.Add(await cluster.FailLeaderAsync(fault, ct));
            }
        }
        finally
        {
            Report();
            budgets.Add("the write to all partitions without a fault", cluster.HealthyWrites);
            budgets.Add("the lagging consumer's read without a fault", cluster.HealthyReads);
        }
    }

    private async Task AgeAsync(DateTimeOffset until)
    {
        for (var left = until - DateTimeOffset.UtcNow; left > TimeSpan.Zero; left -= ProgressInterval)
        {
            run.Say($"Ageing the logs under load, {left.TotalSeconds:0} s more …");
            await Task.Delay(left < ProgressInterval ? left : ProgressInterval, ct);
        }
    }

    private async Task PlotMedianKillAsync(LatencyPlot plot, string file)
    {
        var kills = _outages.Where(o => o.Fault == LeaderFault.Kill).OrderBy(o => o.Write.Ms).ToList();
        var median = kills[(kills.Count - 1) / 2];
        var title = $"{AgedCluster.MessagesPerSecond:N0} messages a second to {run.AgedPartitions:N0} partitions, "
            + $"on {Environment.ProcessorCount} cores with Azurite"
            + (kills.Count > 1 ? $"; the median of {kills.Count} kills" : "");
        await File.WriteAllTextAsync(file, plot.Draw(median, title), ct);
        run.Say($"{file} shows the kill after which writes took {median.Write}.");
    }

    private void Report()
    {
        foreach (var outages in _outages.GroupBy(o => o.Fault))
        {
            var fault = $"{SignalOf(outages.Key)}, aged logs →";
            var goalMs = GoalMs(outages.Key);
            Add($"{fault} all {run.AgedPartitions} partitions have accepted a write", [.. outages.Select(o => o.Write)], goalMs);
            foreach (var (index, step) in FailoverCalls.Steps.Index())
            {
                budgets.Add($"  {step}", Samples.Of(outages.Where(o => o.StepsMs.Count > 0).Select(o => o.StepsMs[index])));
            }

            Add($"{fault} a consumer {run.Age.TotalSeconds} s behind has data again", [.. outages.Select(o => o.LaggingRead)]);
            Add($"{fault} a new metadata leader has committed an offset", [.. outages.Where(o => o.LedMetadata).Select(o => o.Commit)]);
        }
    }

    private double? GoalMs(LeaderFault fault) => (fault, run.AgedPartitions) switch
    {
        (LeaderFault.Stop, <= DefaultPartitions) => 300,
        (LeaderFault.Kill, <= DefaultPartitions) => 600,
        (LeaderFault.Freeze, <= DefaultPartitions) => 900,
        (LeaderFault.Kill, <= 1_000) => 1_000,
        (LeaderFault.Kill, _) => 2_000,
        _ => null,
    };

    private void Add(string what, List<Wait> waits, double? goalMs = null)
    {
        budgets.Add(what, Samples.Of(waits.Select(w => w.Ms)), goalMs);
        if (Samples.Of(waits.Select(w => (double?)w.Blocks).OfType<double>()) is { Count: > 0 } blocks)
        {
            budgets.AddText("  appended blocks read in sequence until then", $"{blocks.Median}", $"{blocks.Worst}");
        }
    }
}
