using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Metadata;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Harness.Scenarios;

/// <summary>One region, by default with one node and one gateway, and a Kafka connection that has logged in.</summary>
internal sealed class KafkaScenario(TestCluster cluster, KafkaConnection client)
{
    public static ClusterPlan Smallest { get; } = new() { Nodes = 1, Gateways = 1 };

    public TestCluster Cluster => cluster;

    public KafkaConnection Client => client;

    public RegionClient Http => cluster.A.Client;

    public Server Node => cluster.A.Nodes[0];

    public Server Gateway => cluster.A.Gateways[0];

    public static Task RunAsync(Func<KafkaScenario, Task> test) => RunAsync(Smallest, test);

    public static Task RunAsync(string[] settings, Func<KafkaScenario, Task> test) => RunAsync(Smallest with { Settings = settings }, test);

    public static Task RunAsync(ClusterPlan plan, Func<KafkaScenario, Task> test) => TestCluster.RunAsync(plan, async cluster =>
    {
        using var client = await cluster.ConnectAsync(cluster.A);
        await test(new KafkaScenario(cluster, client));
    });

    /// <summary>Another connection, which has logged in.</summary>
    public Task<KafkaConnection> ConnectAsync(ClientOptions? options = null) => cluster.ConnectAsync(cluster.A, options);

    /// <summary>Creates a topic with configs such as <c>cleanup.policy=compact</c>, and waits until its partitions are served.</summary>
    public async Task CreateTopicAsync(string name, int partitions = 1, params string[] configs)
    {
        var config = configs.Select(text => text.Split('=', 2)).ToDictionary(pair => pair[0], pair => pair[1], StringComparer.Ordinal);
        await Http.RunAsync(new CreateTopic(name, partitions, Config: config));
        ListOffsetsPartition[] all = [.. Enumerable.Range(0, partitions).Select(index => new ListOffsetsPartition(index, -1, -1))];
        var ends = new ListOffsetsRequest(-1, 0, [new(name, all)]);
        await cluster.EventuallyAsync($"{name} is served", async () => await client.ErrorsAsync(ends) is []);
    }
}
