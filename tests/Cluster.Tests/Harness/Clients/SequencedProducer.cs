using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Harness.Clients;

/// <summary>A producer of one partition whose sequences the test chooses. It may move from one client to another.</summary>
internal sealed record SequencedProducer(ProducerKind Kind, ProducerId Id, string Topic, string? TransactionalId)
{
    private const int TransactionTimeoutMs = 600_000;

    /// <summary>It writes to partition 0. A transactional one has the client's name, and has begun a transaction.</summary>
    public static async Task<SequencedProducer> InitAsync(KafkaClient client, ProducerKind kind, string topic)
    {
        var name = kind.IsTransactional ? client.Name : null;
        var (_, id) = await Producer.InitAsync(client, name, TransactionTimeoutMs);
        var producer = new SequencedProducer(kind, id, topic, name);
        if (kind.IsTransactional)
        {
            await producer.TransactionAt(client).AddPartitionsAsync(new TopicPartitions(topic, [0]));
        }

        return producer;
    }

    public Task CommitAsync(KafkaClient client) => TransactionAt(client).EndAsync(commits: true);

    /// <summary>Sends messages with the sequence of its <paramref name="number"/>th batch, counted from 0.</summary>
    /// <returns>Their first offset; null for a sequence error.</returns>
    public Task<long?> SendAsync(KafkaClient client, int number, IEnumerable<Message> messages) => client.RetryAsync(async () =>
    {
        var batch = Batches.Write(messages, client.Process.GetUtcNow(), Id, number * Kind.Records, Kind.IsTransactional);
        var request = new ProduceRequest(TransactionalId, Acks: -1, 30_000, [new(Topic, [new(0, Batches.Compress(batch, Kind.Codec))])]);
        var leader = await client.LeaderAsync(Topic, 0);
        var result = (await leader.CallAsync<ProduceResponse>(request, client.RequestTimeout)).Topics[0].Partitions[0];
        return result.Error switch
        {
            KafkaError.None => result.BaseOffset,
            KafkaError.OutOfOrderSequenceNumber => (long?)null,
            _ => throw new KafkaException(result.Error, result.ErrorMessage),
        };
    });

    private TransactionalProducer TransactionAt(KafkaClient client) =>
        new(client, TransactionalId!, new Producer(client, Id, TransactionalId), Id);
}
