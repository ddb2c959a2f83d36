using Baton.DevHost.Clusters;

namespace Baton.Bench.Recovery;

/// <summary>Kills leaders by SIGKILL. Measures how soon the surviving replicas may lead, and all once the node is back.</summary>
internal static class ReadyAgain
{
    private const int Nodes = 3;
    private const int Channels = 3;

    // A replica reports the new term in a heartbeat, and the next sweep marks it in sync.
    private const double LeftMedianMs = 5_000;
    private const double LeftWorstMs = 15_000;

    // Before that the node must join, and be assigned replicas of the channels that it led.
    private const double AllMedianMs = 10_000;
    private const double AllWorstMs = 30_000;
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    public static async Task MeasureAsync(
        LocalMachine machine, Conditions conditions, int failovers, Budgets budgets, Action<string> say,
        CancellationToken cancellationToken)
    {
        var cluster = await machine.StartClusterAsync(
            "a", o => conditions.Apply(machine, o) with { Nodes = Nodes, Channels = Channels, ReplicationFactor = Nodes },
            cancellationToken);
        var client = cluster.Client;
        var (left, all) = (new Samples(), new Samples());
        await ReadyAsync(_ => true, Nodes - 1);
        for (var i = 0; i < failovers; i++)
        {
            var channel = (await client.TopologyAsync(cancellationToken)).PChannels[i % Channels];
            var killed = cluster.NodeIndex(channel.Leader!);
            await cluster.KillNodeAsync(killed);
            await ClusterClient.UntilAsync(
                $"{channel.Name} has another leader",
                async () => (await client.TopologyAsync(cancellationToken)).PChannels.All(c => c.Leader != cluster.NodeId(killed)),
                Timeout,
                cancellationToken);
            await left.TimeAsync(() => ReadyAsync(n => n != cluster.NodeId(killed), Nodes - 2));
            await cluster.StartNodeAsync(killed, cancellationToken);
            await all.TimeAsync(() => ReadyAsync(_ => true, Nodes - 1));
            say($"{cluster.NodeId(killed)} killed: the surviving replicas were ready {left.Last:0} ms after the failover, "
                + $"all {all.Last:0} ms after the node's return");
        }

        budgets.Add("failover → replicas of live nodes ready to lead", left, LeftMedianMs, LeftWorstMs);
        budgets.Add("node listens again → all replicas ready to lead", all, AllMedianMs, AllWorstMs);

        Task ReadyAsync(Func<string, bool> counts, int replicas) =>
            SessionLog.UntilReadyAsync(client, counts, replicas, Timeout, cancellationToken);
    }
}
