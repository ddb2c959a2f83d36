using System.CommandLine;
using Baton.Cli.Metadata.Partitions;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Failover;

/// <summary><c>failover</c>: says that a node is gone, and sees others lead what it led.</summary>
internal static class FailoverCommand
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private static readonly Argument<string> Node = new("node") { Description = "The node to fail over." };

    public static Command Create() => ClusterCommand.Create(
        "failover",
        "Move a node's leaderships to other nodes at once. The cluster does this automatically when heartbeats stop; "
        + "use this command for a node that hangs. A node that is still running rejoins.",
        RunAsync,
        Node,
        ClusterCommand.Reason);

    private static async Task<int> RunAsync(Asked asked, CancellationToken cancellationToken)
    {
        var id = asked.Parsed.GetValue(Node)!;
        var before = await asked.Cluster.CallAsync(TopologyRoutes.ReadTopology, cancellationToken);
        var led = before.Channels.Where(c => c.Leader == id).ToDictionary(c => c.Name, c => c.Term, StringComparer.Ordinal);
        var others = before.Nodes.Where(n => n.NodeId != id && !n.Failed).ToList();
        if (before.Nodes.All(n => n.NodeId != id))
        {
            var known = InWords.Few([.. before.Nodes.Select(n => n.NodeId)]);
            throw new RefusedException(Printable.Plain($"there is no node '{id}'. The nodes are {known}."));
        }

        if (led.Count > 0 && others.Count == 0)
        {
            throw new RefusedException("there is no other live node to take over. Start one first.");
        }

        var eventId = Machine.Ids.NewGuid().ToString("N");
        if (led.Count > 0)
        {
            var report = new NodeFailedRequest(asked.Cluster.Reason ?? "requested by an operator", "operator", eventId);
            await ReportAsync(asked.Cluster, id, report, cancellationToken);
        }

        var after = await MovedAsync(asked.Cluster, before, led, cancellationToken);
        var moved = after.Channels.Where(c => led.ContainsKey(c.Name) && HasMoved(c, led)).ToList();

        // Last, so that a read from the failed node cannot delay the failover.
        var names = await PartitionNamesReader.ReadAsync(asked.Cluster, after, cancellationToken);
        asked.Print(names, moved, () =>
        {
            foreach (var channel in moved)
            {
                asked.Say($"{names.Of(channel.Name)}  {channel.Leader ?? "no leader"}, term {Lines.Number(channel.Term)}");
            }

            if (moved.Count > 0)
            {
                asked.Say($"Each of these logs is a channel: {Kinds(moved)}.");
            }

            asked.Output.Line($"{Lines.Count(moved.Count, "channel")} of {led.Count} moved.");
        });
        return moved.Count == led.Count ? ExitCode.Clean : ExitCode.Wrong;
    }

    private static string Kinds(List<ChannelView> channels)
    {
        var partitions = channels.Count(c => c.TopicId is not null);
        var others = channels.Count(c => c.TopicId is null && !MetadataChannel.Is(c.Name));
        string?[] kinds =
        [
            partitions > 0 ? Lines.Count(partitions, "partition") : null,
            others > 0 ? $"{Lines.Count(others, "log")} without a topic" : null,
            channels.Exists(c => MetadataChannel.Is(c.Name)) ? "the metadata" : null,
        ];
        return string.Join(", ", kinds.OfType<string>());
    }

    // Directly, since the queue or its trigger may be the reason why the cluster has not done it by itself.
    private static async Task ReportAsync(ClusterApi cluster, string id, NodeFailedRequest report, CancellationToken ct) =>
        await cluster.CallAsync(TopologyRoutes.ReportNode.At(id).WithFlag(InQuery.Direct).Sending(report), ct);

    // A queued report is handled a moment later.
    private static async Task<TopologyView> MovedAsync(
        ClusterApi cluster, TopologyView topology, Dictionary<string, long> led, CancellationToken cancellationToken)
    {
        var began = Machine.Time.GetTimestamp();
        while (topology.Channels.Any(c => led.ContainsKey(c.Name) && !HasMoved(c, led))
            && Machine.Time.GetElapsedTime(began) < Patience)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(100), Machine.Time, cancellationToken);
            topology = await cluster.CallAsync(TopologyRoutes.ReadTopology, cancellationToken);
        }

        return topology;
    }

    private static bool HasMoved(ChannelView channel, Dictionary<string, long> led) => channel.Term > led[channel.Name];
}
