using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Node.Tests.Harness;

namespace Baton.Node.Tests.Metadata;

/// <summary>A channel without a topic may have the name of a partition. It cannot be deleted, so the topic needs another way.</summary>
public sealed class TakenChannelNameTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Theory]
    [InlineData("side", "side-0")]
    [InlineData("side", "side-1")]
    [InlineData("page_views", "page_.views.0")]
    public async Task The_request_that_the_error_gives_frees_the_topic_name_and_keeps_the_channel(string topic, string channel)
    {
        await using var scene = await CatalogueScene.StartAsync(fixture, nodes: 1);
        scene.Plane.Change(s => PartitionInitializer.Initialize(s, [new WantedChannel(channel, 1)], scene.Plane.Policy).State);
        await scene.Leader.LeadsAsync(channel, 1);
        await scene.Leader.AppendAsync(channel, "stays");

        var problem = await TestNode.ProblemAsync(CatalogueScene.SendAsync(scene.Leader, new CreateTopic(topic, 2)), ApiErrorCode.Conflict);

        Assert.Contains($"channel {channel} ", problem.Detail, StringComparison.Ordinal);
        Assert.Contains("POST /metadata/commands", problem.Detail, StringComparison.Ordinal);
        var body = problem.Detail[problem.Detail.IndexOf('{', StringComparison.Ordinal)..(problem.Detail.LastIndexOf('}') + 1)];
        await TestNode.OkAsync<MetadataCommandsResponse>(scene.Leader.PostRawAsync("metadata/commands", body));
        var created = Assert.Single((await CatalogueScene.WriteAsync(scene.Leader, new CreateTopic(topic, 2))).Topics!);
        Every.Item(created.Partitions, p => Assert.True(p.Leader is not null && p.Channel != channel));
        Assert.Equal("stays", Assert.Single(await scene.Leader.TextsAsync(channel)));
    }
}
