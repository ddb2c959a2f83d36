using System.Globalization;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.DevHost.Clusters;
using Confluent.Kafka;

namespace Baton.Bench.Kafka;

/// <summary>The default case: a topic with three replicas, on a cluster of three nodes with default settings.</summary>
/// <remarks>More partitions than a topic may have are spread over several topics, created one after the other.</remarks>
internal sealed record ReplicatedTopic(LocalCluster Cluster, long Id, int Partitions)
{
    public const string Name = "bench";
    public const int Nodes = 3;
    public const int DefaultPartitions = 12;
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    /// <summary>Where the messages of this run begin in each partition.</summary>
    public long FirstOffset { get; init; }

    public ClientConfig ClientConfig(string? gateway = null) => KafkaClients.Config(Cluster, gateway);

    /// <summary>Starts the cluster, creates the topic and waits until its replicas are in sync.</summary>
    public static async Task<ReplicatedTopic> StartAsync(
        LocalMachine machine,
        string clusterId,
        int partitions,
        Func<LocalClusterOptions, LocalClusterOptions> configure,
        CancellationToken ct)
    {
        var topic = await CreateAsync(await machine.StartClusterAsync(clusterId, o => configure(Options(o)), ct), partitions, ct);
        await topic.InSyncAsync(ct);
        return topic;
    }

    public static Task<LocalCluster> StartClusterAsync(LocalMachine machine, string id, Conditions conditions, CancellationToken ct) =>
        machine.StartClusterAsync(id, o => conditions.Apply(machine, Options(o)), ct);

    public static async Task<MetadataCommandsResponse> SendAsync(LocalCluster cluster, MetadataCommand[] commands, CancellationToken ct)
    {
        var request = ClusterClient.Json(new MetadataCommandsRequest(commands));
        return (await cluster.Client.NodeAsync<MetadataCommandsResponse>(
            cluster.Gateway, HttpMethod.Post, "metadata/commands", request, asControlPlane: false, ct)).Value;
    }

    public static async Task<ReplicatedTopic> CreateAsync(LocalCluster cluster, int partitions, CancellationToken ct)
    {
        long? firstId = null;
        foreach (var some in Enumerable.Range(0, partitions).Chunk(MetadataLimits.MaxPartitionsPerTopic))
        {
            // Azurite cannot take the manifests of several such topics at once without dropping heartbeats.
            await (firstId is { } first ? new ReplicatedTopic(cluster, first, some[0]).InSyncAsync(ct) : Task.CompletedTask);
            var id = await CreateTopicAsync(cluster, Locate(some[0]).Topic, some.Length, ct);
            firstId ??= id;
        }

        return new ReplicatedTopic(cluster, firstId!.Value, partitions);
    }

    /// <summary>The topic that has partition <paramref name="index"/> of all, and its number there.</summary>
    public static TopicPartition Locate(int index)
    {
        var (topic, partition) = Math.DivRem(index, MetadataLimits.MaxPartitionsPerTopic);
        return new(topic == 0 ? Name : string.Create(CultureInfo.InvariantCulture, $"{Name}{topic}"), partition);
    }

    /// <summary>Waits until every node is alive and every partition has a leader and two replicas in sync.</summary>
    /// <returns>The partitions.</returns>
    public async Task<IReadOnlyList<ChannelView>> InSyncAsync(CancellationToken ct)
    {
        List<ChannelView> partitions = [];
        await Cluster.Client.WaitForNodesAsync(Nodes, Timeout, ct);
        await ClusterClient.UntilAsync(
            "every partition has a leader, and its replicas are in sync",
            async () =>
            {
                // The topology of thousands of partitions is megabytes of JSON, on the cores that are being measured.
                await Task.Delay(Partitions / 2, ct);
                partitions = [.. (await Cluster.Client.TopologyAsync(ct)).Channels.Where(c => c.TopicId >= Id)];
                return partitions.Count == Partitions && partitions.TrueForAll(
                    p => p.Leader is not null && p.Replicas.Count(r => r.State == ReplicaProgress.InSync) == Nodes - 1);
            },
            Timeout,
            ct);
        return partitions;
    }

    public static async Task<long> CreateTopicAsync(LocalCluster cluster, string name, int partitions, CancellationToken ct)
    {
        long? id = null;
        try
        {
            id = (await SendAsync(cluster, [new CreateTopic(name, partitions, Nodes)], ct)).Topics![0].TopicId;
        }
        catch (ApiAnswerException e) when (e.Status == 503)
        {
            // A cold cluster on a slow machine can take longer to place a topic than the gateway holds the request.
            await ClusterClient.UntilAsync($"topic {name} is placed, after {e.Message}", IsPlacedAsync, Timeout, ct);
        }

        return id!.Value;

        async Task<bool> IsPlacedAsync() =>
            (id = (await cluster.Client.TopologyAsync(ct)).Channels.FirstOrDefault(c => c.Name == $"{name}-0")?.TopicId) is not null;
    }

    // A channel without replicas may get another leader than the topic, which would then have to share the write budget.
    public static LocalClusterOptions Options(LocalClusterOptions options) => options with { Nodes = Nodes, Channels = 0, KafkaPort = 0 };
}
