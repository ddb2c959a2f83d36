using Baton.Cluster.Tests.Clients;
using Baton.Cluster.Tests.Clusters;
using Baton.Cluster.Tests.Runtime;
using Baton.Kafka;

namespace Baton.Cluster.Tests.Life;

/// <summary>The applications that run through a whole life. Whatever they are told goes into the ledger.</summary>
internal sealed class Applications(TestCluster cluster, Ledger ledger, Topics topics)
{
    private const int MaxBacklog = 8, MaxMembers = 3;

    private static readonly ClientOptions Java = new();
    private static readonly ClientOptions Librdkafka = new() { Software = "librdkafka", RequestTimeout = TimeSpan.FromSeconds(60) };

    private readonly List<KafkaClient> _steady = [];
    private readonly List<Consumer> _consumers = [];
    private readonly List<Copier> _members = [];

    /// <summary>For each application that must keep up: when the newest order that it has finished was sent.</summary>
    private readonly Dictionary<string, TimeSpan> _progress = new(StringComparer.Ordinal);
    private TaskCompletionSource _nextRush = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TimeSpan _rushUntil;
    private int _started;
    private bool _usesConsumerProtocol;

    public void Start()
    {
        var clock = cluster.Clock;
        clock.Watch(ProduceAsync(Steady("plain", Java), isIdempotent: false));
        clock.Watch(ProduceAsync(Steady("java", Java), isIdempotent: true));
        clock.Watch(ProduceAsync(Steady("librdkafka", Librdkafka), isIdempotent: true));
        clock.Watch(ConsumeAsync(Steady("consumer", Java)));
        clock.Watch(RunBatchJobsAsync());
        var unnamed = new UnnamedProducers(cluster, ledger, topics, BetweenSendsAsync, NoteProgress);
        clock.Watch(unnamed.RunKafkajsAsync(Steady("kafkajs", UnnamedProducers.Options)));
        clock.Watch(unnamed.RunSensorAsync(Steady("sensor", UnnamedProducers.Options with { RequestTimeout = Java.RequestTimeout })));
        _progress["copier"] = cluster.Now;
        AddMember();

        // Clients that do not notice a promotion: only they try a cluster that is no longer the primary.
        foreach (var region in cluster.Regions.Count > 1 ? cluster.Regions : [])
        {
            var pinned = Java with { PinnedTo = region, RequestTimeout = TimeSpan.FromSeconds(10) };
            clock.Watch(ProduceAsync(new KafkaClient(cluster, $"writer.{region}", pinned), isIdempotent: false));
            clock.Watch(ConsumeAsync(new KafkaClient(cluster, $"reader.{region}", pinned)));
        }
    }

    /// <summary>Those that have finished no order that was sent after <paramref name="time"/>.</summary>
    public List<string> Behind(TimeSpan time) => [.. _progress.Where(entry => entry.Value < time).Select(entry => entry.Key)];

    /// <summary>Has the producers write twenty times as fast for a while, so that an event meets requests in flight.</summary>
    public void Rush(TimeSpan duration)
    {
        _rushUntil = cluster.Now + duration;
        _nextRush.SetResult();
        _nextRush = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    public void AddMember()
    {
        if (_members.Count < MaxMembers)
        {
            StartMember($"copier{_started++}");
        }
    }

    public void StopMember(int choice)
    {
        if (_members.Count > 1)
        {
            TakeMember(choice).Stop();
        }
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

    public void Replay() => _consumers.ForEach(consumer => consumer.Positions.Clear());

    private KafkaClient Steady(string name, ClientOptions options)
    {
        _progress[name] = cluster.Now;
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
        var client = new KafkaClient(cluster, name, Java with { UsesConsumerProtocol = _usesConsumerProtocol });
        _members.Add(new Copier(client, Topics.Orders, Topics.Copy) { OnCommit = polled => NoteProgress("copier", polled) });
        cluster.Clock.Watch(_members[^1].RunAsync());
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
        if (sent.Topic == Topics.Orders && _progress.TryGetValue(application, out var before) && sent.At > before)
        {
            _progress[application] = sent.At;
        }
    }

    private Task ThinkAsync(KafkaClient client, int maxMs) =>
        client.Process.SleepAsync(TimeSpan.FromMilliseconds(cluster.Random.Next(maxMs)));

    private async Task BetweenSendsAsync(KafkaClient client)
    {
        await Task.WhenAny(ThinkAsync(client, cluster.Now < _rushUntil ? 150 : 3_000), _nextRush.Task);

        // A client that is paused does not notice the rush.
        await client.Process.SleepAsync(TimeSpan.FromMilliseconds(1));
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
                await BetweenSendsAsync(client);
                var (topic, index) = client.IsPinned ? (Topics.Orders, 0) : topics.PickPartition();
                if (producer.Backlog(topic, index) < MaxBacklog && !producer.HasFailed)
                {
                    cluster.Clock.Watch(SendAsync(client, producer, ledger.Send(name, isIdempotent, topic, index)));
                }
            }
        }
    }

    // Short-lived idempotent producers, half of them on a bad link.
    private async Task RunBatchJobsAsync()
    {
        while (cluster.Test.IsAlive)
        {
            await cluster.AdvanceAsync(TimeSpan.FromMilliseconds(cluster.Random.Next(6_000)));
            var client = new KafkaClient(cluster, $"job{_started++}", cluster.Random.Next(2) == 0 ? Java : Librdkafka);
            cluster.Clock.Watch(RunBatchJobAsync(client));
            cluster.Clock.Schedule(TimeSpan.FromSeconds(90), client.Process.Kill);
        }
    }

    private async Task RunBatchJobAsync(KafkaClient client)
    {
        var (producer, _) = await Producer.InitAsync(client);
        var (topic, index) = topics.PickPartition();
        if (cluster.Random.Next(2) == 0)
        {
            cluster.Network.Congested.Add(client.Process);
        }

        var sends = new List<Task>();
        while (sends.Count < 3 && !producer.HasFailed)
        {
            sends.Add(SendAsync(client, producer, ledger.Send(client.Name, isIdempotent: true, topic, index)));
            await ThinkAsync(client, 4_000);
        }

        await Task.WhenAll(sends);
        client.Process.Kill();
    }

    private async Task SendAsync(KafkaClient client, Producer producer, Sent sent)
    {
        var report = ledger.Expect(sent, topics);
        try
        {
            report(await producer.SendAsync(sent.Topic, sent.Index, sent.Message));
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

    private async Task ConsumeAsync(KafkaClient client)
    {
        var consumer = new Consumer(client);
        _consumers.Add(consumer);
        while (client.Process.IsAlive)
        {
            try
            {
                var all = (await client.MetadataAsync()).Topics.OrderBy(t => t.Name != Topics.Orders).SelectMany(Partition.Of).ToList();
                KafkaException.ThrowIf(all.Count == 0 ? KafkaError.UnknownTopicOrPartition : KafkaError.None);
                var polled = await consumer.PollAsync(all, TimeSpan.FromMilliseconds(500));
                polled.ForEach(ledger.Read);
                NoteProgress(client.Name, polled);
                await ThinkAsync(client, 1_000);
                if (cluster.Random.Next(20) == 0)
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
