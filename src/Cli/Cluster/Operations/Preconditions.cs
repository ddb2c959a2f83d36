using Baton.Cli.Metadata.Partitions;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Spectre.Console;

namespace Baton.Cli.Cluster.Operations;

/// <summary>What must hold before an order is carried out.</summary>
internal static class Preconditions
{
    /// <summary>Whether the cluster would take a configuration, by a dry run of it; with what a promotion would report.</summary>
    public static async Task<(Precondition Precondition, PromotionReport? Expected)> OfDryRunAsync(
        ClusterApi cluster, UpdateReplicateConfigurationRequest order, CancellationToken cancellationToken)
    {
        const string what = "the cluster accepts the request";
        try
        {
            var (done, _) = await cluster.ConfigureAsync(order with { DryRun = true, WaitMs = 0 }, cancellationToken);
            var outcome = done?.Outcome.ToString().ToLowerInvariant() ?? "already running";
            return (new(what, true, $"dry run: {outcome}"), done?.Promotion);
        }
        catch (RefusedException e)
        {
            return (new(what, false, e.Message), null);
        }
    }

    /// <summary>Prints them all, passed or not.</summary>
    public static async Task PrintAsync(Asked asked, IReadOnlyList<Precondition> all, CancellationToken cancellationToken)
    {
        var names = await PartitionNamesReader.ForTextsAsync(asked.Cluster, all.Select(one => one.Detail), cancellationToken);
        var table = Lines.Columns("", "", "");
        foreach (var one in all)
        {
            var result = one.Passed ? "[green]pass[/]" : "[red]FAIL[/]";
            table.AddRow(result, Printable.Cell(one.What), Printable.Cell(names.InText(one.Detail)));
        }

        asked.Output.Console.Write(table);
    }
}
