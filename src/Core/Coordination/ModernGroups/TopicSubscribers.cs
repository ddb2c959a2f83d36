namespace Baton.Core.Coordination.ModernGroups;

/// <summary>Who subscribes to each topic. Members with equal subscriptions are listed together, so it is small in the usual case.</summary>
internal sealed class TopicSubscribers
{
    private readonly Dictionary<Guid, (CatalogTopic Topic, List<int[]> Subscribers)> _byTopic = [];

    public TopicSubscribers(IReadOnlyList<AssignorMember> members)
    {
        foreach (var same in Enumerable.Range(0, members.Count).GroupBy(i => members[i].Topics))
        {
            int[] indexes = [.. same];
            foreach (var topic in same.Key.Topics)
            {
                _byTopic.TryAdd(topic.Id, (topic, []));
                _byTopic[topic.Id].Subscribers.Add(indexes);
            }
        }
    }

    /// <summary>The topics that have a subscriber, by name.</summary>
    public IEnumerable<CatalogTopic> Topics => _byTopic.Values.Select(t => t.Topic).OrderBy(t => t.Name, StringComparer.Ordinal);

    /// <summary>The indexes of a topic's subscribers, with one array for each distinct subscription.</summary>
    public List<int[]> Of(Guid topicId) => _byTopic[topicId].Subscribers;
}
