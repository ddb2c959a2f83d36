using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Harness.Clients;

/// <summary>One epoch of a transactional id. Each request is retried until it succeeds, or throws a <see cref="KafkaException"/>.</summary>
internal sealed class TransactionalProducer(KafkaClient client, string name, Producer producer, ProducerId id)
{
    private readonly int _lostResponses = client.LostResponses;

    /// <summary>
    /// Requests do not name their transaction, so one that was given up could join or end the next, as in Kafka. A new epoch fences it.
    /// </summary>
    public bool NeedsNewEpoch => client.LostResponses > _lostResponses;

    public static async Task<TransactionalProducer> InitAsync(KafkaClient client, string name, int timeoutMs = 30_000)
    {
        var (producer, id) = await Producer.InitAsync(client, name, timeoutMs);
        return new TransactionalProducer(client, name, producer, id);
    }

    public Task AddPartitionsAsync(params TopicPartitions[] topics) => client.InsistAsync(async () => KafkaException.FirstOf(
        (await CallAsync<AddPartitionsToTxnResponse>(new AddPartitionsToTxnRequest(name, id.Id, id.Epoch, topics))).Topics));

    public Task<Delivery> SendAsync(string topic, int partition, params IReadOnlyList<Message> messages) =>
        producer.SendAsync(topic, partition, messages);

    public async Task SendOffsetsAsync(GroupMetadata member, string topic, params TxnOffsetCommitPartition[] offsets)
    {
        var add = new AddOffsetsToTxnRequest(name, id.Id, id.Epoch, member.Group);
        await client.InsistAsync(async () => (await CallAsync<AddOffsetsToTxnResponse>(add)).Error);
        var commit = new TxnOffsetCommitRequest(
            name, member.Group, id.Id, id.Epoch, member.Generation, member.MemberId, member.InstanceId, [new(topic, offsets)]);
        await client.InsistAsync(async () => KafkaException.FirstOf(
            (await client.CallCoordinatorAsync<TxnOffsetCommitResponse>(KafkaClient.GroupKey, member.Group, commit)).Topics));
    }

    public Task EndAsync(bool commits) =>
        client.InsistAsync(async () => (await CallAsync<EndTxnResponse>(new EndTxnRequest(name, id.Id, id.Epoch, commits))).Error);

    private Task<TResponse> CallAsync<TResponse>(object request) =>
        client.CallCoordinatorAsync<TResponse>(KafkaClient.TransactionKey, name, request);
}
