using System.CommandLine;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Runtime.Text;
using Baton.Kafka.Records;
using Spectre.Console;

namespace Baton.Cli.Log.Import;

/// <summary><c>import verify</c>: compares the source and Baton record by record, before or after the cutover.</summary>
internal static class VerifyImportCommand
{
    private const int MaxRunning = 8;

    private static readonly TimeSpan CatchUpTime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(10);

    public static Command Create() => ImportSession.Command(
        "verify", "Compare the offset, timestamp, key, value and headers of every record in the source and in Baton.", RunAsync);

    private static async Task<int> RunAsync(ImportSession session, CancellationToken ct)
    {
        var asked = session.Asked;
        var selected = await ImportPlan.ReadAsync(session, ct);
        if (selected.Topics.Count == 0)
        {
            throw ImportPlan.NoTopic(session);
        }

        var plan = await selected.Only(topic => topic.Target is not null).WithConfigsAsync(session, ct);
        if (plan.Topics.Count == 0)
        {
            throw new RefusedException("Baton has none of the selected topics. Run `baton import` first.");
        }

        // A topic that was cut over is no longer one to import, but it can be compared.
        var comparable = plan.Topics.ToLookup(topic => topic.Problem is null || topic is { Source: not null, IsImporting: false });
        var checks = comparable[true].SelectMany(t => t.Source!.Partitions.Select(id => new PartitionCheck(session, t, id))).ToList();
        await CompareAsync(session, checks, ct);

        List<string> differences =
        [
            .. comparable[false].Where(topic => !topic.IsSourceUnknown).Select(topic => $"{topic.Name}: {topic.Problem}"),
            .. checks.Where(check => check.Records.Differences > 0).Select(DifferencesOf),
        ];
        List<string> failures =
        [
            .. comparable[false].Where(topic => topic.IsSourceUnknown).Select(topic => $"{topic.Name}: {topic.Problem}"),
            .. checks.Where(check => check.Failure is not null).Select(check => $"{check.Id} to its end: {check.Failure}"),
        ];
        List<string> notChecked = [.. failures, .. checks.SelectMany(UncheckedOf)];
        var topics = checks.GroupBy(check => check.Id.Topic, StringComparer.Ordinal).Select(Row.Of).ToList();
        var missing = selected.Topics.Where(topic => topic.Target is null).Select(topic => topic.Name).ToList();
        var result = new { Topics = topics, NotImported = missing, Differences = differences, NotChecked = notChecked };
        asked.Print(result, () => Print(asked, topics, missing, differences, notChecked));
        return differences.Count > 0 ? ExitCode.Wrong : failures.Count > 0 ? ExitCode.CannotLook : ExitCode.Clean;
    }

    private static async Task CompareAsync(ImportSession session, List<PartitionCheck> checks, CancellationToken ct)
    {
        var bounds = await session.BoundsAsync(checks.ConvertAll(check => check.Id), ct);
        var waitUntil = Machine.Time.GetUtcNow() + CatchUpTime;
        var comparing = Parallel.ForEachAsync(
            checks,
            new ParallelOptions { MaxDegreeOfParallelism = MaxRunning, CancellationToken = ct },
            async (check, end) =>
            {
                if (bounds.TryGetValue(check.Id, out var source))
                {
                    await check.CompareAllAsync(source, waitUntil, end);
                }
                else
                {
                    check.Failure = "the source's topic was deleted";
                }
            });
        while (await Task.WhenAny(comparing, Task.Delay(ProgressInterval, Machine.Time, CancellationToken.None)) != comparing)
        {
            var offsets = bounds.Values.Sum(source => source.Stable - source.Start);
            session.Asked.Say($"Compared {Lines.Number(checks.Sum(c => c.Records.Equal))} of up to {Lines.Count(offsets, "record")}.");
        }

        await comparing;
    }

    private static string DifferencesOf(PartitionCheck check) => $"{check.Id}: {check.Records.FirstDifference}"
        + (check.Records.Differences > 1 ? $", and {Lines.Number(check.Records.Differences - 1)} more" : "");

    private static IEnumerable<string> UncheckedOf(PartitionCheck check)
    {
        if (check.Oversized.Count > 0)
        {
            yield return $"{Lines.Count(check.OversizedRecords, "record")} of {check.Id}: a batch decompresses to more than "
                + $"{Lines.Bytes(RecordBatch.MaxUnpackedBytes)}, at offset {InWords.Few([.. check.Oversized.Keys.Select(Lines.Number)])}";
        }

        if (check.Records.Unchecked > 0)
        {
            yield return $"that compaction explains {Lines.Count(check.Records.Unchecked, "record")} of {check.Id}: "
                + (check.Oversized.Count > 0 ? "such a batch may replace them" : "it has too many keys");
        }
    }

    private static void Print(Asked asked, List<Row> topics, List<string> missing, List<string> differences, List<string> notChecked)
    {
        var table = Lines.Columns("TOPIC", "PARTITIONS", "EQUAL", "COMPACTED", "EXPIRED", "DIFFERENCES");
        foreach (var row in topics)
        {
            long[] numbers = [row.Partitions, row.Equal, row.Compacted, row.Expired, row.Differences];
            table.AddRow([Printable.Cell(row.Topic), .. numbers.Select(Lines.Number)]);
        }

        asked.Output.Rows(table, "topic could be compared");
        notChecked.ForEach(subject => asked.Say($"Could not check {subject}."));
        if (missing.Count > 0)
        {
            asked.Say($"Note: not in Baton, and so not compared: {InWords.Few(missing)}.");
        }

        differences.ForEach(difference => asked.Say($"! {difference}."));
        asked.Say(differences.Count > 0
            ? "The source and Baton differ."
            : $"No difference in {Lines.Count(topics.Sum(row => row.Equal), "record")} of {Lines.Count(topics.Count, "topic")}."
                + (notChecked.Count > 0 ? " The rest could not be checked." : ""));
    }

    private sealed record Row(string Topic, int Partitions, long Equal, long Compacted, long Expired, long Unchecked, long Differences)
    {
        public static Row Of(IGrouping<string, PartitionCheck> checks) => new(
            checks.Key,
            checks.Count(),
            checks.Sum(check => check.Records.Equal),
            checks.Sum(check => check.Records.Compacted),
            checks.Sum(check => check.Expired),
            checks.Sum(check => check.Records.Unchecked + check.OversizedRecords),
            checks.Sum(check => check.Records.Differences));
    }
}
