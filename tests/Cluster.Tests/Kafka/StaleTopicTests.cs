using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Gateway.Cluster;
using Baton.Gateway.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>
/// The gateway has cached the first topic <c>t</c>, which was deleted and restored as <c>old</c>, so its channel is in the route. The
/// second topic <c>t</c> has two messages.
/// </summary>
public sealed class StaleTopicTests
{
    [Fact, Tier(Tier.Nightly)]
    public Task A_batch_is_written_to_the_new_topic() => RunAsync(async (_, client) =>
    {
        Assert.Equal(KafkaError.None, await client.ProduceAsync("t", "three"));

        Assert.Equal(["one", "two", "three"], await ValuesAsync(client, "t"));
        Assert.Equal(["first"], await ValuesAsync(client, "old"));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task An_http_request_goes_to_the_channel_that_the_node_names_and_the_next_goes_there_at_once() =>
        RunAsync(async (cluster, _) =>
        {
            var (gateway, appends) = (cluster.A.Gateways[0], new List<string>());
            var id = (await gateway.GetAsync<MetadataAnswer>("metadata/topics/t")).Value.Topic!.TopicId;
            Tap.Intercept(cluster.A.Nodes[0], "POST /messages", (http, next) =>
            {
                appends.Add($"{http.Request.Path.Value!.Split('/')[2]} {http.Request.Headers[BatonHeaders.TopicId]}");
                return next(http);
            });

            await gateway.AppendAsync("t-0");
            await gateway.AppendAsync("t-0");

            Assert.Equal(["t-0 0", $"t-0-g2 {id}", $"t-0-g2 {id}"], appends);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_fetch_reads_the_new_topic() =>
        RunAsync(async (_, client) => Assert.Equal(["one", "two"], await ValuesAsync(client, "t")));

    [Fact]
    public Task The_end_is_that_of_the_new_topic() => RunAsync(async (_, client) =>
    {
        var response = await client.CallAsync<ListOffsetsResponse>(new ListOffsetsRequest(-1, 0, [new("t", [new(0, -1, -1)])]));

        Assert.Equal(2, response.Topics[0].Partitions[0].Offset);
    });

    private static async Task<IEnumerable<string>> ValuesAsync(KafkaConnection client, string topic)
    {
        var (fetched, position) = ((await client.FetchAsync(topic))[0], 0L);
        return Batches.ReadCommitted(fetched, ref position).Select(message => message.Value);
    }

    private static Task RunAsync(Func<TestCluster, KafkaConnection, Task> test) =>
        TestCluster.RunAsync(new() { Nodes = 1, Gateways = 1 }, async cluster =>
        {
            var services = cluster.A.Gateways[0].Services;
            var topics = services.GetRequiredService<TopicDirectory>();
            using var client = await cluster.ConnectAsync(cluster.A);
            await cluster.Operator.InsistAsync("topics create t");
            await client.ProduceAsync("t", "first");
            var first = topics.Cached("t")!.View;
            await cluster.Operator.InsistAsync("topics delete t --yes");
            await cluster.Operator.InsistAsync("topics restore t --as old");
            await cluster.Operator.InsistAsync("topics create t");
            await client.ProduceAsync("t", "one");
            await client.ProduceAsync("t", "two");

            // As if the gateway had missed the route without the channel.
            Assert.NotNull(services.GetRequiredService<RouteTable>().Find("t-0")?.Leader);
            await cluster.UntilAsync("no refresh is due", () => topics.IsComplete);
            topics.Remember(first);
            await test(cluster, client);
        });
}
