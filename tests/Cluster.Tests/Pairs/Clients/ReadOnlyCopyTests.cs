using Baton.Cluster.Tests.Commands.Import;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Pairs.Roles;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Pairs.Clients;

/// <summary>What Kafka clients are told by a read-only copy. It has the topic <c>old</c>, and lacks <c>new</c>.</summary>
public sealed class ReadOnlyCopyTests
{
    // Broker ids.
    private const int A = 1, B = 2;

    private const KafkaError NotLeader = KafkaError.NotLeaderOrFollower, NotController = KafkaError.NotController;

    private static readonly ClientOptions Librdkafka = new() { Software = "librdkafka" };

    [Fact, Tier(Tier.Nightly)]
    public Task Metadata_names_the_primary_calls_no_topic_unknown_and_ends_the_connection() => RunAsync("", async cluster =>
    {
        // As when the primary is unreachable, or has rotated its secret.
        Tap.Reject(cluster.A.Nodes[0], "GET /mirror/topics", 401);
        (MetadataRequest Request, KafkaError Error, int? Leader)[] cases =
        [
            (new([new("old")], false), KafkaError.None, A),
            (new(null, false), KafkaError.None, A),
            (new([new("new")], false), KafkaError.LeaderNotAvailable, null),
            (new([new("new")], true), KafkaError.LeaderNotAvailable, null),
            (new([new(Guid.AllBitsSet, null)], false), KafkaError.LeaderNotAvailable, null),
        ];
        foreach (var (request, error, leader) in cases)
        {
            using var client = await cluster.ConnectAsync(cluster.B, Librdkafka);

            var metadata = await client.CallAsync<MetadataResponse>(request);

            var topic = metadata.Topics.Single();
            Assert.Equal((error, leader), (topic.Error, topic.Partitions.SingleOrDefault()?.LeaderId));
            Assert.Contains(metadata.Brokers, broker => broker.NodeId == A);
            await cluster.UntilAsync("the connection is closed", () => client.IsClosed);
        }
    });

    [Fact]
    public Task Every_request_that_the_copy_would_get_wrong_is_sent_to_the_primary() => RunAsync("", async cluster =>
    {
        using var client = await cluster.ConnectAsync(cluster.B, Librdkafka);

        // As at a secondary, a tool that is pointed at this cluster must not delete the primary's topics.
        Assert.Equal(B, (await client.CallAsync<MetadataResponse>(new MetadataRequest([], false))).ControllerId);
        (object Request, KafkaError Error)[] cases =
        [
            (new ListOffsetsRequest(-1, 0, [new("old", [new(0, -1, -1)])]), NotLeader),
            (new DeleteRecordsRequest([new("new", [new(0, 0)])], 10_000), NotLeader),
            (new DescribeProducersRequest([new("new", [0])]), NotLeader),
            (new CreateTopicsRequest([new("old", 1, -1, [], [])], 10_000, false), NotController),
            (new CreateTopicsRequest([new("new", 1, -1, [], [])], 10_000, false), NotController),
            (new DeleteTopicsRequest([new("new", Guid.Empty)], [], 10_000), NotController),
            (new DeleteTopicsRequest([new(null, Guid.AllBitsSet)], [], 10_000), NotController),
            (new CreatePartitionsRequest([new("new", 2, null)], 10_000, false), NotController),
            (new CreatePartitionsRequest([new("old", 1, null)], 10_000, false), NotController),
            (new IncrementalAlterConfigsRequest([new(2, "new", [new("retention.ms", 0, "-1")])], false), NotController),
            (new DescribeConfigsRequest([new(2, "new", null)], false), NotController),
            (new ElectLeadersRequest(0, [new("new", [0])], 0), NotController),
            (new DeleteAclsRequest([new(1, null, 1, null, null, 1, 1)]), NotController),
            (new OffsetFetchRequest("", null, [new("g", null)], false), KafkaError.NotCoordinator),
            (new DescribeGroupsRequest(["g"]), KafkaError.NotCoordinator),
        ];

        foreach (var (request, error) in cases)
        {
            Assert.Equal((request, error), (request, (await client.ErrorsAsync(request)).FirstOrDefault()));
        }

        foreach (var topic in (string[])["old", "new"])
        {
            Assert.Equal((NotLeader, NotLeader), (await client.ProduceAsync(topic), (await client.FetchAsync(topic))[0].Error));
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Clients_of_a_topic_that_was_not_mirrored_are_sent_to_the_primary_too() => RunAsync("--exclude own", async cluster =>
    {
        using var client = await cluster.ConnectAsync(cluster.B, Librdkafka);
        await cluster.Operator.InsistAsync("topics create own -c a");

        Assert.Equal(KafkaError.UnknownTopicOrPartition, await client.ProduceAsync("own"));
        Assert.Equal([A], await client.LeadersAsync("own"));
    });

    [Fact]
    public Task A_client_that_asks_for_the_copy_sees_only_it_and_reads_with_its_group() => RunAsync("", async cluster =>
    {
        using var client = await cluster.ConnectAsync(cluster.B, Librdkafka);
        client.ClientId = $"{CopyReaders.ClientId}-0";

        var metadata = await client.CallAsync<MetadataResponse>(new MetadataRequest([new("old"), new("new")], true));
        Assert.Equal((B, B), (metadata.Brokers.Single().NodeId, await client.CoordinatorAsync(KafkaClient.GroupKey)));
        Assert.Equal(KafkaError.UnknownTopicOrPartition, metadata.Topics[1].Error);
        var join = new JoinGroupRequest("g", 10_000, 10_000, "", null, "consumer", [new("range", "old"u8.ToArray())]);
        var id = (await client.CallAsync<JoinGroupResponse>(join)).Leader;
        Assert.Empty(await client.ErrorsAsync(new SyncGroupRequest("g", 1, id, null, "consumer", "range", [new(id, "all"u8.ToArray())])));
        var offsets = await client.CallAsync<OffsetFetchResponse>(new OffsetFetchRequest("", null, [new("g", null)], true));
        Assert.Equal(1, offsets.Groups[0].Topics.Single().Partitions.Single().Offset);

        Assert.Equal([B], await client.LeadersAsync("old"));
        Assert.Equal(KafkaError.None, (await client.FetchAsync("old"))[0].Error);
        var commit = new OffsetCommitRequest("g", 1, id, null, -1, [new("old", [new(0, 2)])]);
        Assert.Equal([KafkaError.PolicyViolation], await client.ErrorsAsync(commit));
        Assert.Equal(NotLeader, await client.ProduceAsync("old"));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task An_import_brings_records_and_offsets_back_from_the_copy_unless_it_has_both_addresses() => RunAsync("", async cluster =>
    {
        await cluster.ExpectAsync("topics delete old --yes -c a");
        var source = $"{Move.OptionFor(cluster, cluster.B)} -c a";
        var both = $"{cluster.B.Address}:{Server.KafkaPort},{cluster.A.Address}:{Server.KafkaPort}";
        await cluster.ExpectAsync($"import --once {source} --bootstrap-server {both}", 2, "is a read-only copy");

        await cluster.ExpectAsync($"import --once {source}");
        await cluster.ExpectAsync($"import cutover --yes {source}");

        await cluster.ExpectAsync("topics tail old -c a", 0, "second");
        await cluster.ExpectAsync("groups g -c a", 0, "old");
    });

    private static Task RunAsync(string filter, Func<TestCluster, Task> test) =>
        TestCluster.RunAsync(Pair.Plan, async cluster =>
        {
            await cluster.Operator.InsistAsync("topics create old --partitions 1 -c a");
            await cluster.Operator.InsistAsync("topics produce old first second -c a");
            await cluster.Operator.InsistAsync("groups reset g --topic old --to-offset 1 --yes -c a");
            await cluster.Pair.AttachAndVerifyAsync(filter);
            await cluster.Operator.InsistAsync("detach b --read-only -c a --yes");
            await cluster.UntilAsync("b is read-only", () => cluster.B.Role.IsReadOnlyCopy);
            await cluster.Operator.InsistAsync("topics create new --partitions 1 -c a");
            await test(cluster);
        });
}
