using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Harness.Clients;

/// <summary>A partition of one topic. A topic that is created again has the same name and another id.</summary>
internal readonly record struct Partition(Guid TopicId, string Topic, int Index)
{
    public static IEnumerable<Partition> Of(TopicMetadata topic) =>
        topic.Partitions.Select(partition => new Partition(topic.TopicId, topic.Name!, partition.Index));

    public override string ToString() => $"{Topic}-{Index} ({TopicId.ToString("N")[^6..]})";
}

/// <summary>What one fetch has returned for a partition.</summary>
internal sealed record Polled(Partition Partition, Region From, List<Message> Messages, long LogStart, long StableEnd)
{
    /// <summary>The consumer's position before and after.</summary>
    public (long From, long To) Range { get; init; }

    public long HighWatermark { get; init; }
}

/// <summary>A consumer that assigns its own partitions, and by default resets to the earliest offset.</summary>
internal sealed class Consumer(KafkaClient client)
{
    public const long Latest = -1;

    private const sbyte ReadUncommitted = 0, ReadCommitted = 1;
    private const int MaxBytes = 1024 * 1024;
    private const long Earliest = -2;

    private int? _readReplica;

    public Dictionary<Partition, long> Positions { get; } = [];

    public bool ReadsUncommitted { get; init; }

    public bool ResetsToLatest { get; init; }

    public int MaxPartitionBytes { get; init; } = MaxBytes;

    /// <summary>All committed messages of a partition.</summary>
    /// <param name="client">The reader.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="endOf">Gets the first response, and returns an offset to wait for.</param>
    public static Task<Polled> ReadAllAsync(KafkaClient client, Partition partition, Func<Polled, long>? endOf = null) =>
        new Consumer(client).ReadToEndAsync(partition, endOf);

    /// <summary>As <see cref="ReadAllAsync"/>, from this consumer's position and at its isolation level.</summary>
    public async Task<Polled> ReadToEndAsync(Partition partition, Func<Polled, long>? endOf = null)
    {
        var all = await client.RetryAsync(async () => (await PollAsync([partition], TimeSpan.Zero))[0]);
        while (all.HighWatermark < 0)
        {
            // Only a cluster that is sure to be the primary gives the end.
            var next = await client.RetryAsync(async () => (await PollAsync([partition], TimeSpan.FromSeconds(1)))[0]);
            all = next with { Messages = [.. all.Messages, .. next.Messages], Range = (all.Range.From, next.Range.To) };
        }

        for (var end = Math.Max(all.StableEnd, endOf?.Invoke(all) ?? 0); all.Range.To < end;)
        {
            var more = await client.RetryAsync(async () => (await PollAsync([partition], TimeSpan.FromSeconds(1)))[0]);
            all.Messages.AddRange(more.Messages);
            all = all with { LogStart = more.LogStart, Range = (all.Range.From, more.Range.To) };
        }

        return all;
    }

    /// <summary>One fetch, at the first partition's leader or read replica. A consumer sees one broker for each cluster.</summary>
    /// <exception cref="KafkaException">No partition could be read.</exception>
    public async Task<List<Polled>> PollAsync(IReadOnlyList<Partition> partitions, TimeSpan wait)
    {
        // Any failure ends the use of a read replica.
        (var replica, _readReplica) = (_readReplica, null);
        var leader = await (replica is { } id ? client.BrokerAsync(id) : client.LeaderAsync(partitions[0].Topic, partitions[0].Index));
        var positions = partitions.ToDictionary(p => p, Positions.GetValueOrDefault);
        FetchTopic[] topics =
        [
            .. partitions.GroupBy(p => p.TopicId).Select(topic => new FetchTopic(
                "", topic.Key, [.. topic.Select(p => new FetchPartition(p.Index, -1, positions[p], -1, -1, MaxPartitionBytes))])),
        ];
        var isolation = ReadsUncommitted ? ReadUncommitted : ReadCommitted;
        var request = new FetchRequest(-1, (int)wait.TotalMilliseconds, 1, MaxBytes, isolation, 0, -1, topics, [], client.Options.Rack);
        var response = await leader.CallAsync<FetchResponse>(request, client.RequestTimeout);
        var (polled, error) = (new List<Polled>(), response.Error);
        foreach (var (topic, fetched) in response.Topics.SelectMany(t => t.Partitions.Select(p => (t, p))))
        {
            var partition = partitions.First(p => p.TopicId == topic.TopicId && p.Index == fetched.Index);
            if (fetched is { Error: KafkaError.None, HighWatermark: < 0, PreferredReadReplica: >= 0 })
            {
                // A secondary refers it back to the primary.
                error = KafkaError.NotLeaderOrFollower;
                continue;
            }

            if (fetched.Error == KafkaError.None)
            {
                var position = positions[partition];
                var messages = Batches.ReadCommitted(fetched, ref position);
                Positions[partition] = position;
                var region = client.Cluster.RegionOf(leader);
                polled.Add(new Polled(partition, region, messages, fetched.LogStartOffset, fetched.LastStableOffset)
                {
                    Range = (positions[partition], position),
                    HighWatermark = fetched.HighWatermark,
                });
                continue;
            }

            error = fetched.Error;
            client.ForgetMetadata();
            if (client.IsPinned && error == KafkaError.NotLeaderOrFollower && positions[partition] < fetched.LogStartOffset)
            {
                // A secondary leaves a reset to the primary, which this consumer never asks.
                Positions[partition] = fetched.LogStartOffset;
            }
            else if (error == KafkaError.OffsetOutOfRange)
            {
                Positions[partition] = await OffsetAtAsync(leader, partition, ResetsToLatest ? Latest : Earliest);
                error = KafkaError.NotLeaderOrFollower;
            }
        }

        if (error == KafkaError.None)
        {
            _readReplica = response.Topics[0].Partitions[0].PreferredReadReplica is >= 0 and var preferred ? preferred : replica;
        }

        return polled.Count > 0 ? polled : throw new KafkaException(error, $"Fetch at {leader.Host}");
    }

    public async Task<long> OffsetAtAsync(KafkaConnection leader, Partition partition, long timestamp)
    {
        var request = new ListOffsetsRequest(-1, ReadCommitted, [new(partition.Topic, [new(partition.Index, -1, timestamp)])]);
        var listed = (await leader.CallAsync<ListOffsetsResponse>(request, client.RequestTimeout)).Topics[0].Partitions[0];
        KafkaException.ThrowIf(listed.Error);
        return listed.Offset;
    }
}
