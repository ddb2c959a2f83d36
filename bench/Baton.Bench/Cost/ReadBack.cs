using System.Diagnostics;
using Confluent.Kafka;

namespace Baton.Bench.Cost;

/// <summary>Reads numbered messages to the ends of their partitions, as fast as it can.</summary>
internal static class ReadBack
{
    public static Deliveries Run(ClientConfig client, List<TopicPartitionOffset> start, TimeSpan timeout, CancellationToken ct)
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
        var (output, unfinished, clock) = (new Deliveries(start.Count), indexes.Keys.ToHashSet(), Stopwatch.StartNew());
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
                    output.Add(indexes[message.TopicPartition], NumberedMessage.Read(message.Message.Value).Sequence);
                    break;
            }
        }

        return output;
    }
}
