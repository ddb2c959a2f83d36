using Baton.Core.Metadata;
using Baton.Core.Monitoring.Lag;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Edge.Limits;
using Baton.Node.Metadata.Store;
using BitFaster.Caching.Lru;

namespace Baton.Node.Coordination.Groups;

/// <summary>
/// When a member commits, commits the start of its group's other partitions that are empty, or that it began to read at their start.
/// librdkafka commits only where it has handled a message, so after a restart it would skip the others. Neither choice can skip a message,
/// and an empty partition has none to repeat.
/// </summary>
/// <remarks>A crash before the write, or a leader that does not respond, leaves those partitions to a later commit.</remarks>
internal sealed class UnreadPartitions(MetadataStore store, ResumePositions leaders, LimitMonitor limits, TimeProvider time)
{
    private const int MaxChecks = 50_000;

    /// <summary>While a group lacks offsets in a topic. Retention may empty a partition at any time.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMinutes(1);

    private readonly Lazy<ClassicLru<(string GroupId, long TopicId), long>> _checkedAt = new(() => new(MaxChecks));

    /// <summary>Call it after a member's commit, and before its response.</summary>
    /// <exception cref="ApiException">As <see cref="MetadataStore.WriteAsync"/>.</exception>
    public async Task CommitStartsAsync(string groupId, IEnumerable<CommitOffset> commits, CancellationToken ct)
    {
        var state = store.Cached;
        var committed = commits.ToLookup(commit => commit.Topic, commit => commit.Partition, StringComparer.Ordinal);
        var uncommitted = committed.Select(partitions => partitions.Key)
            .Union(state.Groups.GetValueOrDefault(groupId)?.Offsets.Keys ?? [], StringComparer.Ordinal)
            .SelectMany(topic => FindUncommitted(state, groupId, topic, [.. committed[topic]]))
            .ToDictionary(partition => partition.Position);
        if (uncommitted.Count == 0)
        {
            return;
        }

        var starts = await leaders.FindStartsAsync(uncommitted.Values.Select(partition => (partition.Position, partition.Leader)), ct);
        var unread = starts.Where(start => start.IsEmpty || uncommitted[start.Position].StartedLsn <= start.Lsn)
            .Select(start => (start.Position.TopicId, uncommitted[start.Position].Index))
            .ToHashSet();
        if (unread.Count == 0)
        {
            return;
        }

        var topics = uncommitted.Values.Select(partition => partition.Topic).Distinct(StringComparer.Ordinal);
        try
        {
            await store.WriteAsync(MetadataWrite.Decided(Starts) with { Level = WriteLevel.Durable, RoomFor = Starts(state) }, ct);
        }
        catch (ApiException e) when (e.Error.Limit is { } limit)
        {
            // The member's own commit has succeeded.
            limits.Rejected(limit, $"the offsets of group {Names.Shown(state.Groups[groupId].Name ?? groupId)} in unread partitions");
        }

        IReadOnlyList<MetadataCommand> Starts(MetadataState at) =>
            [.. topics.SelectMany(topic => GroupPositions.OfUnread(at, groupId, topic, unread))];
    }

    private IEnumerable<Uncommitted> FindUncommitted(MetadataState state, string groupId, string name, List<int> committed)
    {
        if (!state.Topics.TryGetValue(name, out var topic) || !state.Groups.TryGetValue(groupId, out var known)
            || topic.Lifecycle.IsFilling || !IsDue(groupId, topic.TopicId))
        {
            return [];
        }

        // Of a topic that is not in this commit, only the partitions that the group has fetched count.
        return from index in topic.Partitions.Keys.Except(committed)
               let stored = OffsetState.Of(known.OffsetOf(name, index))
               where !stored.IsPosition && (committed.Count > 0 || stored.StartLsn is not null)
               let placed = topic.Partitions[index]
               let leader = placed.Leader is null ? null : state.Nodes.GetValueOrDefault(placed.Leader)
               select new Uncommitted(name, index, new GroupPosition(placed.Channel, topic.TopicId, Lsn: 0), leader, stored.StartLsn);
    }

    private bool IsDue(string groupId, long topicId)
    {
        if (_checkedAt.Value.TryGet((groupId, topicId), out var last) && time.GetElapsedTime(last) < CheckInterval)
        {
            return false;
        }

        _checkedAt.Value.AddOrUpdate((groupId, topicId), time.GetTimestamp());
        return true;
    }

    private sealed record Uncommitted(string Topic, int Index, GroupPosition Position, MetadataNode? Leader, long? StartedLsn);
}
