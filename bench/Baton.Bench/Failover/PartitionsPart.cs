using System.Globalization;
using Baton.Bench.Etcd;
using Baton.Bench.Kafka;
using Baton.DevHost.Clusters;

namespace Baton.Bench.Failover;

/// <summary>
/// The outage that a Kafka client sees: from SIGKILL or SIGSTOP of a node until every partition of a topic has acknowledged a message that
/// was sent after the signal. Rounds alternate with etcd's, and the system that is not being measured has no load.
/// </summary>
internal sealed class PartitionsPart(LocalMachine machine, FailoverRun run, Budgets budgets, CancellationToken ct)
{
    public const string ClusterId = "kafka";
    private const int MessagesPerSecond = 100;
    private const int MessageBytes = 256;

    // Four writers that pause for 40 ms on average send about as much as the Kafka producer.
    private const int EtcdWriters = 4;
    private const int EtcdLongestPauseMs = 80;

    private static readonly TimeSpan SteadyLoad = TimeSpan.FromSeconds(2);
    private readonly Random _random = new(run.Seed);

    public async Task RunAsync()
    {
        var topic = await ReplicatedTopic.StartAsync(machine, ClusterId, run.Partitions, ct);
        try
        {
            using var producer = new PacedProducer(topic, idempotent: true, MessageBytes);
            await using var etcd = run.Etcd is { } program
                ? await EtcdOutages.StartAsync(program, Path.Combine(run.Folder, "etcd"), EtcdWriters, run.Seed, EtcdLongestPauseMs, ct)
                : null;
            await MeasureAsync(LeaderFault.Kill, run.Kills, topic, producer, etcd);
            await MeasureAsync(LeaderFault.Freeze, Math.Max(1, run.Kills / 3), topic, producer, etcd);
            var difference = (int)Math.Abs(producer.Stored() - producer.Acknowledged);
            budgets.AddCount($"Kafka client errors, over {producer.Acknowledged} messages", producer.Failed, 0);
            budgets.AddCount("difference between messages acknowledged and stored", difference, 0);
        }
        finally
        {
            await topic.Cluster.KillEverythingAsync();
        }
    }

    private async Task MeasureAsync(LeaderFault fault, int rounds, ReplicatedTopic topic, PacedProducer producer, EtcdOutages? etcd)
    {
        var signal = fault == LeaderFault.Kill ? "SIGKILL" : "SIGSTOP";
        Samples ofBaton = new(), ofEtcd = new();
        await run.RepeatAsync($"{signal} of a leader of partitions", rounds, async () =>
        {
            if (etcd is not null)
            {
                ofEtcd.Add(await etcd.MeasureAsync(fault, ct));
                run.Say(Text($"{signal} to etcd's leader: {ofEtcd.Last:0} ms"));
            }

            var partitions = await topic.InSyncAsync(ct);
            var leader = partitions[_random.Next(partitions.Count)].Leader!;
            ofBaton.Add(await OutageAsync(fault, topic.Cluster.NodeIndex(leader), topic, producer));
            run.Say(Text($"{signal} to {leader}, which led {partitions.Count(p => p.Leader == leader)} partitions: {ofBaton.Last:0} ms"));
        });

        budgets.Add($"{signal} → all {topic.Partitions} partitions have accepted a write from a Kafka client", ofBaton);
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

    /// <returns>The outage in milliseconds. The cluster is whole again by then.</returns>
    private async Task<double> OutageAsync(LeaderFault fault, int node, ReplicatedTopic topic, PacedProducer producer)
    {
        var cluster = topic.Cluster;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var load = Task.Run(() => producer.RunAsync(MessagesPerSecond, stop.Token), CancellationToken.None);
        try
        {
            await producer.WriteToAllAsync(ct);
            await Task.Delay(SteadyLoad, ct);
            var outage = await producer.OutageAsync(
                () => fault == LeaderFault.Kill ? cluster.KillNodeAsync(node) : cluster.FreezeNodeAsync(node, ct), ct);
            await (fault == LeaderFault.Kill ? cluster.StartNodeAsync(node, ct) : cluster.ThawNodeAsync(node, ct));
            await topic.InSyncAsync(ct);
            return outage;
        }
        finally
        {
            await stop.CancelAsync();
            await load;
        }
    }

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
