using System.Text;
using System.Text.Json.Nodes;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;

namespace Baton.Cluster.Tests.Commands;

/// <summary>The README's code and the manual's requests to the control plane do what those pages say.</summary>
public sealed class PageExampleTests
{
    private static readonly string Readme = File.ReadAllText(Path.Combine(DocsPage.Root, "README.md"));

    private static readonly string ControlPlane =
        File.ReadAllText(Path.Combine(DocsPage.Root, "docs/reference/http-api.md")).Split("## The control plane")[1];

    [Fact, Tier(Tier.Nightly)]
    public Task The_force_update_promotes_the_secondary() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var request = LinesOf(ControlPlane, "http");
        var path = request[0]["PUT /".Length..];
        var stored = (await pair.Secondary.GetAsync<ReplicateConfigurationView>(path)).Configuration!.Find("b")!;
        var body = JsonNode.Parse(request[^1].Replace("https://b.example.com", stored.Uri, StringComparison.Ordinal))!;
        body["configuration"]!["clusters"]![0]!["pchannels"]!.ReplaceWith(stored.PChannels);
        await pair.UntilEqualAsync();
        pair.Primary.Region.LoseUntilReleased();

        var response = await pair.Secondary.ControlAsync<JsonNode>(HttpMethod.Put, path, body);

        Assert.True(response.IsSuccess, response.Text);
        await pair.Cluster.EventuallyAsync("b accepts writes", async () => (await pair.Secondary.MirrorAsync()).TakesWrites);
    });

    [Fact]
    public Task The_queue_message_fails_the_node_over() => TestCluster.RunAsync(new ClusterPlan { Nodes = 2 }, async cluster =>
    {
        var leader = cluster.A.BusiestNode;

        await ReportAsync(cluster, leader.Host);

        await cluster.A.Client.UntilReplacedAsync(leader);
    });

    [Fact]
    public Task The_queue_message_respects_a_pause() => TestCluster.RunAsync(new ClusterPlan { Nodes = 2 }, async cluster =>
    {
        await cluster.ExpectAsync("pause --for 1h --reason maintenance", 0, "paused");

        await ReportAsync(cluster, "a-node1");

        Assert.False((await cluster.A.Client.TopologyAsync()).Nodes.Single(node => node.NodeId == "a-node1").Failed);
    });

    [Fact]
    public void The_producer_is_the_sample_that_the_build_compiles() =>
        Assert.Equal(File.ReadAllLines(Path.Combine(DocsPage.Root, "samples/Hello/Program.cs")), LinesOf(Readme, "csharp"));

    private static async Task ReportAsync(TestCluster cluster, string node)
    {
        var message = LinesOf(ControlPlane, "json").Single().Replace("a-node1", node, StringComparison.Ordinal);
        Assert.True(await cluster.A.Queues.Triggers[QueueNames.Urgent](Encoding.UTF8.GetBytes(message)));
    }

    private static string[] LinesOf(string page, string language) =>
        page.Split($"```{language}")[1].Split("```")[0].Trim().Split('\n', StringSplitOptions.TrimEntries);
}
