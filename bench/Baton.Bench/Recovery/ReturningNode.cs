using Baton.Core.Http.Messages;
using Baton.DevHost.Clusters;

namespace Baton.Bench.Recovery;

/// <summary>A node returns with many replicas that are slightly behind. They should catch up by themselves, without sessions.</summary>
internal static class ReturningNode
{
    private const int RecordsBehind = 100;
    private const int RecordBytes = 1024;
    private const int AtOnce = 4;
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(20);

    public static async Task MeasureAsync(
        LocalMachine machine, Conditions conditions, int replicas, Budgets budgets, Action<string> say, CancellationToken cancellationToken)
    {
        var cluster = await machine.StartClusterAsync(
            "a",
            o => conditions.Apply(machine, o) with
            {
                Gateway = false,
                Channels = replicas,
                ReplicationFactor = 2,
                StartTimeout = TimeSpan.FromMinutes(10),
            },
            cancellationToken);
        var client = cluster.Client;
        await SessionLog.UntilReadyAsync(client, _ => true, 1, Timeout, cancellationToken);
        say($"{replicas} channels with a replica each");

        // A leader, so that terms change. The replicas of a follower that restarts at once would still look ready.
        var killed = cluster.NodeIndex((await client.TopologyAsync(cancellationToken)).PChannels[0].Leader!);
        var survivor = cluster.NodeId(1 - killed);
        await cluster.KillNodeAsync(killed);
        await ClusterClient.UntilAsync(
            "the other node leads all",
            async () => (await client.TopologyAsync(cancellationToken)).PChannels.All(c => c.Leader == survivor),
            Timeout,
            cancellationToken);
        await client.WaitUntilServingAsync(cluster.Channels, Timeout, cancellationToken);
        var request = new AppendRequest([.. Enumerable.Repeat(new MessageBody(new byte[RecordBytes]), RecordsBehind)]);
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(
            cluster.Channels, parallel, async (channel, ct) => _ = (await client.AppendAsync(channel, request, ct)).Value);
        say($"{cluster.NodeId(killed)} is dead and its {replicas} replicas are {RecordsBehind} records behind");

        var since = DateTimeOffset.UtcNow;
        await cluster.StartNodeAsync(killed, cancellationToken);
        var inSync = new Samples();
        await inSync.TimeAsync(() => SessionLog.UntilReadyAsync(client, _ => true, 1, Timeout, cancellationToken));

        var sessions = 0;
        foreach (var channel in cluster.Channels)
        {
            sessions += (await SessionLog.SessionsAsync(client, channel, since, cancellationToken)).Count;
        }

        budgets.Add($"node listens again, {replicas} replicas {RecordsBehind} records behind → all in sync", inSync);
        budgets.AddCount("  recovery sessions", sessions);
    }
}
