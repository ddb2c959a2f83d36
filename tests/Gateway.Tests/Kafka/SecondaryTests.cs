using System.Diagnostics;
using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Mirror;
using Baton.Gateway.Kafka.Topics;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using FetchRequest = Baton.Kafka.Messages.FetchRequest;
using HeartbeatRequest = Baton.Kafka.Messages.HeartbeatRequest;
using HeartbeatResponse = Baton.Kafka.Messages.HeartbeatResponse;

namespace Baton.Gateway.Tests.Kafka;

/// <summary>What Kafka clients are told by the gateway of a secondary, whose node rejects every change and names the primary.</summary>
public sealed class SecondaryTests : IAsyncLifetime
{
    private const string Topic = "t";
    private const int PrimaryId = 1;
    private const int SelfId = 2;

    private KafkaScene _scene = null!;
    private RawClient _client = null!;
    private int _forwarded;
    private MirrorRoleView _role = new("b", "kafka-id", SelfId, "a", [new("a", PrimaryId, new KafkaAddress("127.0.0.1", 1))])
    {
        Topics = TopicFilter.All,
    };

    public async Task InitializeAsync()
    {
        _scene = await KafkaScene.StartAsync();
        _client = await RawClient.ConnectAsync(_scene.Port);
        Assert.Equal(KafkaError.None, await CreateAsync(Topic));
        _scene.Fault = AsSecondaryAsync;
    }

    public async Task DisposeAsync()
    {
        _client.Dispose();
        await _scene.DisposeAsync();
    }

    [Fact]
    public async Task A_reader_and_an_admin_client_are_served_here_and_the_primary_is_coordinator_from_the_first_request()
    {
        var metadata = await MetadataAsync(_client);
        var found = await _client.AskAsync<FindCoordinatorRequest, FindCoordinatorResponse>(new("", 0, ["g"]));

        Assert.Equal(("kafka-id", SelfId), (metadata.ClusterId, metadata.ControllerId));
        Assert.Equal([PrimaryId, SelfId], metadata.Brokers.Select(b => b.NodeId).Order());
        Assert.Equal(PrimaryId, found.Coordinators.Single().NodeId);
        Assert.Equal((SelfId, KafkaError.None), (await LeaderAsync(_client), await FetchAsync()));
    }

    [Fact]
    public async Task A_batch_is_rejected_and_only_its_connection_is_then_sent_to_the_primary()
    {
        var batch = RecordBatch.Of([new KafkaRecord(0, 1_000, null, new byte[1], [])]);
        using var other = await RawClient.ConnectAsync(_scene.Port);

        var produced = await _client.AskAsync<ProduceRequest, ProduceResponse>(new(null, -1, 30_000, [new(Topic, [new(0, batch)])]));

        Assert.Equal(KafkaError.NotLeaderOrFollower, produced.Topics[0].Partitions[0].Error);
        Assert.Equal((PrimaryId, SelfId), (await LeaderAsync(_client), await LeaderAsync(other)));
    }

    [Fact]
    public async Task A_transactional_producer_is_sent_to_the_primary_as_its_coordinator_and_its_leader()
    {
        var found = await _client.AskAsync<FindCoordinatorRequest, FindCoordinatorResponse>(new("", 1, ["app"]));

        Assert.Equal(PrimaryId, found.Coordinators.Single().NodeId);
        foreach (var request in TransactionTests.Writes)
        {
            Assert.Equal([KafkaError.NotCoordinator], TestUsers.ErrorsOf(await _client.CallAsync(request)));
        }

        Assert.Equal([KafkaError.NotLeaderOrFollower], TestUsers.ErrorsOf(await _client.CallAsync(TransactionTests.Produce(0))));
        Assert.Equal(PrimaryId, await LeaderAsync(_client));
    }

    [Fact]
    public async Task After_a_promotion_librdkafka_learns_its_transaction_coordinator_only_when_it_may_look_for_its_group_again()
    {
        await _client.CallAsync(new ApiVersionsRequest("librdkafka", "2.16.0"));
        var clock = Stopwatch.StartNew();
        Assert.Equal(PrimaryId, await CoordinatorAsync(keyType: 0));

        _role = new("b", "kafka-id", SelfId, "b", []) { Epoch = 1 };
        await Eventually.HoldsAsync(async () => await CoordinatorAsync(keyType: 1) == SelfId, "this cluster coordinates");

        Assert.True(clock.Elapsed > TimeSpan.FromSeconds(1), $"it was told after {clock.Elapsed}");

        async Task<int> CoordinatorAsync(sbyte keyType) =>
            (await _client.AskAsync<FindCoordinatorRequest, FindCoordinatorResponse>(new("", keyType, ["app"]))).Coordinators[0].NodeId;
    }

    [Fact]
    public async Task A_member_is_told_to_find_its_coordinator_and_to_read_from_the_primary()
    {
        var joined = await _client.AskAsync<JoinGroupRequest, JoinGroupResponse>(new("g", 30_000, 30_000, "", null, "consumer", []));
        var heartbeat = await _client.AskAsync<HeartbeatRequest, HeartbeatResponse>(new("g", 1, "m", null));
        var committed = await _client.AskAsync<OffsetCommitRequest, OffsetCommitResponse>(
            new("g", 1, "m", null, -1, [new(Topic, [new(0, 5, -1, null)])]));

        KafkaError[] errors = [joined.Error, heartbeat.Error, committed.Topics[0].Partitions[0].Error];
        Assert.All(errors, e => Assert.Equal(KafkaError.NotCoordinator, e));
        Assert.Equal(PrimaryId, await LeaderAsync(_client));
    }

    [Fact]
    public async Task A_member_of_the_consumer_protocol_is_sent_to_the_primary_too()
    {
        var response = await _client.CallAsync(new ConsumerGroupHeartbeatRequest("g", "m", 0));

        Assert.Equal([KafkaError.NotCoordinator], TestUsers.ErrorsOf(response));
        Assert.Equal(PrimaryId, await LeaderAsync(_client));
    }

    [Fact]
    public async Task A_new_topic_is_created_at_the_primary_and_a_deletion_gets_NOT_CONTROLLER()
    {
        var deleted = await _client.AskAsync<DeleteTopicsRequest, DeleteTopicsResponse>(new([new(Topic, Guid.Empty)], [], 0));

        Assert.Equal((KafkaError.None, KafkaError.NotController), (await CreateAsync("other"), deleted.Topics[0].Error));
        Assert.Equal(1, _forwarded);
    }

    [Fact]
    public async Task Acls_are_described_here_and_a_change_of_acls_or_credentials_gets_NOT_CONTROLLER()
    {
        await _scene.ChangeUsersAsync(new CreateAcls([TestUsers.OnTopic("a", Core.Users.AclOperation.Read, Topic)]));

        var created = await _client.CallAsync(new CreateAclsRequest([new(2, Topic, 3, "User:b", "*", 3, 3)]));
        var deleted = await _client.CallAsync(new DeleteAclsRequest([new(1, null, 1, null, null, 1, 1)]));
        var altered = await _client.CallAsync(new AlterUserScramCredentialsRequest([new("a", 1)], []));
        var described = await _client.AskAsync<DescribeAclsRequest, DescribeAclsResponse>(new(1, null, 1, null, null, 1, 1));

        Assert.All([created, deleted, altered], r => Assert.Equal([KafkaError.NotController], TestUsers.ErrorsOf(r)));
        Assert.Single(described.Resources);
    }

    [Fact]
    public async Task A_superseded_cluster_sends_readers_to_the_primary_too()
    {
        _role = _role with { IsSuperseded = true };

        Assert.Equal((PrimaryId, KafkaError.NotLeaderOrFollower), (await LeaderAsync(_client), await FetchAsync()));
    }

    [Theory]
    [InlineData(false, KafkaError.NotCoordinator)]
    [InlineData(true, KafkaError.UnstableOffsetCommit)]
    public async Task An_offset_fetch_that_the_node_rejects_is_sent_to_the_primary(bool requireStable, KafkaError ofPartition)
    {
        var request = new OffsetFetchRequest("", null, [new("g", [new(Topic, [0])])], requireStable);

        var group = (await _client.AskAsync<OffsetFetchRequest, OffsetFetchResponse>(request)).Groups[0];

        Assert.Equal((KafkaError.NotCoordinator, ofPartition), (group.Error, group.Topics[0].Partitions[0].Error));
    }

    [Fact]
    public async Task A_superseded_cluster_serves_no_named_user_even_for_a_topic_that_is_not_mirrored()
    {
        _role = _role with { IsSuperseded = true, Topics = new TopicFilter(["other"], []) };
        await _scene.AddUserAsync("leaver", TestUsers.OnTopic("leaver", Core.Users.AclOperation.Read, Topic));
        using var user = await _scene.LogInAsync("leaver");
        await MetadataAsync(user);

        var fetched = await user.CallAsync(new FetchRequest(-1, 0, 1, 1_000, 0, 0, -1, [new(Topic, [new(0, -1, 0, -1, -1, 9)])], [], ""));

        Assert.Equal([KafkaError.NotLeaderOrFollower], TestUsers.ErrorsOf(fetched));
        Assert.Equal(KafkaError.None, await FetchAsync());
    }

    [Fact]
    public void A_topic_has_the_id_of_its_origin_whatever_its_number_is_here()
    {
        var directory = _scene.Gateway.Services.GetRequiredService<TopicDirectory>();
        var here = _scene.Gateway.Services.GetRequiredService<Baton.Gateway.Routing.RouteTable>().ClusterId ?? "";
        var original = new TopicView(Topic, TopicId: 7, DateTimeOffset.UnixEpoch, 1, new Dictionary<string, string>(), []);
        var copy = original with { TopicId = 9, Origin = new TopicOrigin(here, 7, original.CreatedAt) };

        Assert.Equal(IdOf(original), IdOf(copy));
        Assert.NotEqual(IdOf(original), IdOf(original with { TopicId = 8 }));
        Assert.NotEqual(IdOf(original), IdOf(original with { Origin = new TopicOrigin("elsewhere", 7, original.CreatedAt) }));

        Guid IdOf(TopicView view) => directory.IdOf(new KnownTopic(view, []));
    }

    private static Task<MetadataResponse> MetadataAsync(RawClient client) =>
        client.AskAsync<MetadataRequest, MetadataResponse>(new([new(Topic)]));

    private static async Task<int> LeaderAsync(RawClient client) => (await MetadataAsync(client)).Topics[0].Partitions[0].LeaderId;

    private async Task<KafkaError> CreateAsync(string name) =>
        (await _client.AskAsync<CreateTopicsRequest, CreateTopicsResponse>(new([new(name, 1, -1, [], [])], 0, false))).Topics[0].Error;

    private async Task<KafkaError> FetchAsync()
    {
        var request = new FetchRequest(-1, 0, 1, 1_000, 0, 0, -1, [new(Topic, [new(0, -1, 0, -1, -1, 1_000)])], [], "");
        return (await _client.AskAsync<FetchRequest, FetchResponse>(request)).Topics[0].Partitions[0].Error;
    }

    private async Task<bool> AsSecondaryAsync(HttpContext context, Harness.ReceivedRequest request)
    {
        switch (request.Path.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            case ["metadata", "role"]:
                await context.Response.WriteAsJsonAsync(_role, BatonJson.Options);
                return true;
            case ["metadata", "wanted-topics"]:
                _forwarded++;
                await context.Response.WriteAsJsonAsync(new WantedTopicRequest("other"), BatonJson.Options);
                return true;
            case ["metadata", "commands"] or ["groups" or "transactions", _] or ["channels", _, "messages"]:
                var error = MirrorAccess.ToPrimary("a", "is the primary");
                context.Response.StatusCode = error.Code.Status();
                await context.Response.WriteAsJsonAsync(Problem.From(error, null), BatonJson.Options, Problem.MediaType);
                return true;
            default:
                return false;
        }
    }
}
