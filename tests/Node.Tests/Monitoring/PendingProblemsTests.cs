using Baton.Core.Metadata;
using Baton.Core.Monitoring.Status;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Metadata;

namespace Baton.Node.Tests.Monitoring;

public sealed class PendingProblemsTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Fact, Tier(Tier.Gate)]
    public async Task A_topic_without_channels_is_listed_and_counted_until_it_has_them()
    {
        await using var scene = await CatalogueScene.StartAsync(fixture, nodes: 1);
        scene.Plane.TopicCreations.IsDown = true;

        using var response = await CatalogueScene.SendAsync(scene.Leader, new CreateTopic("t"));

        await Eventually.HoldsAsync(async () => await ProblemsAsync(scene.Leader) is [{ Subject: "t" }], "it is listed");
        var families = PrometheusText.Parse(await scene.Leader.Client.GetStringAsync("metrics"));
        Assert.Equal(1, families.Value("baton_service_problems", ("kind", ServiceProblem.Pending)));
        scene.Plane.TopicCreations.IsDown = false;
        await Eventually.HoldsAsync(async () => await ProblemsAsync(scene.Leader) is [], "it has its channel");
    }

    [Fact]
    public async Task A_node_that_cannot_join_says_so()
    {
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.StartAsync(fixture, plane, "n1", ("ControlPlane:Key", "not-the-function-key"));

        Assert.Equal("n1", Assert.Single(await ProblemsAsync(node)).Subject);
    }

    private static Task<ServiceProblem[]> ProblemsAsync(TestNode node) =>
        TestNode.OkAsync<ServiceProblem[]>(node.Client.GetAsync("status/problems"));
}
