using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Status;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Pairs;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Cluster.Tests.Pairs.Clients;

/// <summary>How a gateway gets its Kafka clients to the other cluster.</summary>
public sealed class RedirectTests
{
    private const string Topic = "t";

    // Broker ids.
    private const int A = 1, B = 2;

    private const string DropsSoon = "Kafka:IsolationTimeoutMs=1000", NeverDrops = "Kafka:IsolationTimeoutMs=3600000";

    [Fact, Tier(Tier.Nightly)]
    public Task A_primary_that_cannot_tell_whether_it_was_replaced_sends_clients_to_their_bootstrap_servers() =>
        RunAsync([], async cluster =>
        {
            await cluster.Pair.AttachAndVerifyAsync();
            using var modern = await ConnectAsync(cluster, cluster.A);
            using var lister = await ConnectAsync(cluster, cluster.A);
            using var older = await ConnectAsync(cluster, cluster.A);
            Tap.Rewrite<MirrorRoleView>(cluster.A.Nodes[0], "GET /metadata/role", (_, role) => role with { IsAttaching = true });
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));

            var metadata = await modern.MetadataAsync(Topic);

            Assert.Equal((KafkaError.RebootstrapRequired, 0), (metadata.Error, metadata.Brokers.Count));
            Assert.Equal([(Topic, KafkaError.LeaderNotAvailable)], metadata.Topics.Select(topic => (topic.Name!, topic.Error)));
            await cluster.UntilAsync("the connection is closed", () => modern.IsClosed);
            Assert.Null(await lister.TryCallAsync<MetadataResponse>(new MetadataRequest(Topics: null)));
            Assert.Null(await older.TryCallAsync<MetadataResponse>(new MetadataRequest([new(Topic)]), version: 12));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_promoted_cluster_lists_its_former_primary_to_nobody() => RunAsync([], async cluster =>
    {
        await cluster.Pair.AttachAndVerifyAsync();
        cluster.A.Lose(TimeSpan.FromHours(1), isSilent: false);
        await cluster.Pair.PromoteAsync();
        using var client = await cluster.ConnectAsync(cluster.B);
        await cluster.EventuallyAsync("b leads", async () => await client.LeadersAsync(Topic) is [B, B]);

        foreach (var software in (string[])["confluent-kafka-dotnet", "apache-kafka-java", ""])
        {
            await client.CallAsync<ApiVersionsResponse>(new ApiVersionsRequest(software, "2.16.0"));
            var metadata = await client.MetadataAsync(Topic);
            Assert.Equal(B, metadata.Brokers.Single().NodeId);
            Assert.Equal((B, B), (metadata.ControllerId, await client.CoordinatorAsync(Harness.Clients.KafkaClient.GroupKey)));
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Readers_of_a_lagging_partition_go_to_the_primary() =>
        RunAsync([], async cluster =>
        {
            await cluster.Pair.AttachAndVerifyAsync();
            using var client = await ConnectAsync(cluster, cluster.B);

            // One fetch mirrors all partitions of a node, so no fault of the network holds back only one.
            Tap.Rewrite<MirrorHealth>(cluster.B.Nodes[0], "GET /mirror/health", (_, health) => health with { Lag = new(["t-0"]) });
            await cluster.UntilAsync("the gateway knows of the lag", () => Service<HealthHistory>(cluster.B).Last.Lags("t-0"));

            var list = new ListOffsetsRequest(ListOffsetsRequest.DebuggingReplicaId, 0, [new(Topic, [new(0, -1, -1), new(1, -1, -1)])]);
            var listed = await client.CallAsync<ListOffsetsResponse>(list);
            var (leaders, fetched) = (await client.LeadersAsync(Topic), await client.FetchAsync(Topic, partitions: 2, rack: "b"));
            Assert.Equal([A, A], leaders);
            Assert.Equal([KafkaError.NotLeaderOrFollower, KafkaError.None], fetched.Select(p => p.Error));
            Assert.Equal([KafkaError.NotLeaderOrFollower, KafkaError.None], listed.Topics[0].Partitions.Select(p => p.Error));
        });

    [Fact]
    public Task A_secondary_without_nodes_names_the_primary_to_producers_and_readers() => RunAsync([NeverDrops], async cluster =>
    {
        await cluster.Pair.AttachAndVerifyAsync();
        using var producer = await ConnectAsync(cluster, cluster.B);
        using var reader = await ConnectAsync(cluster, cluster.B);

        cluster.B.Nodes[0].Kill(TimeSpan.FromHours(1));

        Assert.Equal(KafkaError.NotLeaderOrFollower, await producer.ProduceAsync(Topic));
        Assert.Equal([A, A], await reader.LeadersAsync(Topic));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_held_batch_is_sent_to_the_promoted_cluster_and_an_unknown_topic_ends_the_connection() =>
        RunAsync([NeverDrops], async cluster =>
        {
            await cluster.Pair.AttachAndVerifyAsync();
            await cluster.Operator.InsistAsync("rpo 0 -c a --yes");
            using var client = await ConnectAsync(cluster, cluster.A);

            var superseding = cluster.Pair.SupersedeAsync();
            var held = client.ProduceAsync(Topic);
            await superseding;

            Assert.Equal(KafkaError.NotLeaderOrFollower, await held);

            // The leader may have heard of the promotion a heartbeat before the gateway.
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
            var grow = new CreatePartitionsRequest([new("new", 2, null)], 10_000, false);
            Assert.Equal([KafkaError.NotController], await client.ErrorsAsync(grow));
            await Assert.ThrowsAsync<IOException>(() => client.MetadataAsync("new"));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task Held_metadata_names_the_primary_as_of_its_response() => RunAsync([NeverDrops, "Gateway:HoldMs=120000"], async cluster =>
    {
        await cluster.Pair.AttachAndVerifyAsync();
        using var client = await ConnectAsync(cluster, cluster.A);

        cluster.A.Nodes[0].Kill(Pair.PromotionTime);
        var held = client.LeadersAsync(Topic);
        await cluster.Pair.SupersedeAsync();

        Assert.Equal([B, B], await held);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_cluster_that_does_not_serve_drops_its_clients_only_if_there_is_another_and_only_until_it_serves() =>
        RunAsync([DropsSoon], async cluster =>
        {
            var (node, downtime) = (cluster.A.Nodes[0], TimeSpan.FromSeconds(5));
            using var client = await ConnectAsync(cluster, cluster.A);
            node.Kill(downtime);
            await node.UntilStartedAsync();
            Assert.False(client.IsClosed);

            await cluster.Pair.AttachAndVerifyAsync();
            await client.MetadataAsync(Topic);
            node.Kill(downtime);
            await cluster.UntilAsync("the client is dropped", () => client.IsClosed, downtime);
            Assert.False(await ServesNewClientAsync(cluster, cluster.A));

            await cluster.UntilAsync("the gateway accepts clients", () => !Service<OpenConnections>(cluster.A).AreRefused);
            Assert.True(await ServesNewClientAsync(cluster, cluster.A));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_primary_that_may_have_been_replaced_drops_its_clients() => RunAsync([DropsSoon], async cluster =>
    {
        await cluster.Pair.AttachAndVerifyAsync();
        await cluster.Operator.InsistAsync("rpo 0 -c a --yes");
        await cluster.Operator.InsistAsync($"witness set {cluster.WitnessUrl} --delay 10s -c a --yes");
        using var client = await ConnectAsync(cluster, cluster.A);

        cluster.CutOff(cluster.A, TimeSpan.FromHours(1));

        await cluster.UntilAsync("the client is dropped", () => client.IsClosed);
        Assert.False(await ServesNewClientAsync(cluster, cluster.A));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_secondary_names_no_leader_and_no_coordinator_until_it_has_its_broker_id() => RunAsync([], async cluster =>
    {
        using var client = await cluster.ConnectAsync(cluster.B);
        var metadata = Tap.Reject(cluster.A.Nodes[0], "POST /mirror/metadata", 503);
        var attaching = cluster.Pair.AttachAndVerifyAsync();
        await cluster.UntilAsync("b is attaching", () => cluster.B.Role.IsAttaching);

        await Assert.ThrowsAsync<IOException>(() => client.CoordinatorAsync(Harness.Clients.KafkaClient.GroupKey));
        Assert.False(await ServesNewClientAsync(cluster, cluster.B));

        metadata.Remove();
        await cluster.UntilAsync("b has its id", () => !cluster.B.Role.IsAttaching);
        Assert.True(await ServesNewClientAsync(cluster, cluster.B));
        await attaching;
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_first_attach_disconnects_a_Java_client_unless_that_could_duplicate_a_batch() => RunAsync([], async cluster =>
    {
        using var reader = await cluster.ConnectAsync(cluster.A, new ClientOptions());
        using var plain = await cluster.ConnectAsync(cluster.A, new ClientOptions());
        await reader.MetadataAsync(Topic);
        await plain.MetadataAsync(Topic);
        Assert.Equal(KafkaError.None, await plain.ProduceAsync(Topic));

        await cluster.Pair.AttachAndVerifyAsync();

        await cluster.UntilAsync("the reader is disconnected", () => reader.IsClosed);
        Assert.Equal(2, (await plain.MetadataAsync(Topic)).Brokers.Count);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_topic_that_waits_for_a_lost_primary_is_created_here_after_the_promotion() => RunAsync([], async cluster =>
    {
        await cluster.Pair.AttachAndVerifyAsync();
        using var client = await ConnectAsync(cluster, cluster.B);
        cluster.A.Lose(TimeSpan.FromHours(1), isSilent: false);
        var creating = client.ErrorsAsync(new CreateTopicsRequest([new("new", 1, -1, [], [])], 120_000, false));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        Assert.False(creating.IsCompleted);

        await cluster.Pair.PromoteAsync();

        Assert.Empty(await creating);
        Assert.Equal([B], await client.LeadersAsync("new"));
    });

    private static T Service<T>(Region region)
        where T : notnull => region.Gateways[0].Services.GetRequiredService<T>();

    // A client that has had metadata, as every real one has.
    private static async Task<KafkaConnection> ConnectAsync(TestCluster cluster, Region region)
    {
        var client = await cluster.ConnectAsync(region, new ClientOptions { Software = "librdkafka" });
        await client.MetadataAsync(Topic);
        return client;
    }

    private static async Task<bool> ServesNewClientAsync(TestCluster cluster, Region region)
    {
        try
        {
            using var client = await cluster.ConnectAsync(region);
            return (await client.MetadataAsync(Topic)).Error == KafkaError.None;
        }
        catch (IOException)
        {
            return false;
        }
    }

    private static Task RunAsync(string[] settings, Func<TestCluster, Task> test) =>
        TestCluster.RunAsync(Pair.Plan with { Settings = ["Kafka:HoldMs=120000", .. settings] }, async cluster =>
        {
            await cluster.Operator.InsistAsync($"topics create {Topic} --partitions 2 -c a");
            await test(cluster);
        });
}
