using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Gateway.Cluster;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>What the tests of Kafka's data path do to a gateway, its route and its links.</summary>
internal static class GatewayControls
{
    /// <summary>Restarts it with these settings over the plan's, which costs less than another cluster.</summary>
    public static Task RestartWithAsync(this Server gateway, params string[] settings)
    {
        gateway.Settings.Clear();
        gateway.Settings.AddRange(settings);
        return gateway.RestartAsync();
    }

    /// <summary>Makes <paramref name="node"/> the channel's leader, and waits until the gateway knows.</summary>
    public static async Task LeadAsync(this KafkaScenario scenario, string channel, Server node)
    {
        if (await scenario.Http.LeaderAsync(channel) != node)
        {
            await scenario.Http.MoveAsync(channel, node);
        }

        await scenario.Cluster.UntilAsync(
            $"the gateway knows that {node} leads {channel}",
            () => node.Leads(channel) && scenario.Gateway.Service<RouteTable>().Find(channel)?.Leader?.NodeId == node.Host);
    }

    /// <summary>The node handles each batch at once, and its response waits for <paramref name="release"/>.</summary>
    public static LinkTap<TappedBatch> HoldResponses(this Server node, Task release) => LinkTap.Batches(node, async (_, handle) =>
    {
        var response = await handle();
        await release;
        return response;
    });
}
