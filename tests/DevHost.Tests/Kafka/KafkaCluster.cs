using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.DevHost.Clusters;
using Baton.DevHost.Tests.EndToEnd;

namespace Baton.DevHost.Tests.Kafka;

/// <summary>The smallest cluster that Kafka's clients can use, and so one that the gate has time for.</summary>
public class KafkaCluster() : OneCluster("kafka")
{
    /// <summary>Kills the leader of a partition, or that of the groups; starts it again when all have gone on without it.</summary>
    internal async Task KillLeaderAsync(int? partition, KafkaLoad load)
    {
        var topic = await Cluster.Client.NodeAsync<MetadataAnswer>(
            Cluster.Gateway, HttpMethod.Get, $"metadata/topics/{load.Topic}", null, false, CancellationToken.None);
        var channel = partition is { } index ? topic.Value.Topic!.Partitions[index].Channel : MetadataChannel.Name;
        var topology = await Cluster.Client.TopologyAsync(CancellationToken.None);
        var leader = Cluster.NodeIndex(topology.Channels.Single(c => c.Name == channel).Leader!);

        await Cluster.KillNodeAsync(leader);
        await load.MoreAsync();
        await Cluster.StartNodeAsync(leader, CancellationToken.None);
        await Cluster.Client.WaitForNodesAsync(Cluster.NodeCount, Patience, CancellationToken.None);
    }

    protected override LocalClusterOptions Options(LocalClusterOptions options) => options with
    {
        Nodes = 1,
        Channels = 1,
        KafkaPort = 0,
        GatewaySettings = Settings(("Gateway__HoldMs", "60000"), ("Kafka__HoldMs", "45000")),
        NodeSettings = Settings(("Metadata__GroupDelayMs", "0")),
    };
}

/// <summary>The same with nodes to spare.</summary>
public class KafkaFailoverCluster : KafkaCluster
{
    protected override LocalClusterOptions Options(LocalClusterOptions options) =>
        base.Options(options) with { Nodes = 3, AppSettings = Settings(NoFalseFailovers) };
}

/// <summary>The same with Azure's storage profile, pacing and TLS.</summary>
public sealed class DeployedKafkaCluster : KafkaFailoverCluster
{
    protected override Conditions Conditions => Conditions.Deployed;
}
