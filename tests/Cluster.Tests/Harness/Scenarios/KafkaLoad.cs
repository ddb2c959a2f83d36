using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;

namespace Baton.Cluster.Tests.Harness.Scenarios;

/// <summary>An idempotent producer, and an exactly-once application that copies its topic. Both follow the metadata, and retry.</summary>
internal sealed class KafkaLoad
{
    public const string Input = "orders", Output = "invoices";

    private const int Partitions = 2;

    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(500);

    private readonly TestCluster _cluster;
    private readonly List<Message>[] _acknowledged = [.. Enumerable.Range(0, Partitions).Select(_ => new List<Message>())];
    private readonly long[] _copiedThrough = [.. Enumerable.Repeat(-1L, Partitions)];
    private Task _producing = Task.CompletedTask;
    private bool _isFinishing;

    private KafkaLoad(TestCluster cluster) => _cluster = cluster;

    /// <summary>Messages that were acknowledged.</summary>
    public int Count => _acknowledged.Sum(messages => messages.Count);

    /// <summary>Completes when the first messages are copied.</summary>
    public static async Task<KafkaLoad> StartAsync(TestCluster cluster)
    {
        var load = new KafkaLoad(cluster);
        var client = new KafkaClient(cluster, "producer", new ClientOptions());
        await new AdminClient(client).CreateTopicAsync(Input, Partitions);
        await new AdminClient(client).CreateTopicAsync(Output, Partitions);
        var (producer, _) = await Producer.InitAsync(client);
        load._producing = Task.WhenAll(Enumerable.Range(0, Partitions).Select(partition => load.ProduceAsync(producer, partition)));
        cluster.Clock.Watch(load._producing);
        var copier = new Copier(new KafkaClient(cluster, "copier", new ClientOptions()), Input, Output) { OnCommit = load.Copied };
        cluster.Clock.Watch(copier.RunAsync());
        await load.MoreAsync();
        return load;
    }

    /// <summary>Waits until each partition has a further message, and the application has committed its copy.</summary>
    public async Task MoreAsync()
    {
        var before = Array.ConvertAll(_acknowledged, messages => messages.Count);
        await _cluster.UntilAsync("the producer goes on", () => _acknowledged.Zip(before).All(p => p.First.Count > p.Second));
        await UntilCopiedAsync();
    }

    /// <summary>In every region, the input is exactly what was acknowledged, and the output has each message once, in order.</summary>
    public async Task AssertExactAsync(Region? only = null)
    {
        _isFinishing = true;
        await _producing;
        await UntilCopiedAsync();
        foreach (var region in only is null ? _cluster.Regions : [only])
        {
            var client = new KafkaClient(_cluster, $"auditor-{region}", new ClientOptions { PinnedTo = region });
            for (var index = 0; index < Partitions; index++)
            {
                var acknowledged = _acknowledged[index];
                Assert.Equal(acknowledged, await ReadAsync(client, Input, index, acknowledged.Count));
                var copies = await ReadAsync(client, Output, index, acknowledged.Count);
                Assert.Equal(acknowledged.Select(m => m.Value), copies.Select(m => m.Value));
            }
        }
    }

    // A commit becomes visible shortly after its response, and later at a secondary.
    private async Task<List<Message>> ReadAsync(KafkaClient client, string topic, int index, int atLeast)
    {
        var partition = Partition.Of(await client.RetryAsync(() => client.TopicAsync(topic))).Single(p => p.Index == index);
        List<Message> read = [];
        await _cluster.EventuallyAsync(
            $"{client.Name} reads {atLeast} messages of {partition}",
            async () => (read = (await Consumer.ReadAllAsync(client, partition)).Messages).Count >= atLeast);
        return read;
    }

    private Task UntilCopiedAsync()
    {
        var last = Array.ConvertAll(_acknowledged, messages => messages[^1].Offset);
        return _cluster.UntilAsync("the application goes on", () => _copiedThrough.Zip(last).All(p => p.First >= p.Second));
    }

    private void Copied(IReadOnlyList<Polled> transaction)
    {
        foreach (var polled in transaction)
        {
            _copiedThrough[polled.Partition.Index] = polled.Messages[^1].Offset;
        }
    }

    private async Task ProduceAsync(Producer producer, int partition)
    {
        for (var number = 0; !_isFinishing; number++)
        {
            var message = new Message(-1, "key", $"{partition}:{number}");
            var delivery = await producer.SendAsync(Input, partition, message);
            _acknowledged[partition].Add(message with { Offset = delivery.Offset });
            await _cluster.AdvanceAsync(Pace);
        }
    }
}
