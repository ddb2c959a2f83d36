using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Runtime;
using Baton.Kafka.Records;

namespace Baton.Cluster.Tests.Life;

/// <summary>Producers whose batches arrive again much later, out of order, or with other records.</summary>
internal sealed class Retries(TestCluster cluster, Ledger ledger, Topics topics)
{
    private const int BatchesInFlight = 5;

    /// <summary>A gateway checks the order of the clients that it knows, and leaves this one to the partition.</summary>
    private static readonly ProducerKind Unnamed = new("", IsTransactional: false, Compression.None, Records: 1);

    private readonly List<Written> _written = [];
    private bool _isVaried;

    /// <summary>From now on, each audit adds an idempotent and a transactional producer of each library, with any codec and size.</summary>
    public void Vary() => _isVaried = true;

    /// <summary>
    /// Sends the batches of the last audit again, as if their responses had been lost. Whatever has happened since, they are repeats.
    /// Then it writes those for the next audit.
    /// </summary>
    public async Task AuditAsync(Region primary)
    {
        // A producer outlives its deleted records, except at a secondary that has to copy the topic again.
        string[] names = cluster.Regions.Count == 1 ? [Topics.Orders, Topics.Queue] : [Topics.Orders];
        List<(ProducerKind Kind, string Topic)> next = [.. names.Select(topic => (Unnamed, topic))];
        if (_isVaried)
        {
            var groups = ProducerKind.All.GroupBy(ClientOf, StringComparer.Ordinal);
            next.AddRange(groups.Select(kinds => (cluster.Random.GetItems(kinds.ToArray(), 1)[0], names[^1])));
        }

        var before = _written.ToList();
        _written.Clear();
        await Task.WhenAll(next.GroupBy(producer => ClientOf(producer.Kind), StringComparer.Ordinal).Select(async group =>
        {
            var options = new ClientOptions { PinnedTo = primary, Software = group.First().Kind.Software };
            var client = new KafkaClient(cluster, group.Key, options);
            await Task.WhenAll(before.Where(w => ClientOf(w.Producer.Kind) == group.Key).Select(w => RepeatAsync(client, w)));
            await Task.WhenAll(group.Select(producer => WriteAsync(client, producer.Kind, producer.Topic)));
            client.Process.Kill();
        }));
    }

    // The gateway's check of Java and librdkafka relies on their having one producer at a time on a connection.
    private static string ClientOf(ProducerKind kind) => $"retrier.{kind.Software}{(kind.IsTransactional ? ".transactional" : "")}";

    private async Task RepeatAsync(KafkaClient client, Written written)
    {
        foreach (var (number, batch) in written.Batches.Index())
        {
            var again = await written.Producer.SendAsync(client, number, batch);
            if (again != batch[0].Offset)
            {
                throw new ViolationException(Promise.OnceInOrder, $"{written.Producer} wrote {batch[0]}, and its retry got [{again}]");
            }
        }

        if (_isVaried)
        {
            await ExpectRejectedAsync(client, written, 0, "has the sequence of an old one");
        }
    }

    private async Task WriteAsync(KafkaClient client, ProducerKind kind, string topic)
    {
        var written = new Written(await SequencedProducer.InitAsync(client, kind, topic), []);
        if (!kind.IsTransactional)
        {
            await ExpectRejectedAsync(client, written, 1, "has overtaken its producer's first");
        }

        for (var number = 0; number < BatchesInFlight; number++)
        {
            written.Batches.Add(await AppendAsync(client, written.Producer, number));
        }

        await ExpectRejectedAsync(client, written, BatchesInFlight + 1, "has overtaken another");
        await ExpectRejectedAsync(client, written, BatchesInFlight - 1, "has the sequence of another");
        if (kind.IsTransactional)
        {
            // The audit waits for open transactions.
            await RepeatAsync(client, written);
            await written.Producer.CommitAsync(client);
        }
        else
        {
            _written.Add(written);
        }
    }

    private async Task<Message[]> AppendAsync(KafkaClient client, SequencedProducer producer, int number)
    {
        var batch = Enumerable.Range(0, producer.Kind.Records).Select(_ => Next(producer)).ToList();
        var reports = batch.ConvertAll(sent => ledger.Expect(sent, topics));
        var offset = await producer.SendAsync(client, number, batch.Select(sent => sent.Message))
            ?? throw new ViolationException(Promise.OnceInOrder, $"batch {number} of {producer} is in order, and got a sequence error");
        foreach (var (place, report) in reports.Index())
        {
            report(new Delivery(offset + place, ledger.Acknowledging));
        }

        return [.. batch.Select((sent, place) => sent.Message with { Offset = offset + place })];
    }

    // If a batch with that number was written, only the last record differs from it.
    private async Task ExpectRejectedAsync(KafkaClient client, Written written, int number, string reason)
    {
        var other = Next(written.Producer).Message;
        ledger.Hide(other, reason);
        var same = written.Batches.ElementAtOrDefault(number) ?? [];
        if (await written.Producer.SendAsync(client, number, same.SkipLast(1).Append(other)) is { } offset)
        {
            throw new ViolationException(Promise.OnceInOrder, $"a batch that {reason} was acknowledged at {offset} to {written.Producer}");
        }
    }

    private Sent Next(SequencedProducer producer) => ledger.Send($"retrier.{producer.Id.Id}", isIdempotent: true, producer.Topic, 0);

    private sealed record Written(SequencedProducer Producer, List<Message[]> Batches);
}
