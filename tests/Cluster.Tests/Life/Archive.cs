using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Runtime;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Life;

/// <summary>
/// Quiet topics whose first transaction is older than <c>attach --since</c>, and a group that has read it and stands on its commit marker.
/// Each audit adds a transaction. No other application uses them, since a secondary serves no Kafka reader of a partial log.
/// </summary>
internal sealed class Archive(TestCluster cluster, Features setUp)
{
    /// <summary>The secondary lacks the first transaction of this topic.</summary>
    public const string Partial = "archive";

    /// <summary>The flag of the first attach.</summary>
    public const string Since = "--since 2s";

    private const string Compacted = "table.archive", Chosen = $"{Topics.Payments}.archive", Group = "archivists";

    private static readonly TimeSpan Age = TimeSpan.FromSeconds(4);

    private readonly Dictionary<Partition, List<Message>> _logs = [];

    public static bool Has(string topic) => topic is Partial or Compacted or Chosen;

    /// <summary>Call it before the first attach.</summary>
    public async Task SetUpAsync()
    {
        var client = ClientAt(cluster.A);
        foreach (var name in setUp.HasFlag(Features.ChosenTopics) ? [Partial, Compacted, Chosen] : new[] { Partial, Compacted })
        {
            var id = await new AdminClient(client).CreateTopicAsync(name, 1, name == Compacted ? ["cleanup.policy=compact"] : []);
            _logs[new Partition(id!.Value, name, 0)] = [];
        }

        await WriteAsync(cluster.A);
        var offsets = _logs.Select(log => new OffsetCommitTopic(log.Key.Topic, [new(0, log.Value[0].Offset + 1, -1, "")]));
        var commit = new OffsetCommitRequest(Group, -1, "", null, -1, [.. offsets]);
        await client.InsistAsync(async () =>
            KafkaException.FirstOf((await client.CallCoordinatorAsync<OffsetCommitResponse>(KafkaClient.GroupKey, Group, commit)).Topics));
        client.Process.Kill();
        await cluster.AdvanceAsync(Age);
    }

    /// <summary>Deletes and restores the topics at the first primary.</summary>
    public async Task RestoreAsync()
    {
        var client = ClientAt(cluster.A);
        foreach (var partition in _logs.Keys)
        {
            await new AdminClient(client).DeleteTopicAsync(partition.TopicId);
            await cluster.Operator.InsistAsync($"topics restore {partition.Topic} -c {cluster.A}");
        }

        client.Process.Kill();
    }

    /// <summary>Call it before <c>baton verify</c>, so that no later promotion may lose the transaction.</summary>
    public async Task WriteAsync(Region primary)
    {
        var client = ClientAt(primary);
        var producer = await TransactionalProducer.InitAsync(client, Group);
        await producer.AddPartitionsAsync([.. _logs.Keys.Select(partition => new TopicPartitions(partition.Topic, [0]))]);
        await Task.WhenAll(_logs.Select(async log =>
        {
            var message = new Message(-1, $"key{log.Value.Count}", $"entry#{log.Value.Count}");
            log.Value.Add(message with { Offset = (await producer.SendAsync(log.Key.Topic, 0, message)).Offset });
        }));
        await producer.EndAsync(commits: true);
        client.Process.Kill();
    }

    /// <summary>The group gets every later message with <c>auto.offset.reset=latest</c>. Compacted and chosen topics are whole.</summary>
    public async Task AuditAsync(Region primary)
    {
        var client = ClientAt(primary);
        foreach (var (partition, written) in _logs)
        {
            var committed = (await new GroupMember(client, Group, partition.Topic).FetchOffsetsAsync([partition]))[0];
            await ExpectAsync(client, partition, committed, written[1..], Promise.GroupsSkipNothing);
            if (partition.Topic != Partial)
            {
                await ExpectAsync(client, partition, 0, written, Promise.NothingLost);
            }
        }

        client.Process.Kill();
    }

    private static async Task ExpectAsync(KafkaClient client, Partition partition, long from, List<Message> expected, Promise promise)
    {
        var consumer = new Consumer(client) { ResetsToLatest = true, Positions = { [partition] = from } };
        var read = await consumer.ReadToEndAsync(partition, first => first.HighWatermark);
        if (!read.Messages.SequenceEqual(expected))
        {
            throw new ViolationException(
                promise,
                $"from offset {from} of {partition} at {read.From}, which starts at {read.LogStart}, a consumer gets "
                + $"[{Describe(read.Messages)}] instead of [{Describe(expected)}]");
        }

        static string Describe(List<Message> messages) => string.Join(", ", messages.Select(m => $"{m.Value}@{m.Offset}"));
    }

    private KafkaClient ClientAt(Region region) => new(cluster, "archivist", new ClientOptions { PinnedTo = region });
}
