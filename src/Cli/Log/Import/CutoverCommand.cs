using System.CommandLine;
using Baton.Cli.Cluster.Operations;
using Baton.Cli.Kafka;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Coordination.OffsetResets;
using Baton.Core.Runtime.Text;
using Baton.DevHost.Commands;

namespace Baton.Cli.Log.Import;

/// <summary>
/// <c>import cutover</c>. It checks that the source is quiet, copies the rest, checks again, copies the groups' offsets, and makes the
/// topics writable, which waits for the secondaries. Every step can be repeated, and after the last a repeat finds no importing topic.
/// </summary>
internal sealed class CutoverCommand(ImportSession session)
{
    private const int OffsetsPerRequest = 1_000;
    private const int MaxRunning = 8;

    private static readonly Option<int> QuietTime =
        DurationOption.Seconds("--quiet-time", "How long the source must be unused.", byDefault: 5, most: 3_600);

    private static readonly Option<bool> IgnoreWrites = new("--ignore-writes")
    {
        Description = "Go on although the source is written to or has open transactions. Those records never reach Baton.",
    };

    private static readonly Option<bool> IgnoreGroups = new("--ignore-groups")
    {
        Description = "Go on although groups are active or cannot be read. One that is active in Baton keeps its own offsets.",
    };

    /// <summary>What was overridden or left alone.</summary>
    private readonly List<string> _warnings = [];

    private Asked Asked => session.Asked;

    public static Command Create() => ImportSession.Command(
        "cutover",
        "End an import: check that the source is unused, copy the rest and the groups' offsets, and make the topics writable.",
        (session, ct) => new CutoverCommand(session).RunAsync(ct),
        QuietTime,
        IgnoreWrites,
        IgnoreGroups,
        ImportSession.DryRun,
        ClusterCommand.Reason,
        Confirmation.Yes);

    private async Task<int> RunAsync(CancellationToken ct)
    {
        await session.Target.CheckAsync(ct);
        var selected = await ImportPlan.ReadAsync(session, ct);
        if (!selected.Topics.Any(topic => topic.IsImporting))
        {
            return NothingToDo(selected);
        }

        var plan = await selected.Only(topic => topic.IsImporting).WithConfigsAsync(session, ct);
        Require(plan.Topics.Where(topic => topic.Problem is not null).Select(topic => $"{topic.Name}: {topic.Problem}"));
        if (selected.Topics.Where(topic => topic.Target is null).Select(topic => topic.Name).ToList() is { Count: > 0 } missing)
        {
            Warn($"the source also has topics that were not imported: {InWords.Few(missing)}");
        }

        var quietTime = TimeSpan.FromSeconds(Asked.Parsed.GetValue(QuietTime));
        Asked.Say($"Checking for {Lines.Span(quietTime.TotalMilliseconds)} that nobody uses {NamesOf(plan)} at the source.");
        var first = await SourceActivity.ReadAsync(session, plan, ct);
        await Task.Delay(quietTime, Machine.Time, ct);
        first.Groups.Unsupported.ToList().ForEach(Warn);
        foreach (var topic in plan.Topics.Where(topic => topic.ConfigChanges.Count > 0))
        {
            Asked.Say($"{topic.Name} gets the source's present {string.Join(", ", topic.ConfigChanges.Keys)}.");
        }

        if (session.IsDryRun)
        {
            return await DryRunAsync(plan, first, ct);
        }

        var what = NamesOf(plan, await CheckAsync(plan, first, await SourceActivity.ReadAsync(session, plan, ct), [], ct));
        return await Confirmation.AskAsync(Asked, "cutover", $"This cuts over {what}. The import cannot be resumed afterwards.", ct)
            ? await CutOverAsync(plan, first, ct)
            : ExitCode.Wrong;
    }

    // The applications are checked last, so that other obstacles show while they still run.
    private async Task<int> DryRunAsync(ImportPlan planned, SourceActivity first, CancellationToken ct)
    {
        await DryRunChecks.RequireWritableAsync(Asked, planned.Topics.Select(topic => topic.Name), endsImport: true, ct);
        Require(await DryRunChecks.NewPartitionProblemsAsync(Asked, planned, ct));
        var (plan, last, groups) = await CopyRestAsync(planned, first, ct);
        Require(Overridden(await ChangesSinceAsync(plan, last, ct), IgnoreWrites));
        var line = $"Dry run: nothing was changed. The source is ready for a cutover of {NamesOf(plan, groups)}.";
        return Print(plan, groups, line, ExitCode.Clean);
    }

    /// <summary>Copies the remaining records and the groups' offsets. A dry run reads and checks them.</summary>
    private async Task<(ImportPlan Plan, SourceActivity Last, List<GroupCopy> Groups)> CopyRestAsync(
        ImportPlan planned, SourceActivity first, CancellationToken ct)
    {
        await using var run = new ImportRun(session);
        var plan = await run.AddAsync(planned, ct);
        await run.CatchUpAsync(ct);
        Require(run.Skipped.Select(topic => $"{topic.Key}: {topic.Value}"));
        Require(run.Partitions.Where(p => !p.IsActive).Select(p => $"{p.Id}: {p.Problem ?? "another command has ended its import"}"));
        var overtaken = run.Partitions.Select(p => p.Warning).OfType<string>().ToList();

        // A real run has printed them with its progress.
        overtaken.ForEach(session.IsDryRun ? Warn : _warnings.Add);

        var last = await SourceActivity.ReadAsync(session, plan, ct);
        var unequal = run.Partitions.Where(p => p.Copied != last.Bounds.GetValueOrDefault(p.Id)?.End).ToList();
        var groups = await CheckAsync(plan, first, last, unequal, ct);
        var existing = plan.Topics.SelectMany(topic => topic.Source!.Partitions.Where(topic.HasInBaton)).ToHashSet();
        await Parallel.ForEachAsync(
            groups.Where(group => !group.IsBlocked),
            new ParallelOptions { MaxDegreeOfParallelism = MaxRunning, CancellationToken = ct },
            async (group, end) =>
            {
                // A dry run has not added the source's new partitions.
                foreach (var offsets in group.Writes.Where(o => existing.Contains(new(o.Topic, o.Partition))).Chunk(OffsetsPerRequest))
                {
                    await session.Target.CommitAsync(new OffsetResetRequest(group.Name, offsets, session.IsDryRun), end);
                }
            });
        return (plan, last, groups);
    }

    private async Task<int> CutOverAsync(ImportPlan planned, SourceActivity first, CancellationToken ct)
    {
        var (plan, last, groups) = await CopyRestAsync(planned, first, ct);
        await session.Target.FinishAsync(
            [.. plan.Topics.Select(topic => topic.Target!)],
            UncleanCutover.TopicsOf(first, last),
            checkAsync: async () => Require(Overridden(await ChangesSinceAsync(plan, last, ct), IgnoreWrites)),
            ct);
        var done = $"Cut over {NamesOf(plan)}, with the offsets of {Lines.Count(groups.Count(group => !group.IsBlocked), "group")}.";

        // Nothing fences the source, so a producer that wakes up now can only be reported.
        if (!Asked.Parsed.GetValue(IgnoreWrites) && await ChangesAfterAsync(plan, last, ct) is { Count: > 0 } late)
        {
            late.ForEach(Warn);
            return Print(plan, groups, $"{done} Baton may lack the source's last records: run `baton import verify`.", ExitCode.Wrong);
        }

        return Print(plan, groups, $"{done} Point producers and consumers at Baton.", ExitCode.Clean);
    }

    /// <summary>Refuses if applications are in the way. Returns what is to be done to each group.</summary>
    private async Task<List<GroupCopy>> CheckAsync(
        ImportPlan plan, SourceActivity before, SourceActivity now, List<PartitionCopy> unequal, CancellationToken ct)
    {
        var topics = plan.Topics.ToDictionary(topic => topic.Name, topic => topic.Target!, StringComparer.Ordinal);
        var ends = unequal.ToDictionary(p => p.Id, p => p.Copied);
        var groups = new GroupCopy[now.Groups.All.Count];
        await Parallel.ForAsync(
            0,
            groups.Length,
            new ParallelOptions { MaxDegreeOfParallelism = MaxRunning, CancellationToken = ct },
            async (i, end) =>
            {
                var group = await now.Groups.All[i].WithinStartsAsync(session, now.Bounds, end);
                groups[i] = GroupCopy.Of(group, await session.Target.GroupAsync(group.State.Id, end), topics, ends);
            });

        var writes = now.WritesSince(before).ToList();
        if (unequal.Count > 0)
        {
            writes.Add($"the ends differ: {InWords.Few(unequal.ConvertAll(p => EndsOf(p, now.Bounds.GetValueOrDefault(p.Id))))}");
        }

        var blocked = groups.Where(group => group.IsBlocked).Select(group =>
            $"group {group.Name} has {Lines.Count(group.Members, "member")} in Baton, so its offsets cannot be copied. Stop them. "
            + SourceActivity.MembersExpire);
        List<string> reads = [.. now.ReadsSince(before), .. now.Groups.Failures, .. blocked];
        Require([.. Overridden(writes, IgnoreWrites), .. Overridden(reads, IgnoreGroups)]);
        if (UncleanCutover.TopicsOf(before, now) is { Count: > 0 } unclean)
        {
            Warn(UncleanCutover.WarningFor(unclean));
        }

        foreach (var group in groups.Where(group => group.Ahead.Count > 0))
        {
            Warn($"group {group.Name} keeps its offsets in {InWords.Few([.. group.Ahead.Select(p => p.ToString())])}, which are higher in "
                + "Baton than at the source. If they come from a trial, use `baton groups reset`");
        }

        return [.. groups];
    }

    private string EndsOf(PartitionCopy partition, SourceBounds? source) =>
        $"{partition.Id} {(session.IsDryRun ? "would end" : "ends")} at {partition.Copied} in Baton "
        + $"and {(source is null ? "is gone" : $"at {source.End}")} at the source";

    private async Task<List<string>> ChangesSinceAsync(ImportPlan plan, SourceActivity before, CancellationToken ct)
    {
        var now = before with { Bounds = await session.BoundsAsync(plan.Partitions, ct) };
        var topics = SourceTopic.AllOf(await session.ReadAsync((source, end) => source.MetadataAsync(null, end), ct))
            .Select(topic => (topic.Name, topic.Mark, topic.PartitionCount))
            .ToHashSet();
        var changed = plan.Topics.Where(topic => !topics.Contains((topic.Name, topic.Source!.Mark, topic.Source.PartitionCount)));
        return [.. now.WritesSince(before), .. changed.Select(topic => $"{topic.Name} has been grown or deleted at the source meanwhile")];
    }

    // The cutover has happened, and the result must say so whatever becomes of the source.
    private async Task<List<string>> ChangesAfterAsync(ImportPlan plan, SourceActivity before, CancellationToken ct)
    {
        try
        {
            return await ChangesSinceAsync(plan, before, ct);
        }
        catch (SourceException e)
        {
            return [$"the source could not be checked once more: {e.Message.TrimEnd('.')}"];
        }
    }

    private int NothingToDo(ImportPlan selected)
    {
        var existing = selected.Only(topic => topic.Target is not null);
        if (existing.Topics.Count == 0)
        {
            throw selected.Topics.Count == 0
                ? ImportPlan.NoTopic(session)
                : new RefusedException("no topic is being imported. Run `baton import` first.");
        }

        var line = $"Nothing to cut over. Already writable in Baton: {NamesOf(existing)}.";
        return Print(selected with { Topics = [] }, [], line, ExitCode.Clean);
    }

    /// <summary>The obstacles that remain. With <paramref name="option"/> they become warnings.</summary>
    private List<string> Overridden(List<string> obstacles, Option<bool> option)
    {
        if (!Asked.Parsed.GetValue(option))
        {
            return obstacles.ConvertAll(obstacle => $"{obstacle} ({option.Name} overrides this)");
        }

        obstacles.ForEach(obstacle => Warn($"ignoring that {obstacle.Split(". ")[0]}"));
        return [];
    }

    private static void Require(IEnumerable<string> obstacles)
    {
        if (obstacles.Select(obstacle => $"{Environment.NewLine}  {Printable.Plain(obstacle)}.").ToList() is { Count: > 0 } lines)
        {
            throw new RefusedException($"no topic was cut over.{string.Concat(lines)}");
        }
    }

    private void Warn(string warning)
    {
        if (!_warnings.Contains(warning, StringComparer.Ordinal))
        {
            _warnings.Add(warning);
            Asked.Say($"Warning: {warning}.");
        }
    }

    private int Print(ImportPlan plan, List<GroupCopy> groups, string line, int exitCode)
    {
        var result = new
        {
            DryRun = session.IsDryRun,
            Topics = plan.Topics.Select(topic => topic.Name),
            Groups = groups.Select(group => new { group.Name, WrittenOffsets = group.IsBlocked ? 0 : group.Writes.Count }),
            Warnings = _warnings,
        };
        Asked.Print(result, () => Asked.Say(line));
        return exitCode;
    }

    private static string NamesOf(ImportPlan plan, List<GroupCopy> groups) =>
        $"{NamesOf(plan)} and the offsets of {Lines.Count(groups.Count, "group")}";

    private static string NamesOf(ImportPlan plan) =>
        $"{Lines.Count(plan.Topics.Count, "topic")} ({InWords.Few([.. plan.Topics.Select(topic => topic.Name)])})";
}
