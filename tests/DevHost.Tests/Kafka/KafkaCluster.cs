using Baton.DevHost.Clusters;
using Baton.DevHost.Tests.EndToEnd;
using Baton.Testing;

namespace Baton.DevHost.Tests.Kafka;

/// <summary>The smallest cluster that Kafka's clients can use, and so one that the gate has time for.</summary>
public class KafkaCluster() : OneCluster("kafka")
{
    public override Task InitializeAsync() => StartAsync();

    protected override LocalClusterOptions Options(LocalClusterOptions options) => options with
    {
        Nodes = 1,
        Channels = 1,
        KafkaPort = 0,
        GatewaySettings = Settings(("Gateway__HoldMs", "60000"), ("Kafka__HoldMs", "45000")),
        NodeSettings = Settings(("Metadata__GroupDelayMs", "0"), ("Node__RehearseOpening", "false")),
    };
}

/// <summary>The same with nodes to spare.</summary>
public sealed class KafkaFailoverCluster : KafkaCluster
{
    public override Task InitializeAsync() => Sampled.All ? StartAsync() : Task.CompletedTask;

    protected override LocalClusterOptions Options(LocalClusterOptions options) => base.Options(options) with { Nodes = 3 };
}

/// <summary>These run behind the other clusters: beside them, storage would answer too late for nodes to count as alive.</summary>
[CollectionDefinition(nameof(KafkaAlone), DisableParallelization = true)]
public sealed class KafkaAlone;
