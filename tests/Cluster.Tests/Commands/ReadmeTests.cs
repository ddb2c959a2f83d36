using System.Text;
using System.Text.Json.Nodes;
using Baton.Cluster.Tests.Clusters;
using Baton.Cluster.Tests.Scenarios;
using Baton.Core.Api;

namespace Baton.Cluster.Tests.Commands;

/// <summary>The README's requests to the control plane do what it says.</summary>
public sealed class ReadmeTests
{
    private static readonly string Readme = File.ReadAllText(Path.Combine(DocsPage.Root, "README.md"));

    [Fact]
    public Task The_force_update_promotes_the_secondary() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var request = LinesOf("http");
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
        var message = LinesOf("json").Single().Replace("a-node1", leader.Host, StringComparison.Ordinal);

        Assert.True(await cluster.A.Queues.Triggers[QueueNames.Urgent](Encoding.UTF8.GetBytes(message)));

        await cluster.A.Client.UntilReplacedAsync(leader);
    });

    private static string[] LinesOf(string language) =>
        Readme.Split($"```{language}")[1].Split("```")[0].Trim().Split('\n', StringSplitOptions.TrimEntries);
}
