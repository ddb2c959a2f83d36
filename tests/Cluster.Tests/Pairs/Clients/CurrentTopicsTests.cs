using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Cluster.Tests.Life;
using Baton.Core.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Cluster.Tests.Pairs.Clients.ConnectedPair;

namespace Baton.Cluster.Tests.Pairs.Clients;

/// <summary>No gateway describes a topic as it was before a change that a client has seen elsewhere.</summary>
public sealed class CurrentTopicsTests
{
    private const string Again = "Again", Gone = "gone", New = "new";

    private static readonly MetadataRequest All = new(null, false), Named = new([new(Topic), new(Again), new(New)], false);

    [Fact]
    public Task A_gateway_that_nobody_has_asked_since_has_the_changes_while_the_metadata_leader_is_away() =>
        RunAloneAsync(async (cluster, busy, idle) =>
        {
            var expected = await ChangeAsync(busy);
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(3));

            cluster.A.Nodes[0].Pause(Long);

            Assert.Equal(expected, await DescribeAsync(idle, Named));
            Assert.Equal(expected, await DescribeAsync(idle, All));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_gateway_that_has_missed_a_change_gives_an_error_for_that_topic_alone() => RunAloneAsync(async (cluster, busy, idle) =>
    {
        var (node, gateway) = (cluster.A.Nodes[0], cluster.A.Gateways[1]);
        gateway.Pause(TimeSpan.FromSeconds(3));
        await GrowAsync(busy);
        node.Kill(Long);

        Assert.Equal([KafkaError.LeaderNotAvailable], await idle.ErrorsAsync(new MetadataRequest([new(Topic)], false)));
        Assert.Equal([A], await idle.LeadersAsync(Again));
        Assert.Null(await idle.TryCallAsync<MetadataResponse>(All));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_gateway_that_is_cut_off_from_its_cluster_describes_no_topic() => RunAloneAsync(async (cluster, busy, idle) =>
    {
        var host = cluster.A.Gateways[1].Host;
        cluster.Network.Cut((from, to) => from != cluster.Test && to != cluster.Test && (from.Host == host || to.Host == host), Long);
        await GrowAsync(busy);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.Equal([KafkaError.LeaderNotAvailable], await idle.ErrorsAsync(new MetadataRequest([new(Topic)], false)));
    });

    [Theory]
    [InlineData("behind")]
    [InlineData("read-only")]
    [InlineData("superseded")]
    public Task A_cluster_whose_own_topics_are_older_describes_those_of_the_primary(string state) => RunAsync(async (cluster, atA, _) =>
    {
        await CreateAsync(atA, Again, Gone);
        var goneId = (await atA.MetadataAsync(Gone)).Topics[0].TopicId;
        await cluster.Operator.InsistAsync("verify a b");
        switch (state)
        {
            case "behind":
                Faults.SlowDownAppends(cluster, cluster.B.Storage, Long);
                break;
            case "read-only":
                await cluster.Operator.InsistAsync("detach b --read-only -c a --yes");
                break;
            default:
                await cluster.Pair.SupersedeAsync();
                break;
        }

        using var primary = await cluster.ConnectAsync(cluster.Pair.Primary.Region);
        var expected = await ChangeAsync(primary);

        var byId = new MetadataRequest([.. expected.Select(topic => new MetadataRequestTopic(topic.Id, null))], false);
        foreach (var request in (MetadataRequest[])[Named, All, byId])
        {
            using var other = await cluster.ConnectAsync(cluster.Pair.Secondary.Region);
            Assert.Equal(expected, await DescribeAsync(other, request));
        }

        using var last = await cluster.ConnectAsync(cluster.Pair.Secondary.Region);
        var deleted = await last.TryCallAsync<MetadataResponse>(new MetadataRequest([new(Gone), new(goneId, null)], false));
        Assert.DoesNotContain(deleted?.Topics ?? [], topic => topic.Error == KafkaError.None);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_topic_that_is_not_mirrored_is_described_as_at_the_primary_and_created_there() =>
        RunAsync(async (cluster, atA, atB) =>
        {
            await cluster.Pair.AttachAndVerifyAsync("--exclude only-*");
            await CreateAsync(atA, "only-a");

            await cluster.EventuallyAsync("the primary has created it", async () =>
                await atB.ErrorsAsync(new MetadataRequest([new("only-a"), new("only-new")], true)) is []);

            Assert.Equal([A], await atB.LeadersAsync("only-a"));
            Assert.Equal(["only-a", "only-new", Topic], (await DescribeAsync(atB, All)).Select(topic => topic.Name));
            Assert.Equal([Topic], (await cluster.B.Client.TopicsAsync()).Select(KafkaNames.Of));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task Beside_an_older_primary_a_secondary_describes_its_copies() => RunAsync(async (cluster, atA, atB) =>
    {
        var calls = Tap.Reject(cluster.A.Nodes[0], "GET /mirror/topics", 405);

        Assert.Equal(await DescribeAsync(atA, All), await DescribeAsync(atB, All));
        Assert.NotEqual(0, calls.Count);
    });

    /// <summary>Grows one topic, creates one again, deletes one and adds one. Returns the topics.</summary>
    private static async Task<List<Described>> ChangeAsync(KafkaConnection broker)
    {
        await GrowAsync(broker);
        Assert.Empty(await broker.ErrorsAsync(new DeleteTopicsRequest([new(Again, Guid.Empty), new(Gone, Guid.Empty)], [], 30_000)));
        await CreateAsync(broker, Again, New);
        var topics = await DescribeAsync(broker, All);
        Assert.Equal([$"{Again} 1", $"{New} 1", $"{Topic} 4"], topics.Select(topic => $"{topic.Name} {topic.Partitions}"));
        return topics;
    }

    private static async Task GrowAsync(KafkaConnection broker) =>
        Assert.Empty(await broker.ErrorsAsync(new CreatePartitionsRequest([new(Topic, 4, null)], 30_000, false)));

    private static async Task CreateAsync(KafkaConnection broker, params string[] names)
    {
        foreach (var name in names)
        {
            Assert.Empty(await broker.ErrorsAsync(new CreateTopicsRequest([new(name, 1, -1, [], [])], 30_000, false)));
        }
    }

    private static async Task<List<Described>> DescribeAsync(KafkaConnection broker, MetadataRequest request) =>
    [
        .. (await broker.CallAsync<MetadataResponse>(request)).Topics.OrderBy(t => t.Name, StringComparer.Ordinal)
            .Select(t => new Described(t.Name, t.TopicId, t.Partitions.Count)),
    ];

    // One cluster, and a connection to each of its gateways. The second has described all topics.
    private static Task RunAloneAsync(Func<TestCluster, KafkaConnection, KafkaConnection, Task> test) =>
        TestCluster.RunAsync(new() { Nodes = 1 }, async cluster =>
        {
            using var busy = await cluster.ConnectAsync(cluster.A.Gateways[0]);
            using var idle = await cluster.ConnectAsync(cluster.A.Gateways[1]);
            await CreateAsync(busy, Topic, Again, Gone);
            Assert.Equal(3, (await DescribeAsync(idle, All)).Count);
            await test(cluster, busy, idle);
        });

    private sealed record Described(string? Name, Guid Id, int Partitions);
}
