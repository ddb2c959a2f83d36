using System.Globalization;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.DevHost.Clusters;

namespace Baton.Bench.Failover;

/// <summary>Leaders of a cluster under load, killed, frozen, moved from and removed one after the other, and what its clients notice.</summary>
internal sealed class KillRounds(
    LocalCluster cluster,
    ClientTurns clients,
    NewWrites newWrites,
    RouteWatch route,
    int seed,
    Action<string> say,
    CancellationToken cancellationToken)
{
    public const int Nodes = 3;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);
    private readonly Random _random = new(seed);

    public Samples Total { get; } = new();

    public Samples Detection { get; } = new();

    public Samples Decision { get; } = new();

    public Samples Redirect { get; } = new();

    public Samples Readable { get; } = new();

    public Samples Stall { get; } = new();

    public Samples Silent { get; } = new();

    public Samples Move { get; } = new();

    public Samples Removal { get; } = new();

    /// <summary>SIGKILL to a leader; started again when its channels are served elsewhere.</summary>
    /// <returns>The moments of the failover, and the first new message of the slowest channel.</returns>
    public async Task<(FailoverTimes Times, NewWrite First)> KillAsync()
    {
        var (index, led) = await DrawAsync();
        var killed = DateTimeOffset.UtcNow;
        var dying = cluster.KillNodeAsync(index);
        var first = await newWrites.SlowestAsync(clients.Now, led, cancellationToken);
        await dying;
        var times = await FailoverTimes.OfAsync(cluster.Client, cluster.NodeId(index), killed, cancellationToken);
        Total.Add((first.At - killed).TotalMilliseconds);
        Detection.Add((times.ObservedAt - killed).TotalMilliseconds);
        Decision.Add((times.WrittenAt - times.ObservedAt).TotalMilliseconds);
        Redirect.Add((first.At - times.WrittenAt).TotalMilliseconds);
        if (route.FirstAbove(first.Channel, led.Single(c => c.Name == first.Channel).Term) is { } readable)
        {
            Readable.Add((readable - times.StartedAt).TotalMilliseconds);
        }

        say(string.Create(
            CultureInfo.InvariantCulture,
            $"{times.Summary.Split(':')[0]}: detection {(times.ObservedAt - killed).TotalMilliseconds:0}, decision {(times.WrittenAt - times.ObservedAt).TotalMilliseconds:0}, redirect {(first.At - times.WrittenAt).TotalMilliseconds:0} ms"));
        await clients.Now.MoreAsync(2, Patience, cancellationToken);
        Stall.Add(clients.Now.Acknowledgements.LongestGap(killed).Gap.TotalMilliseconds);
        await cluster.StartNodeAsync(index, cancellationToken);
        await WholeAsync();
        return (times, first);
    }

    /// <summary>SIGSTOP to a leader, and SIGCONT when its channels are served elsewhere.</summary>
    public async Task FreezeAsync()
    {
        var (index, led) = await DrawAsync();
        var frozen = DateTimeOffset.UtcNow;
        await cluster.FreezeNodeAsync(index, cancellationToken);
        try
        {
            Silent.Add(((await newWrites.SlowestAsync(clients.Now, led, cancellationToken)).At - frozen).TotalMilliseconds);
        }
        finally
        {
            await cluster.ThawNodeAsync(index, cancellationToken);
        }

        await WholeAsync();
    }

    /// <summary>A planned switchover of one channel.</summary>
    public async Task MoveAsync()
    {
        var (_, led) = await DrawAsync();
        var channel = led[0];
        var began = DateTimeOffset.UtcNow;
        var accepted = (await cluster.Client.MoveAsync(channel.Name, channel.Replicas[_random.Next(channel.Replicas.Count)].NodeId, cancellationToken)).Value;
        await EndedAsync(accepted);
        await clients.Now.MoreAsync(2, Patience, cancellationToken);
        Move.Add(clients.Now.Acknowledgements.LongestGap(began).Gap.TotalMilliseconds);
    }

    /// <summary>A node that leads is removed, and let in again when it has ended.</summary>
    public async Task RemoveAsync()
    {
        var (index, _) = await DrawAsync();
        var began = DateTimeOffset.UtcNow;
        await EndedAsync((await cluster.Client.RemoveNodeAsync(cluster.NodeId(index), cancellationToken)).Value);
        await cluster.WaitForNodeExitAsync(index, cancellationToken).WaitAsync(Patience, cancellationToken);
        await clients.Now.MoreAsync(2, Patience, cancellationToken);
        Removal.Add(clients.Now.Acknowledgements.LongestGap(began).Gap.TotalMilliseconds);
        await cluster.StartNodeAsync(index, cancellationToken);
        await WholeAsync();
    }

    /// <summary>Every node lives, every channel is served and has its copies back.</summary>
    private async Task WholeAsync()
    {
        await cluster.Client.WaitForNodesAsync(Nodes, Patience, cancellationToken);
        await cluster.Client.WaitUntilServingAsync(cluster.Channels, Patience, cancellationToken);
        await ClusterClient.UntilAsync(
            "every channel has all its replicas in sync",
            async () => (await cluster.Client.TopologyAsync(cancellationToken)).PChannels.All(c => c.Leader is not null && c.Replicas.Count >= Nodes - 1 && c.Replicas.All(r => r.State == ReplicaProgress.InSync)),
            Patience,
            cancellationToken);
        await clients.Now.MoreAsync(2, Patience, cancellationToken);
    }

    private async Task<(int Index, IReadOnlyList<ChannelView> Led)> DrawAsync()
    {
        var topology = await cluster.Client.TopologyAsync(cancellationToken);
        var leader = topology.PChannels[_random.Next(topology.PChannels.Count)].Leader!;
        return (cluster.NodeIndex(leader), [.. topology.PChannels.Where(c => c.Leader == leader)]);
    }

    private async Task EndedAsync(OperationAccepted accepted)
    {
        var operation = await cluster.Client.OperationEndedAsync(accepted.OperationId, Patience, cancellationToken);
        if (operation.Status != Core.Cluster.Operations.OperationStatus.Succeeded)
        {
            throw new InvalidOperationException($"{operation.Kind} {operation.Id}: {operation.Status} {operation.Error?.Detail}");
        }
    }
}
