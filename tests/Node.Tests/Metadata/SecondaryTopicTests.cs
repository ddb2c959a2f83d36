using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Mirror;
using Baton.Core.Replication;
using Baton.Node.Cluster;
using Baton.Node.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Metadata;

/// <summary>What clients may delete of a replicated topic, by the cluster's role.</summary>
public sealed class SecondaryTopicTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Fact]
    public async Task A_secondary_rejects_deleting_a_replicated_topic_or_its_records_until_it_is_primary()
    {
        await using var scene = await CatalogueScene.StartAsync(fixture, nodes: 2);
        var created = await CatalogueScene.WriteAsync(scene.Leader, new CreateTopic("orders", 1), new CreateTopic("local", 1));
        var leader = scene.Node(created.Topics!.Single(t => t.Name == "orders").Partitions[0].Leader!);
        await leader.AppendAsync("orders-0", "stays");
        scene.Plane.Configure(Replicating("other", TestNode.ClusterId));

        foreach (var node in scene.Nodes)
        {
            var problem = await TestNode.ProblemAsync(
                CatalogueScene.SendAsync(node, new DeleteTopic("local"), new DeleteTopic("orders")), ApiErrorCode.ReplicateViolation);
            Assert.Contains("orders is replicated from cluster other", problem.Detail, StringComparison.Ordinal);
        }

        await TestNode.ProblemAsync(DeleteRecordsAsync(), ApiErrorCode.ReplicateViolation);
        Assert.Single(await leader.TextsAsync("orders-0"));
        await CatalogueScene.WriteAsync(scene.Follower, new DeleteTopic("local"));

        scene.Plane.Configure(Replicating(TestNode.ClusterId, "other"));
        await TestNode.OkAsync<DeletedMessages>(DeleteRecordsAsync());
        await CatalogueScene.WriteAsync(scene.Follower, new DeleteTopic("orders"));

        Task<HttpResponseMessage> DeleteRecordsAsync() =>
            leader.PostAsync("channels/orders-0/messages/delete", new DeleteMessagesRequest(DeleteMessagesRequest.All));
    }

    [Fact]
    public async Task A_node_whose_metadata_is_a_copy_takes_no_write_before_it_has_heard_the_configuration()
    {
        await using var scene = await CatalogueScene.StartAsync(fixture, nodes: 1);
        var node = scene.Leader;
        await CatalogueScene.WriteAsync(node, new CreateTopic("orders", 1));
        await node.AppendAsync("orders-0", "before");
        var copied = new MirrorState(Guid.NewGuid(), "a", ["a", TestNode.ClusterId], TopicFilter.All) { Source = "a", Version = 1 };
        await TestNode.OkAsync<MetadataCommandsResponse>(
            node.PostAsync("metadata/commands", new MetadataCommandsRequest([new SetMirrorState(copied)]), node.Control));

        var append = node.PostAsync("channels/orders-0/messages", new AppendRequest([new MessageBody([1])]));
        await TestNode.ProblemAsync(append, ApiErrorCode.Unavailable);
        await TestNode.ProblemAsync(CatalogueScene.SendAsync(node, new DeleteTopic("orders")), ApiErrorCode.Unavailable);
        Assert.Equal(["before"], await node.TextsAsync("orders-0"));
    }

    [Fact]
    public async Task A_secondary_creates_an_excluded_topic_only_when_its_metadata_has_the_new_filter()
    {
        await using var scene = await CatalogueScene.StartAsync(fixture, nodes: 1);
        var (node, narrower) = (scene.Leader, new TopicFilter(["*"], ["local"]));
        var copied = new MirrorState(Guid.NewGuid(), "a", ["a", TestNode.ClusterId], TopicFilter.All) { Source = "a", Version = 1 };
        await SetAsync(copied);
        var mirror = new StoredRole(narrower, "a", [new MirrorPeer("a", $"{ClosedPort.Address}", "token", null)]);
        scene.Plane.Replication = new ReplicateStanding(2, Replicates: true) { Mirror = mirror };
        await Eventually.HoldsAsync(() => node.Services.GetRequiredService<MirrorRole>().Mirror is not null, "the node has the filter");

        await TestNode.ProblemAsync(CatalogueScene.SendAsync(node, new CreateTopic("local", 1)), ApiErrorCode.Unavailable);

        await SetAsync(copied with { Topics = narrower, Version = 2 });
        await CatalogueScene.WriteAsync(node, new CreateTopic("local", 1));

        Task SetAsync(MirrorState state) => TestNode.OkAsync<MetadataCommandsResponse>(
            node.PostAsync("metadata/commands", new MetadataCommandsRequest([new SetMirrorState(state)]), node.Control));
    }

    private static ReplicateConfiguration Replicating(string source, string target) => new(
        [new(source, $"http://{source}.example", ["orders-0"]), new(target, $"http://{target}.example", ["orders-0"])],
        new ReplicateTopology([new ReplicateEdge(source, target)]));
}
