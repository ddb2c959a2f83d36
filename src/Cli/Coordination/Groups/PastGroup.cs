using Baton.Cli.Metadata;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Coordination.OffsetResets;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;

namespace Baton.Cli.Coordination.Groups;

/// <summary><c>groups reset --as-of</c>: what a group had committed at a time, and the reset that returns it there.</summary>
internal sealed class PastGroup(DateTimeOffset at, IReadOnlyList<PastTopicOffsets> topics, string? mirroredFrom)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(30);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<(long? TopicId, int Partition), PastOffset> _offsets =
        topics.SelectMany(t => t.Offsets, (t, offset) => ((t.TopicId, offset.Partition), offset)).ToDictionary();

    /// <inheritdoc cref="PastOffsetsResponse.HidesOffsets"/>
    public bool HidesOffsets { get; private init; }

    /// <summary>Waits for the coordinator to replay the metadata log.</summary>
    public static async Task<PastGroup> ReadAsync(ClusterApi cluster, string name, DateTimeOffset at, CancellationToken ct)
    {
        var (retries, began) = (new CallRetries(TimeSpan.FromMinutes(1)), Machine.Time.GetTimestamp());
        for (var polls = 0; Machine.Time.GetElapsedTime(began) < Timeout; polls++)
        {
            if (await retries.RunAsync(end => SendAsync(cluster, new(name, at), end), ct) is { Topics: { } found } response)
            {
                return new PastGroup(at, found, response.MirroredFrom) { HidesOffsets = response.HidesOffsets };
            }

            if (polls == 1)
            {
                await Machine.Error.WriteLineAsync("Reading the metadata's history. In a busy cluster that can take minutes.", ct);
            }

            await Task.Delay(PollInterval, Machine.Time, ct);
        }

        throw new CannotLookException("The coordinator has not finished reading the history. Nothing was reset.", "Retry.");
    }

    /// <summary>How exact the time is, and which topics are left out unless the reset names its own.</summary>
    public IEnumerable<string> Notes(string[] named) => topics.Where(t => t.Skipped is not null && named.Length == 0)
        .Select(t => $"Topic {t.Topic} is left out: {t.Skipped}.")
        .Prepend(mirroredFrom is null
            ? $"As committed at {TimeText.Exact(at)}, exact to the millisecond by the coordinator's clock."
            : $"As mirrored by {TimeText.Exact(at)}. This cluster was a secondary then, so the offsets may be older than those of "
                + $"cluster {mirroredFrom}, by the replication lag.");

    /// <summary>The named partitions; without names, those of the topics in which the group had or has offsets.</summary>
    /// <exception cref="RefusedException">No offset of that time applies to a named topic, or to any.</exception>
    public List<SelectedPartition> Select(IReadOnlyList<TopicView> present, string[] named)
    {
        var selected = ResetScope.Select(
            present, named.Length > 0 ? named : [.. topics.Where(t => t.Skipped is null).Select(t => t.Topic)], group: null);
        foreach (var partition in selected.DistinctBy(p => p.Topic.TopicId))
        {
            if (!topics.Any(t => t.TopicId == partition.Topic.TopicId))
            {
                var reason = topics.FirstOrDefault(t => t.Topic == partition.TopicName)?.Skipped ?? "the group had none there";
                throw new RefusedException($"no offset of that time applies to topic {partition.TopicName}: {reason}.");
            }
        }

        return selected.Count > 0
            ? selected
            : throw new RefusedException($"no offset of that time applies any more. {string.Join(' ', Notes(named).Skip(1))}");
    }

    /// <summary>The reset of one partition; null if it needs no offset and has none.</summary>
    public ResetRow? RowOf(SelectedPartition partition, long committed, FoundOffset start, long end)
    {
        var none = CommittedOffset.None.Offset;
        var reset = new OffsetReset(partition.TopicName, partition.Number, none, committed, partition.Topic.TopicId);
        if (!_offsets.TryGetValue((reset.TopicId, reset.Partition), out var past))
        {
            return committed == none ? null : new(reset with { Delete = true }, end, "no commit then: auto.offset.reset applies");
        }

        var (offset, note) = ResetTarget.Limit(past.Offset, Offsets.Of(start.Lsn), end);
        if (past.CommittedAt is null)
        {
            // A partition that has been quiet since the group began has nothing for it.
            return committed == none && past.BeganAt == end ? null : new(reset with { Offset = offset }, end, "no commit then: the start");
        }

        // An offset is the LSN of the last message that was read.
        if (offset <= past.Offset && start.Gaps?.Any(gap => gap.FirstLsn <= past.Offset && past.Offset < gap.LastLsn) == true)
        {
            note = "in a gap: continues with the next message";
        }

        note = offset == past.Offset ? note : $"was {Lines.Number(past.Offset)}, {note}";
        return new(reset with { Offset = offset, Metadata = past.Metadata }, end, note);
    }

    private static Task<PastOffsetsResponse> SendAsync(ClusterApi cluster, PastOffsetsRequest request, CancellationToken ct) =>
        MetadataClient.PostAsync(cluster, MetadataRoutes.ReadPastOffsets.Sending(request), ct);
}
