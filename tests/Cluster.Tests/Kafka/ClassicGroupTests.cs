using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>Groups of the classic protocol, through a gateway.</summary>
public sealed class ClassicGroupTests
{
    private const string Group = "My App", JoinRoute = "POST /groups/join";

    private static readonly byte[] Subscription = [0, 0, 0, 0, 0, 1, 0, 1, (byte)'t', 255, 255, 255, 255];
    private static readonly byte[] FirstPartition = [0, 0, 0, 0, 0, 1, 0, 1, (byte)'t', 0, 0, 0, 1, 0, 0, 0, 0, 255, 255, 255, 255];
    private static readonly JoinGroupRequest Join = new(Group, 40_000, 60_000, "", "pod", "consumer", [new("range", Subscription)], "why");

    [Fact]
    public Task A_restarted_leader_keeps_the_generation_until_its_topic_has_grown() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");
        var first = await FormAsync(s.Client);

        var old = await s.Client.CallAsync<JoinGroupResponse>(Join, version: 8);
        var attempts = Tap.Intercept(s.Node, JoinRoute, ResponseFaults.First(1, ResponseFaults.ResetBeforeResponseAsync));
        var back = await s.Client.CallAsync<JoinGroupResponse>(Join);
        attempts.Remove();
        Assert.Empty(await s.Client.ErrorsAsync(new CreatePartitionsRequest([new("t", 2, null)], 10_000, false)));
        var grown = await s.Client.CallAsync<JoinGroupResponse>(Join);

        Assert.Equal((first.Generation, first.MemberId, 0), (old.Generation, old.Leader, old.Members.Count));
        Assert.Equal((first.Generation, back.MemberId, true, 2), (back.Generation, back.Leader, back.SkipAssignment, attempts.Count));
        Assert.Equal(Subscription, back.Members.Single().Metadata.ToArray());
        Assert.Equal((first.Generation + 1, grown.MemberId, false), (grown.Generation, grown.Leader, grown.SkipAssignment));
    });

    [Fact]
    public Task A_static_member_that_has_forgotten_its_id_is_not_fenced_and_joins_again() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");
        var first = await FormAsync(s.Client);
        var heartbeat = new HeartbeatRequest(Group, first.Generation, "", "pod");
        object[] requests =
        [
            heartbeat,
            new SyncGroupRequest(Group, first.Generation, "", "pod", null, null, []),
            Commit(1) with { Generation = first.Generation, InstanceId = "pod" },
        ];

        foreach (var request in requests)
        {
            Assert.Equal([KafkaError.UnknownMemberId], await s.Client.ErrorsAsync(request));
        }

        var back = await s.Client.CallAsync<JoinGroupResponse>(Join);
        Assert.Empty(await s.Client.ErrorsAsync(heartbeat with { MemberId = back.MemberId }));
        Assert.Equal([KafkaError.FencedInstanceId], await s.Client.ErrorsAsync(heartbeat with { MemberId = first.MemberId }));
    });

    [Fact]
    public Task A_lost_response_leaves_no_member_id_that_a_rebalance_waits_for() => KafkaScenario.RunAsync(async s =>
    {
        var leader = await FormAsync(s.Client);
        Tap.Intercept(s.Node, JoinRoute, ResponseFaults.First(1, ResponseFaults.ResetBeforeResponseAsync));
        var given = await s.Client.CallAsync<JoinGroupResponse>(Join with { InstanceId = null });
        Assert.Empty(await s.Client.ErrorsAsync(new LeaveGroupRequest(Group, "", [new(given.MemberId, null, "why")])));
        var began = s.Cluster.Now;

        Assert.Empty(await s.Client.ErrorsAsync(Join with { MemberId = leader.MemberId }));

        Assert.InRange((s.Cluster.Now - began).TotalSeconds, 0, 1);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Sessions_run_from_the_takeover_although_nobody_asks_for_the_group() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");
        await FormAsync(s.Client);
        await FormAsync(s.Client, "other");
        Assert.Empty(await s.Client.ErrorsAsync(new ConsumerGroupHeartbeatRequest("modern", "m", 0, null, null, 1, ["t"], null, null, [])));
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        s.Node.Kill(downtime: TimeSpan.FromSeconds(15));
        await s.Node.UntilStartedAsync();
        await s.Cluster.EventuallyAsync("the node coordinates", async () => await s.Client.ErrorsAsync(Commit(1, "simple")) is []);

        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(25));
        Assert.Equal([KafkaError.UnknownMemberId], await s.Client.ErrorsAsync(Commit(1, "other")));
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(16));

        Assert.Empty(await s.Client.ErrorsAsync(Commit(1)));
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        Assert.Empty(await s.Client.ErrorsAsync(Commit(1, "modern")));
    });

    [Fact]
    public Task Admin_requests_see_a_group_from_its_first_join_to_its_deletion() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");
        using var consumer = await s.ConnectAsync();
        var joining = consumer.CallAsync<JoinGroupResponse>(Join);
        await s.Cluster.EventuallyAsync("the group is listed", async () => await ListAsync(s.Client) is [_]);

        Assert.Equal([new ListedGroup(Group, "consumer", "PreparingRebalance")], await ListAsync(s.Client));
        Assert.Equal(("PreparingRebalance", "", "pod:0"), await DescribeAsync(s.Client));
        Assert.Equal([KafkaError.NonEmptyGroup], await s.Client.ErrorsAsync(new DeleteGroupsRequest([Group])));
        Assert.Equal([KafkaError.GroupSubscribedToTopic], await s.Client.ErrorsAsync(new OffsetDeleteRequest(Group, [new("t", [0])])));
        await SyncAsync(consumer, await joining, Group);
        Assert.Equal(("Stable", "range", $"pod:{Subscription.Length}"), await DescribeAsync(s.Client));

        Assert.Empty(await s.Client.ErrorsAsync(new LeaveGroupRequest(Group, "", [new("", "pod")])));
        Assert.Empty(await s.Client.ErrorsAsync(new DeleteGroupsRequest([Group])));
        Assert.Equal([KafkaError.UnknownMemberId], await s.Client.ErrorsAsync(Join with { MemberId = "gone" }));
        Assert.Empty(await ListAsync(s.Client));
        Assert.Equal(("Dead", "", ""), await DescribeAsync(s.Client));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Any_offset_reads_back_as_committed_also_from_a_transaction() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");
        foreach (var offset in (long[])[-2, -1, long.MaxValue])
        {
            Assert.Empty(await s.Client.ErrorsAsync(Commit(offset)));
            Assert.Equal([new FetchedOffset(0, offset, 0, "text", KafkaError.None)], await FetchAllAsync(s.Client));
        }

        var (_, id) = await Producer.InitAsync(new KafkaClient(s.Cluster, "producer", new()), "txn");
        Assert.Empty(await s.Client.ErrorsAsync(new AddOffsetsToTxnRequest("txn", id.Id, id.Epoch, Group)));
        Assert.Empty(await s.Client.ErrorsAsync(
            new TxnOffsetCommitRequest("txn", Group, id.Id, id.Epoch, -1, "", null, [new("t", [new(0, -2)])])));
        Assert.Empty(await s.Client.ErrorsAsync(new EndTxnRequest("txn", id.Id, id.Epoch, true)));
        Assert.Equal(-2, (await FetchAllAsync(s.Client)).Single().Offset);
        Assert.Matches(@"t\s+0\s+start\s", (await s.Cluster.Operator.RunAsync($"groups {KafkaNames.GroupOf(Group)}")).Output);

        Assert.Empty(await s.Client.ErrorsAsync(new OffsetDeleteRequest(Group, [new("t", [0])])));
        Assert.Empty(await FetchAllAsync(s.Client));
    });

    private static OffsetCommitRequest Commit(long offset, string group = Group) =>
        new(group, -1, "", null, -1, [new("t", [new(0, offset, 0, "text")])]);

    private static async Task<JoinGroupResponse> FormAsync(KafkaConnection client, string group = Group)
    {
        var joined = await client.CallAsync<JoinGroupResponse>(Join with { GroupId = group });
        await SyncAsync(client, joined, group);
        return joined;
    }

    private static async Task SyncAsync(KafkaConnection client, JoinGroupResponse joined, string group) => Assert.Empty(
        await client.ErrorsAsync(
            new SyncGroupRequest(group, joined.Generation, joined.MemberId, "pod", null, null, [new(joined.MemberId, FirstPartition)])));

    private static async Task<IReadOnlyList<ListedGroup>> ListAsync(KafkaConnection client) =>
        (await client.CallAsync<ListGroupsResponse>(new ListGroupsRequest([]))).Groups;

    private static async Task<(string State, string Protocol, string Members)> DescribeAsync(KafkaConnection client)
    {
        var group = (await client.CallAsync<DescribeGroupsResponse>(new DescribeGroupsRequest([Group]))).Groups.Single();
        return (group.State, group.Protocol, string.Join(' ', group.Members.Select(m => $"{m.InstanceId}:{m.Metadata.Length}")));
    }

    private static async Task<IEnumerable<FetchedOffset>> FetchAllAsync(KafkaConnection client) =>
        (await client.CallAsync<OffsetFetchResponse>(new OffsetFetchRequest("", null, [new(Group, null)], false)))
        .Groups.Single().Topics.SelectMany(t => t.Partitions);
}
