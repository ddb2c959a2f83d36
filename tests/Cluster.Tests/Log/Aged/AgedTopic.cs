using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;
using Baton.Node.Log.Channels.Opening;
using Baton.Storage.Wal;

namespace Baton.Cluster.Tests.Log.Aged;

/// <summary>A topic of region a that begins with a history, and keeps everything until it is altered. Reads are of partition 0.</summary>
internal sealed class AgedTopic(TestCluster cluster, KafkaClient client, Producer producer, AgedLog log, IReadOnlyList<Partition> all)
{
    public const string Name = "history";
    public const string Channel = $"{Name}-0";

    /// <summary>A larger history is generated when it is read.</summary>
    private const long MaxStoredBytes = 1024 * 1024;

    private const long Earliest = -2;

    public TestCluster Cluster => cluster;

    public KafkaClient Client => client;

    public AgedLog Log => log;

    public Partition Partition => all[0];

    public StoredLogs Stored { get; } = new(cluster, cluster.A);

    public long EndOffset { get; private set; } = log.LastLsn;

    public Server Leader => cluster.A.Nodes.Single(node => node.Leads(Channel));

    /// <summary>Fails every call for a page, so that a flat manifest stays flat.</summary>
    public static void HoldPaging(TestCluster cluster) => cluster.A.Storage.Faults = (_, request) =>
        request.RequestUri!.AbsolutePath.EndsWith(BlobNames.PageSuffix, StringComparison.Ordinal)
            ? StorageFault.Throttled
            : StorageFault.None;

    public static void ResumePaging(TestCluster cluster) => cluster.A.Storage.Faults = (_, _) => StorageFault.None;

    public static async Task<AgedTopic> CreateAsync(TestCluster cluster, LogHistory history, int partitions = 1, int replicas = 1)
    {
        var writer = new AgedLogWriter(
            new StoredLogs(cluster, cluster.A).Account,
            cluster.A.Id,
            cluster.Test,
            (machine, index) => new ChannelSnapshot(ChannelSnapshot.Present, machine.EncodeSnapshot(), [], [], null, index)
            {
                EndLsn = machine.LastLsn,
                Forgotten = machine.Forgotten,
            }.Encode());
        var logs = Enumerable.Range(0, partitions).Select(p => new AgedLog($"{Name}-{p}", history, cluster.Test.GetUtcNow())).ToList();
        await Task.WhenAll(logs.Select(each => writer.WriteManifestAsync(each, default)));
        if (history.Messages * history.MessageBytes > MaxStoredBytes)
        {
            logs.ForEach(cluster.A.Storage.Generated.Add);
        }
        else
        {
            await Task.WhenAll(logs.Select(each => writer.WriteBlobsAsync(each, history.Segments, default)));
        }

        var config = new Dictionary<string, string>(StringComparer.Ordinal) { ["retention.ms"] = "-1", ["retention.bytes"] = "-1" };
        await cluster.A.Client.RunAsync(new CreateTopic(Name, partitions, replicas, config));
        await cluster.UntilAsync($"{Name} is open", () => logs.TrueForAll(each => cluster.A.Nodes.Any(n => n.Leads(each.Channel))));
        var client = new KafkaClient(cluster, Name, new ClientOptions());
        var topic = await client.RetryAsync(() => client.TopicAsync(Name));
        return new AgedTopic(cluster, client, (await Producer.InitAsync(client)).Producer, logs[0], [.. Partition.Of(topic)]);
    }

    /// <summary>The message that the history, or <see cref="WriteAsync"/>, has at an offset.</summary>
    public static Message MessageAt(long offset) => new(offset, LogHistory.KeyOf(offset + 1), LogHistory.TextOf(offset + 1));

    /// <summary>Continues every partition, with a journal block for each message.</summary>
    public async Task WriteAsync(int messages = 1)
    {
        for (var end = EndOffset + messages; EndOffset < end; EndOffset++)
        {
            var deliveries = await Task.WhenAll(all.Select(p => producer.SendAsync(Name, p.Index, MessageAt(EndOffset))));
            Every.Item(deliveries, delivery => Assert.Equal(EndOffset, delivery.Offset));
        }
    }

    /// <summary>The next leader has nothing in its memory.</summary>
    public Task FailOverAsync()
    {
        Leader.Kill(TimeSpan.FromSeconds(3));
        return WriteAsync();
    }

    public Task AlterAsync(params string[] configs) =>
        cluster.ExpectAsync($"topics alter {Name} --yes -c a --config {string.Join(" --config ", configs)}");

    public Task<long> StartOffsetAsync() => OffsetAtAsync(Earliest);

    public Task<long> OffsetAtAsync(long timestamp) =>
        client.RetryAsync(async () => await new Consumer(client).OffsetAtAsync(await client.LeaderAsync(Name, 0), Partition, timestamp));

    public async Task AssertFindsTimeAsync(long offset) => Assert.Equal(offset, await OffsetAtAsync(log.TimestampOf(offset + 1)));

    public async Task AssertReadsAsync(long offset)
    {
        var consumer = new Consumer(client) { MaxPartitionBytes = 1, Positions = { [Partition] = offset } };
        var read = (await client.RetryAsync(() => consumer.PollAsync([Partition], TimeSpan.FromSeconds(5))))[0].Messages[0];
        Assert.Equal(MessageAt(offset), read with { Value = read.Value.TrimEnd('\0') });
    }

    public IEnumerable<Message> MessagesFrom(long offset) =>
        Enumerable.Range(0, (int)(EndOffset - offset)).Select(i => MessageAt(offset + i));

    public async Task AssertHasOnlyFromAsync(long offset) =>
        Assert.Equal(MessagesFrom(offset), (await Consumer.ReadAllAsync(client, Partition)).Messages);

    public Task UntilManifestAsync(string what, Func<WalManifest, bool> holds) =>
        cluster.EventuallyAsync($"the manifest {what}", async () => holds(await Stored.ManifestAsync(Channel)));
}
