using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Metadata;

namespace Baton.Node.Tests.Pairs.Mirroring;

public sealed class ClusterContentsTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Fact]
    public async Task A_cluster_that_never_mirrored_names_the_topics_that_have_records_on_any_node()
    {
        await using var scene = await CatalogueScene.StartAsync(fixture, nodes: 2, ("Placement:LeaderPolicy", "Spread"));
        await CatalogueScene.WriteAsync(scene.Leader, new CreateTopic("t", 2), new CreateTopic("u", 2));
        await Eventually.HoldsAsync(async () => (await ReadAsync())?.CheckedCount == 4, "every partition has a leader");
        Assert.True((await ReadAsync())!.IsEmpty());

        var (channel, elsewhere) = scene.Plane.State.Channels.First(c => c.Value.TopicId is not null && c.Value.Leader != scene.Leader.Id);
        await scene.Node(elsewhere.Leader!).AppendAsync(channel, "record");

        Assert.Equal([channel[..^2]], (await ReadAsync())!.TopicsWithRecords);

        async Task<ClusterContents?> ReadAsync() => (await TestNode.OkAsync<ClusterHistory>(scene.Leader.PostAsync(
            "mirror/cluster-history", new ClusterHistoryRequest(null, FindsMessages: true), scene.Leader.Control))).Contents;
    }
}
