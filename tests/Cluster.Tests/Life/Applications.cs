using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Runtime;
using Baton.Kafka;

namespace Baton.Cluster.Tests.Life;

/// <summary>The applications that run through a whole life. Whatever they are told goes into the ledger.</summary>
internal sealed class Applications(TestCluster cluster, Ledger ledger, Topics topics, Pace pace)
{
    private const int MaxBacklog = 8, MaxMembers = 3, BurstProducers = 6, BurstBatches = 15, StreamMessages = 100;
    private const string FrameworkName = "framework";

    private static readonly TimeSpan StreamInterval = TimeSpan.FromMilliseconds(100);
    private static readonly ClientOptions Java = new();
    private static readonly ClientOptions Librdkafka =
        new() { Software = "librdkafka", Compresses = true, RequestTimeout = TimeSpan.FromSeconds(60) };

    private readonly List<KafkaClient> _steady = [];
    private readonly List<Copier> _members = [];
    private int _started, _replays;
    private bool _usesConsumerProtocol;

    public Commits Commits { get; } = new(cluster, ledger);

    /// <summary>The consumer that restarts at any connection error.</summary>
    public FrameworkConsumer Framework => field ??= new(cluster, FrameworkName, FrameworkName, Topics.Orders)
    {
        IdleAsync = pace.WaitAsync,
        OnRead = ledger.Read,
        OnCommit = message => NoteProgress(FrameworkName, ledger[message]),
    };

    public Payments Payments { get; } = new(cluster, ledger, topics, pace);

    /// <summary>The input of each transaction of the copier whose commit was acknowledged.</summary>
    public List<(Polled Input, TimeSpan At)> Copied { get; } = [];

    public void Start()
    {
        var clock = cluster.Clock;
        clock.Watch(ProduceAsync(Steady("plain", Java with { Acks = 1 }), isIdempotent: false));
        clock.Watch(ProduceAsync(Steady("java", Java), isIdempotent: true));
        clock.Watch(ProduceAsync(Steady("librdkafka", Librdkafka), isIdempotent: true));
        clock.Watch(ConsumeAsync(Steady("consumer", Java)));
        clock.Watch(ConsumeAsync(Steady("uncommitted", Librdkafka), readsUncommitted: true));
        foreach (var client in new[] { Steady("billing", Java), Steady("shipping", Java with { UsesConsumerProtocol = true }) })
        {
            clock.Watch(new GroupConsumer(client, ledger, Commits, pace, polled => NoteProgress(client.Name, polled)).RunAsync());
        }

        clock.Watch(Payments.RunAsync(Steady("payer", Java with { Compresses = true, ClientId = Quotas.Payer })));
        clock.Watch(HttpClients.ProduceAsync(Steady("http", Java), ledger, topics, pace));
        clock.Watch(RunBatchJobsAsync());
        var unnamed = new UnnamedProducers(cluster, ledger, topics, pace.WaitAsync, NoteProgress);
        clock.Watch(unnamed.RunKafkajsAsync(Steady("kafkajs", UnnamedProducers.Options)));
        clock.Watch(unnamed.RunSensorAsync(Steady("sensor", UnnamedProducers.Options with { RequestTimeout = Java.RequestTimeout })));
        pace.Track(FrameworkName);
        clock.Watch(Framework.RunAsync());
        pace.Track("copier");
        AddMember();

        // Clients that do not notice a promotion: only they try a cluster that is no longer the primary.
        foreach (var region in cluster.Regions.Count > 1 ? cluster.Regions : [])
        {
            var pinned = Java with { PinnedTo = region, RequestTimeout = TimeSpan.FromSeconds(10) };
            clock.Watch(ProduceAsync(new KafkaClient(cluster, $"writer.{region}", pinned), isIdempotent: false));
            clock.Watch(ConsumeAsync(new KafkaClient(cluster, $"reader.{region}", pinned)));
        }

        if (cluster.Regions.Count > 1)
        {
            clock.Watch(ConsumeAsync(Steady("racked", Java with { Rack = cluster.B.Id })));
        }

        new BarrierReaders(cluster, ledger, topics, pace).Start();
    }

    /// <summary>A job commits once to a group of its own, so that no later commit hides a loss.</summary>
    public async Task CommitOnceAsync(TimeSpan delay)
    {
        var client = new KafkaClient(cluster, $"report{_started++}", Java with { PointedAt = () => ledger.Acknowledging });
        await Task.WhenAll(Commits.FetchAsync(client, client.Name), client.Process.SleepAsync(delay));
        await Commits.CommitAsync(client, new GroupMetadata(client.Name), (0, _started), (1, 0));
        client.Process.Kill();
    }

    /// <summary>A producer connects, and sends one batch of orders when <paramref name="go"/> has completed.</summary>
    public async Task SendOnceAsync(Task go, bool isIdempotent, TimeSpan requestTimeout)
    {
        var options = Java with { PointedAt = () => ledger.Acknowledging, RequestTimeout = requestTimeout };
        var client = new KafkaClient(cluster, $"job{_started++}", options);
        var producer = isIdempotent ? (await Producer.InitAsync(client)).Producer : new Producer(client, id: null);
        await client.RetryAsync(() => client.LeaderAsync(Topics.Orders, 0));
        await go;
        await SendAsync(client, producer, ledger.SendBatch(client.Name, isIdempotent, Topics.Orders, client.Random.Next(2)));
        client.Process.Kill();
    }

    public async Task LoadInBulkAsync()
    {
        var client = new KafkaClient(cluster, $"job{_started++}", Java with { PointedAt = () => ledger.Acknowledging });
        var (producer, _) = await Producer.InitAsync(client);
        var messages = Enumerable.Range(0, 10).Select(n => ledger.Send(client.Name, isIdempotent: true, Topics.Orders, n % 2, 600_000));
        await Task.WhenAll(messages.Select(sent => SendAsync(client, producer, [sent])));
        client.Process.Kill();
    }

    /// <summary>Sends ten messages a second, for ten seconds. Returns whether any was acknowledged.</summary>
    public async Task<bool> StreamToExpiringTopicAsync()
    {
        var client = new KafkaClient(cluster, $"job{_started++}", Java with { PointedAt = () => ledger.Acknowledging });
        var producer = new Producer(client, id: null) { MaxInFlight = 5 };
        var sends = new List<Task>();
        while (sends.Count < StreamMessages)
        {
            sends.Add(SendAsync(client, producer, [ledger.Send(client.Name, isIdempotent: false, Topics.Expiring, 0)]));
            cluster.Clock.Watch(sends[^1]);
            await cluster.AdvanceAsync(StreamInterval);
        }

        // It does not wait for the rest, because the topic may be deleted.
        client.Process.Kill();
        return sends.Exists(send => send.IsCompleted);
    }

    /// <summary>Plain producers pipeline batches to three partitions for about so long.</summary>
    public Task BurstAsync(TimeSpan duration) => Task.WhenAll(Enumerable.Range(0, BurstProducers).Select(async number =>
    {
        (string Topic, int Index)[] partitions = [(Topics.Orders, 0), (Topics.Orders, 1), (Topics.Queue, 0)];
        var options = (number % 2 == 0 ? Java : Librdkafka) with { PointedAt = () => ledger.Acknowledging };
        var client = new KafkaClient(cluster, $"burst{_started++}", options);
        var producer = new Producer(client, id: null) { MaxInFlight = 5 };
        var sends = new List<Task>();
        foreach (var (topic, index) in client.Random.GetItems(partitions, BurstBatches))
        {
            sends.Add(SendAsync(client, producer, ledger.SendBatch(client.Name, isIdempotent: false, topic, index)));
            await client.Process.SleepAsync(2 * client.Random.NextDouble() * duration / BurstBatches);
        }

        await Task.WhenAll(sends);
        client.Process.Kill();
    }));

    public bool AddMember()
    {
        if (_members.Count == MaxMembers)
        {
            return false;
        }

        StartMember($"copier{_started++}");
        return true;
    }

    public bool StopMember(int choice)
    {
        if (_members.Count == 1)
        {
            return false;
        }

        TakeMember(choice).Stop();
        return true;
    }

    /// <summary>Its replacement has the same transactional id, or a new one, so that its transaction has to time out.</summary>
    public void KillMember(int choice)
    {
        var client = TakeMember(choice).Client;
        client.Process.Kill();
        StartMember(choice % 2 == 0 ? client.Name : $"copier{_started++}");
    }

    /// <summary>One step of a rolling restart: a member is replaced by one of the other group protocol, which later ones use too.</summary>
    public void SwitchGroupProtocol(int choice)
    {
        _usesConsumerProtocol = !_usesConsumerProtocol;
        TakeMember(choice).Stop();
        StartMember($"copier{_started++}");
    }

    public void PauseClient(int choice, TimeSpan duration) =>
        (choice == 0 ? _members[0].Client : _steady[choice % _steady.Count]).Process.Pause(duration);

    public void Replay() => _replays++;

    private KafkaClient Steady(string name, ClientOptions options)
    {
        pace.Track(name);
        _steady.Add(new KafkaClient(cluster, name, options));
        return _steady[^1];
    }

    private Copier TakeMember(int choice)
    {
        var member = _members[choice % _members.Count];
        _members.Remove(member);
        return member;
    }

    private void StartMember(string name)
    {
        var client = new KafkaClient(cluster, name, Java with { UsesConsumerProtocol = _usesConsumerProtocol, ClientId = Quotas.Copier });
        _members.Add(new Copier(client, Topics.Orders, Topics.Copy) { OnCommit = NoteCopied });
        cluster.Clock.Watch(_members[^1].RunAsync());
    }

    private void NoteCopied(IReadOnlyList<Polled> input)
    {
        Copied.AddRange(input.Select(polled => (polled, cluster.Now)));
        NoteProgress("copier", input);
    }

    private void NoteProgress(string application, IEnumerable<Polled> polled)
    {
        foreach (var message in polled.Where(p => p.Partition.Topic == Topics.Orders).SelectMany(p => p.Messages))
        {
            NoteProgress(application, ledger[message]);
        }
    }

    private void NoteProgress(string application, Sent sent)
    {
        if (sent.Topic == Topics.Orders)
        {
            pace.Finished(application, sent.At);
        }
    }

    private async Task ProduceAsync(KafkaClient client, bool isIdempotent)
    {
        while (client.Process.IsAlive)
        {
            // After an error that the ledger excuses, the application replaces its producer.
            var producer = isIdempotent ? (await Producer.InitAsync(client)).Producer : new Producer(client, id: null);
            var name = $"{client.Name}.{_started++}";
            while (!producer.HasFailed)
            {
                await pace.WaitAsync(client);
                var needsOrders = client.IsPinned || pace.IsAwaited(client.Name);
                var (topic, index) = needsOrders ? (Topics.Orders, 0) : topics.PickPartition(client.Random);
                if (producer.Backlog(topic, index) < MaxBacklog && !producer.HasFailed)
                {
                    cluster.Clock.Watch(SendAsync(client, producer, ledger.SendBatch(name, isIdempotent, topic, index)));
                }
            }
        }
    }

    // Short-lived idempotent producers, half of them on a bad link.
    private async Task RunBatchJobsAsync()
    {
        var random = cluster.Streams.Of("batch jobs");
        while (cluster.Test.IsAlive)
        {
            await cluster.AdvanceAsync(TimeSpan.FromMilliseconds(random.Next(12_000)));
            var client = new KafkaClient(cluster, $"job{_started++}", random.Next(2) == 0 ? Java : Librdkafka);
            cluster.Clock.Watch(RunBatchJobAsync(client));
            cluster.Clock.Schedule(TimeSpan.FromSeconds(90), client.Process.Kill);
        }
    }

    private async Task RunBatchJobAsync(KafkaClient client)
    {
        var (producer, _) = await Producer.InitAsync(client);
        var (topic, index) = topics.PickPartition(client.Random);
        if (client.Random.Next(2) == 0)
        {
            cluster.Network.Congested.Add(client.Process);
        }

        var sends = new List<Task>();
        while (sends.Count < 3 && !producer.HasFailed)
        {
            sends.Add(SendAsync(client, producer, ledger.SendBatch(client.Name, isIdempotent: true, topic, index)));
            await client.Process.SleepAsync(TimeSpan.FromMilliseconds(client.Random.Next(4_000)));
        }

        await Task.WhenAll(sends);
        client.Process.Kill();
    }

    private async Task SendAsync(KafkaClient client, Producer producer, Sent[] batch)
    {
        var sent = batch[0];
        try
        {
            await ledger.ProduceAsync(producer, batch, topics);
            NoteProgress(client.Name, sent);
        }
        catch (KafkaException e) when (e.Error != KafkaError.OutOfOrderSequenceNumber || !ledger.HasLoss)
        {
            throw new ViolationException(Promise.OnceInOrder, $"{sent.Message.Value} has failed for good: {e.Message}");
        }
        catch (KafkaException e)
        {
            cluster.Log.Write(client.Name, $"a loss has cost the producer: {e.Message}");
        }
    }

    private async Task ConsumeAsync(KafkaClient client, bool readsUncommitted = false)
    {
        // A replay takes several fetches, which begin and end inside transactions.
        var consumer = new Consumer(client) { ReadsUncommitted = readsUncommitted, MaxPartitionBytes = 4_096 };
        for (var replays = 0; client.Process.IsAlive;)
        {
            if (replays < _replays)
            {
                replays = _replays;
                consumer.Positions.Clear();
            }

            try
            {
                var all = (await client.MetadataAsync()).Topics.Where(Topics.IsInLedger)
                    .OrderBy(t => t.Name != Topics.Orders).SelectMany(Partition.Of).ToList();
                KafkaException.ThrowIf(all.Count == 0 ? KafkaError.UnknownTopicOrPartition : KafkaError.None);
                var before = consumer.Positions.GetValueOrDefault(all[0]);
                var polled = await consumer.PollAsync(all, TimeSpan.FromMilliseconds(500));

                // In a pair, a replaced primary may take its successor's offsets for out of range.
                if (consumer.Positions.GetValueOrDefault(all[0]) < before && cluster.Regions.Count == 1)
                {
                    throw new ViolationException(Promise.OnceInOrder, $"{client.Name} was reset from offset {before} of {all[0]}");
                }

                polled.ForEach(readsUncommitted ? ledger.ReadUncommitted : ledger.Read);
                NoteProgress(client.Name, polled);
                await (polled.Exists(p => p.Messages.Count > 0 && p.Range.To < p.StableEnd) ? Task.CompletedTask : pace.WaitAsync(client));
                if (client.Random.Next(20) == 0)
                {
                    client.ForgetMetadata();
                }
            }
            catch (IOException e)
            {
                await client.BackOffAsync(e, failures: 1);
            }
        }
    }
}
