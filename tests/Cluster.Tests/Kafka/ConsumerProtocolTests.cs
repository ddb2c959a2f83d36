using Baton.Cluster.Tests.Access;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Cluster.Tests.Access.KafkaUsers;
using static Baton.Core.Access.AclOperation;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>KIP-848 between a gateway and the coordinator, and what clients are told when the coordinator rejects a request.</summary>
public sealed class ConsumerProtocolTests
{
    private const string Heartbeat = "POST /groups/consumer-heartbeat";

    private static readonly ConsumerGroupHeartbeatRequest Join = new("g", "m", 0, null, null, 1_000, ["t"], null, null, []);
    private static readonly OffsetCommitRequest Commit = new("classic", -1, "", null, -1, [new("t", [new(0, 1)])]);

    [Fact]
    public Task Only_the_consumer_protocol_is_a_finalized_feature_and_old_clients_get_no_level_0() => KafkaScenario.RunAsync(async s =>
    {
        var current = await s.Client.CallAsync<ApiVersionsResponse>(new ApiVersionsRequest("test", "1"), version: 4);
        var old = await s.Client.CallAsync<ApiVersionsResponse>(new ApiVersionsRequest("test", "1"), version: 3);

        Assert.Equal([new("group.version", 1, 1)], current.FinalizedFeatures!);
        Assert.Contains(new SupportedFeature("transaction.version", 0, 0), current.SupportedFeatures!);
        Assert.Equal([new("group.version", 1, 1)], old.SupportedFeatures!);
    });

    [Fact]
    public Task The_member_of_an_offset_fetch_and_the_types_of_a_list_reach_the_coordinator() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");
        await s.Client.ErrorsAsync(Commit);
        var epoch = (await s.Client.CallAsync<ConsumerGroupHeartbeatResponse>(Join)).MemberEpoch;

        Assert.Equal(KafkaError.None, await FetchOffsetsAsync("m", epoch));
        Assert.Equal(KafkaError.StaleMemberEpoch, await FetchOffsetsAsync("m", epoch + 7));
        Assert.Equal(KafkaError.UnknownMemberId, await FetchOffsetsAsync("other", epoch));
        Assert.Equal([("g", "consumer")], await ListAsync(s.Client, "consumer"));

        async Task<KafkaError> FetchOffsetsAsync(string member, int memberEpoch) => (await s.Client.CallAsync<OffsetFetchResponse>(
            new OffsetFetchRequest("", null, [new("g", member, memberEpoch, [new("t", [0])])], false))).Groups[0].Error;
    });

    [Fact]
    public Task A_join_of_version_0_keeps_its_new_member_id_when_the_response_is_lost() => KafkaScenario.RunAsync(async s =>
    {
        var attempts = Tap.Intercept(s.Node, Heartbeat, ResponseFaults.First(1, ResponseFaults.ResetBeforeResponseAsync));

        var joined = await s.Client.CallAsync<ConsumerGroupHeartbeatResponse>(Join with { MemberId = "" }, version: 0);

        Assert.Equal((KafkaError.None, 2), (joined.Error, attempts.Count));
        Assert.NotEmpty(joined.MemberId!);
        Assert.Equal([joined.MemberId], (await DescribeAsync(s.Client, "g"))[0].Members.Select(member => member.MemberId));
    });

    [Fact]
    public Task A_rejected_request_never_succeeds_and_clients_retry_it_only_if_that_can_help() => KafkaScenario.RunAsync(async s =>
    {
        var (heartbeat, sync) = (Join with { MemberEpoch = 3 }, new SyncGroupRequest("g", 1, "m", null, null, null, []));
        (string Call, object Request, ApiErrorCode Rejection, KafkaError Error)[] cases =
        [
            ("consumer-heartbeat", heartbeat, ApiErrorCode.Conflict, KafkaError.CoordinatorLoadInProgress),
            ("consumer-heartbeat", heartbeat, ApiErrorCode.NotFound, KafkaError.CoordinatorLoadInProgress),
            ("consumer-heartbeat", heartbeat, ApiErrorCode.InvalidArgument, KafkaError.InvalidRequest),
            ("consumer-heartbeat", heartbeat, ApiErrorCode.PayloadTooLarge, KafkaError.GroupMaxSizeReached),
            ("commit", Commit, ApiErrorCode.Conflict, KafkaError.CoordinatorLoadInProgress),
            ("commit", Commit, ApiErrorCode.InvalidArgument, KafkaError.PolicyViolation),
            ("commit", Commit, ApiErrorCode.PayloadTooLarge, KafkaError.InvalidCommitOffsetSize),
            ("sync", sync, ApiErrorCode.Conflict, KafkaError.NotCoordinator),
            ("sync", sync, ApiErrorCode.InvalidArgument, KafkaError.PolicyViolation),
            ("sync", sync, ApiErrorCode.PayloadTooLarge, KafkaError.GroupMaxSizeReached),
        ];

        foreach (var (call, request, rejection, error) in cases)
        {
            var tap = Tap.Reject(s.Node, $"POST /groups/{call}", new ApiError(rejection, "rejected"));
            Assert.Equal((call, rejection, error), (call, rejection, (await s.Client.ErrorsAsync(request)).SingleOrDefault()));
            tap.Remove();
        }
    });

    [Fact]
    public Task A_user_neither_subscribes_to_a_topic_that_it_may_not_describe_nor_sees_a_group_that_reads_one() =>
        KafkaScenario.RunAsync(async s =>
        {
            await s.Http.RunAsync(new CreateTopic("t"), new CreateTopic("secret"));
            await s.AddUserAsync("alice", OnGroup("alice", Read, "*"), OnTopic("alice", Read, "t"));
            using var alice = await s.LogInAsync("alice");
            var byPattern = Join with { SubscribedTopicNames = [], SubscribedTopicRegex = ".*" };

            var denied = await alice.ErrorsAsync(Join with { SubscribedTopicNames = ["t", "secret"] });
            Assert.Empty(await alice.ErrorsAsync(byPattern));
            Assert.Empty(await s.Client.ErrorsAsync(byPattern with { GroupId = "all" }));

            var (whole, shown) = (await DescribeAsync(s.Client, "g", "all"), await DescribeAsync(alice, "g", "all"));
            Assert.Equal([KafkaError.TopicAuthorizationFailed], denied);
            Assert.Equal(["t", "secret t"], whole.Select(TargetTopics));
            Assert.Equal([(KafkaError.None, 1), (KafkaError.TopicAuthorizationFailed, 0)], shown.Select(g => (g.Error, g.Members.Count)));
            Assert.Equal((1 << (int)Read) | (1 << (int)Describe), shown[0].Operations);

            static string TargetTopics(DescribedConsumerGroup group) => string.Join(
                ' ', group.Members.Single().TargetAssignment.TopicPartitions.Select(t => t.TopicName).Order(StringComparer.Ordinal));
        });

    private static async Task<IEnumerable<(string, string)>> ListAsync(KafkaConnection client, params string[] types) =>
        (await client.CallAsync<ListGroupsResponse>(new ListGroupsRequest([], types))).Groups.Select(g => (g.GroupId, g.Type));

    private static async Task<IReadOnlyList<DescribedConsumerGroup>> DescribeAsync(KafkaConnection client, params string[] groups) =>
        (await client.CallAsync<ConsumerGroupDescribeResponse>(new ConsumerGroupDescribeRequest(groups, true))).Groups;
}
