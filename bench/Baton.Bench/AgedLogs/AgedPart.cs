using System.Diagnostics;
using Baton.Bench.Failover;
using Baton.Bench.Kafka;
using Baton.DevHost.Clusters;

namespace Baton.Bench.AgedLogs;

/// <summary>
/// Failovers after minutes of paced load. A successor then reads the journal since its checkpoint and <c>__metadata</c> since its snapshot,
/// and a lagging consumer needs the unflushed backlog. Logs age in real time, because pacing decides how many blocks they have. A failover
/// ends a node's journal, so they age again before each fault. Five minutes give a time index about 750 ranges; after a day it swings
/// between 300 and 2,048.
/// </summary>
internal sealed class AgedPart(LocalMachine machine, FailoverRun run, Budgets budgets, CancellationToken ct)
{
    public const string ClusterId = "aged";
    public const int DefaultPartitions = 100;
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(30);
    private readonly List<AgedOutage> _outages = [];
    private readonly Random _random = new(run.Seed);

    public static string SignalOf(LeaderFault fault) => fault == LeaderFault.Kill ? "SIGKILL" : "SIGSTOP";

    public async Task RunAsync()
    {
        var conditions = run.Conditions.Paced();
        run.Say($"Starting a cluster with {run.AgedPartitions} partitions, {conditions.DescribePace()} …");
        var topic = await ReplicatedTopic.StartAsync(machine, ClusterId, run.AgedPartitions, o => conditions.Apply(machine, o), ct);
        try
        {
            await using var cluster = new AgedCluster(topic, machine.Proxy, run);
            await cluster.Committer.AddIdleGroupsAsync(ct);
            var ofPastProducers = await cluster.AddPastProducersAsync(ct);
            await FailLeadersAsync(cluster);
            await cluster.StopLoadAsync();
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
        // In turns, so that a run that is out of time has both kinds.
        var faults = Enumerable.Repeat(LeaderFault.Kill, run.Kills).Index()
            .Concat(Enumerable.Repeat(LeaderFault.Freeze, run.Freezes).Index()).OrderBy(f => f.Index).Select(f => f.Item);
        var clock = Stopwatch.StartNew();
        try
        {
            foreach (var fault in faults.TakeWhile(_ => clock.Elapsed < run.Time))
            {
                await AgeAsync(since: _outages is [.., var last] ? last.Ended : DateTimeOffset.UtcNow);
                _outages.Add(await cluster.FailLeaderAsync(fault, ct));
            }
        }
        finally
        {
            Report();
        }
    }

    // Checkpoints are periodic: at a fixed age, every leader would fail at the same distance from one.
    private async Task AgeAsync(DateTimeOffset since)
    {
        var until = since + (run.Age * (1 + (_random.NextDouble() / 30)));
        for (var left = until - DateTimeOffset.UtcNow; left > TimeSpan.Zero; left -= ProgressInterval)
        {
            run.Say($"Ageing the logs under load, {left.TotalSeconds:0} s more …");
            await Task.Delay(left < ProgressInterval ? left : ProgressInterval, ct);
        }
    }

    private void Report()
    {
        foreach (var outages in _outages.GroupBy(o => o.Fault))
        {
            var fault = $"{SignalOf(outages.Key)}, aged logs →";
            double? goalMs = run.AgedPartitions <= DefaultPartitions ? FailoverRun.GoalMs : null;
            Add($"{fault} all {run.AgedPartitions} partitions have accepted a write", [.. outages.Select(o => o.Write)], goalMs);
            Add($"{fault} a consumer {run.Age.TotalSeconds} s behind has data again", [.. outages.Select(o => o.LaggingRead)]);
            Add($"{fault} a new metadata leader has committed an offset", [.. outages.Where(o => o.LedMetadata).Select(o => o.Commit)]);
        }

        budgets.Add("the lagging consumer's read without a fault", Samples.Of(_outages.Select(o => o.HealthyReadMs)));
    }

    private void Add(string what, List<Wait> waits, double? goalMs = null)
    {
        budgets.Add(what, Samples.Of(waits.Select(w => w.Ms)), goalMs);
        if (Samples.Of(waits.Select(w => (double?)w.Blocks).OfType<double>()) is { Count: > 0 } blocks)
        {
            budgets.AddText("  appended blocks read in sequence until then", $"{blocks.Median}", $"{blocks.Worst}");
        }
    }
}
