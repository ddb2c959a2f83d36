using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Restore;

namespace Baton.Core.Repair;

/// <summary>What a repair has concluded about a topic whose commands are lost.</summary>
public enum LostTopicKind
{
    /// <summary>Its creation is lost. It is a topic again, without its configs.</summary>
    Created,

    /// <summary>Its restore is lost. It has the configs and offsets that it had when it was deleted.</summary>
    Restored,

    /// <summary>Its deletion is lost. It is deleted again, and can be restored.</summary>
    Deleted,
}

/// <summary>A topic whose creation, restore or deletion is lost.</summary>
/// <param name="Kind">Which of them.</param>
/// <param name="Name">Its Kafka name.</param>
/// <param name="Logs">Its logs.</param>
/// <param name="Partitions">How many it has.</param>
public sealed record LostTopic(LostTopicKind Kind, string Name, TopicLogs Logs, int Partitions);

/// <summary>Brings the topics of a <see cref="MetadataRebuild"/> in line with the cluster state and the stored logs.</summary>
/// <remarks>
/// It has work only if both copies of a command are lost, or a release up to 0.10.0 has stored the only one.
/// The cluster state has each partition's channel with its topic's id, which is the LSN of the command that created or restored it. So a
/// lost command is replaced at its own LSN, and the readable ones after it apply. Only a deletion removes a topic's channels.
/// </remarks>
internal sealed class LostTopics(MetadataState start, ClusterState cluster)
{
    private readonly SortedDictionary<long, PlacedTopic> _placed = Placed(cluster);
    private readonly List<LostTopic> _found = [];

    public IReadOnlyList<LostTopic> Found => _found;

    public long HighestId => _placed.Keys.LastOrDefault();

    /// <summary>Stands in for the commands of a lost range.</summary>
    public MetadataState Replace(MetadataState state, LsnRange lost, DateTimeOffset at)
    {
        foreach (var topic in _placed.Values.Where(t => t.Id >= lost.FirstLsn && t.Id <= lost.LastLsn))
        {
            state = Adopt(WithoutPredecessors(state, topic, at), topic, at);
        }

        foreach (var topic in state.Topics.Values)
        {
            if (_placed.TryGetValue(topic.TopicId, out var placed))
            {
                state = state.ApplyAt(lost.LastLsn, at, new GrowTopic(topic.Name, placed.Partitions));
            }
        }

        return state;
    }

    /// <summary>Applies a readable command that follows lost ones.</summary>
    public MetadataState Apply(MetadataState state, long lsn, DateTimeOffset at, MetadataCommand command)
    {
        if (!_placed.TryGetValue(lsn, out var placed))
        {
            return state.ApplyAt(lsn, at, command);
        }

        state = WithoutPredecessors(state, placed, at).ApplyAt(lsn, at, command);
        return state.Topics.Values.FirstOrDefault(t => t.TopicId == lsn) is { } created
            ? WithLogs(state, created, placed.Logs, at)
            : Adopt(state, placed, at);
    }

    /// <summary>Deletes the topics that have left the cluster state, and makes sure that no later topic gets a stored log.</summary>
    public MetadataState Finish(MetadataState state, IReadOnlyList<string> storedLogs, DateTimeOffset at)
    {
        var stored = PartitionCounts(storedLogs.Where(name => cluster.Channels.GetValueOrDefault(name) is not { TopicId: null }));
        foreach (var topic in state.Topics.Values.Where(t => !_placed.ContainsKey(t.TopicId)))
        {
            // Any other still waits for its channels.
            if (!topic.Partitions.IsEmpty || (topic.Restored is null && stored.ContainsKey(topic.Logs)))
            {
                state = Delete(state, topic, state.LastLsn, at);
            }
        }

        var owned = state.Topics.Values.Select(t => t.Logs)
            .Concat(state.Restorable.All.Select(t => t.Logs))
            .Concat(state.Retired.Values.Select(t => new TopicLogs(t.Name, t.Generation)))
            .ToHashSet();
        foreach (var (logs, partitions) in stored.Where(s => !owned.Contains(s.Key) && IsAfterStart(s.Key)))
        {
            state = WithDeleted(state, logs, partitions, at);
        }

        return stored.Keys.Aggregate(state, (next, logs) => WithGenerationUsed(next, logs, at));
    }

    private static SortedDictionary<long, PlacedTopic> Placed(ClusterState cluster)
    {
        var placed = new SortedDictionary<long, PlacedTopic>();
        foreach (var (channel, state) in cluster.Channels)
        {
            if (state.TopicId is { } id && PartitionChannels.OwnerOf(channel) is var (name, partition, generation))
            {
                var kafkaName = TopicNameIndex.Find(cluster.TopicNames, channel)?.Topic;
                var partitions = Math.Max(partition + 1, placed.GetValueOrDefault(id)?.Partitions ?? 0);
                placed[id] = new PlacedTopic(id, kafkaName, new TopicLogs(name, generation), partitions, state.ReplicationFactor);
            }
        }

        return placed;
    }

    private static Dictionary<TopicLogs, int> PartitionCounts(IEnumerable<string> channels)
    {
        var counts = new Dictionary<TopicLogs, int>();
        foreach (var channel in channels.Order(StringComparer.Ordinal))
        {
            if (PartitionChannels.OwnerOf(channel) is var (name, partition, generation))
            {
                var logs = new TopicLogs(name, generation);
                counts[logs] = Math.Max(partition + 1, counts.GetValueOrDefault(logs));
            }
        }

        return counts;
    }

    // A lost deletion may have raised the generation of the name.
    private MetadataState WithLogs(MetadataState state, TopicState topic, TopicLogs logs, DateTimeOffset at)
    {
        if (topic.Logs == logs)
        {
            return state;
        }

        if (topic.Name == logs.Name && topic.Generation < logs.Generation)
        {
            return state with { Topics = state.Topics.SetItem(topic.Name, topic with { Generation = logs.Generation }) };
        }

        state = state.WithRestore(topic, new TopicRestore(at, logs, From: null, Commits: []));
        return WithGenerationUsed(state, logs, at);
    }

    // The tables of deleted topics are keyed by the LSN of the deletion.
    private static long UnusedLsn(MetadataState state, long atMost)
    {
        var used = state.Restorable.All.SelectMany(t => (long[])[t.DeletedLsn, t.TopicId])
            .Concat(state.DeletedOrder.Keys)
            .Concat(state.Topics.Values.Select(t => t.TopicId))
            .ToHashSet();
        while (used.Contains(atMost))
        {
            atMost--;
        }

        return atMost;
    }

    private MetadataState WithGenerationUsed(MetadataState state, TopicLogs logs, DateTimeOffset at)
    {
        if (state.Topics.TryGetValue(logs.Name, out var topic))
        {
            var hasLogs = _placed.ContainsKey(topic.TopicId) || !topic.Partitions.IsEmpty;
            if (topic.Generation > logs.Generation || (hasLogs && topic.Generation == logs.Generation))
            {
                return state;
            }

            // One that has logs of an earlier generation counts as restored, and so keeps them. Any other gets new ones.
            var raised = topic with { Generation = logs.Generation + 1 };
            state = state with { Topics = state.Topics.SetItem(logs.Name, raised) };
            return topic.Restored is null && hasLogs
                ? state.WithRestore(raised, new TopicRestore(at, topic.Logs, From: null, Commits: []))
                : state;
        }

        if (state.NextGeneration(logs.Name) > logs.Generation)
        {
            return state;
        }

        var lsn = UnusedLsn(state, state.LastLsn);
        var order = state.Deleted.TryGetValue(logs.Name, out var known) ? state.DeletedOrder.Remove(known.Lsn) : state.DeletedOrder;
        return state with
        {
            Deleted = state.Deleted.SetItem(logs.Name, new DeletedTopic(logs.Generation, lsn)),
            DeletedOrder = order.Add(lsn, logs.Name),
        };
    }

    private bool IsAfterStart(TopicLogs logs) => start.Topics.TryGetValue(logs.Name, out var topic)
        ? logs.Generation > topic.Generation || (logs == topic.Logs && topic.Partitions.IsEmpty)
        : logs.Generation >= start.NextGeneration(logs.Name);

    // A topic that has the name or the logs of a later one was deleted before that.
    private MetadataState WithoutPredecessors(MetadataState state, PlacedTopic next, DateTimeOffset at)
    {
        foreach (var topic in state.Topics.Values.Where(t => t.Name == next.Name || t.Logs == next.Logs))
        {
            state = Delete(state, topic, next.Id - 1, at);
        }

        return state;
    }

    private MetadataState Delete(MetadataState state, TopicState topic, long atMostLsn, DateTimeOffset at)
    {
        var delete = new SoftDeleteTopic(topic.Name, cluster.ClusterId);
        var next = state.ApplyAt(UnusedLsn(state, atMostLsn), at, delete) with { LastLsn = state.LastLsn };
        if (next.Restorable.Find(topic.TopicId) is { } kept)
        {
            Note(new LostTopic(LostTopicKind.Deleted, kept.KafkaName(), kept.Logs, kept.Partitions));
        }

        return next;
    }

    private MetadataState Adopt(MetadataState state, PlacedTopic topic, DateTimeOffset at)
    {
        var shown = topic.KafkaName ?? topic.Name;
        if (state.Restorable.All.LastOrDefault(t => t.Logs == topic.Logs) is { } kept)
        {
            Note(new LostTopic(LostTopicKind.Restored, shown, topic.Logs, topic.Partitions));
            return state.ApplyAt(topic.Id, at, new RestoreTopic(kept.Name, kept.TopicId, kept.Name == topic.Name ? null : shown));
        }

        var config = TopicCodec.ForName(CleanupHold.Config, shown);
        Note(new LostTopic(LostTopicKind.Created, shown, topic.Logs, topic.Partitions));
        state = state.ApplyAt(topic.Id, at, new CreateTopic(topic.Name, topic.Partitions, topic.ReplicationFactor, config));
        return WithLogs(state, state.Topics[topic.Name], topic.Logs, at);
    }

    private MetadataState WithDeleted(MetadataState state, TopicLogs logs, int partitions, DateTimeOffset at)
    {
        var lsn = UnusedLsn(state, state.LastLsn);
        var origin = new TopicOrigin(cluster.ClusterId, lsn, at);
        var (factor, epoch) = (MetadataLimits.DefaultReplicationFactor, state.Mirror?.BaseEpoch ?? 0);
        var kept = new RestorableTopic(logs.Name, lsn, origin, logs, partitions, factor, epoch, CleanupHold.Config)
        {
            DeletedLsn = lsn,
            DeletedAt = at,
        };
        Note(new LostTopic(LostTopicKind.Deleted, logs.Name, logs, partitions));
        return state with { Restorable = state.Restorable.Add(kept) };
    }

    private void Note(LostTopic topic)
    {
        _found.RemoveAll(earlier => earlier.Logs == topic.Logs);
        _found.Add(topic);
    }

    /// <summary>A topic as the cluster state has it. That may lack the Kafka name of one whose stored name is a hash.</summary>
    private sealed record PlacedTopic(long Id, string? KafkaName, TopicLogs Logs, int Partitions, int ReplicationFactor)
    {
        public string Name => KafkaName is null ? Logs.Name : KafkaNames.TopicOf(KafkaName);
    }
}
