using System.Buffers.Binary;
using System.Collections.Concurrent;
using Baton.Core.Pairs.Roles;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cli.Kafka;

/// <summary>Fetches committed batches from all leaders at once, without fetch sessions.</summary>
internal sealed class SourceFetcher(BrokerPool pool, SourceRouter router)
{
    private const sbyte ReadCommitted = 1;
    private const int MaxBytesPerLeader = 32 * 1024 * 1024;

    /// <summary>Room for a batch of Kafka's default maximum size.</summary>
    private const int MinPartitionBytes = 1024 * 1024 + 1024;

    /// <summary>In every record format, a batch begins with its offset and the length of the rest.</summary>
    private const int LengthAt = sizeof(long), PrefixBytes = LengthAt + sizeof(int);

    /// <summary>
    /// When each partition last got records. A broker fills its response in the request's order, and exceeds a limit only for the first
    /// batch, so the partition that has waited longest goes first.
    /// </summary>
    private readonly ConcurrentDictionary<SourcePartition, long> _turns = new();

    private long _lastTurn;

    /// <summary>One attempt. It fails for a leader's transient failure only if the other leaders have nothing new.</summary>
    public async Task<IReadOnlyList<SourceRecords>> FetchAsync(
        IReadOnlyCollection<FetchPosition> positions, int maxBytes, TimeSpan maxWait, CancellationToken ct)
    {
        var routes = await router.RoutesAsync(positions.Select(position => position.Partition), ct);
        var gone = new List<SourceRecords>();
        var readable = new List<(KafkaAddress? Leader, FetchPosition Position)>();
        foreach (var position in positions.OrderBy(position => _turns.GetValueOrDefault(position.Partition)))
        {
            if (!routes.TryGetValue(position.Partition, out var route))
            {
                gone.Add(SourceRecords.Failed(position.Partition, KafkaError.UnknownTopicOrPartition));
            }
            else if (position.TopicId != Guid.Empty && route.TopicId != Guid.Empty && position.TopicId != route.TopicId)
            {
                gone.Add(SourceRecords.Failed(position.Partition, KafkaError.UnknownTopicId));
            }
            else
            {
                readable.Add((route.Leader, position with { TopicId = route.TopicId }));
            }
        }

        var leaders = readable.GroupBy(pair => pair.Leader, pair => pair.Position).ToList();
        var share = Math.Clamp(maxBytes / Math.Max(leaders.Count, 1), 1, MaxBytesPerLeader);

        // An idle leader must not hold up those that have records, so nobody waits unless all are idle.
        var mayWait = leaders.Count == 1 && gone.Count == 0;
        var results = await FetchAllAsync(mayWait ? maxWait : TimeSpan.Zero);
        return mayWait || maxWait <= TimeSpan.Zero || results.Exists(IsNews) ? results : await FetchAllAsync(maxWait);

        async Task<List<SourceRecords>> FetchAllAsync(TimeSpan wait)
        {
            var outcomes = await Task.WhenAll(leaders.Select(leader => FetchFromAsync(leader.Key, [.. leader], share, wait, ct)));
            List<SourceRecords> all = [.. gone, .. outcomes.SelectMany(outcome => outcome.Results)];
            if (outcomes.Select(outcome => outcome.Failure).FirstOrDefault(failure => failure is not null) is { } failure)
            {
                router.Forget();
                return all.Exists(IsNews) ? all : throw failure;
            }

            return all;
        }
    }

    /// <summary>Leaves out the part of a batch with which a broker may fill up a response.</summary>
    internal static ReadOnlyMemory<byte> WholeBatches(ReadOnlyMemory<byte> records)
    {
        var end = 0;
        while (records.Length - end >= PrefixBytes)
        {
            var length = BinaryPrimitives.ReadInt32BigEndian(records.Span[(end + LengthAt)..]);
            if (length <= 0)
            {
                // Damage, for the caller's check to report. Cut off, it would be fetched again without end.
                return records;
            }

            if (length > records.Length - end - PrefixBytes)
            {
                break;
            }

            end += PrefixBytes + length;
        }

        return records[..end];
    }

    private static bool IsNews(SourceRecords result) =>
        !result.Records.IsEmpty || result.Error != KafkaError.None || result.TruncatedAt is not null;

    // A topic appears more than once if its partitions are not neighbours, as in the requests of Kafka's own consumer.
    private static FetchRequest RequestFor(List<FetchPosition> positions, int maxBytes, TimeSpan wait)
    {
        var partitionBytes = Math.Min(Math.Max(maxBytes / positions.Count, MinPartitionBytes), maxBytes);
        var topics = new List<FetchTopic>();
        var run = new List<FetchPartition>();
        foreach (var ((topic, index), offset, topicId, lastEpoch) in positions)
        {
            if (topics.Count == 0 || topics[^1].Name != topic)
            {
                run = [];
                topics.Add(new FetchTopic(topic, topicId, run));
            }

            run.Add(new FetchPartition(index, LeaderEpoch: -1, offset, lastEpoch, LogStartOffset: -1, partitionBytes));
        }

        var waitMs = (int)wait.TotalMilliseconds;
        return new FetchRequest(
            ReplicaId: -1, waitMs, MinBytes: 1, maxBytes, ReadCommitted, SessionId: 0, SessionEpoch: -1, topics, [], "");
    }

    private async Task<(List<SourceRecords> Results, SourceException? Failure)> FetchFromAsync(
        KafkaAddress? leader, List<FetchPosition> positions, int maxBytes, TimeSpan wait, CancellationToken ct)
    {
        if (leader is null)
        {
            return ([], SourceException.Of(KafkaError.LeaderNotAvailable, $"read {positions[0].Partition}"));
        }

        try
        {
            var request = RequestFor(positions, maxBytes, wait);
            var response = await pool.CallAsync<SourceFetchResponse>(leader, request, ct);
            SourceException.ThrowIf(response.Error, $"read {positions[0].Partition}", "Read");
            return ResultsOf(request, response);
        }
        catch (SourceException e) when (e.IsTransient)
        {
            return ([], e);
        }
    }

    private (List<SourceRecords> Results, SourceException? Failure) ResultsOf(FetchRequest request, SourceFetchResponse response)
    {
        var names = request.Topics.DistinctBy(topic => topic.TopicId).ToDictionary(topic => topic.TopicId, topic => topic.Name);
        var results = new List<SourceRecords>();
        SourceException? failure = null;
        foreach (var topic in response.Topics)
        {
            var name = topic.TopicId == Guid.Empty ? topic.Name : names.GetValueOrDefault(topic.TopicId, "");
            foreach (var fetched in topic.Partitions)
            {
                var partition = new SourcePartition(name, fetched.Index);
                if (fetched.Error == KafkaError.None)
                {
                    results.Add(Served(partition, fetched));
                }
                else if (fetched.Error == KafkaError.TopicAuthorizationFailed)
                {
                    throw SourceException.Of(fetched.Error, $"read {partition}", "Read");
                }
                else if (SourceException.IsRetriable(fetched.Error))
                {
                    failure ??= SourceException.Of(fetched.Error, $"read {partition}");
                }
                else
                {
                    results.Add(SourceRecords.Failed(partition, fetched.Error));
                }
            }
        }

        return (results, failure);
    }

    private SourceRecords Served(SourcePartition partition, SourceFetchedPartition fetched)
    {
        var records = WholeBatches(fetched.Records.GetValueOrDefault());
        if (!records.IsEmpty)
        {
            _turns[partition] = Interlocked.Increment(ref _lastTurn);
        }

        return new SourceRecords(
            partition,
            KafkaError.None,
            records,
            fetched.AbortedTransactions ?? [],
            fetched.HighWatermark,
            fetched.LastStableOffset < 0 ? fetched.HighWatermark : fetched.LastStableOffset,
            fetched.LogStartOffset,
            fetched.DivergingEpoch is { EndOffset: >= 0 } diverging ? diverging.EndOffset : null);
    }
}
