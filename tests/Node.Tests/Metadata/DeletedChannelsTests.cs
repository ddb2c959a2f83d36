using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Produce;
using Baton.Node.Tests.Harness;
using static Baton.Node.Tests.Metadata.TwoNodeTopic;

namespace Baton.Node.Tests.Metadata;

/// <summary>A topic's name is used again while the leader of its partition has not heard of the deletion.</summary>
public sealed class DeletedChannelsTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private static readonly BatchHeader ToOldLog = new(Channel, 0, null, false);

    [Theory, Tier(Tier.Gate)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Once_a_topic_is_created_again_a_leader_with_stale_metadata_accepts_nothing_for_the_old_one(bool inOneRequest)
    {
        await using var topic = await StartAsync(fixture);
        await topic.StallMetadataAsync();

        if (inOneRequest)
        {
            await topic.WriteAsync(new DeleteTopic("t"), new CreateTopic("t"));
        }
        else
        {
            await topic.WriteAsync(new DeleteTopic("t"));
            await topic.WriteAsync(new CreateTopic("t"));
        }

        Assert.False(topic.Scene.Plane.State.Channels.ContainsKey(Channel));
        Assert.Equal(nameof(ApiErrorCode.NotLeader), (await ProduceAsync(topic.Other, ToOldLog)).Problem?.Code);
    }

    [Fact]
    public async Task While_the_old_leader_does_not_respond_only_its_own_name_is_blocked()
    {
        await using var topic = await StartAsync(fixture, ("Metadata:ForwardTimeoutMs", "300"));
        topic.IgnoreCommands(true);
        await topic.WriteAsync(new DeleteTopic("t"));

        var creating = CatalogueScene.SendAsync(topic.Coordinator, new CreateTopic("t"));

        var problem = await TestNode.ProblemAsync(creating, ApiErrorCode.Unavailable);
        Assert.Contains("node n2", problem.Detail, StringComparison.Ordinal);
        Assert.Empty(topic.Metadata.Topics);
        Assert.True(topic.Scene.Plane.State.Channels.ContainsKey(Channel));
        await topic.WriteAsync(new CreateTopic("u"), new DeleteTopic("u"));
        await topic.WriteAsync(new CreateTopic("u"), new DeleteTopic("u"));

        topic.IgnoreCommands(false);
        await Eventually.HoldsAsync(() => !topic.Scene.Plane.State.Channels.ContainsKey(Channel), "the channel is removed");
    }

    [Fact]
    public async Task A_creation_goes_on_when_a_successor_has_fenced_the_old_leader()
    {
        await using var topic = await StartAsync(fixture, ("Metadata:ForwardTimeoutMs", "60000"));
        await topic.StallMetadataAsync();
        topic.IgnoreCommands(true);
        await topic.WriteAsync(new DeleteTopic("t"));
        var creating = topic.WriteAsync(new CreateTopic("t"));

        await topic.MoveAsync(Channel, topic.Coordinator);
        await creating;

        Assert.Null((await ProduceAsync(topic.Other, ToOldLog)).Written);
        Assert.Null((await ProduceAsync(topic.Coordinator, ToOldLog)).Written);
    }
}
