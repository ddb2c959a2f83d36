using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using Baton.Cli.Metadata.Partitions;
using Baton.Cli.Monitoring.Status;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Text;
using Spectre.Console;

namespace Baton.Cli.Promotion.Salvage;

/// <summary><c>salvage</c>: what only this cluster has since another was promoted in its place, or since it became a secondary.</summary>
internal static class SalvageCommand
{
    private const string Notes = """
        A record's recovery is `reprocessed` if it is of a Kafka transaction whose consumed offsets the
        promotion has lost too: its application reads that input again. It is `manual` without a Kafka
        transaction, or if the transaction had no offsets, or if the promotion kept them. It is `unknown` if
        the clusters cannot tell: that takes both of them connected, and the metadata's history. It is
        `earlier` if there has been another promotion since the loss. `topics produce --json` puts the manual
        records back.
        """;

    private static readonly Option<bool> Records = new("--records")
    {
        Description = "Print the records themselves, one JSON object per line, with payloads in base64 and their recovery.",
    };

    public static Command Create() => ClusterCommand.Create(
        "salvage",
        "On a former primary: list the acknowledged records that the promoted cluster lacks, and those of retired topics. "
            + "On a promoted cluster: those that its cut set aside. Exit code: 0 none, 1 there are some.",
        RunAsync,
        Records).WithNotes(Notes);

    private static async Task<int> RunAsync(Asked asked, CancellationToken cancellationToken)
    {
        var view = await asked.Cluster.CallAsync(PairRoutes.ReadSalvage, cancellationToken);
        var listed = view.Channels.Where(c => c.Topic is null).Select(c => c.Channel);
        var names = await PartitionNamesReader.ForTextsAsync(asked.Cluster, listed, cancellationToken);
        if (asked.Parsed.GetValue(Records))
        {
            await SalvageRecords.PrintAsync(asked, view, cancellationToken);
            if (Uncounted(view, names) is { } warning)
            {
                await ExitCode.SayAsync($"The output is incomplete. {warning}");
            }
        }
        else
        {
            var survey = new RecoverySurvey(view);
            await survey.CountAsync(asked.Cluster, cancellationToken);
            asked.Print(WithPartitions(view, survey), () => Print(asked.Output, view, names, survey));
        }

        await SayWhatIsNotListedAsync(asked, view, cancellationToken);
        return view.Channels.All(c => c.Salvage is { Count: 0 }) ? ExitCode.Clean : ExitCode.Wrong;
    }

    /// <summary>The partition, also of a retired topic; null for a channel that is not mirrored as one.</summary>
    public static PartitionName? PartitionOf(ChannelSalvage salvage) =>
        salvage.Topic is { } topic && PartitionChannels.OwnerOf(salvage.Channel) is var (_, partition, _)
            ? new PartitionName(topic, partition)
            : null;

    private static async Task SayWhatIsNotListedAsync(Asked asked, SalvageView view, CancellationToken ct)
    {
        asked.Output.Flush();
        var pair = await asked.Cluster.CallAsync(PairRoutes.ReadReplicateConfiguration, ct);
        if (view.Superseded is null && pair is { ForceUpdated: true, FormerPrimary.ClusterId: { } former })
        {
            await ExitCode.SayAsync(Printable.Plain(
                $"This is the promoted cluster. For what {former} had acknowledged, run `baton salvage --cluster {former}`."));
        }
        else if (view.Superseded is not null && await ClusterSight.MirrorAsync(asked.Cluster, pair, ct) is { Excluded: { } unmirrored })
        {
            await ExitCode.SayAsync(Printable.Plain(
                $"Not mirrored, and so only on this cluster: {InWords.Few(unmirrored)}. `baton topics tail` reads such a topic."));
        }
    }

    private static string NameOf(ChannelSalvage salvage, PartitionNames names) =>
        PartitionOf(salvage)?.ToString() ?? names.Of(salvage.Channel);

    private static JsonNode WithPartitions(SalvageView view, RecoverySurvey survey)
    {
        var json = JsonSerializer.SerializeToNode(view, BatonJson.Options)!;
        foreach (var (salvage, member) in view.Channels.Zip(json["channels"]!.AsArray()))
        {
            if (PartitionOf(salvage) is { } partition)
            {
                member!["partition"] = partition.Partition;
            }

            if (survey.CountsOf(salvage) is { } counts)
            {
                member!["recovery"] = JsonSerializer.SerializeToNode(counts, BatonJson.Options);
            }
        }

        return json;
    }

    private static void Print(Output output, SalvageView view, PartitionNames names, RecoverySurvey survey)
    {
        var byKind = view.Channels.Where(c => c.Salvage is not { Count: 0 }).ToLookup(c => c.Topic is not null);
        Table[] tables = [Partitions([.. byKind[true]], names, survey), Channels(byKind[false], names)];
        foreach (var table in tables.Where(t => t.Rows.Count > 0))
        {
            output.Console.Write(table);
        }

        Explain(output, [.. view.Channels.Select(survey.CountsOf).OfType<RecoveryCounts>()], survey);
        if (Uncounted(view, names) is { } warning)
        {
            output.Line(warning);
        }

        if (view.Channels.Any(c => c.Salvage is { Count: > 0 }))
        {
            output.Line("--records prints them, and `baton topics produce --json` puts back those that no application writes again.");
        }
        else if (view.Channels.All(c => c.Salvage is not null))
        {
            output.Line("Nothing to salvage: this cluster knows of no record that a promoted cluster lacks.");
        }
    }

    private static void Explain(Output output, List<RecoveryCounts> counts, RecoverySurvey survey)
    {
        if (survey.HasTransactions && counts.Exists(c => c.Manual > 0))
        {
            output.Line("Manual: no consumer was rewound with these records, whether or not they are of a transaction.");
        }

        if (counts.Exists(c => c.Reprocessed > 0))
        {
            output.Line("Reprocessed: records of transactions whose consumed offsets were lost too. Their application writes them again.");
        }

        if (counts.Exists(c => c.Unknown > 0))
        {
            output.Line($"Unknown: records of transactions that their application may write again. {survey.WhyUnknown()}");
        }

        if (counts.Exists(c => c.Earlier > 0))
        {
            output.Line("Earlier: records that a promotion before the last one has lost. They may have been put back already.");
        }
    }

    private static string? Uncounted(SalvageView view, PartitionNames names) =>
        view.Channels.Where(c => c.Salvage is null).Select(c => NameOf(c, names)).ToList() is { Count: > 0 } channels
            ? Printable.Plain($"Not known yet for {InWords.Few(channels)}. Run it again: each needs a leader here, and a response "
                + "from the other cluster. Transactions that were open at the promotion must have ended there.")
            : null;

    private static Table Partitions(List<ChannelSalvage> partitions, PartitionNames names, RecoverySurvey survey)
    {
        var hasEarlier = partitions.Exists(p => survey.CountsOf(p) is { Earlier: > 0 });
        string[] recoveries = hasEarlier ? ["MANUAL", "REPROCESSED", "UNKNOWN", "EARLIER"]
            : survey.HasTransactions ? ["MANUAL", "REPROCESSED", "UNKNOWN"]
            : [];
        var table = Lines.Columns(["TOPIC", "PARTITION", "MISSING ON", "MESSAGES", "OFFSETS", .. recoveries]);
        foreach (var partition in partitions)
        {
            string[] counts = survey.CountsOf(partition) is { } counted
                ? Array.ConvertAll([counted.Manual, counted.Reprocessed, counted.Unknown, counted.Earlier], Lines.Number)
                : ["?", "?", "?", "?"];
            string[] cells =
            [
                Printable.Cell(partition.Topic!),
                Printable.Cell(NameOf(partition, names)),
                partition.TargetCluster.Length > 0 ? Printable.Cell(partition.TargetCluster) : "-",
                partition.Salvage is { } salvage ? Lines.Number(salvage.Count) : "?",
                Ranges(partition, Offsets.Of),
                .. counts.Take(recoveries.Length),
            ];
            table.AddRow(cells);
        }

        return table;
    }

    private static Table Channels(IEnumerable<ChannelSalvage> channels, PartitionNames names)
    {
        var table = Lines.Columns("CHANNEL", "MISSING ON", "REPLICATED TO", "SCANNED TO", "RECORDS", "LSNS");
        foreach (var channel in channels)
        {
            table.AddRow(
                Printable.Cell(NameOf(channel, names)),
                Printable.Cell(channel.TargetCluster),
                channel.TakenLsn is { } taken ? Lines.Number(taken) : "?",
                channel.Salvage is { } looked ? Lines.Number(looked.ThroughLsn) : "not yet",
                channel.Salvage is { } salvage ? Lines.Number(salvage.Count) : "?",
                Ranges(channel, lsn => lsn));
        }

        return table;
    }

    private static string Ranges(ChannelSalvage channel, Func<long, long> shown) => InWords.Few(
    [
        .. (channel.Salvage?.Ranges ?? []).Select(
            r => Lines.Number(shown(r.FirstLsn)) + (r.FirstLsn == r.LastLsn ? "" : $"-{Lines.Number(shown(r.LastLsn))}")),
    ]);
}
