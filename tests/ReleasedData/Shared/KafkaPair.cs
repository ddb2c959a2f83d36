using System.Text;
using Baton.DevHost.Clusters;
using Confluent.Kafka;

namespace Baton.ReleasedData;

/// <summary>A record as a Kafka consumer sees it. Headers are <c>name=value</c>, joined by commas.</summary>
public sealed record KafkaRecord(long Offset, long TimestampMs, string? Key, string? Value, string Headers);

/// <summary>What the writer of the data and its tests share: how the two clusters start, and how Kafka clients use them.</summary>
public static class KafkaPair
{
    /// <summary>The control plane port of a; b has the next. The stored replicate configuration names both, so they are fixed.</summary>
    public const int FirstPort = 21_413;

    /// <summary>The consumer group that has committed offsets on a.</summary>
    public const string Group = "billing";

    /// <summary>The bound on each call of a client.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private static readonly string[] ClusterIds = ["a", "b"];

    /// <summary>Starts a and b, each with one node and a Kafka listener.</summary>
    public static Task<LocalCluster[]> StartAsync(LocalMachine machine) => Task.WhenAll(ClusterIds.Select(
        (id, index) => machine.StartClusterAsync(id, o => Options(o, FirstPort + index), CancellationToken.None)));

    /// <summary>An admin client.</summary>
    public static IAdminClient Admin(LocalCluster cluster) => new AdminClientBuilder(Config(cluster)).Build();

    /// <summary>A consumer of <see cref="Group"/> that commits only when told to.</summary>
    public static IConsumer<string, string> Consumer(LocalCluster cluster, IsolationLevel isolation = IsolationLevel.ReadCommitted) =>
        new ConsumerBuilder<string, string>(new ConsumerConfig(Config(cluster))
        {
            GroupId = Group,
            EnableAutoCommit = false,
            EnablePartitionEof = true,
            CheckCrcs = true,
            IsolationLevel = isolation,
            FetchWaitMaxMs = 50,
        }).Build();

    /// <summary>An idempotent producer that holds messages back until it is flushed.</summary>
    public static IProducer<string, string> Producer(LocalCluster cluster, CompressionType compression = CompressionType.None) =>
        new ProducerBuilder<string, string>(
            new ProducerConfig(Config(cluster)) { EnableIdempotence = true, LingerMs = 60_000, CompressionType = compression }).Build();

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
    public static async Task<IReadOnlyList<KafkaRecord>> ReadAsync(
        LocalCluster cluster, TopicPartition partition, IsolationLevel isolation = IsolationLevel.ReadCommitted) => await Task.Run(() =>
    {
        using var consumer = Consumer(cluster, isolation);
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

    private static ClientConfig Config(LocalCluster cluster) => new() { BootstrapServers = cluster.Kafka.ToString() };

    private static LocalClusterOptions Options(LocalClusterOptions options, int port) => options with
    {
        Nodes = 1,
        Channels = 1,
        KafkaPort = 0,
        ControlPlanePort = port,
        NodeSettings = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["Node__RehearseOpening"] = "false",

            // Fifty years: the data gets older with every run of the tests.
            ["Wal__RetainMs"] = "1576800000000",
        },
    };
}
