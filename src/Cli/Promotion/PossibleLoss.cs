using Baton.Cli.Mirror;
using Baton.Cli.Text;
using Baton.Core.Api;
using Baton.Core.ForcedPromotion;
using Spectre.Console;

namespace Baton.Cli.Promotion;

/// <summary>Prints what a promotion may cost, as the dry run of its order says it.</summary>
internal static class PossibleLoss
{
    private const int MostRows = 12;

    /// <summary>Prints it.</summary>
    /// <param name="output">Where to.</param>
    /// <param name="expected">The report that the promotion would have now.</param>
    /// <param name="source">The cluster that is left.</param>
    /// <param name="now">The control plane's time.</param>
    /// <param name="keepsAll">The operator chose to keep all that arrived.</param>
    public static void Print(Output output, PromotionReport expected, string source, DateTimeOffset now, bool keepsAll)
    {
        output.Console.MarkupLine("[bold]What may be lost[/]");
        if (expected.Topics is { } topics)
        {
            if (PartitionLoss.Bound(topics, source) is { } bound)
            {
                output.Line(Printable.Plain($"The promotion loses {bound}"));
            }
            else if (topics.CompleteAt() is { } since)
            {
                output.Line(Printable.Plain(
                    $"Writes to topics that {source} acknowledged after {InWords.Time(since)}, {Lines.Ago(since, now)}."));
            }

            foreach (var line in SyncTopicsText.Lines(topics.SyncTopics))
            {
                output.Line(Printable.Plain(line));
            }

            if (topics.SyncTopics is not null)
            {
                output.Line(Printable.Plain($"That is as of the last contact with {source}, which may have ended their RPO 0 since."));
            }

            PartitionLoss.Print(output, topics, source, now);
            foreach (var line in PromotionModeText.Before(topics, source, keepsAll))
            {
                output.Line(Printable.Plain(line));
            }

            output.Line(PartitionLoss.Exact(source));
            output.Console.MarkupLine("[bold]Channels without a topic[/]");
        }

        PrintChannels(output, expected, source, now);
        if (expected.TransactionsRolledBack > 0)
        {
            output.Line($"{Lines.Count(expected.TransactionsRolledBack, "open transaction")} will be rolled back.");
        }

        if (expected.BroadcastsSupplemented > 0)
        {
            output.Line($"{Lines.Count(expected.BroadcastsSupplemented, "half-delivered broadcast")} will be completed.");
        }
    }

    /// <summary>The warning for channels whose loss has no bound; null where there are none.</summary>
    public static string? Unknown(PromotionReport report, string source) =>
        TakenOver.UnknownLoss(report.LastReplicated) is { Count: > 0 } channels
            ? Printable.Plain($"The loss is unknown: no record is known to have arrived on {InWords.Few(channels)}. "
                + $"Everything that {source} wrote there may be missing.")
            : null;

    /// <summary>The loss of a finished promotion in one line, over topics and channels.</summary>
    public static string Summary(PromotionReport report, string source) => Printable.Plain(
        PartitionLoss.Bound(report.Topics, source) is { } bound ? $"Data loss: {bound}"
        : report.EstimatedLossWindowMs is { } window && Unknown(report, source) is null
            ? $"Data loss: possibly what {source} acknowledged in the last {Lines.Span(window)} before the promotion request."
            : $"Data loss: an unknown amount of what {source} acknowledged.");

    private static void PrintChannels(Output output, PromotionReport expected, string source, DateTimeOffset now)
    {
        // Under a bound on lag an old last record means an idle channel, not a loss.
        if ((Unknown(expected, source) ?? (expected.Topics?.MaxLagMs is null ? Window(expected, source, now) : null)) is { } headline)
        {
            output.Line(headline);
        }

        var table = Lines.Columns("CHANNEL", "LAST REPLICATED RECORD");
        var furthest = expected.LastReplicated.OrderBy(l => l.At ?? DateTimeOffset.MinValue).Take(MostRows);
        foreach (var channel in furthest.OrderBy(l => l.Channel, StringComparer.Ordinal))
        {
            table.AddRow(
                Printable.Cell(channel.Channel),
                channel switch
                {
                    { Problem: { } problem } => $"[yellow]unknown: {Printable.Cell(problem)}[/]",
                    { At: { } at } => $"{InWords.Time(at)}, {Lines.Ago(at, now)}",
                    _ => "none",
                });
        }

        output.Console.Write(table);
        if (expected.LastReplicated.Count > MostRows)
        {
            output.Line($"and {expected.LastReplicated.Count - MostRows} more channels, none of them further behind; --json lists all");
        }
    }

    private static string Window(PromotionReport expected, string source, DateTimeOffset now) => Printable.Plain(
        expected.LastReplicated.Min(l => l.At) is { } since
            ? $"Writes that {source} acknowledged after {InWords.Time(since)}, {Lines.Ago(since, now)}. "
                + "For idle channels this overstates the loss:"
            : $"Unknown: no record from {source} is known to have been replicated.");
}
