using System.CommandLine;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Routes;

namespace Baton.Cli.Cluster.Operations;

/// <summary><c>drain</c>: a node leaves the cluster, or leads nothing for a while.</summary>
internal static class DrainCommand
{
    private static readonly Argument<string> Node = new("node") { Description = "The node." };
    private static readonly Option<bool> Keep = new("--keep")
    {
        Description = "For maintenance: the node stays a member and keeps its replicas, but leads nothing until --undo.",
    };
    private static readonly Option<bool> Undo =
        new("--undo") { Description = "Undo a drain with --keep: the node is eligible for leadership again." };

    public static Command Create() => ClusterCommand.Create(
        "drain",
        "Move all leaderships and replicas off a node and remove it from the cluster. Its process exits. "
        + "If restarted, it joins as a new node.",
        RunAsync,
        Node,
        Keep,
        Undo,
        ClusterCommand.Reason,
        Confirmation.Yes,
        OperationCommands.Wait);

    private static async Task<int> RunAsync(Asked asked, CancellationToken cancellationToken)
    {
        var node = asked.Parsed.GetValue(Node)!;
        if (asked.Parsed.GetValue(Undo))
        {
            var undone = await asked.Cluster.CallAsync(TopologyRoutes.UndrainNode.At(node), cancellationToken);
            asked.Print(undone, () => asked.Output.Line(Printable.Plain(undone.Changed
                ? $"{node} is eligible for leadership again. `baton rebalance` moves leaderships to it at once."
                : $"{node} was not drained.")));
            return ExitCode.Clean;
        }

        if (asked.Parsed.GetValue(Keep))
        {
            var begun = await asked.Cluster.CallAsync(TopologyRoutes.DrainNode.At(node), cancellationToken);
            return await OperationCommands.BegunAsync(asked, begun, cancellationToken);
        }

        if (!await Confirmation.AskAsync(
            asked, node, $"{node} will be removed from the cluster once its leaderships and replicas have moved.", cancellationToken))
        {
            return ExitCode.Wrong;
        }

        var removal = await asked.Cluster.CallAsync(TopologyRoutes.RemoveNode.At(node), cancellationToken);
        return await OperationCommands.BegunAsync(asked, removal, cancellationToken);
    }
}
