using Baton.Core.Access;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Fetch;

/// <summary>What a client has asked for and was told in one fetch session. <see cref="ClientSessions"/> locks it.</summary>
internal sealed class ClientSession(int id, Principal user, bool isById, long createdAt)
{
    private readonly Dictionary<(string Name, Guid TopicId, int Index), LinkedListNode<Entry>> _entries = [];
    private readonly LinkedList<Entry> _order = [];

    public int Id => id;

    public Principal User => user;

    public bool IsById => isById;

    public long CreatedAt => createdAt;

    public long UsedAt { get; private set; }

    /// <summary>That of the next request.</summary>
    public int Epoch { get; private set; }

    public int Count => _order.Count;

    public void Update(FetchRequest request, bool isIncremental, long now)
    {
        (Epoch, UsedAt) = (Epoch == int.MaxValue ? 1 : Epoch + 1, now);
        foreach (var (topic, asked) in request.Topics.SelectMany(t => t.Partitions, (t, p) => (t, p)))
        {
            var key = (topic.Name, topic.TopicId, asked.Index);
            var node = _entries.GetValueOrDefault(key) ?? (_entries[key] = _order.AddLast(new Entry(topic.Name, topic.TopicId, asked)));
            node.Value = node.Value with { Asked = asked };
        }

        foreach (var key in request.Forgotten.SelectMany(t => t.Partitions, (t, index) => (t.Name, t.TopicId, index)))
        {
            if (isIncremental && _entries.Remove(key, out var node))
            {
                _order.Remove(node);
            }
        }

        _entries.TrimExcess(2 * Count);
    }

    /// <summary>All partitions, in the order in which they get a response's room. A topic may occur more than once.</summary>
    public List<FetchTopic> Topics()
    {
        var (topics, run) = (new List<FetchTopic>(), new List<FetchPartition>());
        foreach (var entry in _order)
        {
            if (topics is not [.., var last] || last.Name != entry.Name || last.TopicId != entry.TopicId)
            {
                topics.Add(new FetchTopic(entry.Name, entry.TopicId, run = []));
            }

            run.Add(entry.Asked);
        }

        return topics;
    }

    /// <summary>An incremental response has only the partitions with any news. Those with records move last.</summary>
    public FetchedTopic[] Respond(IReadOnlyList<FetchedTopic> topics, bool isIncremental)
    {
        var changed = topics.Select(t => t with { Partitions = [.. t.Partitions.Where(p => Tell(t, p))] });
        return [.. changed.Where(t => t.Partitions.Count > 0)];

        bool Tell(FetchedTopic topic, FetchedPartition partition)
        {
            var node = _entries[(topic.Name, topic.TopicId, partition.Index)];
            var (told, offsets) = (node.Value.Told, (partition.HighWatermark, partition.LastStableOffset, partition.LogStartOffset));
            node.Value.Told = partition.Error == KafkaError.None ? offsets : null;
            if (isIncremental && !partition.Records.IsEmpty)
            {
                _order.Remove(node);
                _order.AddLast(node);
            }

            return !isIncremental || !partition.Records.IsEmpty || partition.Error != KafkaError.None || told != offsets
                || partition.PreferredReadReplica >= 0;
        }
    }

    private sealed record Entry(string Name, Guid TopicId, FetchPartition Asked)
    {
        public (long, long, long)? Told { get; set; }
    }
}
