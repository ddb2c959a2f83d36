using System.Diagnostics;
using System.Globalization;
using Baton.Bench.Etcd;
using Baton.Bench.Kafka;
using Baton.DevHost.Chaos.Network;
using Baton.DevHost.Clusters;

namespace Baton.Bench.Failover;

/// <summary>
/// The outage that a Kafka client sees: from SIGKILL, SIGSTOP or a black hole at a node until every partition of a topic has acknowledged
/// a message that was sent after the fault. Rounds of signals alternate with etcd's, and the system that is not being measured has no load.
/// </summary>
internal sealed class PartitionsPart(LocalMachine machine, FailoverRun run, Budgets budgets, CancellationToken ct)
{
    public const string ClusterId = "kafka";
    public const string RelayedClusterId = "relayed";
    private const int MessagesPerSecond = 100;
    private const int MessageBytes = 256;

    // Four writers that pause for 40 ms on average send about as much as the Kafka producer.
    private const int EtcdWriters = 4;
    private const int EtcdLongestPauseMs = 80;

    private static readonly TimeSpan SteadyLoad = TimeSpan.FromSeconds(2);

    // Below Kafka:HoldMs, so that a node that is not replaced shows as an outage and not as errors.
    private static readonly TimeSpan LongestBlackHole = TimeSpan.FromSeconds(15);

    // The default of Failover:SuspicionCooldownMs.
    private static readonly TimeSpan SuspicionCooldown = TimeSpan.FromSeconds(30);
    private readonly Dictionary<string, Stopwatch> _sinceSuspected = new(StringComparer.Ordinal);
    private readonly Random _random = new(run.Seed);

    public async Task RunAsync()
    {
        await SignalsAsync();
        if (run.BlackHoles > 0)
        {
            await BlackHolesAsync();
        }
    }

    private async Task SignalsAsync()
    {
        var topic = await ReplicatedTopic.StartAsync(machine, ClusterId, run.Partitions, o => run.Conditions.Apply(machine, o), ct);
        var cluster = topic.Cluster;
        try
        {
            using var producer = new PacedProducer(topic, idempotent: true, MessageBytes);
            await using var etcd = run.Etcd is { } program
                ? await EtcdOutages.StartAsync(program, Path.Combine(run.Folder, "etcd"), EtcdWriters, run.Seed, EtcdLongestPauseMs, ct)
                : null;
            if (run.Kills > 0)
            {
                var kill = new Fault("SIGKILL", run.Kills, cluster.KillNodeAsync, node => cluster.StartNodeAsync(node, ct));
                await CompareAsync(kill, LeaderFault.Kill, topic, producer, etcd);
            }

            if (run.Freezes > 0)
            {
                var freeze = new Fault("SIGSTOP", run.Freezes, n => cluster.FreezeNodeAsync(n, ct), n => cluster.ThawNodeAsync(n, ct));
                await CompareAsync(freeze with { IsSilent = true }, LeaderFault.Freeze, topic, producer, etcd);
            }

            AddErrors(producer);
        }
        finally
        {
            await cluster.KillEverythingAsync();
        }
    }

    // On a cluster of its own: a relay adds a hop, and accepts connections for a killed node, which would distort the rows of the signals.
    private async Task BlackHolesAsync()
    {
        var holes = Enumerable.Range(0, ReplicatedTopic.Nodes).Select(node => new BlackHole(node)).ToList();
        ReplicatedTopic? topic = null;
        try
        {
            topic = await ReplicatedTopic.StartAsync(
                machine, RelayedClusterId, run.Partitions,
                o => holes.Aggregate(run.Conditions.Apply(machine, o), (all, h) => h.Around(all)), ct);
            using var producer = new PacedProducer(topic, idempotent: true, MessageBytes);
            foreach (var (name, storageToo) in new[] { ("black hole (inbound and storage)", true), ("black hole (inbound)", false) })
            {
                var fault = new Fault(name, run.BlackHoles, n => Done(() => holes[n].Drop(storageToo)), n => Done(holes[n].Restore));
                await MeasureAsync(fault with { IsSilent = true, Longest = LongestBlackHole }, topic, producer);
            }

            AddErrors(producer);
        }
        finally
        {
            await (topic?.Cluster.KillEverythingAsync() ?? Task.CompletedTask);
            await Task.WhenAll(holes.Select(h => h.DisposeAsync().AsTask()));
        }

        static Task Done(Action action)
        {
            action();
            return Task.CompletedTask;
        }
    }

    private async Task CompareAsync(Fault fault, LeaderFault signal, ReplicatedTopic topic, PacedProducer producer, EtcdOutages? etcd)
    {
        var ofEtcd = new Samples();
        var ofBaton = await MeasureAsync(fault, topic, producer, async () =>
        {
            if (etcd is not null)
            {
                ofEtcd.Add(await etcd.MeasureAsync(signal, ct));
                run.Say(Text($"{fault.Name} to etcd's leader: {ofEtcd.Last:0} ms"));
            }
        });
        var beside = $"  etcd: {EtcdCluster.Members} members, {EtcdCluster.HeartbeatMs} ms heartbeat, "
            + $"{EtcdCluster.ElectionMs} ms election timeout";
        if (etcd is null)
        {
            budgets.AddText(beside, EtcdProgram.Missing, "");
            return;
        }

        budgets.Add(beside, ofEtcd);
        budgets.AddText("  Baton / etcd", Text($"{ofBaton.Median / ofEtcd.Median:0.0}"), Text($"{ofBaton.Worst / ofEtcd.Worst:0.0}"));
    }

    private async Task<Samples> MeasureAsync(Fault fault, ReplicatedTopic topic, PacedProducer producer, Func<Task>? beforeRound = null)
    {
        var outages = new Samples();
        await run.RepeatAsync($"{fault.Name} of a leader of partitions", fault.Rounds, async () =>
        {
            await (beforeRound?.Invoke() ?? Task.CompletedTask);
            var (leader, led) = await PickLeaderAsync(topic);
            outages.Add(await OutageAsync(fault, topic.Cluster.NodeIndex(leader), topic, producer));
            if (fault.IsSilent)
            {
                _sinceSuspected[leader] = Stopwatch.StartNew();
            }

            run.Say(Text($"{fault.Name} to {leader}, which led {led} partitions: {outages.Last:0} ms"));
        });

        double? budget = topic.Partitions <= ReplicatedTopic.DefaultPartitions ? FailoverRun.GoalMs : null;
        budgets.Add($"{fault.Name} → all {topic.Partitions} partitions have accepted a write from a Kafka client", outages, budget);
        return outages;
    }

    /// <summary>Picks a leader that is not in the cooldown of an earlier round, so that the samples are independent.</summary>
    private async Task<(string Node, int Partitions)> PickLeaderAsync(ReplicatedTopic topic)
    {
        while (true)
        {
            var leaders = (await topic.InSyncAsync(ct)).Select(p => p.Leader!).ToList();
            var ready = leaders.FindAll(l => !_sinceSuspected.TryGetValue(l, out var since) || since.Elapsed > SuspicionCooldown);
            if (ready.Count > 0)
            {
                var leader = ready[_random.Next(ready.Count)];
                return (leader, leaders.Count(l => l == leader));
            }

            await Task.Delay(TimeSpan.FromSeconds(1), ct);
        }
    }

    /// <returns>The outage in milliseconds. The cluster is whole again by then.</returns>
    private async Task<double> OutageAsync(Fault fault, int node, ReplicatedTopic topic, PacedProducer producer)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var load = Task.Run(() => producer.RunAsync(MessagesPerSecond, stop.Token), CancellationToken.None);
        try
        {
            await producer.WriteToAllAsync(ct);
            await Task.Delay(SteadyLoad, ct);
            var outage = producer.OutageAsync(() => fault.Begin(node), ct);
            if (await Task.WhenAny(outage, Task.Delay(fault.Longest, stop.Token)) != outage)
            {
                ct.ThrowIfCancellationRequested();
                run.Say(Text($"The outage has lasted {fault.Longest.TotalSeconds} s. Ending the fault; this sample is a lower bound."));
            }

            await fault.End(node);
            var outageMs = await outage;
            await topic.InSyncAsync(ct);
            return outageMs;
        }
        finally
        {
            await stop.CancelAsync();
            await load;
        }
    }

    private void AddErrors(PacedProducer producer)
    {
        var difference = (int)Math.Abs(producer.Stored() - producer.Acknowledged);
        budgets.AddCount($"Kafka client errors, over {producer.Acknowledged} messages", producer.Failed, 0);
        budgets.AddCount("difference between messages acknowledged and stored", difference, 0);
    }

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);

    /// <summary>A fault that begins and ends at a node, given by its index.</summary>
    private sealed record Fault(string Name, int Rounds, Func<int, Task> Begin, Func<int, Task> End)
    {
        /// <summary>The node sends no reset, and keeps its incarnation.</summary>
        public bool IsSilent { get; init; }

        /// <summary>The fault ends after this time even if the node was not replaced.</summary>
        public TimeSpan Longest { get; init; } = Timeout.InfiniteTimeSpan;
    }
}
