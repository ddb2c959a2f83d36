using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Microsoft.AspNetCore.Http;
using static Baton.Cluster.Tests.Kafka.RecordCalls;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>Requests that a client sends without waiting for responses. The first is late at the node, so others could pass it.</summary>
public sealed class RequestOrderTests
{
    private const string Group = "g";
    private const string Commits = "/groups/commit";
    private const string Commands = "/metadata/commands";
    private const string Batch = "a batch";
    private const string Read = "a read";

    private readonly TaskCompletionSource _released = new();
    private readonly List<(OffsetCommitRequest Request, string[] Producer)> _commits = [];
    private readonly List<string> _arrived = [];
    private KafkaScenario _scenario = null!;

    private KafkaConnection Client => _scenario.Client;

    [Fact, Tier(Tier.Nightly)]
    public Task A_burst_of_commits_reaches_the_coordinator_in_order_in_two_requests_and_each_gets_its_own_response() =>
        RunAsync(Commits, async () =>
        {
            var numbers = Enumerable.Range(1, 50).ToArray();
            var responses = Task.WhenAll(numbers.Select(n => Client.CallAsync<OffsetCommitResponse>(Commit(offset: n, partition: n))));

            await ReleaseAsync();

            Assert.Equal(numbers, (await responses).Select(response => response.Topics.Single().Partitions.Single().Index));
            Assert.Equal(numbers, _commits.SelectMany(c => c.Request.Topics).Select(topic => (int)topic.Partitions[0].Offset));
            Assert.Equal(["1", "2"], _commits.Select(commit => commit.Producer[1]));
            Assert.Equal(_commits[0].Producer[0], _commits[1].Producer[0]);
        });

    [Fact]
    public Task A_waiting_commit_of_many_partitions_is_replaced_by_the_next_unless_that_is_invalid() => RunAsync(Commits, async () =>
    {
        long[] offsets = [1, 2, 3, 4, long.MaxValue];
        var responses = Task.WhenAll(offsets.Select(offset => Client.CallAsync<OffsetCommitResponse>(Commit(0) with
        {
            Topics = [new("t", [.. Enumerable.Range(0, 1_000).Select(partition => new OffsetCommitPartition(partition, offset))])],
        })));

        await ReleaseAsync();

        Every.Item(await responses, response => Assert.Single(response.Topics));
        Assert.Equal([1, 4, long.MaxValue], _commits.Select(commit => commit.Request.Topics.Single().Partitions[0].Offset));
    });

    [Fact]
    public Task A_commit_is_not_batched_past_a_read_or_with_another_generation_and_the_member_leaves_last() => RunAsync(Commits, async () =>
    {
        var responses = SendAsync(
            Commit(1),
            Commit(2),
            new OffsetFetchRequest("", null, [new(Group, null)], false),
            Commit(3),
            Commit(4) with { Generation = 2 },
            new LeaveGroupRequest(Group, "", [new("m", null)]));

        Assert.Equal([Commits], await ReleaseAsync());
        await responses;
        Assert.Equal([Commits, Commits, "/groups/offsets", Commits, Commits, "/groups/leave"], _arrived);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_heartbeat_that_releases_partitions_does_not_overtake_the_commit_of_their_offsets() => RunAsync(Commits, async () =>
    {
        var responses = SendAsync(Commit(1), new ConsumerGroupHeartbeatRequest(Group, "m", 1, TopicPartitions: []));

        Assert.Equal([Commits], await ReleaseAsync());
        await responses;
        Assert.Equal([Commits, "/groups/consumer-heartbeat"], _arrived);
    });

    [Fact]
    public Task A_join_that_waits_holds_up_neither_a_produce_nor_another_group() => RunAsync("/groups/join", async () =>
    {
        Client.Send(new JoinGroupRequest(Group, 30_000, 30_000, "", null, "consumer", []));
        Client.Send(Commit(1));
        Client.Send(Commit(2) with { GroupId = "other" });
        Client.Send(ProduceOf(Plain()));
        await _scenario.Cluster.AdvanceAsync(Moment * 2);

        Assert.Single(await _scenario.WrittenAsync());
        Assert.Equal("other", _commits.Single().Request.GroupId);
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(-1)]
    [InlineData(0)]
    public Task Reads_behind_a_produce_see_its_records(short acks) => RunAsync(Batch, async () =>
    {
        Client.Send(ProduceOf(Plain()) with { Acks = acks });
        var produced = acks == 0 ? Task.CompletedTask : Client.ReadAsync();
        var listed = Client.CallAsync<ListOffsetsResponse>(new ListOffsetsRequest(-1, 0, [new("t", [new(0, -1, -1)])]));
        var fetched = Client.ReadAsync(FetchOf(0, At(0)));

        Assert.Equal([Batch], await ReleaseAsync());

        await produced;
        Assert.Equal(1, (await listed).Topics[0].Partitions[0].Offset);
        Assert.False((await fetched)[0].Records.IsEmpty);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_deletion_of_all_records_names_the_end_behind_the_produce_before_it_so_a_late_attempt_deletes_no_more() =>
        RunAsync(Batch, async () =>
        {
            var deletions = Tap.Watch(_scenario.Node, "POST /channels/t-0/messages/delete");
            var responses = SendAsync(ProduceOf(Plain()), new DeleteRecordsRequest([new("t", [new(0, -1)])], 60_000));

            await ReleaseAsync();
            await responses;

            Assert.Equal("""{"beforeLsn":2}""", deletions.Requests.Single().Body);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task Produces_behind_the_creation_of_their_topic_keep_their_order_and_its_deletion_comes_last() => RunAsync(Commands, async () =>
    {
        const int Batches = 30;
        _ = SendAsync(new CreateTopicsRequest([new("new", 1, -1, [], [])], 60_000, false));
        var written = Task.WhenAll(Enumerable.Range(0, Batches).Select(number => Client.WriteAsync(Plain(number), 0, "new")));
        var fetched = Client.ReadAsync(FetchOf("new", 0, At(0)));
        _ = SendAsync(new DeleteTopicsRequest([new("new", Guid.Empty)], [], 60_000));
        var metadata = Client.MetadataAsync("new");

        await ReleaseAsync();

        Every.Item(await written, (result, number) => Assert.Equal((KafkaError.None, number), (result.Error, result.BaseOffset)));
        Assert.Equal(Batches, (await fetched)[0].HighWatermark);
        Assert.Equal(KafkaError.UnknownTopicOrPartition, (await metadata).Topics[0].Error);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_produce_waits_for_the_metadata_request_that_creates_its_topic() => RunAsync(Commands, async () =>
    {
        _ = SendAsync(new MetadataRequest([new("new")]));
        var written = Client.WriteAsync(Plain(), 0, "new");

        await ReleaseAsync();

        Assert.Equal(KafkaError.None, (await written).Error);
    });

    [Fact]
    public Task A_produce_behind_a_config_change_is_sent_when_its_leader_was_asked_for_the_change() => RunAsync(held: null, async () =>
    {
        var confirmations = Tap.Watch(_scenario.Node, "GET /metadata/nodes");
        var change = new IncrementalAlterConfigsRequest([new(2, "t", [new("max.message.bytes", 0, "5000")])], false);

        await SendAsync(change, ProduceOf(Plain()));

        var lsn = (await _scenario.Node.GetAsync<MetadataAnswer>("metadata/topics/t")).Value.Lsn;
        Assert.Equal(["/metadata/nodes", Batch], _arrived.TakeLast(2));
        Assert.EndsWith($"minLsn={lsn}", confirmations.Requests.Single().Query, StringComparison.Ordinal);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_long_poll_ends_without_the_records_of_a_produce_that_waits_behind_it() => RunAsync(held: null, async () =>
    {
        var (fetched, began) = (Client.ReadAsync(FetchOf(30_000, At(0))), _scenario.Cluster.Now);
        await _scenario.Cluster.AdvanceAsync(Moment);

        var written = await Client.WriteAsync(Plain());

        Assert.True((await fetched)[0].Records.IsEmpty);
        Assert.Equal((KafkaError.None, 0), (written.Error, written.BaseOffset));
        Assert.InRange(_scenario.Cluster.Now - began, Moment, TimeSpan.FromSeconds(1));
    });

    private static OffsetCommitRequest Commit(long offset, int partition = 0) =>
        new(Group, 1, "m", null, -1, [new("t", [new(partition, offset)])]);

    private Task<object[]> SendAsync(params object[] requests) =>
        Task.WhenAll(requests.Select(request => Client.CallAsync<object>(request)));

    /// <summary>Lets the held request go on, once the gateway has read all that was sent. Returns what had reached the node.</summary>
    private async Task<string[]> ReleaseAsync()
    {
        await _scenario.Cluster.AdvanceAsync(Moment);
        string[] arrived = [.. _arrived];
        _released.SetResult();
        return arrived;
    }

    private Task RunAsync(string? held, Func<Task> test) => KafkaScenario.RunAsync(async s =>
    {
        _scenario = s;
        await s.CreateTopicAsync("t");
        s.Node.Middleware.Add(async (http, next) =>
        {
            // The gateway reads the role and the topic whenever its own are out of date.
            if (GatewayLinks.IsOnLink(http) && http.Request.Path.Value is not ("/metadata/role" or "/metadata/topics/t"))
            {
                await ArriveAsync(http.Request.Path.Value!);
                await RecordCommitAsync(http.Request);
            }

            await next(http);
        });
        LinkTap.Batches(s.Node, (_, node) => PassAsync(Batch, node));
        LinkTap.Fetches(s.Node, (_, node) => PassAsync(Read, node));
        await test();

        Task ArriveAsync(string what)
        {
            _arrived.Add(what);
            return what == held ? _released.Task : Task.CompletedTask;
        }

        async Task<T> PassAsync<T>(string what, Func<Task<T>> node)
        {
            await ArriveAsync(what);
            return await node();
        }
    });

    private async Task RecordCommitAsync(HttpRequest request)
    {
        if (request.Path == Commits)
        {
            using var body = new MemoryStream();
            await request.Body.CopyToAsync(body);
            request.Body.Position = 0;
            var commit = MessageCodec.ReadBody<OffsetCommitRequest>(KafkaApi.Of<OffsetCommitRequest>(), body.ToArray());
            _commits.Add((commit, $"{request.Headers[BatonHeaders.Producer]}".Split(';')));
        }
    }
}
