using Baton.Cli.Metadata.Topics;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Routes;
using Baton.Core.Restore;
using Baton.Core.Runtime.Text;
using Spectre.Console;

namespace Baton.Cli.Restore;

/// <summary>Where the partitions of one topic would end after <c>topics restore --at</c>, and how many messages would leave.</summary>
internal sealed class RestoredPartitions(Asked asked, RestoreRequest request, RestorePreview preview)
{
    private const int PartitionsAtOnce = 8;

    private readonly List<PastPartition> _partitions = [];
    private long? _leaving;

    public RestorePreview Preview => preview;

    /// <summary>The Kafka name of the result.</summary>
    public string Target => request.TargetOf(preview.Topic!);

    /// <summary>Asks the leaders.</summary>
    public async Task ReadAsync(CallRetries retries, CancellationToken ct)
    {
        var route = RestoreRoutes.ReadPastPartition.WithEscaped(InQuery.At, TimeText.Exact(request.At!.Value));
        foreach (var channels in preview.Channels.Chunk(PartitionsAtOnce))
        {
            _partitions.AddRange(await Task.WhenAll(channels.Select(channel => retries.RunAsync(
                end => asked.Cluster.CallAsync(route.At(channel), end), ct))));
        }

        _leaving = preview.Replaces ? await CountLeavingAsync(ct) : null;
    }

    public object ToJson() => new
    {
        preview.Topic,
        Partitions = _partitions,
        preview.Configs,
        preview.Groups,
        preview.Warnings,
        preview.Replaces,
        preview.IsDone,
        preview.Moment,
        LeavingMessages = _leaving,
    };

    /// <summary>After <see cref="ReadAsync"/>: the topic's part of the dry run.</summary>
    public void Print()
    {
        var newName = Target == preview.Topic ? "" : $" as {Target}";
        asked.Say($"Would restore topic {preview.Topic}{newName} to {InWords.Time(preview.Moment ?? request.At!.Value)}.");
        var table = Lines.Columns("PARTITION", "OFFSETS", "SIZE", "DELETED SINCE", "LEFT OUT");
        foreach (var (index, p) in _partitions.Index())
        {
            table.AddRow(
                Lines.Number(index),
                Range(p.StartOffset, p.EndOffset),
                Lines.Bytes(p.Bytes),
                Range(p.StartOffset, Math.Min(p.CurrentStartOffset, p.EndOffset)),
                Range(p.EndOffset, p.CurrentEndOffset));
        }

        asked.Output.Console.Write(table);
        asked.Say($"The committed records of {Lines.Count(_partitions.Sum(p => p.EndOffset - p.StartOffset), "offset")} return.");
        PrintOpenTransactions();
        RestorePlanText.Describe(asked, preview, request.WithoutGroups, namesTopic: false);
        if (preview.Replaces)
        {
            asked.Say($"The present topic {Target} would be deleted, and stay restorable for a time. {DescribeLoss()}");
        }
    }

    /// <summary>After <see cref="ReadAsync"/>. The count is of offsets outside gaps, so it includes markers and compacted ones.</summary>
    public string DescribeLoss() => _leaving switch
    {
        null => "The messages that leave it could not be counted.",
        0 => "No message leaves it.",
        { } count => $"Up to {Lines.Count(count, "message")} would leave it.",
    };

    private static string Range(long start, long end) => start < end ? $"{Lines.Number(start)}..{Lines.Number(end - 1)}" : "none";

    /// <summary>Null if it is unknown. It is only advice, and needs the client secret and a gateway, unlike the restore.</summary>
    private async Task<long?> CountLeavingAsync(CancellationToken ct)
    {
        try
        {
            if (await TopicListing.FindAsync(asked.Cluster, Target, ct) is not { Topics: [var present] })
            {
                return null;
            }

            var kept = preview.ContinuesSource ? _partitions.ConvertAll(partition => partition.EndOffset) : [];
            var undecided = _partitions.Take(kept.Count).Sum(partition => partition.Transactions?.Decisions?.UndecidedRecords ?? 0);
            return undecided + await PartitionLogs.CountAsync(asked.Cluster, present, kept, ct);
        }
        catch (Exception e) when (e is CannotLookException or RefusedException)
        {
            return null;
        }
    }

    private void PrintOpenTransactions()
    {
        foreach (var (index, p) in _partitions.Index())
        {
            if (p.Transactions is { Open: [_, ..] open })
            {
                var names = InWords.Few([.. open.Select(Names.Shown)]);
                asked.Say($"Partition {index} lacks the transactions that were open then: {names}.");
            }
        }
    }
}
