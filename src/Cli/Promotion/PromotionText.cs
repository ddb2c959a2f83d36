using Baton.Cli.Pairs.Protection;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Text;
using Spectre.Console;

namespace Baton.Cli.Promotion;

/// <summary>What one run of <c>promote</c> says of the loss, before the promotion and after it. Both parts share one screen.</summary>
/// <param name="output">Where to.</param>
/// <param name="id">The cluster that is promoted.</param>
/// <param name="source">The cluster that is left.</param>
internal sealed class PromotionText(Output output, string id, string source)
{
    /// <summary>The rows of a table when no result follows.</summary>
    public const int PreviewRows = 10;

    /// <summary>The rows of a table beside a result.</summary>
    public const int ResultRows = 3;

    private TopicLoss? _expected;
    private bool _hasPrintedTable;

    /// <summary>The operator chose to keep all that arrived.</summary>
    public bool KeepsAll { get; init; }

    /// <summary>The witness allows it. That rules out the one doubt about a lossless promotion: that RPO 0 had ended unnoticed.</summary>
    public bool IsWitnessed { get; init; }

    /// <summary>See <see cref="UnmirroredTopics"/>.</summary>
    public string? NotMirrored { get; init; }

    private string NoLoss => (NotMirrored is null
        ? $"Mode: lossless. No write that {source} acknowledged is lost."
        : $"Mode: lossless for the mirrored topics. No write to them that {source} acknowledged is lost.")
        + " Kafka transactions and consumer groups continue.";

    private string SuccessorLoss =>
        $"Data loss: all that {source} has acknowledged since its promotion. Open Kafka transactions are aborted, and groups rewind.";

    /// <summary>Prints what a secondary's promotion may cost.</summary>
    /// <param name="expected">The report that the promotion would have now.</param>
    /// <param name="now">The control plane's time.</param>
    /// <param name="mostRows">The rows of the table. With 0, the result has the table.</param>
    public void PrintExpected(PromotionReport expected, DateTimeOffset now, int mostRows)
    {
        _expected = expected.Topics;
        if (LosesNothing(expected))
        {
            Print(NoLoss, NotMirrored);
            return;
        }

        if (expected.Topics is { } topics)
        {
            Print($"What may be lost: {PossibleLoss.Expected(topics, source, now, mirrorsAll: NotMirrored is null)}", NotMirrored);
            if (topics.SyncTopics is not null)
            {
                Print([.. SyncTopicsText.Lines(topics.SyncTopics)]);
                Print($"That is as of the last contact with {source}, which may have ended their RPO 0 since.");
            }

            if (mostRows > 0)
            {
                PrintPartitions(topics, now, mostRows);
            }

            Print([.. PromotionModeText.Before(topics, source, KeepsAll, mirrorsAll: NotMirrored is null)]);
            Print(PossibleLoss.OfUsedChannels(expected, source, now));
        }
        else
        {
            PossibleLoss.PrintChannels(output, expected, source, now, Math.Max(ResultRows, mostRows));
        }

        if (expected.TransactionsRolledBack > 0)
        {
            Print($"{Lines.Count(expected.TransactionsRolledBack, "open transaction")} will be rolled back.");
        }

        if (expected.BroadcastsSupplemented > 0)
        {
            Print($"{Lines.Count(expected.BroadcastsSupplemented, "half-delivered broadcast")} will be completed.");
        }
    }

    /// <summary>Prints what a former primary's promotion costs.</summary>
    public void PrintExpectedTakeBack() => Print(SuccessorLoss, NotMirrored);

    /// <summary>Prints the report of a secondary's promotion.</summary>
    public void PrintResult(UpdateReplicateConfigurationResponse response, DateTimeOffset now)
    {
        PrintAcceptsWrites();
        if (response.Promotion is { } report)
        {
            // Programs read this one line, so it names what is not mirrored again.
            var loss = LosesNothing(report) ? NoLoss : PossibleLoss.Summary(report, source, mirrorsAll: NotMirrored is null);
            Print(Counts(report), $"{loss} {NotMirrored}".TrimEnd());
            if (!LosesNothing(report))
            {
                PrintTopics(report.Topics, response.OperationId, now);
                Print(PossibleLoss.Unknown(report, source));
            }

            PrintGaps(report);
        }

        var next = LosesNothing(response.Promotion)
            ? $"{source} becomes the secondary when it is back."
            : UnprotectedWarning.Fix(id, source);
        Print($"{UnprotectedWarning.Of(id)}. {next}", response.Promotion?.Topics is null ? $"Point writers at {id}." : ClientsSwitch());
    }

    /// <summary>Prints the result of a former primary's promotion.</summary>
    public void PrintTakenBack()
    {
        PrintAcceptsWrites();
        Print(SuccessorLoss, $"{UnprotectedWarning.Of(id)}. {UnprotectedWarning.Fix(id, source)}", ClientsSwitch());
    }

    private static string Counts(PromotionReport report)
    {
        var channels = report.Channels - report.LastReplicated.Count(c => c.IsUnused == true);
        var promoted = report.Topics is not { Problem: null } topics
            ? Lines.Count(channels, "channel")
            : Lines.Count(topics.Partitions.Count, "partition") + (channels > 0 ? $" and {Lines.Count(channels, "channel")}" : "");
        return $"{promoted} in {Lines.Span(report.ElapsedMs)}; {Lines.Count(report.TransactionsRolledBack, "transaction")} rolled back"
            + (report.BroadcastsSupplemented > 0 ? $"; {Lines.Count(report.BroadcastsSupplemented, "broadcast")} completed." : ".");
    }

    private static IEnumerable<(string Topic, int Partition, long? NextOffset)> Ends(TopicLoss loss) =>
        loss.Partitions.Select(p => (p.Topic, p.Partition, p.NextOffset));

    private bool LosesNothing(PromotionReport? report) =>
        IsWitnessed && report?.Topics?.Cut is { Mode: PromotionMode.Lossless, IncompleteTopics: null };

    private string ClientsSwitch() =>
        $"Kafka clients that have {id} in bootstrap.servers switch automatically. Point other writers at {id}.";

    private void PrintAcceptsWrites() => output.Console.MarkupLine($"[green]{Printable.Cell(id)} accepts writes.[/]");

    private void PrintTopics(TopicLoss? topics, string? operationId, DateTimeOffset now)
    {
        if (topics is null)
        {
            return;
        }

        if (!_hasPrintedTable)
        {
            PrintPartitions(topics, now, ResultRows);
        }
        else if (!Ends(topics).ToHashSet().SetEquals(Ends(_expected!)))
        {
            Print($"The table above has changed since. `baton operation {operationId} --json` has the final offsets.");
            Print(PartitionLoss.Unknown(topics, source));
        }

        Print([.. PartitionLoss.Transactions(topics.Transactions, ResultRows)]);
        if (topics.Cut?.Mode != _expected?.Cut?.Mode)
        {
            Print(PromotionModeText.Mode(topics, KeepsAll, mirrorsAll: NotMirrored is null));
        }

        Print([.. PromotionModeText.After(topics, source)]);
    }

    private void PrintPartitions(TopicLoss topics, DateTimeOffset now, int mostRows)
    {
        PartitionLoss.PrintTable(output, topics, now, mostRows);
        Print(PartitionLoss.Unknown(topics, source));
        _hasPrintedTable = topics.Partitions.Count > 0;
    }

    private void PrintGaps(PromotionReport report)
    {
        if (report.BroadcastsIncomplete.Count > 0)
        {
            var left = InWords.Few([.. report.BroadcastsIncomplete.Select(b => $"{b}")]);
            Print($"Left incomplete: broadcasts {left}. `baton broadcasts <id>` shows one.");
        }

        foreach (var channel in report.LastReplicated.Where(l => l.Missing is { Count: > 0 }))
        {
            var ranges = InWords.Few([.. channel.Missing!.Select(r => $"{r.FirstLsn}-{r.LastLsn}")]);
            Print($"{channel.Channel} lacks LSNs {ranges} of {source}, which had deleted them.");
        }
    }

    private void Print(params string?[] lines)
    {
        foreach (var line in lines.OfType<string>())
        {
            output.Line(Printable.Plain(line));
        }
    }
}
