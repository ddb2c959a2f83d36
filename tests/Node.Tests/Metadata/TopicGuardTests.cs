using Baton.Core.Coordination.Transactions;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Fetch;
using Baton.Edge.Links;
using Baton.Edge.Produce;
using Baton.Node.Tests.Harness;
using static Baton.Node.Tests.Metadata.TwoNodeTopic;

namespace Baton.Node.Tests.Metadata;

/// <summary>A gateway that has missed everything sends requests for the first topic <c>t</c>.</summary>
public sealed class TopicGuardTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Theory, Tier(Tier.Gate)]
    [InlineData("renamed", false)]
    [InlineData("renamed", true)]
    [InlineData(null, true)]
    public async Task The_leader_of_a_restored_channel_serves_only_the_new_id(string? newName, bool isStale)
    {
        await using var topic = await StartAsync(fixture);
        await (isStale ? topic.StallMetadataAsync() : Task.CompletedTask);
        var newId = await RestoreAsync(topic, newName);
        var (node, oldId) = (topic.Other, topic.FirstId);

        Assert.Equal(nameof(ApiErrorCode.NotFound), (await ProduceAsync(node, HeaderOf(oldId))).Problem?.Code);
        Assert.Equal(ApiErrorCode.NotFound, (await FetchAsync(node, oldId)).Error);
        await TestNode.ProblemAsync(SendAsync(node, $"{oldId}", "t-0/messages/delete", """{"beforeLsn":-1}"""), ApiErrorCode.NotFound);
        await TestNode.ProblemAsync(SendAsync(node, $"{oldId}", "t-0/producers"), ApiErrorCode.NotFound);
        const string Twice = """{"channels":[{"channel":"t-0","timestamp":-1},{"channel":"t-0","timestamp":-1}]}""";
        var offsets = await TestNode.OkAsync<OffsetsAnswer>(SendAsync(node, $"{oldId},{newId}", "offsets", Twice));
        Assert.Equal([ApiErrorCode.NotFound, null], offsets.Channels.Select(c => c.Error));
        await TestNode.ProblemAsync(SendAsync(node, $"{newId}", "offsets", Twice), ApiErrorCode.InvalidArgument);

        var read = await FetchAsync(node, newId);
        Assert.Equal((null, 1, 2), (read.Error, read.FirstLsn, read.EndLsn));

        // Only the metadata says whether the partition has yet to skip offsets.
        var produced = await ProduceAsync(node, HeaderOf(newId));
        Assert.Equal(isStale ? nameof(ApiErrorCode.Unavailable) : null, produced.Problem?.Code);
        Assert.Equal(isStale ? null : 2, produced.Written?.FirstLsn);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_leader_that_knows_of_a_restore_only_by_its_term_serves_neither_id()
    {
        await using var topic = await StartAsync(fixture);
        await topic.StallMetadataAsync();
        await topic.Other.ReadsStateAsync();
        topic.Other.Tables.IsDown = true;

        var newId = await RestoreAsync(topic, "renamed");

        foreach (var id in new[] { topic.FirstId, newId })
        {
            Assert.Equal(nameof(ApiErrorCode.Unavailable), (await ProduceAsync(topic.Other, HeaderOf(id))).Problem?.Code);
            Assert.Equal(ApiErrorCode.Unavailable, (await FetchAsync(topic.Other, id)).Error);
        }
    }

    [Fact]
    public async Task After_a_plain_failover_the_leader_needs_no_newer_state()
    {
        await using var topic = await StartAsync(fixture);
        await topic.Coordinator.ReadsStateAsync();
        topic.Coordinator.Tables.IsDown = true;

        await topic.MoveAsync(Channel, topic.Coordinator);

        Assert.Equal(2, (await ProduceAsync(topic.Coordinator, HeaderOf(topic.FirstId))).Written?.FirstLsn);
    }

    [Fact]
    public async Task A_deleted_topic_whose_channel_is_still_open_takes_no_batch_even_of_a_gateway_that_names_no_topic()
    {
        await using var topic = await StartAsync(fixture);
        topic.IgnoreCommands(true);

        await topic.WriteAsync(new DeleteTopic("t"));
        await topic.Scene.EqualAsync();

        Assert.Equal(nameof(ApiErrorCode.NotFound), (await ProduceAsync(topic.Other, HeaderOf(topic.FirstId))).Problem?.Code);
        Assert.Equal(nameof(ApiErrorCode.NotFound), (await ProduceAsync(topic.Other, HeaderOf(0))).Problem?.Code);
    }

    [Fact]
    public async Task The_coordinator_names_the_topics_of_a_transactional_batch()
    {
        await using var topic = await StartAsync(fixture);
        var lookup = new TransactionLookup("app", 7, 0, [new("t", 0), new("missing", 0)]);

        var found = await TestNode.OkAsync<TransactionFound>(topic.Coordinator.PostAsync("transactions/lookup", lookup));

        Assert.Equal(KeyValuePair.Create("t", topic.FirstId), Assert.Single(found.TopicIds!));
    }

    private static BatchHeader HeaderOf(long topicId) => new(Channel, 0, null, false) { TopicId = topicId };

    private static async Task<long> RestoreAsync(TwoNodeTopic topic, string? newName)
    {
        await topic.WriteAsync(new DeleteTopic("t"));
        var restored = await topic.WriteAsync(new RestoreTopic("t", topic.FirstId, newName));
        await topic.MoveAsync(Channel, topic.Other);
        return restored.FirstLsn;
    }

    private static async Task<FetchedChannel> FetchAsync(TestNode node, long topicId)
    {
        var request = new SessionRequest(default, new FetchRequest([new(Channel, 1) { TopicId = topicId }]), int.MaxValue);
        return FetchMessages.ReadResponse(await node.Link.CallAsync(LinkApi.Fetch, FetchMessages.Write(request), default)).Reads[0].Found;
    }

    private static async Task<HttpResponseMessage> SendAsync(TestNode node, string topicIds, string path, string? json = null)
    {
        using var request = new HttpRequestMessage(json is null ? HttpMethod.Get : HttpMethod.Post, $"channels/{path}");
        request.Content = json is null ? null : new StringContent(json, null, "application/json");
        request.Headers.Add(BatonHeaders.TopicId, topicIds);
        return await node.Client.SendAsync(request);
    }
}
