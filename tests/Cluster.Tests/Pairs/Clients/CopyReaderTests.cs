using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Pairs.Roles;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Cluster.Tests.Pairs.Clients.ConnectedPair;

namespace Baton.Cluster.Tests.Pairs.Clients;

/// <summary>A client that asks the secondary for its own copy. The topic has one message, which the primary's group has read.</summary>
public sealed class CopyReaderTests
{
    private const string Group = "g";

    private static readonly ClientOptions Reader = new() { ClientId = $"{CopyReaders.ClientId}-0" };

    [Fact, Tier(Tier.Nightly)]
    public Task It_sees_only_the_secondary_and_reads_new_records_up_to_its_end() => ReadAsync(async (cluster, atA, reader) =>
    {
        Assert.Equal(KafkaError.None, await atA.ProduceAsync(Topic));
        await cluster.Operator.InsistAsync("verify a b");

        await AssertReadsAloneAsync(reader, end: 2);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task It_keeps_reading_while_the_primary_is_lost() => ReadAsync(async (cluster, _, reader) =>
    {
        cluster.A.Lose(Long, isSilent: true);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        await AssertReadsAloneAsync(reader, end: 1);
        await AssertGroupIsItsOwnAsync(reader);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Nothing_that_it_sends_changes_either_cluster() => ReadAsync(async (cluster, atA, reader) =>
    {
        await AssertGroupIsItsOwnAsync(reader);
        Assert.Equal(NotLeader, await reader.ProduceAsync(Topic));
        Assert.Equal([KafkaError.UnknownTopicOrPartition], await reader.ErrorsAsync(new MetadataRequest([new("new")], true)));
        Assert.Equal([KafkaError.NotController], await reader.ErrorsAsync(new CreateTopicsRequest([new("new", 1, -1, [], [])], 0, false)));

        Assert.Equal([KafkaError.UnknownTopicOrPartition], await atA.ErrorsAsync(new MetadataRequest([new("new")], false)));
        await AssertGroupIsUnchangedAsync(atA);
        await cluster.Operator.InsistAsync("verify a b");
    });

    // A group's offset can be mirrored before its records.
    [Fact]
    public Task Beyond_the_end_of_the_copy_it_waits_and_is_not_reset() => ReadAsync(async (_, _, reader) =>
        Assert.Equal(KafkaError.None, (await reader.FetchAsync(Topic, offset: 5))[0].Error));

    [Theory, Tier(Tier.Nightly)]
    [InlineData(false)]
    [InlineData(true)]
    public Task It_stays_out_of_the_real_group_when_its_cluster_becomes_the_primary(bool isForced) =>
        ReadAsync(async (cluster, _, reader) =>
        {
            await (isForced ? cluster.Pair.SupersedeAsync() : cluster.Pair.SwitchOverAsync());

            await AssertGroupIsItsOwnAsync(reader);

            Assert.Equal(B, (await reader.MetadataAsync(Topic)).Brokers.Single().NodeId);
            Assert.Equal(KafkaError.None, (await reader.FetchAsync(Topic))[0].Error);
            using var atB = await cluster.ConnectAsync(cluster.B);
            await AssertGroupIsUnchangedAsync(atB);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_superseded_cluster_sends_it_to_the_primary() => ReadAsync(async (cluster, _, _) =>
    {
        await cluster.Pair.SupersedeAsync();
        using var reader = await cluster.ConnectAsync(cluster.A, Reader);

        Assert.Equal([B], await reader.LeadersAsync(Topic));
        Assert.Equal(NotLeader, (await reader.FetchAsync(Topic))[0].Error);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task An_import_is_still_sent_from_a_secondary_to_its_primary() => ReadAsync(async (_, _, client) =>
    {
        client.ClientId = CopyReaders.ImportClientId;

        Assert.Equal([A], await client.LeadersAsync(Topic));
    });

    private static async Task AssertReadsAloneAsync(KafkaConnection reader, long end)
    {
        var metadata = await reader.MetadataAsync(Topic);
        var fetched = (await reader.FetchAsync(Topic))[0];
        Assert.Equal((B, B), (metadata.Brokers.Single().NodeId, metadata.Topics[0].Partitions[0].LeaderId));
        Assert.Equal((KafkaError.None, end, false), (fetched.Error, fetched.HighWatermark, fetched.Records.IsEmpty));
        Assert.Equal(end, (await reader.ListOffsetAsync(Topic)).Offset);
    }

    private static async Task AssertGroupIsItsOwnAsync(KafkaConnection reader)
    {
        Assert.Equal(B, await reader.CoordinatorAsync(KafkaClient.GroupKey));
        var join = new JoinGroupRequest(Group, 10_000, 10_000, "", null, "consumer", [new("range", "t"u8.ToArray())]);
        var id = (await reader.CallAsync<JoinGroupResponse>(join)).Leader;
        var sync = new SyncGroupRequest(Group, 1, id, null, "consumer", "range", [new(id, "all"u8.ToArray())]);
        Assert.Empty(await reader.ErrorsAsync(sync));
        Assert.Equal(1, await CommittedAsync(reader));
        var commit = new OffsetCommitRequest(Group, 1, id, null, -1, [new(Topic, [new(0, 0)])]);
        object[] changes = [commit, commit with { Generation = -1, MemberId = "" }, new DeleteGroupsRequest([Group])];
        foreach (var change in changes)
        {
            Assert.Equal([KafkaError.PolicyViolation], await reader.ErrorsAsync(change));
        }
    }

    private static async Task AssertGroupIsUnchangedAsync(KafkaConnection primary)
    {
        Assert.Empty((await primary.CallAsync<DescribeGroupsResponse>(new DescribeGroupsRequest([Group]))).Groups[0].Members);
        Assert.Equal(1, await CommittedAsync(primary));
    }

    private static async Task<long> CommittedAsync(KafkaConnection client)
    {
        var response = await client.CallAsync<OffsetFetchResponse>(new OffsetFetchRequest("", null, [new(Group, null)], true));
        return response.Groups[0].Topics.Single().Partitions.Single().Offset;
    }

    private static Task ReadAsync(Func<TestCluster, KafkaConnection, KafkaConnection, Task> test) => RunAsync(async (cluster, atA, _) =>
    {
        Assert.Empty(await atA.ErrorsAsync(new OffsetCommitRequest(Group, -1, "", null, -1, [new(Topic, [new(0, 1)])])));
        await cluster.Operator.InsistAsync("verify a b");
        using var reader = await cluster.ConnectAsync(cluster.B, Reader);
        await test(cluster, atA, reader);
    });
}
