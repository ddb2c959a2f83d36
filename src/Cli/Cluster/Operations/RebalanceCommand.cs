using System.CommandLine;
using System.Globalization;
using Baton.Cli.Metadata.Partitions;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Spectre.Console;

namespace Baton.Cli.Cluster.Operations;

/// <summary><c>rebalance</c>: evens out copies and leaderships.</summary>
internal static class RebalanceCommand
{
    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Only show what would move." };
    private static readonly Option<bool> Cancel =
        new("--cancel") { Description = "Cancel the running rebalance. Completed moves are kept." };

    public static Command Create() => ClusterCommand.Create(
        "rebalance",
        "Balance replicas and leaderships across the nodes.",
        RunAsync,
        DryRun,
        Cancel,
        ClusterCommand.Reason,
        OperationCommands.Wait);

    private static async Task<int> RunAsync(Asked asked, CancellationToken cancellationToken)
    {
        if (!asked.Parsed.GetValue(DryRun))
        {
            var route = asked.Parsed.GetValue(Cancel)
                ? TopologyRoutes.CancelRebalance
                : TopologyRoutes.Rebalance.Sending(new RebalanceRequest(false)).As<OperationAccepted>();
            var begun = await asked.Cluster.CallAsync(route, cancellationToken);
            return await OperationCommands.BegunAsync(asked, begun, cancellationToken);
        }

        var plan = await asked.Cluster.CallAsync(TopologyRoutes.Rebalance.Sending(new RebalanceRequest(DryRun: true)), cancellationToken);
        var topology = await asked.Cluster.CallAsync(TopologyRoutes.ReadTopology, cancellationToken);
        var names = await PartitionNamesReader.ReadAsync(asked.Cluster, topology, cancellationToken);
        asked.Print(names, plan, () =>
        {
            foreach (var (what, moves) in new[] { ("leadership", plan.Moves.Leaders), ("replica", plan.Moves.Replicas) })
            {
                foreach (var move in moves)
                {
                    asked.Output.Line(Printable.Plain($"{what} of {names.Of(move.Channel)}: from {move.From} to {move.To}"));
                }
            }

            var table = Lines.Columns("NODE", "LEADS", "REPLICAS");
            foreach (var node in plan.Nodes)
            {
                table.AddRow(Printable.Cell(node.NodeId), Change(node.Leads), Change(node.Copies));
            }

            asked.Output.Console.Write(table);
        });
        return ExitCode.Clean;
    }

    private static string Change(BeforeAndAfter number) => number.Before == number.After
        ? number.Before.ToString(CultureInfo.InvariantCulture)
        : string.Create(CultureInfo.InvariantCulture, $"{number.Before} → {number.After}");
}
