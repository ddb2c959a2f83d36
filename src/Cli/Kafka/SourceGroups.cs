using Baton.Core.Pairs.Roles;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cli.Kafka;

/// <summary>A group of the source. One that does not exist is <c>Dead</c>.</summary>
internal sealed record SourceGroup(string Id, string State, int Members)
{
    public const string Dead = "Dead";

    /// <summary>Its members may still commit offsets.</summary>
    public bool IsActive => Members > 0 || State is not ("Empty" or Dead or "");
}

/// <summary>Asks coordinators about groups. Each method is one attempt.</summary>
internal sealed class SourceGroups(BrokerPool pool, SourceRouter router)
{
    public async Task<IReadOnlyList<ListedGroup>> ListAsync(CancellationToken ct)
    {
        var brokers = (await router.MetadataAsync([], ct)).Brokers;
        var lists = await Task.WhenAll(brokers.Select(broker => ListAsync(new KafkaAddress(broker.Host, broker.Port), ct)));
        return [.. lists.SelectMany(list => list).DistinctBy(g => g.GroupId, StringComparer.Ordinal)];
    }

    // Each request knows one type of group, and calls the others missing or dead.
    public async Task<SourceGroup> DescribeAsync(string group, CancellationToken ct)
    {
        var coordinator = await router.CoordinatorAsync(group, ct);
        if ((await DescribeConsumerAsync(coordinator, group, ct) ?? await DescribeClassicAsync(coordinator, group, ct)) is { } described)
        {
            return described;
        }

        // Streams groups and share groups.
        var listed = (await ListAsync(coordinator, ct)).FirstOrDefault(g => g.GroupId == group);
        return new SourceGroup(group, listed?.State ?? SourceGroup.Dead, Members: 0);
    }

    public async Task<IReadOnlyDictionary<SourcePartition, FetchedOffset>> OffsetsAsync(
        string group, IReadOnlyCollection<SourcePartition> partitions, CancellationToken ct)
    {
        var topics = partitions.GroupBy(p => p.Topic, StringComparer.Ordinal)
            .Select(topic => new TopicPartitions(topic.Key, [.. topic.Select(p => p.Index)]))
            .ToList();
        var request = new OffsetFetchRequest(group, topics, [], RequireStable: true);
        var response = await pool.CallAsync<OffsetFetchResponse>(await router.CoordinatorAsync(group, ct), request, ct);
        if (response.Error != KafkaError.GroupIdNotFound)
        {
            SourceException.ThrowIf(response.Error, $"give the offsets of the group {group}");
        }

        var offsets = new Dictionary<SourcePartition, FetchedOffset>();
        foreach (var topic in response.Topics)
        {
            foreach (var fetched in topic.Partitions.Where(p => p.Error != KafkaError.UnknownTopicOrPartition))
            {
                var partition = new SourcePartition(topic.Name, fetched.Index);
                SourceException.ThrowIf(fetched.Error, $"give the offset of the group {group} in {partition}");
                if (fetched.Offset >= 0)
                {
                    offsets[partition] = fetched;
                }
            }
        }

        return offsets;
    }

    private async Task<IReadOnlyList<ListedGroup>> ListAsync(KafkaAddress broker, CancellationToken ct)
    {
        var response = await pool.CallAsync<ListGroupsResponse>(broker, new ListGroupsRequest([]), ct);
        SourceException.ThrowIf(response.Error, $"list the groups of {SourceException.Name(broker)}");
        return response.Groups;
    }

    private async Task<SourceGroup?> DescribeConsumerAsync(KafkaAddress coordinator, string group, CancellationToken ct)
    {
        try
        {
            var response = await pool.CallAsync<ConsumerGroupDescribeResponse>(coordinator, new ConsumerGroupDescribeRequest([group]), ct);
            if (response.Groups is not [{ Error: not KafkaError.GroupIdNotFound } described])
            {
                return null;
            }

            SourceException.ThrowIf(described.Error, $"describe the group {group}");
            return new SourceGroup(group, described.State, described.Members.Count);
        }
        catch (SourceException e) when (e.Error is KafkaError.UnsupportedVersion or KafkaError.TopicAuthorizationFailed)
        {
            // The broker has no KIP-848, or the members also read topics that this user may not see. The list still has the state.
            return null;
        }
    }

    private async Task<SourceGroup?> DescribeClassicAsync(KafkaAddress coordinator, string group, CancellationToken ct)
    {
        var response = await pool.CallAsync<DescribeGroupsResponse>(coordinator, new DescribeGroupsRequest([group]), ct);
        if (response.Groups is not [{ Error: not KafkaError.GroupIdNotFound } described])
        {
            return null;
        }

        SourceException.ThrowIf(described.Error, $"describe the group {group}");
        return described.State == SourceGroup.Dead ? null : new SourceGroup(group, described.State, described.Members.Count);
    }
}
