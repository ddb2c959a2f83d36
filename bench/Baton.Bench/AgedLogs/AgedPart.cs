using System.Diagnostics;
using Baton.Bench.Failover;
using Baton.Bench.Kafka;
using Baton.DevHost.Clusters;

namespace Baton.Bench.AgedLogs;

/// <summary>
/// Failovers after minutes of paced load. A successor then reads the journal since its checkpoint and <c>__metadata</c> since its snapshot,
/// and a lagging consumer needs the unflushed backlog. Logs age in real time, because pacing decides how many blocks they have. A failover
/// ends a node's journal, so each node fails once, and further faults get a new cluster. Five minutes give a time index about 750 ranges;
/// after a day it swings between 300 and 2,048.
/// </summary>
internal sealed class AgedPart(FailoverRun run, Budgets budgets, CancellationToken ct)
{
    public const int DefaultPartitions = 100;
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(30);
    private readonly List<AgedOutage> _outages = [];
    private readonly Random _random = new(run.Seed);
    private int _errors;
    private int _refusedCommits;
    private int _missing;
    private int _surplus;

    public static string SignalOf(LeaderFault fault) => fault == LeaderFault.Kill ? "SIGKILL" : "SIGSTOP";

    public async Task RunAsync()
    {
        // In turns, so that a run that is out of time has both kinds.
        var faults = new Queue<LeaderFault>(Enumerable.Repeat(LeaderFault.Kill, run.Kills).Index()
            .Concat(Enumerable.Repeat(LeaderFault.Freeze, run.Freezes).Index()).OrderBy(f => f.Index).Select(f => f.Item));
        try
        {
            for (var clock = Stopwatch.StartNew(); faults.Count > 0 && clock.Elapsed < run.Time;)
            {
                var folder = Path.Combine(run.Folder, $"aged-{_outages.Count}");
                await using var machine = await LocalMachine.StartAsync(folder, ["a"], keepData: false, run.Conditions.Storage, ct);
                await MeasureAsync(machine, faults);
            }
        }
        finally
        {
            Report();
        }
    }

    private async Task MeasureAsync(LocalMachine machine, Queue<LeaderFault> faults)
    {
        var conditions = run.Conditions.Paced();
        run.Say($"Starting a cluster with {run.AgedPartitions} partitions, {conditions.DescribePace()} …");
        var topic = await ReplicatedTopic.StartAsync(machine, "a", run.AgedPartitions, o => conditions.Apply(machine, o), ct);
        try
        {
            await using var cluster = new AgedCluster(topic, machine.Proxy, run);
            await cluster.Committer.AddIdleGroupsAsync(ct);
            var ofPastProducers = await cluster.AddPastProducersAsync(ct);
            await AgeAsync();
            foreach (var leader in await cluster.LeadersAsync(ct))
            {
                if (faults.TryPeek(out var fault) && await cluster.FailAsync(leader, fault, ct) is { } outage)
                {
                    faults.Dequeue();
                    _outages.Add(outage);
                }
            }

            await cluster.StopLoadAsync();
            var surplus = (int)(cluster.Producer.Stored() - cluster.Producer.Acknowledged - ofPastProducers);
            (_missing, _surplus) = (_missing + Math.Max(0, -surplus), _surplus + Math.Max(0, surplus));
            (_errors, _refusedCommits) = (_errors + cluster.Producer.Failed, _refusedCommits + cluster.Committer.Refused);
        }
        finally
        {
            await topic.Cluster.KillEverythingAsync();
        }
    }

    // Checkpoints are periodic: at a fixed age, every cluster would fail at the same distance from one.
    private async Task AgeAsync()
    {
        for (var left = run.Age * (1 + (_random.NextDouble() / 6)); left > TimeSpan.Zero; left -= ProgressInterval)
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
            Add($"{fault} all {run.AgedPartitions} partitions have accepted a write", [.. outages.Select(o => o.Write)]);
            Add($"{fault} a consumer {run.Age.TotalSeconds} s behind has data again", [.. outages.Select(o => o.LaggingRead)]);
            Add($"{fault} a new metadata leader has committed an offset", [.. outages.Where(o => o.LedMetadata).Select(o => o.Commit)]);
        }

        budgets.Add("the lagging consumer's read without a fault", Samples.Of(_outages.Select(o => o.HealthyReadMs)));
        budgets.AddCount("aged logs: producer errors", _errors, 0);
        budgets.AddCount("aged logs: messages acknowledged and not stored", _missing, 0);
        budgets.AddCount("aged logs: duplicates of the producer, which is not idempotent", _surplus);
        budgets.AddCount("aged logs: offset commits that found no coordinator", _refusedCommits);
    }

    private void Add(string what, List<Wait> waits)
    {
        budgets.Add(what, Samples.Of(waits.Select(w => w.Ms)));
        if (Samples.Of(waits.Select(w => (double?)w.Blocks).OfType<double>()) is { Count: > 0 } blocks)
        {
            budgets.AddText("  appended blocks read in sequence until then", $"{blocks.Median}", $"{blocks.Worst}");
        }
    }
}
