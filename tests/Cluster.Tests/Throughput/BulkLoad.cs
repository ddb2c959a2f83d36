using System.Globalization;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;

namespace Baton.Cluster.Tests.Throughput;

/// <summary>
/// Idempotent producers that write as fast as they are acknowledged, and one consumer group, all in region <c>a</c>. A value is zeros,
/// which the models do not keep. A key is the offset that its message must get there, so the group finds any loss or duplicate.
/// </summary>
internal sealed class BulkLoad(TestCluster cluster, int partitions, int messagesPerBatch)
{
    public const string Topic = "bulk";
    public const int ValueBytes = 32_000, BatchesInFlight = 4;

    private const int PartitionsPerProducer = 6, PartitionsPerMember = 12;

    private static readonly string Value = new('\0', ValueBytes);
    private static readonly TimeSpan CommitInterval = TimeSpan.FromSeconds(5), FetchWait = TimeSpan.FromMilliseconds(500);

    private readonly long[] _sent = new long[partitions];
    private readonly long[] _read = new long[partitions];
    private readonly TimeSpan[] _lastAcknowledgedSend = new TimeSpan[partitions];
    private bool _isStopping;
    private bool _isReading = true;

    /// <summary>For each partition, its batches in the order of their keys.</summary>
    public List<SentBatch>[] Batches { get; } = [.. Enumerable.Range(0, partitions).Select(_ => new List<SentBatch>())];

    /// <summary>For each partition, how many messages the group has read.</summary>
    public IReadOnlyList<long> Read => _read;

    public int MessagesPerBatch => messagesPerBatch;

    /// <summary>Of each acknowledged batch, in their order.</summary>
    public List<TimeSpan> Latencies { get; } = [];

    public long WrittenBytes => (long)Latencies.Count * MessagesPerBatch * ValueBytes;

    public long ReadBytes => _read.Sum() * ValueBytes;

    /// <summary>Completes when each partition has acknowledged a batch that was first sent after this time.</summary>
    public async Task UntilAllWrittenSinceAsync(TimeSpan time)
    {
        while (Array.Exists(_lastAcknowledgedSend, sentAt => sentAt <= time))
        {
            await cluster.AdvanceAsync(TimeSpan.FromMilliseconds(10));
        }
    }

    public async Task StartAsync()
    {
        await new AdminClient(NewClient("admin")).CreateTopicAsync(Topic, partitions);
        var members = Enumerable.Range(0, partitions / PartitionsPerMember).Select(StartMember).ToList();
        await cluster.UntilAsync("the group is stable", () => members.TrueForAll(m => m.Generation == Math.Max(1, members[0].Generation)));
        await Task.WhenAll(Enumerable.Range(0, partitions).Chunk(PartitionsPerProducer).Select(StartProducerAsync));
    }

    /// <summary>Completes when the group has read every message that was sent.</summary>
    public Task StopAsync()
    {
        _isStopping = true;
        return cluster.UntilAsync("the group has read every message", () => _read.SequenceEqual(_sent));
    }

    /// <summary>The group ends, as if it were lost with its region. The producers go on.</summary>
    public void StopReading() => _isReading = false;

    /// <summary>Completes when every batch is acknowledged.</summary>
    public Task StopWritingAsync()
    {
        _isStopping = true;
        return cluster.UntilAsync("every batch is acknowledged", () => Latencies.Count == Batches.Sum(batches => batches.Count));
    }

    private static string KeyAt(long offset) => offset.ToString(CultureInfo.InvariantCulture);

    private KafkaClient NewClient(string name) => new(cluster, name, new ClientOptions { LocatedIn = cluster.A });

    private async Task StartProducerAsync(int[] own)
    {
        var (producer, _) = await Producer.InitAsync(NewClient($"producer{own[0]}"));
        foreach (var partition in own.SelectMany(partition => Enumerable.Repeat(partition, BatchesInFlight)))
        {
            cluster.Clock.Watch(ProduceAsync(producer, partition));
        }
    }

    private async Task ProduceAsync(Producer producer, int partition)
    {
        while (!_isStopping)
        {
            var sentAt = cluster.Now;
            var sent = new SentBatch();
            Batches[partition].Add(sent);
            Message[] batch = [.. Enumerable.Range(0, MessagesPerBatch).Select(_ => new Message(-1, KeyAt(_sent[partition]++), Value))];
            sent.Delivery = await producer.SendAsync(Topic, partition, batch);
            sent.AcknowledgedAt = cluster.Now;
            Latencies.Add(cluster.Now - sentAt);
            _lastAcknowledgedSend[partition] = sentAt;
        }
    }

    private GroupMember StartMember(int number)
    {
        var client = NewClient($"consumer{number}");
        var member = new GroupMember(client, "bulk-readers", Topic);
        cluster.Clock.Watch(ConsumeAsync(client, member));
        return member;
    }

    private async Task ConsumeAsync(KafkaClient client, GroupMember member)
    {
        while (_isReading)
        {
            try
            {
                await ReadAsync(client, member, await member.JoinAsync());
            }
            catch (KafkaException rebalance)
            {
                await client.BackOffAsync(rebalance, failures: 0);
            }
        }
    }

    private async Task ReadAsync(KafkaClient client, GroupMember member, Partition[] assigned)
    {
        var consumer = new Consumer(client);
        Array.ForEach(assigned, partition => consumer.Positions[partition] = _read[partition.Index]);
        while (true)
        {
            for (var until = cluster.Now + CommitInterval; cluster.Now < until;)
            {
                if (!_isReading)
                {
                    return;
                }

                // Each partition in turn comes first, and so gets a share of a full response.
                assigned = [.. assigned[1..], assigned[0]];
                (await client.RetryAsync(() => consumer.PollAsync(assigned, FetchWait))).ForEach(Check);
            }

            await member.HeartbeatAsync();
            await client.InsistAsync(() => member.CommitAsync(consumer.Positions.Select(position => (position.Key.Index, position.Value))));
        }
    }

    private void Check(Polled polled)
    {
        if (!_isReading)
        {
            return;
        }

        // Around a rebalance two members may read a message.
        foreach (var message in polled.Messages.Where(message => message.Offset >= _read[polled.Partition.Index]))
        {
            var expected = _read[polled.Partition.Index]++;
            Assert.Equal((expected, KeyAt(expected), ValueBytes), (message.Offset, message.Key, message.Value.Length));
        }
    }
}

/// <summary>What a producer was told of a batch.</summary>
internal sealed class SentBatch
{
    public Delivery Delivery { get; set; }

    /// <summary>Null while it is in flight.</summary>
    public TimeSpan? AcknowledgedAt { get; set; }
}
