using Baton.Core.Api;
using Baton.Core.Lag;
using Baton.Core.Metadata;
using Baton.Edge.Limits;
using Baton.Node.Coordination.Store;
using BitFaster.Caching.Lru;

namespace Baton.Node.Coordination.Groups;

/// <summary>
/// Commits the start of a topic's empty partitions for a group whose member commits on that topic. librdkafka commits only where it has
/// read a message, so after a restart it would skip the first ones. In an empty partition, every <c>auto.offset.reset</c> means the start.
/// </summary>
/// <remarks>A crash before the write, or a leader that does not respond, leaves those partitions to a later commit.</remarks>
internal sealed class EmptyPartitions(MetadataStore store, ResumePositions leaders, LimitMonitor limits, TimeProvider time)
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
        var uncommitted = commits.GroupBy(commit => commit.Topic, commit => commit.Partition, StringComparer.Ordinal)
            .SelectMany(committed => FindUncommitted(state, groupId, committed))
            .ToDictionary(partition => partition.Position);
        if (uncommitted.Count == 0)
        {
            return;
        }

        var positions = await leaders.FindEmptyAsync(uncommitted.Values.Select(partition => (partition.Position, partition.Leader)), ct);
        var empty = positions.Select(position => uncommitted[position]).Select(p => (p.Position.TopicId, p.Index)).ToHashSet();
        if (empty.Count == 0)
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
            limits.Rejected(limit, $"the offsets of group {Names.Shown(state.Groups[groupId].Name ?? groupId)} in empty partitions");
        }

        IReadOnlyList<MetadataCommand> Starts(MetadataState at) =>
            [.. topics.SelectMany(topic => GroupPositions.OfEmpty(at, groupId, topic, empty))];
    }

    private IEnumerable<Uncommitted> FindUncommitted(MetadataState state, string groupId, IGrouping<string, int> committed)
    {
        if (!state.Topics.TryGetValue(committed.Key, out var topic) || !state.Groups.TryGetValue(groupId, out var known)
            || topic.Lifecycle.IsFilling || !IsDue(groupId, topic.TopicId))
        {
            return [];
        }

        return from index in topic.Partitions.Keys.Except(committed)
               where !OffsetState.Of(known.OffsetOf(topic.Name, index)).IsPosition
               let placed = topic.Partitions[index]
               let leader = placed.Leader is null ? null : state.Nodes.GetValueOrDefault(placed.Leader)
               select new Uncommitted(topic.Name, index, new GroupPosition(placed.Channel, topic.TopicId, Lsn: 0), leader);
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

    private sealed record Uncommitted(string Topic, int Index, GroupPosition Position, MetadataNode? Leader);
}
