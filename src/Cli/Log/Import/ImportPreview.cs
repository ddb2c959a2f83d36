using System.Globalization;
using Baton.Cli.Kafka;
using Baton.Cli.Runtime.Text;
using Baton.Core.Runtime.Text;
using Spectre.Console;

namespace Baton.Cli.Log.Import;

/// <summary><c>import --dry-run</c>: what would be copied, and what Baton cannot take or does differently.</summary>
internal static class ImportPreview
{
    /// <summary>A preview does not read a large source whole. It says so if there is more.</summary>
    private const long MaxCheckedBytes = 256 * 1024 * 1024;

    private static readonly string[] AlwaysTrue =
    [
        "Baton deletes and compacts nothing by itself before the cutover",
        "group offsets are copied at the cutover. Producer ids and Kafka's internal topics are not copied",
        "records that are written to Baton after the cutover are not copied back to the source",
    ];

    /// <summary>What Baton does differently. Each note names the topics that it applies to.</summary>
    public static List<string> NotesOf(ImportPlan plan) =>
    [
        .. plan.Usable.SelectMany(topic => NotesOf(topic).Select(note => (topic.Name, Note: note)))
            .GroupBy(topic => topic.Note, topic => topic.Name, StringComparer.Ordinal)
            .Select(same => $"{InWords.Few([.. same])}: {same.Key}"),
    ];

    public static async Task<int> ShowAsync(ImportSession session, ImportPlan planned, CancellationToken ct)
    {
        await DryRunChecks.RequireWritableAsync(session.Asked, planned.Usable.Select(topic => topic.Name), endsImport: false, ct);
        await using var run = new ImportRun(session);
        var plan = await run.AddAsync(planned, ct);
        await run.CatchUpAsync(ct, MaxCheckedBytes);
        var bounds = await session.BoundsAsync(plan.Partitions, ct);
        var groups = await ImportedGroups.ReadAsync(session, plan, ct);
        var topics = plan.Usable.Select(topic => new Row(topic, [.. topic.Source!.Partitions.Where(bounds.ContainsKey)
            .Select(p => new PartitionRow(p.Index, bounds[p].Start, bounds[p].Stable, bounds[p].End))])).ToList();
        var inventory = await SourceInventory.ReadAsync(session, plan, groups, ct);
        List<string> problems =
        [
            .. run.Skipped.Select(topic => $"{topic.Key}: {topic.Value}"),
            .. run.Partitions.Where(p => p.Problem is not null).Select(p => $"{p.Id}: {p.Problem}"),
            .. await DryRunChecks.NewPartitionProblemsAsync(session.Asked, plan, ct),
        ];
        List<string> warnings = [.. run.Partitions.Select(p => p.Warning).OfType<string>(), .. inventory.Warnings];
        List<string> notChecked = [.. UnreadOf(run), .. inventory.NotChecked];
        var notes = NotesOf(plan);
        notes.AddRange(groups.Failures);
        if (bounds.Where(p => p.Value.Stable < p.Value.End).Select(p => p.Key.ToString()).ToList() is { Count: > 0 } open)
        {
            notes.Add($"{InWords.Few(open)}: a transaction is open. The copy waits for its end");
        }

        notes.AddRange(AlwaysTrue);
        var result = new
        {
            DryRun = true,
            Topics = topics.Select(t =>
                new { t.Topic.Name, t.Topic.IsImporting, Configs = t.Topic.Configs!.Values, t.Partitions, t.Topic.ReplicationFactor }),
            Groups = groups.All.Select(group => new { Name = group.State.Id, group.State.State, group.State.Members, group.Offsets.Count }),
            Problems = problems,
            Notes = notes,
            Warnings = warnings,
            NotChecked = notChecked,
        };
        session.Asked.Print(result, () =>
        {
            Print(session.Asked.Output, topics, groups);
            notes.ForEach(note => session.Asked.Say($"Note: {note}."));
            warnings.ForEach(warning => session.Asked.Say($"Warning: {warning}."));
            notChecked.ForEach(subject => session.Asked.Say($"Could not check {subject}."));
            problems.ForEach(problem => session.Asked.Say($"Cannot import {problem}."));
            session.Asked.Say("Dry run: nothing was changed.");
        });
        return problems.Count > 0 ? ExitCode.Wrong : ExitCode.Clean;
    }

    private static IEnumerable<string> NotesOf(PlannedTopic topic)
    {
        yield return (topic.Source!.ReplicationFactor, topic.ReplicationFactor) switch
        {
            (0, _) => "the source lists no replicas, so Baton's default replication factor applies",
            var (source, own) when source == own => $"the replication factor is {own}, as at the source",
            var (source, own) => $"the replication factor is {source} at the source and {own} in Baton. Make them agree in a tool "
                + "that manages the topic",
        };

        var configs = topic.Configs!.Values;
        if (configs["cleanup.policy"].Contains("delete", StringComparison.Ordinal)
            && long.TryParse(configs["retention.ms"], CultureInfo.InvariantCulture, out var retentionMs) && retentionMs > 0)
        {
            yield return $"retention starts again at the copy, so a record of any age may be kept for another {Lines.Span(retentionMs)}";
        }

        if (topic.Configs.Inherited is [_, ..] inherited)
        {
            yield return $"the source's defaults for {string.Join(", ", inherited)} become the topic's own configs. Add them to a tool "
                + "that manages the topic, or it resets them to Baton's defaults";
        }

        foreach (var note in topic.Configs.Notes)
        {
            yield return note;
        }
    }

    private static IEnumerable<string> UnreadOf(ImportRun run)
    {
        if (run.Partitions.Where(p => p.IsActive && p.Copied < p.Goal).Select(p => p.Id.ToString()).ToList() is { Count: > 0 } unread)
        {
            yield return $"the size and format of all batches of {InWords.Few(unread)}. A preview reads {Lines.Bytes(MaxCheckedBytes)}";
        }
    }

    private static void Print(Output output, List<Row> topics, ImportedGroups groups)
    {
        var table = Lines.Columns("TOPIC", "PARTITIONS", "START", "END", "OFFSETS", "IN BATON", "CONFIGS");
        foreach (var (topic, partitions) in topics.Where(row => row.Partitions.Count > 0))
        {
            table.AddRow(
                Printable.Cell(topic.Name),
                Lines.Number(partitions.Count),
                Range(partitions.ConvertAll(p => p.StartOffset)),
                Range(partitions.ConvertAll(p => p.EndOffset)),
                Lines.Number(partitions.Sum(p => p.EndOffset - p.StartOffset)),
                topic.IsImporting ? "importing" : "new",
                Printable.Cell(string.Join(' ', topic.Configs!.Values.Select(config => $"{config.Key}={config.Value}"))));
        }

        output.Rows(table, "topic can be imported");
        output.Line("");
        table = Lines.Columns("GROUP", "STATE", "MEMBERS", "OFFSETS", "TOPICS");
        foreach (var (state, offsets) in groups.All)
        {
            table.AddRow(
                Printable.Cell(state.Id),
                Printable.Cell(state.State),
                Lines.Number(state.Members),
                Lines.Number(offsets.Count),
                Printable.Cell(TopicsOf(offsets.Keys)));
        }

        output.Rows(table, groups.Failures.Count > 0 ? "group could be read" : "group has offsets in these topics");
        output.Line("");
    }

    private static string TopicsOf(IEnumerable<SourcePartition> partitions) =>
        InWords.Few([.. partitions.Select(p => p.Topic).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)]);

    private static string Range(List<long> offsets) =>
        offsets.Min() == offsets.Max() ? Lines.Number(offsets[0]) : $"{Lines.Number(offsets.Min())}..{Lines.Number(offsets.Max())}";

    private sealed record Row(PlannedTopic Topic, List<PartitionRow> Partitions);

    private sealed record PartitionRow(int Partition, long StartOffset, long LastStableOffset, long EndOffset);
}
