using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Mirroring;

namespace Baton.Cluster.Tests.Pairs.Mirroring;

public sealed class ThinLinkTests
{
    [Fact, Tier(Tier.Nightly)]
    public Task A_fetch_that_arrives_for_longer_than_its_timeout_is_completed() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var client = new KafkaClient(pair.Cluster, "producer", new() { PinnedTo = pair.Cluster.A });
        await new AdminClient(client).CreateTopicAsync("orders", 1);
        await pair.UntilEqualAsync();
        var node = pair.Cluster.A.Nodes[0];
        await MirrorTap.InterceptAsync(node, ResponseFaults.Trickle(node.Process, bytesPerSecond: 10_000));

        await new Producer(client, id: null).SendAsync("orders", 0, new Message(-1, "key", new string('x', 700_000)));

        await pair.Cluster.AdvanceAsync(TimeSpan.FromSeconds(75));
        Assert.True(Assert.Single((await pair.Primary.MirrorAsync()).Links).IsEqual);
    });

    [Fact]
    public Task Metadata_changes_that_arrive_slowly_start_no_complete_sync() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var tap = await ThinAsync(pair.Cluster, "POST /mirror/metadata", bytesPerSecond: 100);

        await pair.Primary.RunAsync([.. Enumerable.Range(0, 5).Select(n => new CreateTopic($"topic{n}", 1))]);

        await pair.Cluster.EventuallyAsync("the topics are mirrored", async () => (await pair.Secondary.TopicsAsync()).Count == 5);
        Assert.DoesNotContain(tap.Requests, request => request.BodyAs<MirrorMetadataRequest>().SinceLsn == 0);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_response_that_stops_halfway_is_requested_again() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var tap = Tap.Intercept(pair.Cluster.A.Nodes[0], "POST /mirror/metadata", ResponseFaults.First(1, async (http, next) =>
        {
            var bytes = await ResponseFaults.CaptureAsync(http, next);
            await http.Response.Body.WriteAsync(bytes.AsMemory(0, bytes.Length / 2));
            await ResponseFaults.LoseRequestAsync(http, next);
        }));

        await pair.Cluster.UntilAsync("the secondary asks again", () => tap.Count > 1, TimeSpan.FromSeconds(10));
    });

    private static async Task<Tap> ThinAsync(TestCluster cluster, string route, int bytesPerSecond)
    {
        await cluster.Pair.UntilEqualAsync();
        var node = cluster.A.Nodes[0];
        var tap = Tap.Intercept(node, route, ResponseFaults.Trickle(node.Process, bytesPerSecond));
        await cluster.UntilAsync("the request in flight has ended", () => tap.Count > 0);
        return tap;
    }
}
