using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;

namespace Baton.Cluster.Tests.Kafka.Responses;

/// <summary>A request that fits every version of its API. <c>Prepare</c> gets a fresh name, and makes what the request acts on.</summary>
internal sealed record Sample(KafkaApi Api, string Title, Func<string, Task<object>> Prepare)
{
    public bool IsBeforeLogin { get; init; }
}

/// <summary>Requests for every API. The reads come first, and find only what was set up: topics and groups named "t" and "u".</summary>
internal sealed class SampleRequests(TestCluster cluster, bool isMirrored)
{
    public const string Config = "retention.ms";

    private const int LongMs = 900_000;
    private const sbyte Topic = 2;
    private const sbyte Broker = 4;
    private const sbyte Group = 32;

    private static readonly TopicPartitions[] Both = [new("t", [0]), new("u", [0])];
    private static readonly byte[] Bytes = new byte[3];
    private static readonly long Start = VirtualClock.Start.ToUnixTimeMilliseconds();

    private KafkaConnection _primary = null!;
    private Guid _idOfT;
    private Guid _idOfU;
    private int _lastName = 1_000;

    private static ReadOnlyMemory<byte> Batch => RecordBatch.Of([new KafkaRecord(0, Start, null, Bytes, [])]);

    public async Task SetUpAsync()
    {
        await ConnectAsync();
        _idOfT = await SetUpAsync("t");
        _idOfU = await SetUpAsync("u");
    }

    public async Task<object> PrepareAsync(Sample sample)
    {
        // A gateway may close a connection that lasts, for what it has carried.
        _primary.Dispose();
        await ConnectAsync();
        var request = await sample.Prepare($"t-{++_lastName}");
        if (isMirrored)
        {
            await cluster.Pair.UntilEqualAsync();
        }

        return request;
    }

    public IEnumerable<Sample> All() => [.. Reads(), .. GroupChanges(), .. Writes(), .. AdminChanges(), .. Logins()];

    private static Sample Of<T>(T request, string variant = "")
        where T : class => Of(_ => Task.FromResult(request), variant);

    private static Sample Named<T>(Func<string, T> request, string variant = "")
        where T : class => Of(name => Task.FromResult(request(name)), variant);

    private static Sample Of<T>(Func<string, Task<T>> prepare, string variant = "")
        where T : class => new(KafkaApi.Of<T>(), $"{KafkaApi.Of<T>().Name} {variant}".TrimEnd(), async name => await prepare(name));

    private static JoinGroupRequest Join(string group, string member = "") =>
        new(group, LongMs, 1_000, member, null, "consumer", [new("range", Bytes)]);

    private static OffsetCommitRequest Commit(string group, int generation = -1, string member = "") =>
        new(group, generation, member, null, -1, [new("t", [new(0, 1, Metadata: "note")]), new("u", [new(0, 1)])]);

    private IEnumerable<Sample> Reads() =>
    [
        Of(new ApiVersionsRequest("test", "1")),
        Of(new MetadataRequest([new("t"), new("u"), new("t-missing")], false, true, true), "by name"),
        Of(new MetadataRequest([]), "of no topic"),
        Of(new DescribeClusterRequest(true)),
        Of(new FetchRequest(-1, 0, 1, 1_000, 0, 0, -1, [Read("t", _idOfT), Read("u", _idOfU)], [], "")),
        Of(new ListOffsetsRequest(-1, 0, [new("t", [new(0, -1, -1)]), new("u", [new(0, -1, -2)])])),
        Of(new FindCoordinatorRequest("t", 0, ["t", "u"]), "of a group"),
        Of(new FindCoordinatorRequest("u", 1, ["t", "u"]), "of a transaction"),
        Of(new OffsetFetchRequest("t", Both, [new("t", Both), new("u", Both)], true)),
        Of(new DescribeGroupsRequest(["t", "u"], true)),
        Of(new ConsumerGroupDescribeRequest(["t", "u"], true)),
        Of(new ListGroupsRequest([])),
        Of(new DescribeProducersRequest(Both)),
        Of(new DescribeTransactionsRequest(["t", "u"])),
        Of(new ListTransactionsRequest([], [])),
        Of(new DescribeConfigsRequest([new(Topic, "t", [Config]), new(Topic, "u", [Config]), new(Broker, "", ["num.partitions"])], true)),
        Of(new ListConfigResourcesRequest([Topic, Broker])),
        Of(new DescribeLogDirsRequest([new("t-missing", [0])])),
        Of(new ElectLeadersRequest(0, Both, 60_000)),
        Of(new ListPartitionReassignmentsRequest(60_000, null)),
        Of(new DescribeAclsRequest(Topic, "t", 1, null, null, 1, 1)),
        Of(new DescribeUserScramCredentialsRequest([new("all"), new("missing")])),
        Of(new DescribeClientQuotasRequest([], false)),
    ];

    private IEnumerable<Sample> GroupChanges() =>
    [
        Named(name => Join(name)),
        Of(async name => new SyncGroupRequest(name, 1, await JoinAsync(name), null, "consumer", "range", [])),
        Of(async name => new HeartbeatRequest(name, 1, await SyncAsync(name), null)),
        Of(async name => Leave(name, await JoinAsync(name))),
        Of(async name => Commit(name, 1, await SyncAsync(name)), "of a member"),
        Named(name => Commit(name), "of a tool"),
        Of(async name => new OffsetDeleteRequest(await CommitAsync(name), Both)),
        Of(async name => new DeleteGroupsRequest([await CommitAsync(name), "u-missing"])),
        Named(name => new ConsumerGroupHeartbeatRequest(name, "member", 0, null, null, 1_000, ["t"], TopicPartitions: [])),
    ];

    private IEnumerable<Sample> Writes() =>
    [
        Of(new ProduceRequest(null, -1, 30_000, [new("t", [new(0, Batch)]), new("u", [new(0, Batch)])])),
        Of(new DeleteRecordsRequest([new("t", [new(0, 0)]), new("u", [new(0, 0)])], 30_000)),
        Of(new InitProducerIdRequest(null, 0), "without a transaction"),
        Named(name => new InitProducerIdRequest(name, LongMs)),
        Of(async name => new AddPartitionsToTxnRequest(name, await InitAsync(name), 0, Both)),
        Of(async name => new AddOffsetsToTxnRequest(name, await InitAsync(name), 0, name)),
        Of(async name => new TxnOffsetCommitRequest(
            name, name, await BeginAsync(name), 0, -1, "", null, [new("t", [new(0, 1)]), new("u", [new(0, 1)])])),
        Of(async name => new EndTxnRequest(name, await BeginAsync(name), 0, true)),
        Of(async name => new EndTxnRequest(name, await FenceAsync(name), 0, true), "of a fenced producer"),
    ];

    private IEnumerable<Sample> AdminChanges() =>
    [
        Of(new AlterConfigsRequest([new(Topic, "t", [new(Config, "-1")]), new(Topic, "u", []), new(Group, "u", [])], false)),
        Of(new IncrementalAlterConfigsRequest([new(Topic, "t", [new(Config, 0, "-1")]), new(Broker, "", [])], false)),
        Of(new CreatePartitionsRequest([new("t", 2, null), new("u", 1, null)], 60_000, true)),
        Of(new AlterPartitionReassignmentsRequest(60_000, true, [new("t", [new(0, null)])])),
        Named(name => new CreateTopicsRequest([new(name, 1, 1, [], [new(Config, "-1")]), new("u", 1, 1, [], [])], 60_000, false)),
        Of(async name => new DeleteTopicsRequest([new(await CreateAsync(name), default)], [name, "u-missing"], 60_000)),
        Named(name => new CreateAclsRequest([new(Topic, name, 3, "User:other", "*", 3, 3)])),
        Of(async name => new DeleteAclsRequest([new(Topic, await GrantAsync(name), 3, null, null, 1, 1)])),
        Named(name => new AlterUserScramCredentialsRequest([new("missing", 1)], [new(name, 1, 4_096, new byte[32], new byte[32])])),
        Named(name => new AlterClientQuotasRequest([new([new("user", name)], [new("producer_byte_rate", 1_000_000, false)])], false)),
    ];

    private static IEnumerable<Sample> Logins() =>
    [
        Of(new SaslHandshakeRequest("PLAIN")) with { IsBeforeLogin = true },
        Of(new SaslHandshakeRequest("PLAIN"), "after the login"),
        Of(new SaslAuthenticateRequest(default)) with { IsBeforeLogin = true },
        Of(new SaslAuthenticateRequest(Bytes), "after the login"),
        Of(new SaslAuthenticateRequest("wrong"u8.ToArray()), "with a wrong password") with { IsBeforeLogin = true },
    ];

    private static FetchTopic Read(string name, Guid id) => new(name, id, [new(0, -1, 0, -1, -1, 1_000)]);

    private static LeaveGroupRequest Leave(string group, string member) => new(group, member, [new(member, null)]);

    private async Task ConnectAsync() => _primary = await cluster.ConnectAsync(cluster.Pair.Primary.Region);

    /// <summary>A topic with one record, a group with offsets, and a transactional producer. Returns the topic's id.</summary>
    private async Task<Guid> SetUpAsync(string name)
    {
        await CreateAsync(name);
        await cluster.EventuallyAsync($"{name} takes a record", async () => await _primary.ProduceAsync(name) == KafkaError.None);
        await CommitAsync(name);
        await InitAsync(name);
        return (await _primary.MetadataAsync(name)).Topics[0].TopicId;
    }

    private async Task<string> CreateAsync(string topic)
    {
        await cluster.Pair.Primary.RunAsync(new CreateTopic(topic, 1));
        return topic;
    }

    private async Task<string> GrantAsync(string topic)
    {
        Assert.Empty(await _primary.ErrorsAsync(new CreateAclsRequest([new(Topic, topic, 3, "User:other", "*", 3, 3)])));
        return topic;
    }

    private async Task<string> CommitAsync(string group)
    {
        Assert.Empty(await _primary.ErrorsAsync(new OffsetCommitRequest(group, -1, "", null, -1, [new("t", [new(0, 1)])])));
        return group;
    }

    // Version 3 needs no member id.
    private async Task<string> JoinAsync(string group) => (await _primary.CallAsync<JoinGroupResponse>(Join(group), version: 3)).MemberId;

    private async Task<string> SyncAsync(string group)
    {
        var member = await JoinAsync(group);
        Assert.Empty(await _primary.ErrorsAsync(new SyncGroupRequest(group, 1, member, null, null, null, [new(member, Bytes)])));
        return member;
    }

    private async Task<long> InitAsync(string id) =>
        (await _primary.CallAsync<InitProducerIdResponse>(new InitProducerIdRequest(id, LongMs))).ProducerId;

    private async Task<long> BeginAsync(string id)
    {
        var producer = await InitAsync(id);
        Assert.Empty(await _primary.ErrorsAsync(new AddOffsetsToTxnRequest(id, producer, 0, id)));
        return producer;
    }

    private async Task<long> FenceAsync(string id)
    {
        await InitAsync(id);
        return await InitAsync(id);
    }
}
