using Baton.Core.Metadata;

namespace Baton.Core.Tests.Mirror.Model;

/// <summary>Two consumers for each partition: one keeps its own position, and one goes by its group's committed offset.</summary>
internal sealed class ModelReaders(MirrorWorld world)
{
    private const string Group = "billing";

    private readonly Dictionary<(PartitionId, bool InGroup), Consumer> _consumers = [];

    /// <summary>Reads at any cluster, secondaries and old primaries included. Beyond the end it waits.</summary>
    public void Consume(Place place, int maxRecords)
    {
        var consumer = ConsumerOf(place, inGroup: false);
        consumer.Position = Read(consumer, place, consumer.Position, maxRecords);
    }

    /// <summary>Joins at a cluster that coordinates groups, reads from the committed offset, and commits.</summary>
    public void ConsumeInGroup(Place place, int maxRecords)
    {
        var (cluster, topic) = (place.Cluster, place.Topic);
        if (cluster.Leader.CheckWrite() is not null || cluster.Metadata.Topics.GetValueOrDefault(topic.Name)?.TopicId != topic.TopicId
            || cluster.Metadata.Topics[topic.Name].OriginIn(cluster.Id) != place.Id.Origin)
        {
            return;
        }

        world.Command(cluster, new CreateConsumerGroup(Group));
        var committed = cluster.Metadata.Groups[Group].OffsetOf(topic.Name, place.Partition)?.Offset ?? 0;
        var position = Read(ConsumerOf(place, inGroup: true), place, committed, maxRecords);
        if (position != committed && world.Command(cluster, new CommitOffset(Group, topic.Name, place.Partition, position)))
        {
            world.Note("commit offset", $"{position} at {place.Log}");
        }
    }

    public void DeleteGroup(ModelCluster cluster) => world.Command(cluster, new DeleteConsumerGroup(Group));

    private Consumer ConsumerOf(Place place, bool inGroup) =>
        _consumers.GetValueOrDefault((place.Id, inGroup)) ?? (_consumers[(place.Id, inGroup)] = new Consumer());

    private long Read(Consumer consumer, Place place, long position, int maxRecords)
    {
        var messages = place.Log.Readable.Where(e => e.IsMessage).ToList();

        // A message of an epoch below one that the consumer has read is not new: it comes from the other side of a split brain.
        var skipped = messages.Find(e => e.FirstLsn < position && !consumer.Seen.Contains(e.Bytes)
            && world.Rules.EpochOf(place.Id, e) >= consumer.Epoch && !world.Rules.IsDeleted(place.Id, e.Lsn));
        world.Rules.Check(Rule.NoMessageSkipped, skipped is null, () => $"position {position} at {place.Log} skips {skipped!.AppendId}");
        foreach (var entry in messages.Where(e => e.Lsn >= position).Take(maxRecords).ToList())
        {
            consumer.Seen.Add(entry.Bytes);
            (position, consumer.Epoch) = (entry.Lsn + 1, Math.Max(consumer.Epoch, world.Rules.EpochOf(place.Id, entry)));
        }

        return position;
    }

    private sealed class Consumer
    {
        public long Position { get; set; }

        /// <summary>The highest epoch of a message that it has read.</summary>
        public long Epoch { get; set; }

        public HashSet<string> Seen { get; } = [];
    }
}
