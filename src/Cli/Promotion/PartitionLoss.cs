using Baton.Cli.Runtime.Text;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Text;
using Spectre.Console;

namespace Baton.Cli.Promotion;

/// <summary>Prints what a forced promotion costs the mirrored partitions, before it and after it.</summary>
internal static class PartitionLoss
{
    /// <summary>Prints at most <paramref name="mostRows"/> partitions, the worst first.</summary>
    public static void PrintTable(Output output, TopicLoss loss, DateTimeOffset now, int mostRows)
    {
        var table = Lines.Columns("TOPIC", "PARTITION", "FIRST OFFSET NOT RECEIVED", "COMPLETE AS OF", "KNOWN MISSING");
        var worstFirst = loss.Partitions
            .OrderBy(p => !IsUnknown(p))
            .ThenByDescending(p => p.KnownMissing + p.SetAside)
            .ThenBy(p => p.CompleteAt)
            .ThenBy(p => p.Topic, StringComparer.Ordinal)
            .ThenBy(p => p.Partition);
        foreach (var partition in worstFirst.Take(mostRows))
        {
            table.AddRow(
                Printable.Cell(partition.Topic),
                Lines.Number(partition.Partition),
                partition.NextOffset is { } next ? Lines.Number(next) : "[yellow]unknown[/]",
                partition.CompleteAt is { } at ? $"{InWords.Time(at)}, {Lines.Ago(at, now)}" : "[yellow]unknown[/]",
                partition.KnownMissing > 0 ? $"[red]at least {Lines.Number(partition.KnownMissing)}[/]" : "-");
        }

        if (table.Rows.Count > 0)
        {
            output.Console.Write(table);
        }

        if (loss.Partitions.Count > mostRows)
        {
            output.Line($"and {Lines.Count(loss.Partitions.Count - mostRows, "more partition")}, none of them worse; --json lists all");
        }
    }

    /// <summary>What a promotion did with Kafka transactions; nothing where it met none.</summary>
    public static IEnumerable<string> Transactions(TransactionReport? report, int mostRows)
    {
        if (report is null)
        {
            yield break;
        }

        if (!report.IsDone)
        {
            yield return "Kafka transactions are not checked yet: a partition has not responded. GET /api/mirror will have the result.";
        }
        else if (report.Aborted + report.Completed + report.TornCount > 0)
        {
            yield return $"Kafka transactions: {report.Aborted} aborted, {report.Completed} completed, {report.TornCount} possibly torn.";
        }

        if (report.Continued > 0)
        {
            yield return $"Open Kafka transactions that continue: {report.Continued}.";
        }

        foreach (var torn in report.Torn.Take(mostRows))
        {
            var who = torn.TransactionalId ?? $"producer {torn.ProducerId}";
            yield return $"Possibly torn: transaction {torn.TxnId} of {who}, begun at {InWords.Time(torn.StartedAt)}: {torn.Reason}.";
        }

        if (report.TornCount > mostRows)
        {
            yield return $"and {report.TornCount - mostRows} more; --json lists {report.Torn.Count}, and the metadata leader's log all";
        }
    }

    /// <summary>What the primary's lag limit says of the loss; null for nothing. RPO 0 holds only in a lossless promotion.</summary>
    /// <remarks>A secondary cannot know that it has missed a change of the limit, so the text has that condition.</remarks>
    public static string? Bound(TopicLoss? loss, string source, bool mirrorsAll)
    {
        var scope = mirrorsAll ? "" : " to mirrored topics";
        var except = loss?.Cut?.IncompleteTopics is { } incomplete ? $", except in {InWords.Few(incomplete)}" : "";
        var caveat = $"{except}, unless `baton rpo off` or a higher limit ended that after the last contact with {source}.";
        return loss switch
        {
            { Cut: { Mode: PromotionMode.Lossless } or { KeepsAcknowledged: true } } =>
                $"no write{scope} that {source} acknowledged under RPO 0{caveat}",
            { MaxLagMs: { } ms and > 0 } =>
                $"at most {Lines.Span(ms)} of the writes{scope} that {source} acknowledged under its lag limit{caveat}",
            _ => null,
        };
    }

    /// <summary>What is not known; null for nothing.</summary>
    public static string? Unknown(TopicLoss loss, string source) =>
        loss.Problem is { } problem ? $"The data loss for topics is unknown. {problem}"
        : loss.Cut is { KeepsAcknowledged: true } ? null
        : loss.Partitions.Where(IsUnknown).Select(p => $"{p.Topic}-{p.Partition}").ToList() is { Count: > 0 } unknown
            ? $"The loss is unknown for {InWords.Few(unknown)}: no leader in this cluster knows when it was last caught up with {source}."
            : null;

    private static bool IsUnknown(PartitionMirror partition) => partition.NextOffset is null || partition.CompleteAt is null;
}
