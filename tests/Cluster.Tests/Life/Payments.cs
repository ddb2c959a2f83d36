using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Runtime;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Life;

/// <summary>
/// A transactional application. Each transaction spans three partitions, and stays open for a while. In turn they
/// commit, abort, and are fenced by a replacement beside which their producer goes on as a zombie.
/// </summary>
internal sealed class Payments(TestCluster cluster, Ledger ledger, Topics topics, Pace pace)
{
    private const string Uncommitted = "is of a transaction that is open, aborted or fenced";
    private const int BriefTimeoutMs = 5_000, LongTimeoutMs = 45_000;

    private static readonly TopicPartitions[] Partitions = [new(Topics.Payments, [0, 1]), new(Topics.Balances, [0])];
    private static readonly string[] Written = [Topics.Payments, Topics.Balances];

    /// <summary>When each commit was acknowledged, by the transaction's first message.</summary>
    private readonly Dictionary<Message, TimeSpan> _committedAt = [];

    /// <summary>Those that were asked to commit, whatever the response was.</summary>
    private readonly List<(List<Message> Messages, TimeSpan At)> _asked = [];

    /// <summary>The transactions that have sent an offset, each to a group of its own.</summary>
    private readonly List<(string Group, Message First)> _withOffset = [];
    private int _transactions, _turns, _jobs;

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

    /// <summary>Another producer runs one transaction with an offset. Returns whether no error has cut it short.</summary>
    /// <param name="openFor">How long it stays open.</param>
    /// <param name="commits">Null if the producer dies, so that the transaction has to time out.</param>
    public async Task<bool> RunOnceAsync(TimeSpan openFor, bool? commits)
    {
        var client = new KafkaClient(cluster, $"transfer{_jobs++}", new ClientOptions { PointedAt = () => ledger.Acknowledging });
        var succeeded = await SucceedsAsync(client, TransactAsync(client.Process.SleepAsync(openFor)));
        client.Process.Kill();
        return succeeded;

        async Task TransactAsync(Task open)
        {
            var producer = await TransactionalProducer.InitAsync(client, client.Name, commits is null ? BriefTimeoutMs : LongTimeoutMs);
            var messages = await BeginAsync(producer);
            _withOffset.Add((client.Name, messages[0]));
            await producer.SendOffsetsAsync(new GroupMetadata(client.Name), Topics.Orders, new TxnOffsetCommitPartition(0, 1));
            await open;
            await (commits switch
            {
                true => CommitAsync(producer, messages),
                false => producer.EndAsync(commits: false),
                null => Task.CompletedTask,
            });
        }
    }

    /// <summary>Another producer writes to all partitions, later adds one record to a topic, and commits. Times count from now.</summary>
    public async Task CommitInPartsAsync(string topic, TimeSpan addAfter, TimeSpan commitAfter)
    {
        var client = new KafkaClient(cluster, $"transfer{_jobs++}", new ClientOptions { PointedAt = () => ledger.Acknowledging });
        await SucceedsAsync(client, TransactAsync(client.Process.SleepAsync(addAfter), client.Process.SleepAsync(commitAfter)));
        client.Process.Kill();

        async Task TransactAsync(Task add, Task commit)
        {
            var producer = await TransactionalProducer.InitAsync(client, client.Name, LongTimeoutMs);
            var messages = await BeginAsync(producer);
            await add;
            var last = ledger.SendWithOwnKey(client.Name, topic, 0);
            ledger.Hide(last, Uncommitted);
            messages.Add(last with { Offset = (await producer.SendAsync(topic, 0, last)).Offset });
            await commit;
            await CommitAsync(producer, messages);
        }
    }

    /// <summary>Returns whether the abort has succeeded. The messages stay hidden in the ledger, so no reader may get them.</summary>
    public async Task<bool> AbortAsOperatorAsync()
    {
        var client = new KafkaClient(cluster, $"transfer{_jobs++}", new ClientOptions { PointedAt = () => ledger.Acknowledging });
        var isAborted = false;
        await SucceedsAsync(client, TransactAsync());
        client.Process.Kill();
        return isAborted;

        async Task TransactAsync()
        {
            var producer = await TransactionalProducer.InitAsync(client, client.Name, LongTimeoutMs);
            await BeginAsync(producer);
            var run = await cluster.Operator.RunAsync($"transactions abort {client.Name} --yes -c {ledger.Acknowledging}");
            isAborted = run.ExitCode == 0;

            // A promotion with loss may undo the abort.
            var commits = isAborted && !ledger.HasLoss;
            await producer.EndAsync(commits);
            if (commits)
            {
                throw new ViolationException(Promise.ZombiesAreFenced, $"{client.Name} could commit after the operator's abort");
            }
        }
    }

    /// <summary>Each transaction is there whole, with its offset, or not at all. Only a promotion that keeps all excuses a part.</summary>
    public async Task AuditAsync(KafkaClient client, IEnumerable<Polled> logs, TimeSpan mark)
    {
        ForgetTorn();
        var present = logs.Where(log => log.Partition.Topic == Topics.Payments).SelectMany(log => log.Messages).ToHashSet();
        foreach (var (group, first) in _withOffset)
        {
            var offset = (await new GroupMember(client, group, Topics.Orders).FetchCommitsAsync([0]))[0].Offset;

            // A promotion that loses the commit returns the group to the start.
            offset = offset == 0 && ledger.HadLoss ? -1 : offset;
            if (offset != (present.Contains(first) ? 1 : -1))
            {
                throw new ViolationException(
                    Promise.WholeTransactions, $"{group} has offset {offset} {(offset < 0 ? "with" : "without")} its output {first}");
            }
        }

        AuditWhole(present, mark);
    }

    /// <summary>Of the transactions that were asked to commit before the mark, these payments have each whole or not at all.</summary>
    public void AuditWhole(HashSet<Message> present, TimeSpan mark)
    {
        ForgetTorn();
        foreach (var (messages, _) in _asked.Where(transaction => transaction.At < mark))
        {
            var parts = messages.Where(message => ledger[message].Topic == Topics.Payments).ToLookup(present.Contains);
            if (parts.Count > 1)
            {
                throw new ViolationException(Promise.WholeTransactions, $"{parts[true].First()} is there without {parts[false].First()}");
            }
        }
    }

    // An acknowledged commit that wrote to a safe topic is whole even then.
    private void ForgetTorn()
    {
        var torn = _asked.Where(asked => ledger.HasTears && ledger.MayBeLost(asked.At)).Select(asked => asked.Messages[0])
            .Where(first => !_committedAt.TryGetValue(first, out var at) || ledger.MayBeLost(at, Written))
            .ToHashSet();
        _asked.RemoveAll(asked => torn.Contains(asked.Messages[0]));
        _withOffset.RemoveAll(sent => torn.Contains(sent.First));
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
            Array.ForEach(batch, message => ledger.Hide(message, Uncommitted));
            var delivery = await producer.SendAsync(topic, index, batch);
            return batch.Select((message, place) => message with { Offset = delivery.Offset + place });
        }
    }

    private async Task CommitAsync(TransactionalProducer producer, List<Message> messages)
    {
        messages.ForEach(ledger.Reveal);
        _asked.Add((messages, cluster.Now));
        await producer.EndAsync(commits: true);
        _committedAt[messages[0]] = cluster.Now;
        messages.ForEach(message => ledger.Commit(topics.PartitionOf(ledger[message].Topic, ledger[message].Index), message, Written));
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
