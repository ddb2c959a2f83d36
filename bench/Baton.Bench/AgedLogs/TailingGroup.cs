using Baton.Bench.Kafka;
using Baton.Core.Metadata;
using Baton.DevHost.Clusters;
using Confluent.Kafka;

namespace Baton.Bench.AgedLogs;

/// <summary>Four consumers of one group with default settings, which read all messages of this run.</summary>
internal sealed class TailingGroup(ReplicatedTopic topic)
{
    private const int Members = 4;
    private const string Group = "tailing";

    private readonly long[] _nextOffsets = [.. Enumerable.Repeat(topic.FirstOffset, topic.Partitions)];
    private int _outOfOrder;

    /// <summary>Messages whose offset did not follow that of the previous one.</summary>
    public int OutOfOrder => Volatile.Read(ref _outOfOrder);

    public async Task RunAsync(CancellationToken stop)
    {
        var firstLsn = topic.FirstOffset + 1;
        var starts = Enumerable.Range(0, topic.Partitions).Select(ReplicatedTopic.Locate)
            .Select(MetadataCommand (at) => new CommitOffset(Group, at.Topic, at.Partition, firstLsn))
            .Prepend(new CreateConsumerGroup(Group));
        foreach (var some in topic.FirstOffset > 0 ? starts.Chunk(MetadataLimits.MaxCommandsPerRequest) : [])
        {
            await ReplicatedTopic.SendAsync(topic.Cluster, some, stop);
        }

        await Task.WhenAll(Enumerable.Range(0, Members).Select(_ => ClientThread.RunAsync(() => Consume(stop))));
    }

    public Task WaitUntilReadAsync(long messages, CancellationToken ct) => ClusterClient.UntilAsync(
        $"the consumers have read {messages} messages",
        () => Task.FromResult(_nextOffsets.Sum(next => next - topic.FirstOffset) >= messages),
        AgedCluster.Timeout,
        ct);

    private void Consume(CancellationToken stop)
    {
        var config = new ConsumerConfig(topic.ClientConfig()) { GroupId = Group, AutoOffsetReset = AutoOffsetReset.Earliest };
        using var consumer = new ConsumerBuilder<Ignore, Ignore>(config).Build();
        var indexes = Enumerable.Range(0, topic.Partitions).ToDictionary(ReplicatedTopic.Locate);
        consumer.Subscribe(indexes.Keys.Select(p => p.Topic).Distinct(StringComparer.Ordinal));
        while (!stop.IsCancellationRequested)
        {
            if (consumer.Consume(TimeSpan.FromMilliseconds(100)) is { } message
                && Interlocked.Exchange(ref _nextOffsets[indexes[message.TopicPartition]], message.Offset + 1) != message.Offset)
            {
                Interlocked.Increment(ref _outOfOrder);
            }
        }
    }
}
