using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;
using Baton.Node.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Metadata;

/// <summary>What clients may change on a secondary whose configuration and metadata disagree.</summary>
public sealed class SecondaryTopicTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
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
    public async Task A_secondary_deletes_an_excluded_topic_only_when_its_metadata_has_the_new_filter()
    {
        await using var scene = await CatalogueScene.StartAsync(fixture, nodes: 1);
        var (node, narrower) = (scene.Leader, new TopicFilter(["*"], ["local"]));
        var copied = new MirrorState(Guid.NewGuid(), "a", ["a", TestNode.ClusterId], TopicFilter.All) { Source = "a", Version = 1 };
        await CatalogueScene.WriteAsync(node, new CreateTopic("local", 1));
        await SetAsync(copied);
        var mirror = new StoredRole(narrower, "a", [new MirrorPeer("a", $"{ClosedPort.Address}", "token", null)]);
        scene.Plane.Replication = new ReplicateStanding(2, Replicates: true) { Mirror = mirror };
        await Eventually.HoldsAsync(() => node.Services.GetRequiredService<MirrorRole>().Mirror is not null, "the node has the filter");

        await TestNode.ProblemAsync(CatalogueScene.SendAsync(node, new DeleteTopic("local")), ApiErrorCode.Unavailable);

        await SetAsync(copied with { Topics = narrower, Version = 2 });
        await CatalogueScene.WriteAsync(node, new DeleteTopic("local"));

        Task SetAsync(MirrorState state) => TestNode.OkAsync<MetadataCommandsResponse>(
            node.PostAsync("metadata/commands", new MetadataCommandsRequest([new SetMirrorState(state)]), node.Control));
    }
}
