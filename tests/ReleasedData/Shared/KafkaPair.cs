using System.Text;
using Baton.DevHost.Clusters;
using Confluent.Kafka;

namespace Baton.ReleasedData;

/// <summary>What the writer of the data and its tests share: how Kafka clients use the clusters.</summary>
public static class KafkaPair
{
    /// <summary>A retention that the data does not outlive.</summary>
    public const string FiftyYearsMs = "1576800000000";

    /// <summary>The bound on each call of a client.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    /// <summary>An admin client.</summary>
    public static IAdminClient Admin(LocalCluster cluster) => new AdminClientBuilder(Config(cluster)).Build();

    /// <summary>An idempotent producer that holds messages back until it is flushed.</summary>
    public static IProducer<string, string> Producer(LocalCluster cluster) =>
        new ProducerBuilder<string, string>(new ProducerConfig(Config(cluster)) { EnableIdempotence = true, LingerMs = 60_000 }).Build();

    /// <summary>Produces the values as one batch, each with a key and a header.</summary>
    /// <returns>Their offsets.</returns>
    public static async Task<long[]> ProduceAsync(IProducer<string, string> producer, TopicPartition partition, params string[] values)
    {
        ArgumentNullException.ThrowIfNull(producer);
        var deliveries = values
            .Select(v => new Message<string, string> { Key = $"key of {v}", Value = v, Headers = new() { { "app", "shop"u8.ToArray() } } })
            .Select(message => producer.ProduceAsync(partition, message))
            .ToList();
        await Task.Run(() => producer.Flush(Timeout));
        return [.. (await Task.WhenAll(deliveries).WaitAsync(Timeout)).Select(d => d.Offset.Value)];
    }

    /// <summary>Reads a partition from its first offset to its end.</summary>
    public static async Task<IReadOnlyList<KafkaRecord>> ReadAsync(LocalCluster cluster, TopicPartition partition) => await Task.Run(() =>
    {
        var config = new ConsumerConfig(Config(cluster))
        {
            GroupId = "reader",
            EnableAutoCommit = false,
            EnablePartitionEof = true,
            CheckCrcs = true,
            FetchWaitMaxMs = 50,
        };
        using var consumer = new ConsumerBuilder<string, string>(config).Build();
        using var timeout = new CancellationTokenSource(Timeout);
        consumer.Assign(new TopicPartitionOffset(partition, Offset.Beginning));
        var records = new List<KafkaRecord>();
        while (consumer.Consume(timeout.Token) is { IsPartitionEOF: false, Message: var message } read)
        {
            var headers = string.Join(',', message.Headers.Select(h => $"{h.Key}={Encoding.UTF8.GetString(h.GetValueBytes())}"));
            records.Add(new KafkaRecord(read.Offset, message.Timestamp.UnixTimestampMs, message.Key, message.Value, headers));
        }

        return records;
    });

    /// <summary>The name of the manifest's fact that lists the records of a partition.</summary>
    public static string RecordsFact(LocalCluster cluster, TopicPartition partition) =>
        $"records of {partition?.Topic}-{partition?.Partition.Value} on {cluster?.ClusterId}";

    /// <summary>The channel of a partition, on both clusters.</summary>
    public static string ChannelOf(TopicPartition partition) => $"{partition.Topic}-{partition.Partition.Value}";

    /// <summary>A user's password.</summary>
    public static string PasswordOf(string user) => $"password-of-{user}";

    private static ClientConfig Config(LocalCluster cluster) => new() { BootstrapServers = cluster.Kafka.ToString() };
}
