using System.CommandLine;
using Baton.Cli.Metadata.Partitions;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Routes;
using Baton.Core.Restore;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Monitoring.Timeline;

/// <summary><c>timeline</c>: what happened.</summary>
internal static class TimelineCommand
{
    private const int Most = 1_000;
    private static readonly Option<int> Last = Number.Option("--last", "How many entries.", byDefault: 20, most: Most);
    private static readonly Option<bool> All = new("--all") { Description = "Include reconciliation passes." };
    private static readonly Option<bool> Steps = new("--steps") { Description = "Show how long each step took." };

    public static Command Create() => ClusterCommand.Create(
        "timeline",
        "Show failovers, moves, promotions, rejected requests and changes, with the commands that undo them, newest last.",
        RunAsync,
        Last,
        All,
        Steps);

    private static async Task<int> RunAsync(Asked asked, CancellationToken cancellationToken)
    {
        var (last, all) = (asked.Parsed.GetValue(Last), asked.Parsed.GetValue(All));
        var route = MonitoringRoutes.ReadTimeline.With(InQuery.Last, all ? last : Most);
        var newest = await asked.Cluster.CallAsync(route.As<IReadOnlyList<TimelineEntry>>(), cancellationToken);
        IReadOnlyList<TimelineEntry> entries = [.. newest.Where(e => all || e.Kind != "reconciled").Take(last)];
        var texts = entries.SelectMany(e => (e.Steps ?? []).SelectMany(s => new[] { s.Name, s.Detail }).Append(e.Summary));
        var names = await PartitionNamesReader.ForTextsAsync(asked.Cluster, asked.Json ? [] : texts, cancellationToken);
        asked.Print(entries, () =>
        {
            // The newest last: that is where a terminal's eye is.
            foreach (var entry in entries.Reverse())
            {
                asked.Output.Line(Printable.Plain($"{InWords.Time(entry.At)}  {entry.Kind}  {names.InText(entry.Summary)}{entry.Order}"));
                PrintUndo(asked, entry);
                foreach (var step in asked.Parsed.GetValue(Steps) ? entry.Steps ?? [] : [])
                {
                    asked.Say(names.InText($"    {Lines.Span(step.ElapsedMs),8}  {step.Name}  {step.Detail}"));
                }
            }
        });
        return ExitCode.Clean;
    }

    private static void PrintUndo(Asked asked, TimelineEntry entry)
    {
        if (entry.Was is { } was)
        {
            asked.Say($"    Was: {string.Join(", ", was)}");
        }

        var cluster = asked.Parsed.GetValue(NamedCluster.Option);
        var lines = entry.Undo ?? [];
        foreach (var line in lines)
        {
            var label = UndoCommands.FollowsRestore(line, lines) ? "Last, when you need no more restores" : "Undo";
            asked.Say($"    {label}: {(cluster is null ? line : UndoCommands.With(line, CommandLines.Option("--cluster", cluster)))}");
        }

        if (entry.Omitted is { } omitted)
        {
            asked.Say($"    The nodes' logs have the old values and commands for {omitted} more.");
        }
    }
}
