using Baton.Cli.Monitoring.Doctor;
using Baton.Cli.Pairs.Protection;
using Baton.Cli.Promotion.Witness;
using Baton.Cli.Runtime.Text;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion;
using Spectre.Console;

namespace Baton.Cli.Monitoring.Status;

/// <summary>The part of <c>status</c> that shows mirrored topics: one row for each other cluster.</summary>
internal static class MirrorTable
{
    public static void Print(IAnsiConsole console, ClusterSight sight)
    {
        // On a primary it is among the problems.
        if (sight.Configuration.Role != ClusterRole.Primary && Suspension.Describe(sight.Configuration) is { } suspension)
        {
            console.MarkupLine(Printable.Cell(suspension));
        }

        if (sight.Mirror is not { Links.Count: > 0 } mirror)
        {
            PrintSyncTopics(console, sight.Mirror);
            return;
        }

        var table = Lines.Columns("MIRRORING", "TOPICS", "PARTITIONS", "BEHIND", "LAG", "RPO");
        foreach (var link in mirror.Links)
        {
            table.AddRow(
                Printable.Cell(Direction(sight, link)),
                Lines.Number(mirror.TopicCount),
                Lines.Number(mirror.PartitionCount),
                Lines.Number(link.PartitionsBehind),
                link is { IsConnected: true, LagMs: { } lag } ? Lines.Span(lag) : "[red]interrupted[/]",
                Rpo(mirror));
        }

        console.Write(table);
        foreach (var link in mirror.Links.Where(_ => mirror.SupersededBy is null))
        {
            console.MarkupLine(Printable.Cell(Cut(sight, mirror, link)));
            if (link.PartialPartitions > 0)
            {
                var secondary = sight.Configuration.Role == ClusterRole.Secondary ? sight.Configuration.ClusterId : link.ClusterId;
                console.MarkupLine(Printable.Cell(PartialHistoryWarning.Of(secondary, link.PartialPartitions)));
            }
        }

        PrintSyncTopics(console, mirror);
        if (mirror.Witness is { } witness)
        {
            console.MarkupLine(Printable.Cell($"Witness: {WitnessText.Summary(witness)}."));
        }

        if (ImportWarning.Of(mirror.Importing) is { } importing)
        {
            console.MarkupLine($"[yellow]{Printable.Cell(importing)}[/]");
        }

        if (mirror.ExcludedCount > 0)
        {
            console.MarkupLine(
                Printable.Cell($"Excluded by the patterns ({mirror.Topics}): {Lines.Count(mirror.ExcludedCount, "topic")}."));
        }

        console.WriteLine();
    }

    /// <summary>A link in a sentence.</summary>
    public static string Summary(ClusterSight sight, MirrorStatus mirror, MirrorLink link) =>
        $"{Lines.Count(mirror.TopicCount, "topic")} with {Lines.Count(mirror.PartitionCount, "partition")} {Direction(sight, link)}, "
        + $"{Lines.Span(link.LagMs ?? 0)} behind, RPO {Rpo(mirror)}";

    /// <summary>A primary's cell in the lag column for a partition.</summary>
    /// <param name="mirror">The status with all partitions.</param>
    /// <param name="partition">The channel's entry there; null where it has none.</param>
    public static string Lag(MirrorStatus mirror, PartitionMirror? partition) => partition switch
    {
        null when mirror.Partitions is not null => "not mirrored",
        { Secondaries: [_, ..] links } => string.Join(
            ", ", links.Select(l => $"{Printable.Cell(l.ClusterId)} {(l.Problem is null ? Lines.Span(l.LagMs) : "[red]interrupted[/]")}")),
        _ => "?",
    };

    private static void PrintSyncTopics(IAnsiConsole console, MirrorStatus? mirror)
    {
        // The others are among the problems.
        foreach (var finding in SyncTopicsText.Findings(mirror?.SyncTopics).Where(f => f.Verdict != Verdict.Wrong))
        {
            console.MarkupLine(Printable.Cell(SyncTopicsText.Line(finding)));
        }
    }

    private static string Cut(ClusterSight sight, MirrorStatus mirror, MirrorLink link)
    {
        var (secondary, ageMs, hasNone) = sight.Configuration.Role == ClusterRole.Secondary
            ? (sight.Configuration.ClusterId, link.CutAgeMs ?? mirror.Cut?.AgeMs, mirror.Cut is null or { Mode: PromotionMode.KeepAll })
            : (link.ClusterId, link.CutAgeMs, link is { CutAgeMs: null, IsConnected: true });

        // On a primary, the status has the cut of its last promotion.
        var own = sight.Configuration.Role == ClusterRole.Secondary ? mirror.Cut : null;
        var incomplete = own?.IncompleteTopics ?? link.IncompleteTopics;
        var added = own?.AddedTopics ?? link.AddedTopics;
        return $"Consistent cut on {secondary}: " + (
            hasNone ? "none. A promotion would keep all that arrived, and may tear transactions."
            : ageMs is { } age ? $"{Lines.Span(age)} old."
            : "unknown.")
            + (incomplete is null ? "" : $" {IncompleteTopicsWarning.Of(incomplete, added)}");
    }

    private static string Direction(ClusterSight sight, MirrorLink link) =>
        $"{(sight.Configuration.Role == ClusterRole.Secondary ? "from" : "to")} {link.ClusterId}";

    private static string Rpo(MirrorStatus mirror) => mirror.MaxLagMs switch
    {
        _ when WitnessText.IsSuspended(mirror) => "0 (suspended)",

        // A secondary that is not listed cannot know whether the primary waits for it.
        0 when mirror.Witness is { Phase: null, Record.InSync.Count: 0 } => "0 (may be suspended)",
        null => "unbounded",
        0 => "0",
        { } bound => Lines.Span(bound),
    };
}
