using System.CommandLine;
using Baton.Cli.Metadata.Partitions;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;

namespace Baton.Cli.Cluster.Operations;

/// <summary>The commands that start an operation.</summary>
internal static class OperationCommands
{
    private static readonly Argument<string> Channel = new("channel") { Description = "The channel's name." };
    private static readonly Argument<string> Partition = new("partition") { Description = PartitionArgument.Help };
    private static readonly Option<int> Copies =
        Number.Option("--copies", "Replication factor, including the leader.", byDefault: 2, most: 16);
    private static readonly Argument<string> To = new("node") { Description = "The new leader." };

    /// <summary><c>--wait</c> of commands that wait unless told otherwise.</summary>
    public static Option<bool> Wait { get; } = new("--wait")
    {
        Description = "Wait for the operation and show its steps. With `--wait false`, print its id and exit.",
        DefaultValueFactory = _ => true,
    };

    /// <summary><c>move</c>.</summary>
    public static Command Move() => ClusterCommand.Create(
        "move",
        "Move a partition's leadership to another node. Clients see a short delay and no error.",
        async (asked, cancellationToken) =>
        {
            var (channel, _) = await PartitionArgument.ResolveAsync(asked.Cluster, asked.Parsed.GetValue(Partition)!, cancellationToken);
            var request = new MoveChannelRequest(asked.Parsed.GetValue(To));
            var route = TopologyRoutes.MoveChannel.At(channel.Name).Sending(request);
            var begun = await asked.Cluster.CallAsync(route, cancellationToken);
            return await BegunAsync(asked, begun, cancellationToken);
        },
        Partition,
        To,
        ClusterCommand.Reason,
        Wait);

    /// <summary><c>create</c>.</summary>
    public static Command CreateChannel() => ClusterCommand.Create(
        "create",
        "Create a channel without a topic, for HTTP clients. For a topic, use `baton topics create`.",
        async (asked, cancellationToken) =>
        {
            var request = new CreateChannelRequest(asked.Parsed.GetValue(Copies));
            var route = TopologyRoutes.CreateChannel.At(asked.Parsed.GetValue(Channel)!).Sending(request);
            var channel = await asked.Cluster.CallAsync(route, cancellationToken);
            var followers = Lines.Count(channel.Replicas.Count, "follower");
            asked.Print(
                channel, () => asked.Output.Line(Printable.Plain($"{channel.Name}: led by {channel.Leader ?? "no node"}, {followers}.")));
            return ExitCode.Clean;
        },
        Channel,
        Copies,
        ClusterCommand.Reason);

    /// <summary>Follows an operation that has begun, or prints its id.</summary>
    public static async Task<int> BegunAsync(Asked asked, OperationAccepted begun, CancellationToken cancellationToken)
    {
        if (asked.Parsed.GetValue(Wait))
        {
            var ended = await OperationWatch.FollowAsync(asked, begun.OperationId, cancellationToken);
            return await OperationWatch.EndedAsync(asked, ended, cancellationToken);
        }

        asked.Print(begun, () => asked.Output.Line(Printable.Plain(begun.OperationId)));
        return ExitCode.Clean;
    }
}
