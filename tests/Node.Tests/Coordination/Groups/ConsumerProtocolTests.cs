using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Protection;
using Baton.Core.Promotion;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Node.Cluster;
using Baton.Node.Tests.Coordination.Transactions;
using Baton.Node.Tests.Harness;

namespace Baton.Node.Tests.Coordination.Groups;

/// <summary>Groups of the consumer protocol (KIP-848) through a node's routes. Topic t has four partitions.</summary>
public sealed class ConsumerProtocolTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private const string Group = CoordinatorScene.Group, Topic = TestProducer.Topic;

    [Fact, Tier(Tier.Gate)]
    public async Task A_partition_moves_after_its_revocation_and_through_a_failover()
    {
        await using var scene = await StartAsync(nodes: 2);
        var (a, b) = (new TestConsumer(scene, "a"), new TestConsumer(scene, "b"));
        Assert.Equal(5_000, (await a.JoinAsync()).HeartbeatIntervalMs);
        Assert.Equal(1_000, (await b.JoinAsync()).HeartbeatIntervalMs);
        await a.HeartbeatAsync();
        await scene.FailOverAsync();
        await b.HeartbeatAsync();
        Assert.Equal((2, 0, "Reconciling"), (a.Partitions.Length, b.Partitions.Length, (await DescribeAsync(scene)).State));

        await a.HeartbeatAsync();
        await b.HeartbeatAsync();
        await a.HeartbeatAsync();

        var described = await DescribeAsync(scene);
        Assert.Equal([0, 1, 2, 3], a.Partitions.Concat(b.Partitions).Order());
        Assert.Equal(("Stable", "uniform", a.Epoch, b.Epoch), (described.State, described.AssignorName, b.Epoch, described.GroupEpoch));
        Assert.Equal([Topic, Topic], described.Members.Select(m => m.Assignment.TopicPartitions.Single().TopicName));
        var written = scene.Stored!.Modern;
        Assert.Null((await b.HeartbeatAsync(reportsOwned: false)).Assignment);
        Assert.Same(written, scene.Stored!.Modern);
    }

    [Fact]
    public async Task Offsets_are_fenced_by_the_member_epoch()
    {
        await using var scene = await StartAsync();
        var (a, b) = (new TestConsumer(scene, "a"), new TestConsumer(scene, "b"));
        await a.JoinAsync();
        var first = a.Epoch;
        await b.JoinAsync();
        await SettleAsync(a, b);
        var (kept, moved) = (a.Partitions[0], b.Partitions[0]);

        Assert.Equal(KafkaError.None, await CommitAsync(scene, "a", a.Epoch, kept));
        Assert.Equal(KafkaError.None, await CommitAsync(scene, "a", first, kept));
        Assert.Equal(KafkaError.StaleMemberEpoch, await CommitAsync(scene, "a", first, moved));
        Assert.Equal(KafkaError.StaleMemberEpoch, await CommitAsync(scene, "a", a.Epoch + 1, kept));
        Assert.Equal(KafkaError.UnknownMemberId, await CommitAsync(scene, "", -1, kept));
        Assert.Equal(KafkaError.None, await FetchAsync(null, -1));
        Assert.Equal(KafkaError.None, await FetchAsync("a", a.Epoch));
        Assert.Equal(KafkaError.StaleMemberEpoch, await FetchAsync("a", first));
        Assert.Equal(KafkaError.UnknownMemberId, await FetchAsync("c", a.Epoch));

        var producer = await scene.Client.InitAsync();
        Assert.Equal(KafkaError.None, await producer.AddGroupAsync());
        Assert.Equal(0, kept);
        Assert.Equal(KafkaError.IllegalGeneration, await producer.CommitOffsetAsync(9, "b", first));
        Assert.Equal(KafkaError.UnknownMemberId, await producer.CommitOffsetAsync(9, "c", a.Epoch));
        Assert.Equal(KafkaError.None, await producer.CommitOffsetAsync(9, "a", first));
        Assert.Equal(KafkaError.None, await producer.CommitOffsetAsync(9));

        async Task<KafkaError> FetchAsync(string? memberId, int epoch) => (await CallAsync<OffsetFetchResponse>(
            scene, "offsets", 9, new OffsetFetchRequest("", null, [new(Group, memberId, epoch)], false))).Groups[0].Error;
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_group_whose_members_are_not_plain_consumers_changes_its_protocol_only_when_it_is_empty()
    {
        await using var scene = await StartAsync();
        var (modern, classic) = (new TestConsumer(scene, "a"), await scene.JoinAsync(CoordinatorScene.Join()));
        await scene.SyncAsync(classic);
        Assert.Equal(KafkaError.None, await CommitAsync(scene, classic.MemberId, classic.Generation, 0));
        var refused = await modern.JoinAsync();
        Assert.Equal(KafkaError.GroupIdNotFound, refused.Error);
        Assert.Contains("group.protocol=classic", refused.ErrorMessage, StringComparison.Ordinal);
        Assert.Equal(KafkaError.GroupIdNotFound, (await DescribeAsync(scene)).Error);

        await scene.Client.CallAsync<LeaveGroupResponse>("groups/leave", new LeaveGroupRequest(Group, "", [new(classic.MemberId, null)]));
        await Eventually.HoldsAsync(() => scene.Stored!.Members.IsEmpty, "the classic member has left");
        Assert.Equal(KafkaError.None, (await modern.JoinAsync()).Error);
        Assert.Equal(KafkaError.InconsistentGroupProtocol, (await scene.JoinAsync(CoordinatorScene.Join())).Error);
        Assert.Equal([new(Group, "consumer", "Stable", "consumer")], await ListAsync("consumer"));
        Assert.Empty(await ListAsync("classic"));

        await modern.LeaveAsync();
        Assert.Equal(KafkaError.None, (await scene.SyncAsync(await scene.JoinAsync(CoordinatorScene.Join()))).Error);
        Assert.Single(await ListAsync("classic"));
        Assert.Equal((7, KafkaError.None), await scene.Client.OffsetAsync());

        async Task<IReadOnlyList<ListedGroup>> ListAsync(string type) =>
            (await CallAsync<ListGroupsResponse>(scene, "list", 5, new ListGroupsRequest([], [type]))).Groups;
    }

    [Fact]
    public async Task A_silent_member_expires_and_then_its_group_can_be_deleted()
    {
        await using var scene = await StartAsync();
        var a = new TestConsumer(scene, "a");
        await a.JoinAsync();
        await CommitAsync(scene, "a", a.Epoch, 0);
        var view = (await TestNode.OkAsync<MetadataAnswer>(
            scene.Cluster.Leader.Client.GetAsync(new Uri($"metadata/groups/{scene.Stored!.GroupId}", UriKind.Relative)))).Group!;
        Assert.Equal(("consumer", GroupState.Stable, "t:0,1,2,3"), (view.Type, view.State, view.Members[0].Assignment));
        Assert.Equal(KafkaError.NonEmptyGroup, await DeleteAsync());
        var forgotten = await scene.Client.CallAsync<OffsetDeleteResponse>(
            "groups/forget", new OffsetDeleteRequest(Group, [new(Topic, [0])]));
        Assert.Equal(KafkaError.GroupSubscribedToTopic, forgotten.Topics[0].Partitions[0].Error);

        await scene.Time.PauseAsync(TimeSpan.FromSeconds(45));
        await Eventually.HoldsAsync(() => scene.Stored!.Members.IsEmpty, "the member has expired");

        Assert.Equal(KafkaError.UnknownMemberId, (await a.HeartbeatAsync()).Error);
        Assert.Equal("Empty", (await DescribeAsync(scene)).State);
        Assert.Equal(KafkaError.None, await DeleteAsync());
        Assert.Equal(KafkaError.UnknownMemberId, (await a.HeartbeatAsync()).Error);

        async Task<KafkaError> DeleteAsync() =>
            (await scene.Client.CallAsync<DeleteGroupsResponse>("groups/delete", new DeleteGroupsRequest([Group]))).Results[0].Error;
    }

    [Fact]
    public async Task A_pattern_follows_the_topics_and_the_ACLs_of_its_caller()
    {
        await using var scene = await StartAsync();
        var a = new TestConsumer(scene, "a") { Query = "&principal=ann" };
        await a.JoinAsync(pattern: "t.*");
        Assert.Empty(a.Partitions);

        await WriteAsync(new CreateAcls([new("ann", AclResource.Topic, "t", AclPattern.Prefixed, AclOperation.Read)]));
        Assert.Equal(4, a.Partitions.Length);
        await WriteAsync(new CreateTopic("t2", 2, 1), new GrowTopic(Topic, 5), new CreateTopic("other", 1, 1));
        Assert.Equal(7, a.Partitions.Length);
        await WriteAsync(new DeleteTopic(Topic));
        Assert.Equal(2, a.Partitions.Length);

        async Task WriteAsync(params MetadataCommand[] commands)
        {
            await scene.Coordinator.StoreAsync(commands);
            await a.HeartbeatAsync();
        }
    }

    [Fact]
    public async Task An_admin_removes_a_static_member_by_its_instance_id()
    {
        await using var scene = await StartAsync();
        await new TestConsumer(scene, "a") { InstanceId = "pod" }.JoinAsync();

        var left = await scene.Client.CallAsync<LeaveGroupResponse>(
            "groups/leave", new LeaveGroupRequest(Group, "", [new("", "pod"), new("", "other")]));

        Assert.Equal([KafkaError.None, KafkaError.UnknownMemberId], left.Members.Select(m => m.Error));
        Assert.Empty(scene.Stored!.Members);
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData(PromotionMode.Lossless)]
    [InlineData(PromotionMode.Cut)]
    [InlineData(PromotionMode.KeepAll)]
    public async Task A_member_continues_only_after_a_lossless_promotion(PromotionMode mode)
    {
        await using var a = await StartAsync(1, ("Cluster:Id", "a"));
        await using var b = await CoordinatorScene.StartAsync(fixture, 1, ("Cluster:Id", "b"));
        b.Cluster.Plane.TopicCreations.IsDown = false;
        await a.MirrorToAsync(b);
        a.ChangeMirroring(standing => standing with { MaxLagMs = 0 });
        var consumer = new TestConsumer(a, "m");
        await Eventually.HoldsAsync(() => b.State.BestMode() == PromotionMode.Lossless, "b relies on RPO 0");
        await consumer.JoinAsync();
        Assert.Single(b.Stored!.Members);

        b.ChangeMirroring(_ => new(TopicFilter.All, null, []) { PrimarySince = 2, PromotedFrom = "a", PromoteAs = mode });
        await Eventually.HoldsAsync(() => b.Service<MirrorRole>().CheckGroups() is null, "b coordinates groups");
        var (before, epoch) = (consumer.Owned, consumer.Epoch);
        consumer.Scene = b;

        if (mode == PromotionMode.Lossless)
        {
            Assert.Equal(KafkaError.None, (await consumer.HeartbeatAsync()).Error);
            Assert.Equal(epoch, consumer.Epoch);
        }
        else
        {
            Assert.Equal(KafkaError.UnknownMemberId, (await consumer.HeartbeatAsync()).Error);
            await consumer.JoinAsync();
            Assert.Empty(consumer.Partitions);
            await b.Time.PauseAsync(TimeSpan.FromSeconds(5));
            await consumer.HeartbeatAsync();
            Assert.Equal(KafkaError.StaleMemberEpoch, await CommitAsync(b, "m", epoch, 0));
        }

        Assert.Equal((before[0].TopicId, 4), (consumer.Owned[0].TopicId, consumer.Partitions.Length));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_member_keeps_its_partitions_under_a_far_higher_epoch_when_RPO_0_ends_without_the_secondary()
    {
        await using var a = await StartAsync(1, ("Cluster:Id", "a"));
        await using var b = await CoordinatorScene.StartAsync(fixture, 1, ("Cluster:Id", "b"));
        b.Cluster.Plane.TopicCreations.IsDown = false;
        var consumer = new TestConsumer(a, "m");
        await consumer.JoinAsync();
        await a.MirrorToAsync(b);
        a.ChangeMirroring(standing => standing with { MaxLagMs = 0 });
        await Eventually.HoldsAsync(() => b.State.BestMode() == PromotionMode.Lossless, "b relies on RPO 0");

        await b.Cluster.LoseAsync(b.Cluster.Leader.Id, noticed: false);
        a.ChangeMirroring(standing => standing with { MaxLagMs = null });
        await Eventually.HoldsAsync(() => a.State.Mirror!.Sync!.Phase == SyncPhase.Unconfirmed, "a has stopped waiting");

        Assert.InRange((await consumer.HeartbeatAsync()).MemberEpoch, 100_000_000, int.MaxValue);
        Assert.Equal(4, consumer.Partitions.Length);
    }

    private static async Task SettleAsync(TestConsumer a, TestConsumer b)
    {
        foreach (var member in new[] { a, a, b, a })
        {
            await member.HeartbeatAsync();
        }
    }

    private static async Task<DescribedConsumerGroup> DescribeAsync(CoordinatorScene scene) =>
        (await scene.Client.CallAsync<ConsumerGroupDescribeResponse>("groups/consumer-describe", new ConsumerGroupDescribeRequest([Group])))
        .Groups[0];

    private static Task<KafkaError> CommitAsync(CoordinatorScene scene, string memberId, int epoch, int partition) =>
        scene.CommitAsync(new(Group, epoch, memberId, null, -1, [new(Topic, [new(partition, 7, 0, null)])]));

    private static async Task<T> CallAsync<T>(CoordinatorScene scene, string route, short version, object request)
    {
        var api = KafkaApi.All.Single(a => a.Request == request.GetType()) with { BodyVersion = version };
        using var content = new ByteArrayContent(MessageCodec.WriteBody(api, request).ToArray());
        using var response = await scene.Cluster.Leader.Client.PostAsync(
            new Uri($"groups/{route}?version={version}", UriKind.Relative), content);
        return (T)MessageCodec.ReadAnswer(api, await response.EnsureSuccessStatusCode().Content.ReadAsByteArrayAsync());
    }

    private async Task<CoordinatorScene> StartAsync(int nodes = 1, params (string Key, string Value)[] settings)
    {
        var scene = await CoordinatorScene.StartAsync(fixture, nodes, settings);
        scene.Cluster.Plane.TopicCreations.IsDown = false;
        await TestProducer.CreateTopicAsync(scene.Cluster, 4);
        return scene;
    }

    /// <summary>A consumer that takes each assignment at once, and reports it in its next heartbeat.</summary>
    private sealed class TestConsumer(CoordinatorScene scene, string id)
    {
        public CoordinatorScene Scene { get; set; } = scene;

        public string? InstanceId { get; init; }

        public string Query { get; init; } = "";

        public int Epoch { get; private set; }

        public IReadOnlyList<TopicIdPartitions> Owned { get; private set; } = [];

        public int[] Partitions => [.. Owned.SelectMany(t => t.Partitions)];

        public Task<ConsumerGroupHeartbeatResponse> JoinAsync(string? pattern = null) =>
            SendAsync(new(Group, id, 0, InstanceId, null, 300_000, pattern is null ? [Topic] : [], pattern, null, []));

        public Task<ConsumerGroupHeartbeatResponse> HeartbeatAsync(bool reportsOwned = true) =>
            SendAsync(new(Group, id, Epoch, TopicPartitions: reportsOwned ? Owned : null));

        public Task<ConsumerGroupHeartbeatResponse> LeaveAsync() => SendAsync(new(Group, id, -1));

        private async Task<ConsumerGroupHeartbeatResponse> SendAsync(ConsumerGroupHeartbeatRequest request)
        {
            var response = await Scene.Client.CallAsync<ConsumerGroupHeartbeatResponse>(
                $"groups/consumer-heartbeat?clientId=c&clientHost=h&version=1{Query}", request);
            if (response.Error == KafkaError.None)
            {
                (Epoch, Owned) = (response.MemberEpoch, response.Assignment?.TopicPartitions ?? Owned);
            }

            return response;
        }
    }
}
