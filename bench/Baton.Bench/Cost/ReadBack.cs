using System.Diagnostics;
using Confluent.Kafka;

namespace Baton.Bench.Cost;

/// <summary>Reads numbered messages to the ends of their partitions, as fast as it can.</summary>
internal static class ReadBack
{
    public static Deliveries Run(ClientConfig client, List<TopicPartitionOffset> start, TimeSpan timeout, CancellationToken ct)
    {
        var output = new Deliveries(start.Count);
        Run(client, start, (partition, value) => output.Add(partition, NumberedMessage.Read(value).Sequence), timeout, ct);
        return output;
    }

    /// <summary>Gives <paramref name="read"/> each value, with the index of its partition in <paramref name="start"/>.</summary>
    public static void Run(
        ClientConfig client, List<TopicPartitionOffset> start, Action<int, byte[]> read, TimeSpan timeout, CancellationToken ct)
    {
        var config = new ConsumerConfig(client)
        {
            GroupId = "check",
            EnableAutoCommit = false,
            EnablePartitionEof = true,
            AutoOffsetReset = AutoOffsetReset.Error,
            IsolationLevel = IsolationLevel.ReadCommitted,
            CheckCrcs = true,
            FetchQueueBackoffMs = 10,
        };
        using var consumer = new ConsumerBuilder<Ignore, byte[]>(config).Build();
        consumer.Assign(start);
        var indexes = start.Index().ToDictionary(p => p.Item.TopicPartition, p => p.Index);
        var (unfinished, clock) = (indexes.Keys.ToHashSet(), Stopwatch.StartNew());
        while (unfinished.Count > 0)
        {
            ct.ThrowIfCancellationRequested();
            if (clock.Elapsed > timeout)
            {
                throw new TimeoutException($"{unfinished.Count} partitions were not read to their end within {timeout.TotalSeconds} s.");
            }

            switch (consumer.Consume(TimeSpan.FromSeconds(1)))
            {
                case { IsPartitionEOF: true } end:
                    unfinished.Remove(end.TopicPartition);
                    break;
                case { } message:
                    read(indexes[message.TopicPartition], message.Message.Value);
                    break;
            }
        }
    }
}
