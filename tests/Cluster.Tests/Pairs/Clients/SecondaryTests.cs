using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Gateway.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Cluster.Tests.Pairs.Clients;

/// <summary>What Kafka clients are told by the gateway of a cluster that is not the primary.</summary>
public sealed class SecondaryTests
{
    private const string Topic = "t";

    // Broker ids.
    private const int A = 1, B = 2;

    private static readonly ClientOptions Librdkafka = new() { Software = "librdkafka" };

    [Fact, Tier(Tier.Nightly)]
    public Task Both_clusters_tell_every_client_the_same_leader_controller_and_coordinator() => RunAsync(async (cluster, _) =>
    {
        (string Software, string ClientId)[] clients =
            [("", ""), ("kgo", "kgo"), ("", "kafka-python-2.0.2"), ("apache-kafka-java", "consumer-1"), ("librdkafka", "rdkafka")];
        foreach (var (region, (software, clientId)) in cluster.Regions.SelectMany(_ => clients, (region, client) => (region, client)))
        {
            using var client = await cluster.ConnectAsync(region, new() { Software = software });
            client.ClientId = clientId;

            var metadata = await client.MetadataAsync(Topic);
            var described = await client.CallAsync<DescribeClusterResponse>(new DescribeClusterRequest(false));

            var partition = metadata.Topics[0].Partitions[0];
            Assert.Equal(("a", A, -1), (metadata.ClusterId, partition.LeaderId, partition.LeaderEpoch));
            Assert.Equal((A, A, A), (metadata.ControllerId, described.ControllerId, await client.CoordinatorAsync(KafkaClient.GroupKey)));
            Assert.Equal([A, B], partition.Replicas.Distinct());
            Assert.Equal(["1 a", "2 b"], metadata.Brokers.OrderBy(b => b.NodeId).Select(b => $"{b.NodeId} {b.Rack}"));
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Terraform_sees_replication_factor_1_also_in_a_pair() => RunAsync(async (cluster, client) =>
    {
        await cluster.Operator.InsistAsync("topics create single --replication-factor 1 -c a");
        client.ClientId = "terraform-provider-kafka";

        Assert.Equal([A], (await client.MetadataAsync("single")).Topics[0].Partitions[0].Replicas);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Committed_offsets_come_only_from_the_primary() => RunAsync(async (_, client) =>
        Assert.Contains(KafkaError.NotCoordinator, await client.ErrorsAsync(new OffsetFetchRequest("", null, [new("g", null)], false))));

    [Fact, Tier(Tier.Nightly)]
    public Task Connections_that_only_ask_for_metadata_follow_each_switchover_and_a_promotion() => RunAsync(async (cluster, _) =>
    {
        using var atA = await cluster.ConnectAsync(cluster.A);
        using var atB = await cluster.ConnectAsync(cluster.B);

        foreach (var primary in (int[])[B, A])
        {
            await cluster.Pair.SwitchOverAsync();
            await cluster.EventuallyAsync(
                "both name the new primary", async () => (await LeaderAsync(atA), await LeaderAsync(atB)) == (primary, primary));
        }

        await cluster.Pair.SupersedeAsync();
        using var again = await cluster.ConnectAsync(cluster.A);
        Assert.Equal((B, B), (await LeaderAsync(again), await LeaderAsync(atB)));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Any_client_reads_here_while_the_primary_is_lost() => RunAsync(async (cluster, _) =>
    {
        using var client = await cluster.ConnectAsync(cluster.B);
        using var producer = await cluster.ConnectAsync(cluster.A);
        await producer.ProduceAsync(Topic);
        await cluster.Operator.InsistAsync("verify a b");

        cluster.A.Lose(TimeSpan.FromHours(1), isSilent: false);

        await cluster.EventuallyAsync("b leads for the reader", async () => await LeaderAsync(client) == B);
        Assert.False((await client.FetchAsync(Topic))[0].Records.IsEmpty);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Only_the_primary_lists_groups_and_transactions_before_and_after_a_switchover() => RunAsync(async (cluster, atB) =>
    {
        using var atA = await cluster.ConnectAsync(cluster.A);
        Assert.Empty(await atA.ErrorsAsync(new OffsetCommitRequest("g", -1, "", null, -1, [new(Topic, [new(0, 0)])])));
        Assert.Empty(await atA.ErrorsAsync(new InitProducerIdRequest("app", 60_000)));
        await cluster.Operator.InsistAsync("verify a b");
        Assert.Equal(["g app", ""], [await ListAsync(atA), await ListAsync(atB)]);

        await cluster.Pair.SwitchOverAsync();

        Assert.Equal(["", "g app"], [await ListAsync(atA), await ListAsync(atB)]);

        static async Task<string> ListAsync(KafkaConnection broker)
        {
            var groups = await broker.CallAsync<ListGroupsResponse>(new ListGroupsRequest([], []));
            var transactions = await broker.CallAsync<ListTransactionsResponse>(new ListTransactionsRequest([], []));
            Assert.Equal((KafkaError.None, KafkaError.None), (groups.Error, transactions.Error));
            return string.Join(' ', [.. groups.Groups.Select(g => g.GroupId), .. transactions.Transactions.Select(t => t.TransactionalId)]);
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_transactional_producer_is_sent_to_the_primary_as_its_coordinator_and_its_leader() => RunAsync(async (cluster, client) =>
    {
        object[] writes =
        [
            new InitProducerIdRequest("app", 60_000),
            new AddPartitionsToTxnRequest("app", 7, 0, [new(Topic, [0])]),
            new AddOffsetsToTxnRequest("app", 7, 0, "g"),
            new TxnOffsetCommitRequest("app", "g", 7, 0, -1, "", null, [new(Topic, [new(0, 1)])]),
            new EndTxnRequest("app", 7, 0, true),
        ];
        var batch = Batches.Write([new(-1, "k", "v")], cluster.Clock.Now, new ProducerId(7, 0), sequence: 0, isTransactional: true);

        Assert.Equal(A, await client.CoordinatorAsync(KafkaClient.TransactionKey));
        foreach (var request in writes)
        {
            Assert.Equal([KafkaError.NotCoordinator], await client.ErrorsAsync(request));
        }

        var produce = new ProduceRequest("app", -1, 30_000, [new(Topic, [new(0, batch)])]);
        Assert.Equal([KafkaError.NotLeaderOrFollower], await client.ErrorsAsync(produce));
        Assert.Equal(A, await LeaderAsync(client));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Until_the_failback_librdkafka_learns_its_transaction_coordinator_only_when_it_may_look_for_its_group_again() =>
        RunAsync(async (cluster, librdkafka) =>
        {
            await cluster.Pair.SupersedeAsync();
            using var java = await cluster.ConnectAsync(cluster.B, new() { Software = "apache-kafka-java" });

            Assert.True(await IsDelayedAsync(librdkafka, KafkaClient.TransactionKey));
            Assert.False(await IsDelayedAsync(librdkafka, KafkaClient.GroupKey));
            Assert.False(await IsDelayedAsync(java, KafkaClient.TransactionKey));

            await cluster.Operator.InsistAsync("attach a -c b --yes");
            Assert.False(await IsDelayedAsync(librdkafka, KafkaClient.TransactionKey));

            async Task<bool> IsDelayedAsync(KafkaConnection client, sbyte keyType)
            {
                var asked = cluster.Now;
                Assert.Equal(B, await client.CoordinatorAsync(keyType));
                return cluster.Now - asked > TimeSpan.FromSeconds(1);
            }
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_member_of_either_protocol_is_told_to_find_its_coordinator_and_to_read_from_the_primary() =>
        RunAsync(async (cluster, classic) =>
        {
            using var modern = await cluster.ConnectAsync(cluster.B, Librdkafka);
            var commit = new OffsetCommitRequest("g", 1, "m", null, -1, [new(Topic, [new(0, 5)])]);
            (KafkaConnection, object)[] requests =
            [
                (classic, new JoinGroupRequest("g", 30_000, 30_000, "", null, "consumer", [])),
                (classic, new HeartbeatRequest("g", 1, "m", null)),
                (classic, commit with { Generation = -1, MemberId = "" }),
                (modern, new ConsumerGroupHeartbeatRequest("g", "m", 0)),
            ];

            foreach (var (client, request) in requests)
            {
                Assert.Equal([KafkaError.NotCoordinator], await client.ErrorsAsync(request));
            }

            Assert.Equal((A, A), (await LeaderAsync(classic), await LeaderAsync(modern)));

            // A member's commit is relayed to the primary, which does not know this one.
            Assert.Equal([KafkaError.UnknownMemberId], await classic.ErrorsAsync(commit));
            cluster.A.Lose(TimeSpan.FromHours(1), isSilent: false);
            Assert.Equal([KafkaError.NotCoordinator], await classic.ErrorsAsync(commit));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_new_topic_is_created_at_the_primary_and_a_deletion_gets_NOT_CONTROLLER() => RunAsync(async (cluster, client) =>
    {
        Assert.Equal([KafkaError.NotController], await client.ErrorsAsync(new DeleteTopicsRequest([new(Topic, Guid.Empty)], [], 0)));
        Assert.Empty(await client.ErrorsAsync(new CreateTopicsRequest([new("other", 1, -1, [], [])], 0, false)));

        using var primary = await cluster.ConnectAsync(cluster.A);
        Assert.Equal([A], await primary.LeadersAsync("other"));
    });

    [Fact, Tier(Tier.Gate)]
    public Task Acls_are_described_here_and_a_change_of_acls_or_credentials_gets_NOT_CONTROLLER() => RunAsync(async (cluster, client) =>
    {
        using var primary = await cluster.ConnectAsync(cluster.A);
        Assert.Empty(await primary.ErrorsAsync(new CreateAclsRequest([new(2, Topic, 3, "User:a", "*", 3, 3)])));
        await cluster.Operator.InsistAsync("users add a -c a");
        await cluster.Operator.InsistAsync("verify a b");
        object[] changes =
        [
            new CreateAclsRequest([new(2, Topic, 3, "User:b", "*", 3, 3)]),
            new DeleteAclsRequest([new(1, null, 1, null, null, 1, 1)]),
            new AlterUserScramCredentialsRequest([new("a", 1)], []),
        ];

        foreach (var change in changes)
        {
            Assert.Equal([KafkaError.NotController], await client.ErrorsAsync(change));
        }

        Assert.Single((await client.CallAsync<DescribeAclsResponse>(new DescribeAclsRequest(1, null, 1, null, null, 1, 1))).Resources);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_superseded_cluster_sends_readers_and_offset_fetches_to_the_primary_too() => RunAsync(async (cluster, _) =>
    {
        await cluster.Pair.SupersedeAsync();
        using var client = await cluster.ConnectAsync(cluster.A);

        Assert.Equal((B, KafkaError.NotLeaderOrFollower), await ReadAsync(client));
        Assert.Equal((KafkaError.NotCoordinator, KafkaError.NotCoordinator), await FetchOffsetAsync(requireStable: false));
        Assert.Equal((KafkaError.NotCoordinator, KafkaError.UnstableOffsetCommit), await FetchOffsetAsync(requireStable: true));

        async Task<(KafkaError Group, KafkaError Partition)> FetchOffsetAsync(bool requireStable)
        {
            var request = new OffsetFetchRequest("", null, [new("g", [new(Topic, [0])])], requireStable);
            var group = (await client.CallAsync<OffsetFetchResponse>(request)).Groups[0];
            return (group.Error, group.Topics[0].Partitions[0].Error);
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_superseded_cluster_serves_no_reader_even_for_a_topic_that_is_not_mirrored() =>
        TestCluster.RunAsync(Pair.Plan, async cluster =>
        {
            await cluster.Operator.InsistAsync($"topics create {Topic} -c a");
            await new AdminClient(new KafkaClient(cluster, "admin", new() { PinnedTo = cluster.A })).SetPasswordAsync("leaver", "secret");
            await cluster.Operator.InsistAsync($"users grant leaver --read --topic {Topic} -c a");
            await cluster.Pair.AttachAndVerifyAsync("--include other");
            await cluster.Pair.SupersedeAsync();

            using var user = await cluster.ConnectAsync(cluster.A, new ClientOptions { User = "leaver", Password = "secret" });
            using var superuser = await cluster.ConnectAsync(cluster.A);

            Assert.Equal(KafkaError.NotLeaderOrFollower, (await user.FetchAsync(Topic))[0].Error);
            Assert.Equal(KafkaError.NotLeaderOrFollower, (await superuser.FetchAsync(Topic))[0].Error);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_topic_has_the_id_of_its_origin_whatever_its_number_is_here() => TestCluster.RunAsync(Pair.Plan, async cluster =>
    {
        await cluster.Operator.InsistAsync($"topics create {Topic} -c a");
        await cluster.Operator.InsistAsync($"topics create {Topic} -c b");
        var (first, unrelated) = (await IdsAsync(cluster.A), await IdsAsync(cluster.B));
        await cluster.Operator.InsistAsync($"topics delete {Topic} -c a --yes");
        await cluster.Operator.InsistAsync($"topics delete {Topic} -c b --yes");
        await cluster.Operator.InsistAsync($"topics create {Topic} -c a");
        await cluster.Pair.AttachAndVerifyAsync();
        var (original, copy) = (await IdsAsync(cluster.A), await IdsAsync(cluster.B));

        Assert.Equal(first.Number, unrelated.Number);
        Assert.NotEqual(original.Number, copy.Number);
        Assert.Equal(original.Id, copy.Id);
        Assert.Distinct([first.Id, unrelated.Id, original.Id]);

        async Task<(Guid Id, long Number)> IdsAsync(Region region)
        {
            using var client = await cluster.ConnectAsync(region);
            var id = (await client.MetadataAsync(Topic)).Topics[0].TopicId;
            return (id, region.Gateways[0].Services.GetRequiredService<TopicDirectory>().Cached(id)!.View.TopicId);
        }
    });

    private static async Task<int> LeaderAsync(KafkaConnection client) => (await client.LeadersAsync(Topic)).Single();

    private static async Task<(int Leader, KafkaError Fetch)> ReadAsync(KafkaConnection client) =>
        (await LeaderAsync(client), (await client.FetchAsync(Topic))[0].Error);

    // The client is connected to b, the secondary.
    private static Task RunAsync(Func<TestCluster, KafkaConnection, Task> test) =>
        TestCluster.RunAsync(Pair.Plan, async cluster =>
        {
            await cluster.Operator.InsistAsync($"topics create {Topic} -c a");
            await cluster.Pair.AttachAndVerifyAsync();
            using var client = await cluster.ConnectAsync(cluster.B, Librdkafka);
            await test(cluster, client);
        });
}
