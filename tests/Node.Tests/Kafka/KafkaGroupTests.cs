using System.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Metadata;
using HeartbeatRequest = Baton.Kafka.Messages.HeartbeatRequest;
using HeartbeatResponse = Baton.Kafka.Messages.HeartbeatResponse;

namespace Baton.Node.Tests.Kafka;

/// <summary>Groups of Kafka's clients at nodes, whichever of them is asked and whoever leads the catalogue.</summary>
public sealed class KafkaGroupTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private const string Group = "My App";

    [Fact, Tier(Tier.Gate)]
    public async Task Members_and_offsets_outlive_the_catalogues_leader_without_a_new_sharing()
    {
        await using var scene = await CatalogueScene.StartAsync(fixture, 3, ("Metadata:GroupDelayMs", "0"));
        await CatalogueScene.WriteAsync(scene.Leader, new CreateTopic("MyTopic", 2));
        var lost = scene.Leader.Id;
        var asked = scene.Follower;

        var first = await JoinAsync(asked, "");
        var joining = JoinAsync(asked, "");
        await Eventually.HoldsAsync(
            async () => await BeatAsync(asked, first) == KafkaError.RebalanceInProgress, "the first member hears of the second");
        var (again, second) = (await JoinAsync(asked, first.MemberId), await joining);
        Assert.Equal((KafkaError.None, again.Generation, 2), (second.Error, second.Generation, again.Members.Count));
        var waiting = SyncAsync(asked, second);
        var shared = await SyncAsync(asked, again, (again.MemberId, "0"), (second.MemberId, "1"));
        Assert.Equal(("0", "1"), (shared, await waiting));
        Assert.Equal([KafkaError.None, KafkaError.UnknownTopicOrPartition], await CommitAsync(asked, second, 41));

        await scene.LoseAsync(lost);

        Assert.Equal((KafkaError.None, KafkaError.None), (await BeatAsync(asked, again), await BeatAsync(asked, second)));
        Assert.Equal("1", await SyncAsync(asked, second));
        var kept = (
            await CallAsync<OffsetFetchRequest, OffsetFetchResponse>(
                asked, "offsets", new("", null, [new OffsetFetchGroup(Group, null)], false))).Groups[0];
        Assert.Equal(
            [("MyTopic", 0, 0, ""), ("MyTopic", 1, 41, "note")],
            kept.Topics.SelectMany(t => t.Partitions.Select(p => (t.Name, p.Index, (int)p.Offset, p.Metadata!))));
        Assert.Equal(
            [Group], (await CallAsync<ListGroupsRequest, ListGroupsResponse>(asked, "list", new([]))).Groups.Select(g => g.GroupId));
    }

    [Fact]
    public async Task Offsets_are_taken_of_clients_that_have_joined_nothing()
    {
        await using var scene = await CatalogueScene.StartAsync(fixture, 1);
        await CatalogueScene.WriteAsync(scene.Leader, new CreateTopic("MyTopic", 2));

        Assert.Equal([KafkaError.None, KafkaError.UnknownTopicOrPartition], await CommitAsync(scene.Leader, member: null, 7));

        var listed = (await CallAsync<ListGroupsRequest, ListGroupsResponse>(scene.Leader, "list", new([]))).Groups;
        Assert.Equal([(Group, "Empty")], listed.Select(g => (g.GroupId, g.State)));
        var deleted = await CallAsync<DeleteGroupsRequest, DeleteGroupsResponse>(scene.Leader, "delete", new([Group, "other"]));
        Assert.Equal([KafkaError.None, KafkaError.GroupIdNotFound], deleted.Results.Select(r => r.Error));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_late_attempt_does_not_overwrite_a_later_commit_of_its_connection_even_at_the_next_leader()
    {
        await using var scene = await CatalogueScene.StartAsync(fixture, 3);
        await CatalogueScene.WriteAsync(scene.Leader, new CreateTopic("MyTopic", 2));
        var asked = scene.Follower;
        Assert.True(await TryCommitAsync(Group, sequence: 1));
        Assert.True(await TryCommitAsync(Group, sequence: 4));

        await scene.LoseAsync(scene.Leader.Id);

        Assert.True(await TryCommitAsync(Group, sequence: 1));
        Assert.False(await TryCommitAsync(Group, sequence: 2));
        Assert.True(await TryCommitAsync("other", sequence: 3));
        Assert.Equal(4, (await CommittedAsync(asked)).Offset);

        async Task<bool> TryCommitAsync(string group, int sequence)
        {
            var commit = new OffsetCommitRequest(group, -1, "", null, -1, [new("MyTopic", [new(0, Offset: sequence)])]);
            using var request = new HttpRequestMessage(HttpMethod.Post, "groups/commit");
            request.Content = new ReadOnlyMemoryContent(MessageCodec.WriteBody(KafkaApi.Of<OffsetCommitRequest>(), commit));
            request.Headers.Add(BatonHeaders.Producer, $"connection;{sequence}");
            using var response = await asked.Client.SendAsync(request);
            return response.IsSuccessStatusCode;
        }
    }

    [Fact]
    public async Task Metadata_reads_back_as_it_was_committed_and_so_does_a_leader_epoch_unless_it_is_from_elsewhere()
    {
        await using var scene = await CatalogueScene.StartAsync(fixture, 1);
        await CatalogueScene.WriteAsync(scene.Leader, new CreateTopic("MyTopic", 2));

        foreach (var metadata in new[] { "", "text", "like a stored one\0epoch=3" })
        {
            foreach (var (epoch, expected) in new[] { (-1, -1), (0, 0), (7, -1), (int.MaxValue, -1) })
            {
                await CallAsync<OffsetCommitRequest, OffsetCommitResponse>(
                    scene.Leader, "commit", new(Group, -1, "", null, -1, [new("MyTopic", [new(0, 5, epoch, metadata)])]));

                Assert.Equal(new FetchedOffset(0, 5, expected, metadata, KafkaError.None), await CommittedAsync(scene.Leader));
            }
        }
    }

    private static async Task<FetchedOffset> CommittedAsync(TestNode node) =>
        (await CallAsync<OffsetFetchRequest, OffsetFetchResponse>(node, "offsets", new("", null, [new(Group, null)], false)))
        .Groups.Single().Topics.Single().Partitions.Single();

    private static Task<JoinGroupResponse> JoinAsync(TestNode node, string memberId) => CallAsync<JoinGroupRequest, JoinGroupResponse>(
        node,
        "join?clientId=c&clientHost=/127.0.0.1&version=3",
        new(Group, 30_000, 60_000, memberId, null, "consumer", [new JoinGroupProtocol("range", "topics"u8.ToArray())]));

    private static async Task<string> SyncAsync(TestNode node, JoinGroupResponse member, params (string Member, string Share)[] shares)
    {
        var answer = await CallAsync<SyncGroupRequest, SyncGroupResponse>(
            node, "sync", new(
                Group,
                member.Generation,
                member.MemberId,
                null,
                null,
                null,
                [.. shares.Select(s => new SyncGroupAssignment(s.Member, Encoding.UTF8.GetBytes(s.Share)))]));
        Assert.Equal(KafkaError.None, answer.Error);
        return Encoding.UTF8.GetString(answer.Assignment.Span);
    }

    private static async Task<KafkaError> BeatAsync(TestNode node, JoinGroupResponse member) =>
        (
            await CallAsync<HeartbeatRequest, HeartbeatResponse>(
                node, "heartbeat", new(Group, member.Generation, member.MemberId, null))).Error;

    private static async Task<IEnumerable<KafkaError>> CommitAsync(TestNode node, JoinGroupResponse? member, long offset)
    {
        var topic = new OffsetCommitTopic(
            "MyTopic", [new OffsetCommitPartition(1, offset, 0, "note"), new OffsetCommitPartition(2, 0, 0, null)]);
        var answer = await CallAsync<OffsetCommitRequest, OffsetCommitResponse>(
            node, "commit", new(Group, member?.Generation ?? -1, member?.MemberId ?? "", null, -1, [topic]));
        return answer.Topics[0].Partitions.Select(p => p.Error);
    }

    private static async Task<TResponse> CallAsync<TRequest, TResponse>(TestNode node, string call, TRequest request)
    {
        var api = KafkaApi.Of<TRequest>();
        using var content = new ByteArrayContent(MessageCodec.WriteBody(api, request!).ToArray());
        using var answer = await node.Client.PostAsync(new Uri($"groups/{call}", UriKind.Relative), content);
        Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
        return MessageCodec.ReadBody<TResponse>(api, await answer.Content.ReadAsByteArrayAsync());
    }
}
