using Baton.Core.Metadata;
using Baton.Gateway.Kafka.Authorization;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Kafka.Login;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;
using Microsoft.Extensions.DependencyInjection;
using static Baton.Core.Users.AclOperation;
using static Baton.Gateway.Tests.Kafka.TestUsers;

namespace Baton.Gateway.Tests.Kafka;

/// <summary>Requests that are allowed in part, what a user gets to see, and changes under an open connection.</summary>
public sealed class AuthorizationTests : IAsyncLifetime
{
    private const string User = "app";
    private const string Mine = "Mine";
    private const string Secret = "secret";
    private const KafkaError Denied = KafkaError.TopicAuthorizationFailed;

    private static readonly ReadOnlyMemory<byte> Batch = RecordBatch.Of([new KafkaRecord(0, 1_000, null, new byte[1], [])]);

    private KafkaScene _scene = null!;
    private RawClient _root = null!;
    private RawClient _user = null!;
    private Guid _secretId;

    public async Task InitializeAsync()
    {
        // The listener takes anonymous clients, which are the superuser.
        _scene = await KafkaScene.StartAsync();
        _root = await RawClient.ConnectAsync(_scene.Port);
        _secretId = (await _root.AskAsync<MetadataRequest, MetadataResponse>(new([new(Secret), new(Mine)]))).Topics[0].TopicId;
        await _scene.AddUserAsync(User, OnTopic(User, Read, Mine), OnTopic(User, Write, Mine), OnGroup(User, Read, "g"));
        _user = await _scene.LogInAsync(User);
    }

    public async Task DisposeAsync()
    {
        _user.Dispose();
        _root.Dispose();
        await _scene.DisposeAsync();
    }

    [Fact]
    public async Task The_allowed_topics_of_a_produce_and_a_fetch_are_served_and_the_others_denied_in_place()
    {
        var produced = await _user.AskAsync<ProduceRequest, ProduceResponse>(Produce(-1, Secret, Mine));
        await _root.AskAsync<ProduceRequest, ProduceResponse>(Produce(-1, Secret));
        var fetched = await _user.AskAsync<FetchRequest, FetchResponse>(Fetch(0, Secret, Mine));

        Assert.Equal([(Secret, Denied), (Mine, KafkaError.None)], produced.Topics.Select(t => (t.Name, t.Partitions[0].Error)));
        Assert.Equal([Denied], ErrorsOf(fetched));
        Assert.Equal([(Secret, 0), (Mine, Batch.Length)], fetched.Topics.Select(t => (t.Name, t.Partitions[0].Records.Length)));
        Assert.Single(_scene.Logs["secret-0"].Batches);
    }

    [Fact]
    public async Task A_denied_produce_with_acks_0_closes_the_connection_and_an_allowed_one_does_not()
    {
        await _user.SendAsync(Produce(0, Mine));
        var fetched = await _user.AskAsync<FetchRequest, FetchResponse>(Fetch(0, Mine));
        await _user.SendAsync(Produce(0, Secret));

        Assert.False(fetched.Topics[0].Partitions[0].Records.IsEmpty);
        Assert.Null(await _user.ReadAsync());
        Assert.Empty(_scene.Logs["secret-0"].Batches);
    }

    [Fact]
    public async Task A_transactional_produce_is_denied_for_its_id()
    {
        var produced = await _user.CallAsync(Produce(-1, Mine) with { TransactionalId = "x" });

        Assert.Equal([KafkaError.TransactionalIdAuthorizationFailed], ErrorsOf(produced));
    }

    [Fact]
    public async Task Metadata_omits_topics_that_may_not_be_described_and_does_not_tell_whether_they_exist()
    {
        var all = (MetadataResponse)(await _user.CallAsync(new MetadataRequest(null)))!;
        var allInV0 = (MetadataResponse)(await _user.CallAsync(new MetadataRequest([]), 0))!;
        var named = await _user.AskAsync<MetadataRequest, MetadataResponse>(new([new(Secret), new("missing"), new(_secretId, null)]));

        Assert.Equal([Mine, Mine], all.Topics.Concat(allInV0.Topics).Select(t => t.Name));
        Assert.Equal([(null, _secretId), (Secret, Guid.Empty), ("missing", Guid.Empty)], named.Topics.Select(t => (t.Name, t.TopicId)));
        Assert.All(named.Topics, t => Assert.Equal((Denied, 0), (t.Error, t.Partitions.Count)));
    }

    [Fact]
    public async Task An_id_that_this_gateway_has_not_seen_yields_no_records_and_deletes_nothing()
    {
        await _root.AskAsync<ProduceRequest, ProduceResponse>(Produce(-1, Secret));
        var byId = Fetch(0) with { Topics = [new("", _secretId, [new(0, -1, 0, -1, -1, 999)])] };
        var directory = _scene.Gateway.Services.GetRequiredService<Baton.Gateway.Kafka.Topics.TopicDirectory>();

        directory.Forget(Secret);
        var fetched = (FetchResponse)(await _user.CallAsync(byId))!;
        directory.Forget(Secret);
        var deleted = await _user.AskAsync<DeleteTopicsRequest, DeleteTopicsResponse>(
            new([new(null, _secretId), new(null, Guid.NewGuid())], [], 60_000));

        var partition = fetched.Topics[0].Partitions[0];
        Assert.Equal((Denied, 0, -1L), (partition.Error, partition.Records.Length, partition.HighWatermark));
        Assert.Equal([(null, Denied), (null, KafkaError.UnknownTopicId)], deleted.Topics.Select(t => (t.Name, t.Error)));
        Assert.Empty(ErrorsOf(await _root.CallAsync(new MetadataRequest([new(_secretId, null)]))));
    }

    [Fact]
    public async Task A_topic_is_deleted_by_its_id_with_the_right_to_its_name()
    {
        await _scene.ChangeUsersAsync(new CreateAcls([OnTopic(User, Delete, Secret)]));

        var deleted = await _user.AskAsync<DeleteTopicsRequest, DeleteTopicsResponse>(new([new(null, _secretId)], [], 60_000));

        Assert.Equal((Secret, KafkaError.None), (deleted.Topics[0].Name, deleted.Topics[0].Error));
    }

    [Fact]
    public async Task The_configs_of_a_new_topic_are_shown_only_with_DescribeConfigs()
    {
        await _scene.ChangeUsersAsync(new CreateAcls([OnCluster(User, Create), OnTopic(User, DescribeConfigs, "shown")]));

        var created = await _user.AskAsync<CreateTopicsRequest, CreateTopicsResponse>(
            new([new("shown", 1, 1, [], []), new("hidden", 1, 1, [], [])], 60_000, false));

        Assert.Empty(ErrorsOf(created));
        Assert.Equal([(1, true), (-1, false)], created.Topics.Select(t => (t.Partitions, t.Configs!.Count > 0)));
    }

    [Fact]
    public async Task Lists_of_groups_and_offsets_omit_what_may_not_be_described()
    {
        FetchedOffsets[] offsets = [new(Secret, [new(0, 5, -1, "", KafkaError.None)]), new(Mine, [new(0, 7, -1, "", KafkaError.None)])];
        Coordinate<ListGroupsRequest>("list", _ => new ListGroupsResponse(0, KafkaError.None, [new("g", "", ""), new("other", "", "")]));
        Coordinate<OffsetFetchRequest>(
            "offsets", _ => new OffsetFetchResponse(0, [], KafkaError.None, [new("g", offsets, KafkaError.None)]));

        var listed = await _user.AskAsync<ListGroupsRequest, ListGroupsResponse>(new([]));
        var fetched = await _user.AskAsync<OffsetFetchRequest, OffsetFetchResponse>(new("", null, [new("x", null), new("g", null)], false));
        var inV7 = (OffsetFetchResponse)(await _user.CallAsync(new OffsetFetchRequest("g", null, [], false), 7))!;
        await _scene.ChangeUsersAsync(new CreateAcls([OnCluster(User, Describe)]));
        var listedWithCluster = await _user.AskAsync<ListGroupsRequest, ListGroupsResponse>(new([]));

        Assert.Equal(["g"], listed.Groups.Select(g => g.GroupId));
        Assert.Equal([KafkaError.GroupAuthorizationFailed], ErrorsOf(fetched));
        Assert.Equal([Mine, Mine], fetched.Groups[1].Topics.Concat(inV7.Topics).Select(t => t.Name));
        Assert.Equal(2, listedWithCluster.Groups.Count);
    }

    [Fact]
    public async Task Commits_that_are_written_together_each_get_their_own_denials()
    {
        var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var committed = new List<string>();
        Coordinate<OffsetCommitRequest>(
            "commit",
            r =>
            {
                committed.AddRange(r.Topics.Select(t => t.Name));
                return new OffsetCommitResponse(0, [.. r.Topics.Select(t => new PartitionErrors(t.Name, [new(0, KafkaError.None)]))]);
            },
            release.Task);
        string[] topics = [Mine, Secret, Mine, Secret];

        foreach (var topic in topics)
        {
            await _user.SendAsync(new OffsetCommitRequest("g", 1, "m", null, -1, [new(topic, [new(0, 1)])]));
        }

        await Eventually.HoldsAsync(
            async () => (await _scene.Gateway.MetricsAsync()).Contains("\"OffsetCommit\"} 4", StringComparison.Ordinal),
            "all have arrived");
        release.SetResult();

        foreach (var topic in topics)
        {
            var result = (await _user.ReadAsync<OffsetCommitRequest, OffsetCommitResponse>()).Topics.Single();
            Assert.Equal((topic, topic == Mine ? KafkaError.None : Denied), (result.Name, result.Partitions[0].Error));
        }

        Assert.Equal([Mine, Mine], committed);
    }

    [Fact]
    public async Task Authorized_operations_are_those_of_the_user()
    {
        Coordinate<DescribeGroupsRequest>(
            "describe", _ => new DescribeGroupsResponse(0, [new(KafkaError.None, "g", "", "", "", [], AllowedOperations.OfGroup)]));
        await _scene.ChangeUsersAsync(new CreateAcls([OnCluster(User, Create)]));

        var metadata = (MetadataResponse)(await _user.CallAsync(new MetadataRequest([new(Mine)], false, true, true), 10))!;
        var groups = await _user.AskAsync<DescribeGroupsRequest, DescribeGroupsResponse>(new(["g"], true));
        await _scene.ChangeUsersAsync(new CreateAcls([OnCluster(User, Alter)]));
        var cluster = await _user.AskAsync<DescribeClusterRequest, DescribeClusterResponse>(new(true));

        Assert.Equal((Bits(Read, Write, Describe), 0), (metadata.Topics[0].Operations, metadata.ClusterOperations));
        Assert.Equal(Bits(Read, Describe), groups.Groups[0].Operations);
        Assert.Equal(Bits(Create, Alter, Describe), cluster.ClusterOperations);

        static int Bits(params Core.Users.AclOperation[] operations) => operations.Sum(o => 1 << (int)o);
    }

    [Fact]
    public async Task A_fetch_that_waits_while_its_right_is_denied_returns_no_records()
    {
        await StartLongFetchAsync(_user);

        await _scene.ChangeUsersAsync(new CreateAcls([OnTopic(User, Read, Mine) with { Deny = true }]));
        await _root.AskAsync<ProduceRequest, ProduceResponse>(Produce(-1, Mine));

        var partition = (await _user.ReadAsync<FetchRequest, FetchResponse>()).Topics[0].Partitions[0];
        Assert.Equal((Denied, 0), (partition.Error, partition.Records.Length));
    }

    [Fact]
    public async Task Removing_a_user_closes_its_idle_connections_and_those_in_a_long_fetch_and_no_others()
    {
        await _scene.AddUserAsync("other");
        using var other = await _scene.LogInAsync("other");
        using var fetching = await _scene.LogInAsync(User);
        _scene.Fault = async (context, request) =>
        {
            await (request.Path == "/channels/fetch" ? Harness.FakeNode.Silent(context) : Task.CompletedTask);
            return request.Path == "/channels/fetch";
        };
        await StartLongFetchAsync(fetching);

        await _scene.ChangeUsersAsync(new DeleteUser(User));

        // Less than the fetch's attempt takes to time out.
        var limit = TimeSpan.FromSeconds(60);
        Assert.Null(await _user.ReadAsync().WaitAsync(limit));
        Assert.Null(await fetching.ReadAsync().WaitAsync(limit));
        Assert.NotNull(await other.CallAsync(new MetadataRequest(null)));
        Assert.NotNull(await _root.CallAsync(new MetadataRequest(null)));
    }

    [Fact]
    public async Task A_request_without_a_rule_does_not_reach_its_handler()
    {
        using var client = new KafkaClient("", _scene.Gateway.Services.GetRequiredService<LoginSecrets>().NewClient());
        var call = new KafkaCall(new RequestHeader(0, 0, 0, null), client, null!, default);
        var authorizer = new Authorizer(call, null!, true, _ => Task.FromResult<object?>("served"));

        var denial = await Assert.ThrowsAsync<KafkaFormatException>(() => authorizer.HandleAsync(new object()));

        Assert.Equal(KafkaError.ClusterAuthorizationFailed, denial.Error);
    }

    private static ProduceRequest Produce(short acks, params string[] topics) =>
        new(null, acks, 30_000, [.. topics.Select(t => new ProduceTopic(t, [new(0, Batch)]))]);

    private static FetchRequest Fetch(int waitMs, params string[] topics) =>
        new(-1, waitMs, 1, 9_999, 0, 0, -1, [.. topics.Select(t => new FetchTopic(t, [new(0, -1, 0, -1, -1, 999)]))], [], "");

    private async Task StartLongFetchAsync(RawClient client)
    {
        await client.SendAsync(Fetch(30_000, Mine));
        await Eventually.HoldsAsync(() => _scene.Node.Received.Any(r => r.Path == "/channels/fetch"), "the fetch is at the node");
    }

    /// <summary>Has the node respond to one kind of group request.</summary>
    private void Coordinate<TRequest>(string route, Func<TRequest, object> respond, Task? after = null)
    {
        var (api, others) = (KafkaApi.Of<TRequest>(), _scene.Fault);
        _scene.Fault = async (context, request) =>
        {
            if (request.Path != $"/groups/{route}")
            {
                return await others(context, request);
            }

            await (after ?? Task.CompletedTask);
            var response = respond(MessageCodec.ReadBody<TRequest>(api, request.Body));
            await context.Response.Body.WriteAsync(MessageCodec.WriteBody(api, response));
            return true;
        };
    }
}
