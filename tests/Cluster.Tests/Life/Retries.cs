using Baton.Cluster.Tests.Clients;
using Baton.Cluster.Tests.Clusters;
using Baton.Cluster.Tests.Runtime;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Life;

/// <summary>Idempotent producers whose batches arrive again much later, or out of order.</summary>
internal sealed class Retries(TestCluster cluster, Ledger ledger, Topics topics)
{
    private const int BatchesInFlight = 5;

    private List<(ProducerId Id, Sent Sent, long Offset)> _written = [];

    /// <summary>
    /// Sends the batches of the last audit again, as if their responses had been lost. Whatever has happened since, they are repeats.
    /// Then it writes those for the next audit.
    /// </summary>
    public async Task AuditAsync(Region primary)
    {
        // A gateway checks the order of the clients that it knows, and leaves this one to the partition.
        var client = new KafkaClient(cluster, "retrier", new ClientOptions { PinnedTo = primary, Software = "" });
        var before = _written;
        _written = [];
        await Task.WhenAll(before.GroupBy(written => written.Id).Select(RepeatAsync));

        // A producer outlives its deleted records, except at a secondary that has to copy the topic again.
        string[] names = cluster.Regions.Count == 1 ? [Topics.Orders, Topics.Queue] : [Topics.Orders];
        await Task.WhenAll(names.Select(topic => WriteAsync(client, topic)));
        client.Process.Kill();

        async Task RepeatAsync(IEnumerable<(ProducerId, Sent, long)> batches)
        {
            foreach (var (sequence, (id, sent, offset)) in batches.Index())
            {
                if (await SendAsync(client, id, sequence, sent) is var again && again != offset)
                {
                    throw new ViolationException(Promise.OnceInOrder, $"{sent.Message.Value} got offset {offset}, and its retry [{again}]");
                }
            }
        }
    }

    /// <summary>Returns its offset; null for a sequence error.</summary>
    private static Task<long?> SendAsync(KafkaClient client, ProducerId id, int sequence, Sent sent) => client.RetryAsync(async () =>
    {
        var batch = Batches.Write([sent.Message], client.Process.GetUtcNow(), id, sequence, isTransactional: false);
        var request = new ProduceRequest(null, Acks: -1, 30_000, [new(sent.Topic, [new(sent.Index, batch)])]);
        var leader = await client.LeaderAsync(sent.Topic, sent.Index);
        var result = (await leader.CallAsync<ProduceResponse>(request, client.RequestTimeout)).Topics[0].Partitions[0];
        return result.Error switch
        {
            KafkaError.None => result.BaseOffset,
            KafkaError.OutOfOrderSequenceNumber => (long?)null,
            _ => throw new KafkaException(result.Error, result.ErrorMessage),
        };
    });

    private async Task WriteAsync(KafkaClient client, string topic)
    {
        var (_, id) = await Producer.InitAsync(client);
        await ExpectRejectedAsync(1, "has overtaken its producer's first");
        for (var sequence = 0; sequence < BatchesInFlight; sequence++)
        {
            var sent = Next();
            var report = ledger.Expect(sent, topics);
            var offset = await SendAsync(client, id, sequence, sent)
                ?? throw new ViolationException(Promise.OnceInOrder, $"{sent.Message.Value} is in order, and got a sequence error");
            report(new Delivery(offset, ledger.Acknowledging));
            _written.Add((id, sent, offset));
        }

        await ExpectRejectedAsync(BatchesInFlight + 1, "has overtaken another");
        await ExpectRejectedAsync(BatchesInFlight - 1, "has the sequence of another");

        Sent Next() => ledger.Send($"retrier.{id.Id}", isIdempotent: true, topic, 0);

        async Task ExpectRejectedAsync(int sequence, string reason)
        {
            var sent = Next();
            ledger.Hide(sent.Message, reason);
            if (await SendAsync(client, id, sequence, sent) is { } offset)
            {
                throw new ViolationException(Promise.OnceInOrder, $"a batch that {reason} was acknowledged at offset {offset} of {topic}");
            }
        }
    }
}
