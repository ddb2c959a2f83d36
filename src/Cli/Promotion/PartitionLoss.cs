using Baton.Cli.Text;
using Baton.Core.Api;
using Baton.Core.Mirror;
using Baton.Core.Transactions;
using Spectre.Console;

namespace Baton.Cli.Promotion;

/// <summary>Prints what a forced promotion costs the mirrored partitions, before it and after it.</summary>
internal static class PartitionLoss
{
    private const int MostRows = 12;

    /// <summary>Prints the partitions, the worst first, and what is not known.</summary>
    /// <param name="output">Where to.</param>
    /// <param name="loss">The part of the report that is about topics.</param>
    /// <param name="source">The cluster that is left.</param>
    /// <param name="now">The control plane's time.</param>
    public static void Print(Output output, TopicLoss loss, string source, DateTimeOffset now)
    {
        var table = Lines.Columns("TOPIC", "PARTITION", "FIRST OFFSET NOT RECEIVED", "COMPLETE AS OF", "KNOWN MISSING");
        var worstFirst = loss.Partitions
            .OrderBy(p => !IsUnknown(p))
            .ThenByDescending(p => p.KnownMissing + p.SetAside)
            .ThenBy(p => p.CompleteAt)
            .ThenBy(p => p.Topic, StringComparer.Ordinal)
            .ThenBy(p => p.Partition);
        foreach (var partition in worstFirst.Take(MostRows))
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

        if (loss.Partitions.Count > MostRows)
        {
            output.Line($"and {Lines.Count(loss.Partitions.Count - MostRows, "more partition")}, none of them worse; --json lists all");
        }

        if (Unknown(loss, source) is { } unknown)
        {
            output.Line(Printable.Plain(unknown));
        }

        foreach (var line in loss.Transactions is { } transactions ? Describe(transactions) : [])
        {
            output.Line(Printable.Plain(line));
        }
    }

    /// <summary>What a promotion did with Kafka transactions; nothing where it met none.</summary>
    private static IEnumerable<string> Describe(TransactionReport report)
    {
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

        foreach (var torn in report.Torn.Take(MostRows))
        {
            var who = torn.TransactionalId ?? $"producer {torn.ProducerId}";
            yield return $"Possibly torn: transaction {torn.TxnId} of {who}, begun at {InWords.Time(torn.StartedAt)}: {torn.Reason}.";
        }

        if (report.TornCount > MostRows)
        {
            yield return $"and {report.TornCount - MostRows} more; --json lists {report.Torn.Count}, and the metadata leader's log all";
        }
    }

    /// <summary>What the primary's lag limit says of the loss; null for nothing. RPO 0 holds only in a lossless promotion.</summary>
    public static string? Bound(TopicLoss? loss, string source)
    {
        var except = loss?.Cut?.IncompleteTopics is { } incomplete ? $", except in {InWords.Few(incomplete)}" : "";
        var caveat = $"{except}, unless that mode ended after the last contact with {source}.";
        return loss switch
        {
            { Cut.Mode: PromotionMode.Lossless } =>
                $"no write that {source} acknowledged under RPO 0{caveat}",
            { MaxLagMs: { } ms and > 0 } =>
                $"at most {Lines.Span(ms)} of the writes that {source} acknowledged under its lag limit{caveat}",
            _ => null,
        };
    }

    /// <summary>Where the exact loss is to be had.</summary>
    public static string Exact(string source) =>
        Printable.Plain($"The exact loss is unknown until {source} is back and `baton salvage` lists it there.");

    private static bool IsUnknown(PartitionMirror partition) => partition.NextOffset is null || partition.CompleteAt is null;

    private static string? Unknown(TopicLoss loss, string source) =>
        loss.Problem is { } problem ? $"The data loss for topics is unknown. {problem}"
        : loss.Partitions.Where(IsUnknown).Select(p => $"{p.Topic}-{p.Partition}").ToList() is { Count: > 0 } unknown
            ? $"The loss is unknown for {InWords.Few(unknown)}: no leader in this cluster knows when it was last caught up with {source}."
            : null;
}
