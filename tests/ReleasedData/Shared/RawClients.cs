using System.Buffers.Binary;
using System.Text;
using Baton.Core.Log.Wal;
using Baton.DevHost.Clusters;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;

namespace Baton.ReleasedData;

/// <summary>An idempotent producer whose state outlives its process. Each of its batches is one message to <c>orders-0</c>.</summary>
/// <param name="Id">Its producer id.</param>
/// <param name="Sequence">The sequence of its last batch.</param>
/// <param name="Value">The message of that batch.</param>
/// <param name="Offset">The offset at which that batch was acknowledged.</param>
public sealed record RawProducer(long Id, int Sequence = -1, string Value = "", long Offset = -1)
{
    /// <summary>Gets an id from the cluster.</summary>
    public static async Task<RawProducer> InitAsync(LocalCluster cluster) =>
        new((await RawCall.SendAsync<InitProducerIdResponse>(cluster, new InitProducerIdRequest(null, 0), r => r.Error)).ProducerId);

    /// <summary>Sends its next batch.</summary>
    public Task<RawProducer> SendNextAsync(LocalCluster cluster, string value) =>
        (this with { Sequence = Sequence + 1, Value = value }).SendAgainAsync(cluster);

    /// <summary>Sends its last batch, and returns the producer with the offset of the response.</summary>
    public async Task<RawProducer> SendAgainAsync(LocalCluster cluster) =>
        this with { Offset = await RawBatch.SendAsync(cluster, PairWithWitness.Orders.Topic, RawBatch.Of(Id, Sequence, Value)) };
}

/// <summary>A member of <see cref="PairWithWitness.Group"/> whose state outlives its process.</summary>
/// <param name="Id">Its member id.</param>
/// <param name="Epoch">Its member epoch.</param>
/// <param name="Owned">Its partitions.</param>
public sealed record RawMember(string Id, int Epoch, IReadOnlyList<TopicIdPartitions> Owned)
{
    /// <summary>Sends a full heartbeat, and returns the member as the response leaves it.</summary>
    public async Task<RawMember> HeartbeatAsync(LocalCluster cluster)
    {
        string[] topics = [PairWithWitness.Orders.Topic];
        var request = new ConsumerGroupHeartbeatRequest(
            PairWithWitness.Group, Id, Epoch, RebalanceTimeoutMs: 60_000, SubscribedTopicNames: topics, TopicPartitions: Owned);
        var response = await RawCall.SendAsync<ConsumerGroupHeartbeatResponse>(cluster, request, r => r.Error);
        return new(Id, response.MemberEpoch, response.Assignment?.TopicPartitions ?? Owned);
    }

    /// <summary>Commits an offset of <c>orders-0</c>.</summary>
    public Task CommitAsync(LocalCluster cluster, long offset) => RawCall.SendAsync<OffsetCommitResponse>(
        cluster,
        new OffsetCommitRequest(PairWithWitness.Group, Epoch, Id, null, -1, [new(PairWithWitness.Orders.Topic, [new(0, offset)])]),
        r => r.Topics[0].Partitions[0].Error);

    /// <summary>Leaves the group.</summary>
    public Task LeaveAsync(LocalCluster cluster) => RawCall.SendAsync<ConsumerGroupHeartbeatResponse>(
        cluster, new ConsumerGroupHeartbeatRequest(PairWithWitness.Group, Id, MemberEpoch: -1), r => r.Error);
}

/// <summary>A batch of an idempotent producer in its first epoch.</summary>
internal static class RawBatch
{
    private const int CrcAt = 17;
    private const int AttributesAt = 21;
    private const int ProducerIdAt = 43;
    private const int EpochAt = 51;
    private const int SequenceAt = 53;

    public static byte[] Of(long producerId, int sequence, params string[] values)
    {
        var nowMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        var records = values.Select((value, index) => new Kafka.Records.KafkaRecord(index, nowMs, null, Encoding.UTF8.GetBytes(value), []));
        var batch = RecordBatch.Of([.. records]);
        BinaryPrimitives.WriteInt64BigEndian(batch.AsSpan(ProducerIdAt), producerId);
        BinaryPrimitives.WriteInt16BigEndian(batch.AsSpan(EpochAt), 0);
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(SequenceAt), sequence);
        BinaryPrimitives.WriteUInt32BigEndian(batch.AsSpan(CrcAt), Crc32C.Compute(batch.AsSpan(AttributesAt)));
        return batch;
    }

    /// <summary>Sends it to partition 0, and returns the offset of the response.</summary>
    public static async Task<long> SendAsync(LocalCluster cluster, string topic, byte[] batch)
    {
        var request = new ProduceRequest(null, Acks: -1, TimeoutMs: 30_000, [new(topic, [new(0, batch)])]);
        var response = await RawCall.SendAsync<ProduceResponse>(cluster, request, r => r.Topics[0].Partitions[0].Error);
        return response.Topics[0].Partitions[0].BaseOffset;
    }
}

/// <summary>One Kafka request, which is retried as clients do. Any other error throws.</summary>
internal static class RawCall
{
    public static async Task<TResponse> SendAsync<TResponse>(LocalCluster cluster, object request, Func<TResponse, KafkaError> errorOf)
        where TResponse : class
    {
        TResponse? response = null;
        await ClusterClient.UntilAsync(
            $"cluster {cluster.ClusterId} serves {request.GetType().Name}",
            async () =>
            {
                using var client = await RawClient.ConnectAsync(cluster.Kafka.Port);
                response = (TResponse?)await client.CallAsync(request);
                return response is null ? "It closed the connection." : IsRetriable(errorOf(response)) ? $"{errorOf(response)}" : null;
            },
            KafkaPair.Timeout,
            CancellationToken.None);
        return errorOf(response!) == KafkaError.None
            ? response!
            : throw new InvalidOperationException($"Cluster {cluster.ClusterId} responded with {errorOf(response!)} to {request}.");
    }

    private static bool IsRetriable(KafkaError error) => error
        is KafkaError.LeaderNotAvailable or KafkaError.NotLeaderOrFollower or KafkaError.RequestTimedOut
        or KafkaError.CoordinatorLoadInProgress or KafkaError.CoordinatorNotAvailable or KafkaError.NotCoordinator;
}
