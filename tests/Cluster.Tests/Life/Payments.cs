using Baton.Cluster.Tests.Clients;
using Baton.Cluster.Tests.Clusters;
using Baton.Cluster.Tests.Runtime;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Life;

/// <summary>
/// A transactional application. Each transaction spans three partitions, and stays open for a while. In turn they
/// commit, abort, and are fenced by a replacement beside which their producer goes on as a zombie.
/// </summary>
internal sealed class Payments(TestCluster cluster, Ledger ledger, Topics topics, Pace pace)
{
    private const int BriefTimeoutMs = 3_000;

    private static readonly TopicPartitions[] Partitions = [new(Topics.Payments, [0, 1]), new(Topics.Balances, [0])];

    /// <summary>Those that were asked to commit, whatever the response was.</summary>
    private readonly List<(List<Message> Messages, TimeSpan At)> _asked = [];
    private int _transactions, _turns;

    /// <summary>The client's name is the transactional id.</summary>
    public async Task RunAsync(KafkaClient client)
    {
        while (client.Process.IsAlive)
        {
            try
            {
                for (var producer = await TransactionalProducer.InitAsync(client, client.Name); !producer.NeedsNewEpoch;)
                {
                    var (began, turn) = (cluster.Now, _turns++ % 6);
                    var messages = await BeginAsync(producer);
                    await pace.WaitAsync(client);
                    if (turn is 1 or 4)
                    {
                        await producer.EndAsync(commits: false);
                        continue;
                    }

                    (producer, messages) = turn == 2 ? await ReplaceAsync(client, producer) : (producer, messages);
                    await CommitAsync(producer, messages);
                    pace.Finished(client.Name, began);
                }
            }
            catch (KafkaException e)
            {
                await client.BackOffAsync(e, failures: 2);
            }
        }
    }

    /// <summary>Another producer dies in its transaction, which has to time out.</summary>
    public async Task AbandonAsync(LifeEvent next)
    {
        var client = new KafkaClient(cluster, $"abandoned{next.Number}", new ClientOptions());
        while (!await SucceedsAsync(client, BeginAnewAsync()))
        {
            await client.Process.SleepAsync(TimeSpan.FromSeconds(1));
        }

        client.Process.Kill();

        async Task BeginAnewAsync() => await BeginAsync(await TransactionalProducer.InitAsync(client, client.Name, BriefTimeoutMs));
    }

    /// <summary>Each transaction is there whole or not at all. No promotion excuses a part.</summary>
    public void Audit(IEnumerable<Polled> logs, TimeSpan mark)
    {
        var present = logs.Where(log => log.Partition.Topic == Topics.Payments).SelectMany(log => log.Messages).ToHashSet();
        foreach (var (messages, _) in _asked.Where(transaction => transaction.At < mark))
        {
            var parts = messages.Where(message => ledger[message].Topic == Topics.Payments).ToLookup(present.Contains);
            if (parts.Count > 1)
            {
                throw new ViolationException(Promise.WholeTransactions, $"{parts[true].First()} is there without {parts[false].First()}");
            }
        }
    }

    private async Task<bool> SucceedsAsync(KafkaClient client, Task request)
    {
        try
        {
            await request;
            return true;
        }
        catch (KafkaException e)
        {
            cluster.Log.Write(client.Name, $"was rejected: {e.Message}");
            return false;
        }
    }

    private async Task<List<Message>> BeginAsync(TransactionalProducer producer)
    {
        await producer.AddPartitionsAsync(Partitions);
        return await WriteAsync(producer);
    }

    private async Task<List<Message>> WriteAsync(TransactionalProducer producer)
    {
        var name = $"payment{_transactions++}";
        var batches = Partitions.SelectMany(topic => topic.Partitions, (topic, index) => SendAsync(topic.Name, index));
        return [.. (await Task.WhenAll(batches.Append(SendAsync(Topics.Payments, 0)))).SelectMany(batch => batch)];

        async Task<IEnumerable<Message>> SendAsync(string topic, int index)
        {
            var batch = Array.ConvertAll(ledger.SendBatch(name, isIdempotent: true, topic, index), sent => sent.Message);
            Array.ForEach(batch, message => ledger.Hide(message, "is of a transaction that is open, aborted or fenced"));
            var delivery = await producer.SendAsync(topic, index, batch);
            return batch.Select((message, place) => message with { Offset = delivery.Offset + place });
        }
    }

    private async Task CommitAsync(TransactionalProducer producer, List<Message> messages)
    {
        messages.ForEach(ledger.Reveal);
        _asked.Add((messages, cluster.Now));
        await producer.EndAsync(commits: true);
        messages.ForEach(message => ledger.Commit(topics.PartitionOf(ledger[message].Topic, ledger[message].Index), message));
    }

    // The zombie goes on while its replacement has a transaction open, which it could join or end.
    private async Task<(TransactionalProducer, List<Message>)> ReplaceAsync(KafkaClient client, TransactionalProducer zombie)
    {
        var replacement = await TransactionalProducer.InitAsync(client, client.Name);
        await replacement.AddPartitionsAsync(Partitions);
        await ExpectFencedAsync("write", () => WriteAsync(zombie));
        var messages = await WriteAsync(replacement);
        await ExpectFencedAsync("add partitions", () => zombie.AddPartitionsAsync(Partitions));
        await ExpectFencedAsync("commit", () => zombie.EndAsync(commits: true));
        return (replacement, messages);

        // In a split brain, one of the primaries does not know of the replacement.
        async Task ExpectFencedAsync(string what, Func<Task> request)
        {
            if (!ledger.HasLoss && await SucceedsAsync(client, request()))
            {
                throw new ViolationException(Promise.ZombiesAreFenced, $"a producer could {what} after its replacement had started");
            }
        }
    }
}
