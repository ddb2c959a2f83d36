using System.CommandLine;
using Baton.Cli.Cluster.Operations;
using Baton.Cli.Metadata;
using Baton.Cli.Metadata.Topics;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Coordination.OffsetResets;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Text;
using Spectre.Console;

namespace Baton.Cli.Coordination.Groups;

/// <summary>
/// <c>groups reset</c>. It commits exactly the offsets of its preview. The coordinator refuses them if the group has members by then, or
/// has committed in between.
/// </summary>
internal static class ResetCommand
{
    private const string Notes = """
        Give one target. Offsets are limited to the start and the end, which is after the messages of open
        transactions. The command exits 1 and changes nothing if the group has a member, or has committed
        since the preview.
        """;

    /// <summary>A leader goes on with a slow lookup by time, and has its result for a retry.</summary>
    private const int LookupAttempts = 5;

    private const int ConcurrentShifts = 8;

    private static readonly TimeSpan Backoff = TimeSpan.FromSeconds(1);

    private static readonly Argument<string> Group = new("group") { Description = "The group. With --topic it need not exist yet." };

    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Show the preview, and change nothing." };

    public static Command Create() => ClusterCommand.Create(
        "reset",
        "Move the offsets of a group that has no members, so that it reads messages again or skips them.",
        ResetAsync,
        [Group, .. ResetTarget.Options, ResetScope.Topic, ResetScope.AllTopics, DryRun, Confirmation.Yes, ClusterCommand.Reason])
        .WithNotes(Notes);

    private static async Task<int> ResetAsync(Asked asked, CancellationToken ct)
    {
        var (name, target, named) = (asked.Parsed.GetValue(Group)!, ResetTarget.Of(asked.Parsed), ResetScope.NamedIn(asked.Parsed));
        var group = await GroupListing.FindAsync(asked.Cluster, name, ct);
        if (group is null && named.Length == 0 && target.AsOf is null)
        {
            var missing = await GroupListing.NotFoundAsync(asked.Cluster, name, ct);
            throw new RefusedException($"{missing.Message} To create it, name its topics with --topic.");
        }

        name = group?.KafkaName() ?? name;
        var past = target.AsOf is { } at ? await PastGroup.ReadAsync(asked.Cluster, name, at, ct) : null;
        if (named.Length == 0 && (group?.HidesOffsets == true || past?.HidesOffsets == true))
        {
            throw new RefusedException(Printable.Plain(
                $"group {name} has offsets in topics that you may not describe, so the reset would leave those out. "
                + "Name your topics with --topic, or ask an administrator for Read on all of the group's topics."));
        }

        var rows = past is null
            ? await PlanAsync(asked.Cluster, group, target, named, ct)
            : await PlanAsync(asked.Cluster, group, past, named, ct);
        var request = new OffsetResetRequest(name, rows.ConvertAll(row => row.Reset));
        var lag = new GroupLag((await SendAsync(asked.Cluster, request with { DryRun = true }, ct)).Lag ?? [], note: null);
        if (!asked.Json)
        {
            Print(asked.Output, rows, lag);
        }

        var notes = past?.Notes(named).ToList();
        notes?.ForEach(asked.Say);
        if (group is null)
        {
            asked.Say($"Group {name} does not exist {(past is null ? "yet" : "any more")}. The reset creates it.");
        }

        var (isDryRun, subject) = (asked.Parsed.GetValue(DryRun), $"{Lines.Count(rows.Count, "offset")} of group {name}");
        await PrintSkippedAsync(asked, rows, ct);
        if (!isDryRun)
        {
            if (!await Confirmation.AskAsync(asked, name, $"This resets {subject}.", ct))
            {
                return ExitCode.Wrong;
            }

            await SendAsync(asked.Cluster, request, ct);
        }

        var offsets = rows.Select(row => new
        {
            row.Reset.Topic,
            row.Reset.Partition,
            OldOffset = row.Reset.IfOffset,
            NewOffset = row.Reset.Offset,
            EndOffset = row.End,
            Lag = lag.Find(row.Reset.Topic, row.Reset.Partition)?.Messages,
            MaxSkipped = row.Skipped?.MaxMessages,
            row.Note,
        });
        asked.Print(
            new { Group = name, DryRun = isDryRun, Offsets = offsets, target.AsOf, Notes = notes },
            () => asked.Say(isDryRun ? "Dry run: nothing was changed." : $"Reset {subject}."));
        return ExitCode.Clean;
    }

    private static async Task<List<ResetRow>> PlanAsync(
        ClusterApi cluster, GroupView? group, PastGroup past, string[] named, CancellationToken ct)
    {
        var partitions = past.Select(await ResetScope.ReadTopicsAsync(cluster, named, ct), named);
        var committed = group.CommittedOffsets();
        var starts = await LookUpAsync(cluster, partitions, ChannelTime.Earliest, ct);
        var ends = await LookUpAsync(cluster, partitions, ChannelTime.Latest, ct);
        var rows = partitions.Select(
            p => past.RowOf(p, OffsetIn(p), starts[p.Key], Offsets.Of(ends[p.Key].Lsn))?.WithSkipped(p, starts[p.Key]));
        return rows.OfType<ResetRow>().ToList() is [_, ..] some
            ? some
            : throw new RefusedException("the group had no offset in these partitions then, and has none now.");

        long OffsetIn(SelectedPartition p) => committed.GetValueOrDefault(p.Key)?.Committed() ?? CommittedOffset.None.Offset;
    }

    private static async Task<List<ResetRow>> PlanAsync(
        ClusterApi cluster, GroupView? group, ResetTarget target, string[] named, CancellationToken ct)
    {
        var partitions = ResetScope.Select(await ResetScope.ReadTopicsAsync(cluster, named, ct), named, group);
        var committed = group.CommittedOffsets();
        if (target.IsShift)
        {
            if (named.Length > 0 && partitions.Find(p => !CanShift(OffsetIn(p))) is { } without)
            {
                throw new RefusedException($"the group has no offset in {without} to shift. Leave it out, or give another target.");
            }

            partitions.RemoveAll(p => !CanShift(OffsetIn(p)));
        }

        if (partitions.Count == 0)
        {
            throw new RefusedException("the group has no committed offsets. Name its topics with --topic.");
        }

        // The end is read before the time, so that falling back to it skips no message that arrives in between.
        var starts = await LookUpAsync(cluster, partitions, ChannelTime.Earliest, ct);
        var ends = await LookUpAsync(cluster, partitions, ChannelTime.Latest, ct);
        var atTime = target.Timestamp >= 0 ? await LookUpAsync(cluster, partitions, target.Timestamp.Value, ct) : null;
        var (shift, rows) = (new OffsetShift(cluster), new List<ResetRow>());
        foreach (var chunk in partitions.Chunk(ConcurrentShifts))
        {
            rows.AddRange(await Task.WhenAll(chunk.Select(RowOfAsync)));
        }

        return rows;

        async Task<ResetRow> RowOfAsync(SelectedPartition p)
        {
            var (start, endLsn) = (starts[p.Key], ends[p.Key].Lsn);
            (long, string?)? shifted = target.IsShift ? await shift.FindAsync(p, OffsetIn(p), target.Offset, start, endLsn, ct) : null;
            long? found = atTime is null ? null : Offsets.Of(atTime[p.Key].Lsn);
            var (offset, note) = target.Resolve(shifted, Offsets.Of(start.Lsn), Offsets.Of(endLsn), found);
            var reset = new OffsetReset(p.TopicName, p.Number, offset, OffsetIn(p), p.Topic.TopicId);
            return new ResetRow(reset, Offsets.Of(endLsn), note).WithSkipped(p, start);
        }

        long OffsetIn(SelectedPartition p) => committed.GetValueOrDefault(p.Key)?.Committed() ?? CommittedOffset.None.Offset;
    }

    private static bool CanShift(long committed) => committed >= 0 || committed == CommittedOffset.LogStart.Offset;

    private static async Task<Dictionary<(string Topic, int Partition), FoundOffset>> LookUpAsync(
        ClusterApi cluster, List<SelectedPartition> partitions, long timestamp, CancellationToken ct)
    {
        var found = new Dictionary<(string Topic, int Partition), FoundOffset>();
        for (var attempt = 1; ; attempt++)
        {
            var logs = await PartitionLogs.ReadAsync(cluster, partitions.Select(p => p.Partition), timestamp, ct);
            foreach (var partition in partitions)
            {
                if (logs.Find(partition.Partition) is { } offset)
                {
                    found[partition.Key] = offset;
                }
            }

            partitions = partitions.FindAll(p => !found.ContainsKey(p.Key));
            if (partitions.Count == 0)
            {
                return found;
            }

            if (attempt == LookupAttempts)
            {
                throw new CannotLookException(
                    $"No leader reported the offsets of {InWords.Few(partitions.ConvertAll(p => p.ToString()))}. Nothing was reset.",
                    "Retry, or run `baton status`.");
            }

            await Task.Delay(Backoff, Machine.Time, ct);
        }
    }

    internal static async Task<OffsetResetResponse> SendAsync(ClusterApi cluster, OffsetResetRequest request, CancellationToken ct)
    {
        try
        {
            return await MetadataClient.PostAsync(cluster, MetadataRoutes.ResetOffsets.Sending(request), ct);
        }
        catch (NoAnswerException e) when (!request.DryRun)
        {
            throw new CannotLookException(e.Message, "The change may have been made: check with `baton groups` before you retry.");
        }
    }

    // Messages are shown only to someone who still decides, and stay out of the logs of a script that resets.
    private static Task PrintSkippedAsync(Asked asked, List<ResetRow> rows, CancellationToken ct)
    {
        var isDecided = asked.Parsed.GetValue(Confirmation.Yes) && !asked.Parsed.GetValue(DryRun);
        var ranges = rows.Select(row => row.Skipped).OfType<SkippedRange>().ToList();
        asked.Output.Flush();
        return asked.Json ? Task.CompletedTask : SkipPreview.PrintAsync(asked.Cluster, ranges, readsMessages: !isDecided, ct);
    }

    private static void Print(Output output, List<ResetRow> rows, GroupLag lag)
    {
        var table = Lines.Columns("TOPIC", "PARTITION", "OLD OFFSET", "NEW OFFSET", "END", "NEW LAG", "NOTE");
        foreach (var (reset, end, note) in rows)
        {
            table.AddRow(
                Printable.Cell(reset.Topic),
                Lines.Number(reset.Partition),
                reset.IfOffset is { } old && old != CommittedOffset.None.Offset ? GroupListing.Show(old) : "-",
                reset.Delete ? "-" : Lines.Number(reset.Offset),
                Lines.Number(end),
                GroupLag.Messages(lag.Find(reset.Topic, reset.Partition)),
                note ?? "");
        }

        output.Rows(table, "offset");
    }
}
