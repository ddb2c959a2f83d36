using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Access;
using Baton.Gateway.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Microsoft.Extensions.DependencyInjection;
using static Baton.Cluster.Tests.Access.KafkaUsers;
using static Baton.Core.Access.AclOperation;

namespace Baton.Cluster.Tests.Access;

/// <summary>Kafka requests that are allowed in part, what a user gets to see, and changes under an open connection.</summary>
public sealed class AuthorizationTests
{
    private const string User = "app";
    private const string Mine = "Mine";
    private const string Secret = "secret";
    private const short ByName = FetchTopic.FirstVersionById - 1;
    private const KafkaError Denied = KafkaError.TopicAuthorizationFailed;

    private static readonly byte[] Batch = Batches.Write([new(-1, "k", "v")], VirtualClock.Start, null, 0, isTransactional: false);

    [Fact]
    public Task The_allowed_topics_of_a_produce_and_a_fetch_are_served_and_the_others_denied_in_place() => RunAsync(async (s, user) =>
    {
        var transactional = await user.ErrorsAsync(Produce(-1, Mine) with { TransactionalId = "x" });
        var produced = await user.CallAsync<ProduceResponse>(Produce(-1, Secret, Mine));
        await s.Client.ProduceAsync(Secret, "of the superuser");
        var fetched = await user.CallAsync<FetchResponse>(Fetch(0, Secret, Mine), ByName);

        Assert.Equal([KafkaError.TransactionalIdAuthorizationFailed], transactional);
        Assert.Equal([(Secret, Denied), (Mine, KafkaError.None)], produced.Topics.Select(t => (t.Name, t.Partitions[0].Error)));
        Assert.Equal(
            [(Secret, Denied, 0), (Mine, KafkaError.None, Batch.Length)],
            fetched.Topics.Select(t => (t.Name, t.Partitions[0].Error, t.Partitions[0].Records.Length)));
        Assert.Equal("of the superuser", await s.Http.TextsAsync("secret-0"));
    });

    [Fact]
    public Task A_denied_produce_with_acks_0_closes_the_connection_and_an_allowed_one_does_not() => RunAsync(async (s, user) =>
    {
        user.Send(Produce(0, Mine));
        var fetched = await user.FetchAsync(Mine);
        user.Send(Produce(0, Secret));

        Assert.False(fetched[0].Records.IsEmpty);
        Assert.Null(await user.ReadAsync());
        Assert.Empty(await s.Http.ReadAsync("secret-0"));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Metadata_omits_topics_that_may_not_be_described_and_does_not_tell_whether_they_exist() => RunAsync(async (s, user) =>
    {
        var id = await SecretIdAsync(s);

        var all = await user.CallAsync<MetadataResponse>(new MetadataRequest(null));
        var allInV0 = await user.CallAsync<MetadataResponse>(new MetadataRequest([]), 0);
        var named = await user.CallAsync<MetadataResponse>(new MetadataRequest([new(Secret), new("missing"), new(id, null)]));

        Assert.Equal([Mine, Mine], all.Topics.Concat(allInV0.Topics).Select(t => t.Name));
        Assert.Equal([(null, id), (Secret, Guid.Empty), ("missing", Guid.Empty)], named.Topics.Select(t => (t.Name, t.TopicId)));
        Every.Item(named.Topics, t => Assert.Equal((Denied, 0), (t.Error, t.Partitions.Count)));
    });

    [Fact]
    public Task A_topic_id_that_the_gateway_has_not_seen_needs_the_right_to_its_name() => RunAsync(async (s, user) =>
    {
        var (id, directory) = (await SecretIdAsync(s), s.Gateway.Services.GetRequiredService<TopicDirectory>());
        await s.Client.ProduceAsync(Secret);

        directory.Forget(Secret);
        var fetched = await user.CallAsync<FetchResponse>(Fetch(0) with { Topics = [new("", id, [new(0, -1, 0, -1, -1, 999)])] });
        directory.Forget(Secret);
        var denied = await DeleteAsync(id, Guid.NewGuid());

        var partition = fetched.Topics[0].Partitions[0];
        Assert.Equal((Denied, 0, -1L), (partition.Error, partition.Records.Length, partition.HighWatermark));
        Assert.Equal([(null, Denied), (null, KafkaError.UnknownTopicId)], denied);
        Assert.Empty(await s.Client.ErrorsAsync(new MetadataRequest([new(id, null)])));

        await s.ChangeUsersAsync(new CreateAcls([OnTopic(User, Delete, Secret)]));
        Assert.Equal([(Secret, KafkaError.None)], await DeleteAsync(id));

        async Task<IEnumerable<(string?, KafkaError)>> DeleteAsync(params Guid[] ids)
        {
            var request = new DeleteTopicsRequest([.. ids.Select(topic => new TopicToDelete(null, topic))], [], 60_000);
            return (await user.CallAsync<DeleteTopicsResponse>(request)).Topics.Select(t => ((string?)t.Name, t.Error));
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_configs_of_a_new_topic_are_shown_only_with_DescribeConfigs() => RunAsync(async (s, user) =>
    {
        await s.ChangeUsersAsync(new CreateAcls([OnCluster(User, Create), OnTopic(User, DescribeConfigs, "shown")]));

        var created = await user.CallAsync<CreateTopicsResponse>(
            new CreateTopicsRequest([new("shown", 1, 1, [], []), new("hidden", 1, 1, [], [])], 60_000, false));

        Assert.Equal(
            [(KafkaError.None, 1, true), (KafkaError.None, -1, false)],
            created.Topics.Select(t => (t.Error, t.Partitions, t.Configs!.Count > 0)));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Lists_of_groups_and_offsets_omit_what_may_not_be_described() => RunAsync(async (s, user) =>
    {
        foreach (var commit in new[] { Commit("g", Secret, 5), Commit("g", Mine, 7), Commit("other", Mine, 1) })
        {
            Assert.Empty(await s.Client.ErrorsAsync(commit));
        }

        var listed = await user.CallAsync<ListGroupsResponse>(new ListGroupsRequest([]));
        var fetched = await user.CallAsync<OffsetFetchResponse>(new OffsetFetchRequest("", null, [new("x", null), new("g", null)], false));
        var inV7 = await user.CallAsync<OffsetFetchResponse>(new OffsetFetchRequest("g", null, [], false), 7);
        await s.ChangeUsersAsync(new CreateAcls([OnCluster(User, Describe)]));
        var listedWithCluster = await user.CallAsync<ListGroupsResponse>(new ListGroupsRequest([]));

        Assert.Equal(["g"], listed.Groups.Select(g => g.GroupId));
        Assert.Equal([KafkaError.GroupAuthorizationFailed, KafkaError.None], fetched.Groups.Select(g => g.Error));
        Assert.Equal([(Mine, 7), (Mine, 7)], fetched.Groups[1].Topics.Concat(inV7.Topics).Select(t => (t.Name, t.Partitions[0].Offset)));
        Assert.Equal(2, listedWithCluster.Groups.Count);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Commits_that_are_written_together_each_get_their_own_denials() => RunAsync(async (s, user) =>
    {
        string[] topics = [Mine, Secret, Mine, Secret];
        var writes = Tap.Watch(s.Node, "POST /groups/commit");
        s.Node.Pause(TimeSpan.FromMilliseconds(100));

        var responses = await Task.WhenAll(topics.Select((topic, i) => user.CallAsync<OffsetCommitResponse>(Commit("g", topic, i))));

        Assert.Equal(
            topics.Select(topic => (topic, topic == Mine ? KafkaError.None : Denied)),
            responses.Select(r => r.Topics.Single()).Select(t => (t.Name, t.Partitions[0].Error)));
        var stored = await s.Client.CallAsync<OffsetFetchResponse>(new OffsetFetchRequest("", null, [new("g", null)], false));
        Assert.Equal([(Mine, 2)], stored.Groups[0].Topics.Select(t => (t.Name, t.Partitions[0].Offset)));
        Assert.Equal(2, writes.Count);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Authorized_operations_are_those_of_the_user() => RunAsync(async (s, user) =>
    {
        await s.ChangeUsersAsync(new CreateAcls([OnCluster(User, Create)]));

        var metadata = await user.CallAsync<MetadataResponse>(new MetadataRequest([new(Mine)], false, true, true), 10);
        var groups = await user.CallAsync<DescribeGroupsResponse>(new DescribeGroupsRequest(["g"], true));
        await s.ChangeUsersAsync(new CreateAcls([OnCluster(User, Alter)]));
        var cluster = await user.CallAsync<DescribeClusterResponse>(new DescribeClusterRequest(true));

        Assert.Equal((Bits(Read, Write, Describe), 0), (metadata.Topics[0].Operations, metadata.ClusterOperations));
        Assert.Equal(Bits(Read, Describe), groups.Groups[0].Operations);
        Assert.Equal(Bits(Create, Alter, Describe), cluster.ClusterOperations);

        static int Bits(params AclOperation[] operations) => operations.Sum(o => 1 << (int)o);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_fetch_that_waits_while_its_right_is_denied_returns_no_records() => RunAsync(async (s, user) =>
    {
        var fetch = user.CallAsync<FetchResponse>(Fetch(30_000, Mine), ByName);
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        Assert.False(fetch.IsCompleted);

        await s.ChangeUsersAsync(new CreateAcls([OnTopic(User, Read, Mine) with { Deny = true }]));
        await s.Client.ProduceAsync(Mine);

        var partition = (await fetch).Topics[0].Partitions[0];
        Assert.Equal((Denied, 0), (partition.Error, partition.Records.Length));
    });

    [Fact]
    public Task Removing_a_user_closes_its_idle_connections_and_those_in_a_long_fetch_and_no_others() => RunAsync(async (s, idle) =>
    {
        await s.AddUserAsync("other");
        using var other = await s.LogInAsync("other");
        using var fetching = await s.LogInAsync(User);
        var fetch = fetching.TryCallAsync<FetchResponse>(Fetch(30_000, Mine), ByName);
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1));

        await s.ChangeUsersAsync(new DeleteUser(User));

        await s.Cluster.UntilAsync("both are closed", () => idle.IsClosed && fetching.IsClosed, TimeSpan.FromSeconds(3));
        Assert.Null(await fetch);
        Assert.Empty(await other.ErrorsAsync(new MetadataRequest(null)));
        Assert.Empty(await s.Client.ErrorsAsync(new MetadataRequest(null)));
    });

    private static ProduceRequest Produce(short acks, params string[] topics) =>
        new(null, acks, 30_000, [.. topics.Select(t => new ProduceTopic(t, [new(0, Batch)]))]);

    private static FetchRequest Fetch(int waitMs, params string[] topics) =>
        new(-1, waitMs, 1, 9_999, 0, 0, -1, [.. topics.Select(t => new FetchTopic(t, [new(0, -1, 0, -1, -1, 999)]))], [], "");

    private static OffsetCommitRequest Commit(string group, string topic, long offset) =>
        new(group, -1, "", null, -1, [new(topic, [new(0, offset)])]);

    private static async Task<Guid> SecretIdAsync(KafkaScenario s) => (await s.Client.MetadataAsync(Secret)).Topics[0].TopicId;

    private static Task RunAsync(Func<KafkaScenario, KafkaConnection, Task> test) => KafkaScenario.RunAsync(async s =>
    {
        Assert.Empty(await s.Client.ErrorsAsync(new MetadataRequest([new(Secret), new(Mine)])));
        await s.AddUserAsync(User, OnTopic(User, Read, Mine), OnTopic(User, Write, Mine), OnGroup(User, Read, "g"));
        using var user = await s.LogInAsync(User);
        await test(s, user);
    });
}
