using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Text;
using Spectre.Console;

namespace Baton.Cli.Promotion;

/// <summary>Sums up what a promotion may cost, over topics and channels.</summary>
internal static class PossibleLoss
{
    /// <summary>What the topics may lose, as the end of a sentence.</summary>
    public static string Expected(TopicLoss topics, string source, DateTimeOffset now, bool mirrorsAll) =>
        PartitionLoss.Bound(topics, source, mirrorsAll) ?? (topics.CompleteAt() is { } since
            ? $"writes to topics that {source} acknowledged after {InWords.Time(since)}, {Lines.Ago(since, now)}."
            : $"an unknown amount of what {source} acknowledged.");

    /// <summary>What the channels beside mirrored topics may lose; null if that is nothing more.</summary>
    public static string? OfUsedChannels(PromotionReport expected, string source, DateTimeOffset now)
    {
        // Under a bound on lag an old last record means an idle channel, not a loss.
        var isBounded = PartitionLoss.Bound(expected.Topics, source, mirrorsAll: true) is not null;
        var used = expected.LastReplicated.Where(c => c.IsUnused != true).ToList();
        return Unknown(expected, source) ?? (isBounded || used.Count == 0
            ? null
            : $"Channels without a topic, {InWords.Few([.. used.Select(c => c.Channel)])}, may lose {Window(used, source, now)}");
    }

    /// <summary>The warning for channels whose loss has no bound; null where there are none.</summary>
    public static string? Unknown(PromotionReport report, string source) =>
        TakenOver.UnknownLoss(report.LastReplicated) is { Count: > 0 } channels
            ? $"The loss is unknown: no record is known to have arrived on {InWords.Few(channels)}. "
                + $"Everything that {source} wrote there may be missing."
            : null;

    /// <summary>The loss of a finished promotion in one line.</summary>
    public static string Summary(PromotionReport report, string source, bool mirrorsAll) =>
        PartitionLoss.Bound(report.Topics, source, mirrorsAll) is { } bound ? $"Data loss: {bound}"
        : report.EstimatedLossWindowMs is { } window && Unknown(report, source) is null
            ? $"Data loss: possibly what {source} acknowledged in the last {Lines.Span(window)} before the promotion request."
            : $"Data loss: an unknown amount of what {source} acknowledged.";

    /// <summary>Prints what a pair that mirrors no topics may lose, with the channels that are furthest behind.</summary>
    public static void PrintChannels(Output output, PromotionReport expected, string source, DateTimeOffset now, int mostRows)
    {
        output.Line(Printable.Plain(Unknown(expected, source) ?? $"What may be lost: {Window(expected.LastReplicated, source, now)}"));
        var table = Lines.Columns("CHANNEL", "LAST REPLICATED RECORD");
        var furthest = expected.LastReplicated.OrderBy(l => l.At ?? DateTimeOffset.MinValue).Take(mostRows);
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
        if (expected.LastReplicated.Count > mostRows)
        {
            output.Line($"and {expected.LastReplicated.Count - mostRows} more channels, none of them further behind; --json lists all");
        }
    }

    private static string Window(IEnumerable<LastReplicated> channels, string source, DateTimeOffset now) =>
        channels.Min(l => l.At) is { } since
            ? $"what {source} acknowledged after {InWords.Time(since)}, {Lines.Ago(since, now)}. "
                + "For idle channels that overstates the loss."
            : $"an unknown amount. No record from {source} is known to have been replicated.";
}
