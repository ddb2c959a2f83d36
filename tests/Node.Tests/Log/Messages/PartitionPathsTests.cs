using Baton.Core.Access;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Metadata;
using static Baton.Node.Tests.Metadata.TwoNodeTopic;

namespace Baton.Node.Tests.Log.Messages;

/// <summary><c>t-0</c> in a path is partition 0 of the topic that is called <c>t</c> now.</summary>
public sealed class PartitionPathsTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private const string Message = """{"messages":[{"payload":"YQ=="}]}""";

    [Fact]
    public async Task After_a_new_creation_and_a_restore_under_another_name_each_path_reaches_its_own_topic()
    {
        await using var topic = await StartAsync(fixture);
        await topic.WriteAsync(new DeleteTopic("t"), new CreateTopic("t", 1, 1));
        await topic.Coordinator.AppendAsync("t-0", "first");
        await RestoreAsync(topic);
        await topic.MoveAsync("t-0-g2", topic.Coordinator);

        await topic.Other.AppendAsync("t-0", "forwarded");
        await topic.Coordinator.AppendAsync("back-0", "continued");
        var begun = await TestNode.OkAsync<BeginTransactionResponse>(topic.Coordinator.PostRawAsync("channels/t-0/transactions", "{}"));
        var path = $"channels/t-0/transactions/{begun.TxnId}";
        await TestNode.OkAsync<AppendResponse>(topic.Coordinator.PostRawAsync($"{path}/messages", Message));
        await TestNode.OkAsync<AppendResponse>(topic.Coordinator.PostRawAsync($"{path}/commit", "{}"));

        Assert.Equal(["first", "forwarded", "a"], await topic.Coordinator.TextsAsync("t-0"));
        Assert.Equal(["first", "forwarded", "a"], await topic.Coordinator.TextsAsync("t-0-g2"));
        Assert.Equal(["old", "continued"], await topic.Other.TextsAsync("back-0"));
    }

    [Fact]
    public async Task The_old_name_of_a_restored_topic_is_not_found_but_tools_reach_its_channel()
    {
        await using var topic = await StartAsync(fixture);
        await topic.WriteAsync(new DeleteTopic("t"));
        await RestoreAsync(topic);
        var node = topic.Other;

        var problem = await TestNode.ProblemAsync(node.PostRawAsync("channels/t-0/messages", Message), ApiErrorCode.NotFound);

        Assert.Contains("/channels/back-0", problem.Detail, StringComparison.Ordinal);
        await TestNode.ProblemAsync(topic.Coordinator.PostRawAsync("channels/t-0/messages", Message), ApiErrorCode.NotFound);
        await TestNode.ProblemAsync(node.Client.GetAsync("channels/t-0/messages"), ApiErrorCode.NotFound);
        await TestNode.ProblemAsync(node.PostRawAsync("channels/t-0/transactions", "{}"), ApiErrorCode.NotFound);
        await TestNode.ProblemAsync(node.PostRawAsync("channels/t-0/messages/delete", """{"beforeLsn":-1}"""), ApiErrorCode.NotFound);
        Assert.Single((await TestNode.OkAsync<ReadResponse>(node.Client.GetAsync("channels/t-0/messages?salvage=true"))).Messages);
        await TestNode.OkAsync<ChannelChecksum>(node.Client.GetAsync("channels/t-0/checksum"));
        Assert.Equal(1, (await node.StatusAsync("t-0")).LastLsn);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_gateway_that_routed_by_the_name_is_told_the_channel()
    {
        await using var topic = await StartAsync(fixture);
        await topic.WriteAsync(new DeleteTopic("t"), new CreateTopic("t", 1, 1));
        await RestoreAsync(topic);
        var node = topic.Other;
        node.Client.DefaultRequestHeaders.Add(BatonHeaders.Term, "1");

        var problem = await TestNode.ProblemAsync(node.PostRawAsync("channels/t-0/messages", Message), ApiErrorCode.NotFound);
        var delete = node.PostRawAsync("channels/t-0/messages/delete", """{"beforeLsn":2}""");

        Assert.Equal("t-0-g2", problem.Channel);
        Assert.Equal("t-0-g2", (await TestNode.ProblemAsync(delete, ApiErrorCode.NotFound)).Channel);
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_leader_that_has_missed_the_restore_accepts_nothing_under_the_old_name(bool knowsOfDeletion)
    {
        await using var topic = await StartAsync(fixture);
        await (knowsOfDeletion ? Task.CompletedTask : topic.StallMetadataAsync());
        await topic.WriteAsync(new DeleteTopic("t"));
        if (knowsOfDeletion)
        {
            await topic.Scene.EqualAsync();
            await topic.StallMetadataAsync();
        }

        await topic.WriteAsync(new RestoreTopic("t", topic.FirstId, "back"));
        await topic.MoveAsync(Channel, topic.Other);

        await TestNode.ProblemAsync(topic.Other.PostRawAsync("channels/t-0/messages", Message), ApiErrorCode.Unavailable);
        await TestNode.ProblemAsync(topic.Other.Client.GetAsync("channels/t-0/messages"), ApiErrorCode.Unavailable);
    }

    [Fact]
    public async Task Each_path_has_the_acls_of_the_topic_that_it_reaches()
    {
        await using var topic = await StartAsync(fixture);
        await topic.WriteAsync(
            new DeleteTopic("t"),
            new CreateTopic("t", 1, 1),
            TestUsers.Put("ann"),
            new CreateAcls([TestUsers.OnTopic("ann", AclOperation.Read, "t")]));
        await RestoreAsync(topic);
        await topic.MoveAsync("t-0-g2", topic.Other);
        var (client, ann) = (topic.Other.Client, TestUsers.Basic("ann"));

        Assert.Empty((await TestNode.OkAsync<ReadResponse>(client.SendAsAsync(ann, "GET", "channels/t-0/messages"))).Messages);
        await TestNode.ProblemAsync(client.SendAsAsync(ann, "GET", "channels/back-0/messages"), ApiErrorCode.Forbidden);
        client.DefaultRequestHeaders.Add(BatonHeaders.TopicId, $"{topic.Metadata.Topics["back"].TopicId}");
        await TestNode.ProblemAsync(client.SendAsAsync(ann, "GET", "channels/t-0/messages"), ApiErrorCode.Forbidden);
    }

    [Fact]
    public async Task A_channel_without_a_topic_keeps_its_name()
    {
        await using var topic = await StartAsync(fixture);
        await topic.WriteAsync(new CreateTopic("side"), new DeleteTopic("side"));
        var plane = topic.Scene.Plane;
        plane.Change(s => PartitionInitializer.Initialize(s, [new WantedChannel("side-0", 1)], plane.Policy).State);
        await topic.WriteAsync(new CreateTopic("side", 1, 1));
        await topic.MoveAsync("side-0", topic.Coordinator);
        await topic.MoveAsync("side-0-g2", topic.Coordinator);

        await topic.Coordinator.AppendAsync("side-0", "plain");

        Assert.Empty(await topic.Coordinator.TextsAsync("side-0-g2"));
    }

    private static async Task RestoreAsync(TwoNodeTopic topic)
    {
        await topic.WriteAsync(new RestoreTopic("t", topic.FirstId, "back"));
        await topic.MoveAsync(Channel, topic.Other);
        await topic.Scene.EqualAsync();
    }
}
