using Baton.Core.Metadata;
using Baton.Core.Pairs.Roles;
using Baton.Core.Restore;
using Baton.DevHost.Tests.Chaos.Partitions;
using Baton.DevHost.Tests.Kafka;
using Baton.DevHost.Tests.Mirror;
using Baton.ReleasedData;
using Confluent.Kafka;
using static Baton.ReleasedData.FailedOverPair;

namespace Baton.DevHost.Tests.ReleasedData;

/// <summary>
/// Applications continue on the pair that 8e89aab5 left. tests/ReleasedData/README.md describes the data. The tests share the clusters.
/// </summary>
[Collection(nameof(RunsAlone)), Tier(Tier.Gate)]
public sealed class ReleasedFailedOverPairTests(ReleasedFailedOverPair pair) : IClassFixture<ReleasedFailedOverPair>
{
    [Fact]
    public Task Every_record_is_at_its_offset_whether_flushed_or_in_either_leader_s_journal() => pair.AssertRecordsAsync(pair.B);

    [Fact]
    public Task Idempotent_producers_keep_their_digests_beside_plain_ones() => pair.AssertProducersContinueAsync(pair.B);

    [Fact]
    public void The_cluster_state_has_the_Kafka_names_before_any_node_runs() =>
        Assert.Contains(Audit.Topic, pair.StoredStateOfB.TopicNames!.Values, StringComparer.Ordinal);

    [Fact]
    public void The_former_primary_is_a_secondary_that_knows_its_successor_s_epoch()
    {
        var role = Assert.IsType<PairRole.Secondary>(pair.StoredRoleOfA);

        Assert.Equal("b", role.Source.ClusterId);
        Assert.Equal(pair.SuccessorEpoch, role.Basis.SuccessorEpoch);
    }

    [Fact]
    public Task The_failed_leader_returns_as_the_replica_that_the_changed_replication_factor_requires() =>
        Topics.InSyncAsync(pair.B, [PromotedPair.ChannelOf(Orders)], 1, KafkaPair.Timeout, default);

    [Fact]
    public async Task Both_clusters_list_what_they_listed_and_a_second_restore_keeps_the_topic_s_producer()
    {
        await ReleasedArchive.AssertResponsesAsync(pair.Manifest, "metadata", pair.A, pair.B);
        var deleted = Assert.Single((await pair.B.SendAsync<MetadataAnswer>("metadata/deleted-topics", null)).Value.DeletedTopics!);

        await pair.B.RunAsync(new RestoreTopic(Drafts.Topic, deleted.TopicId));

        await ProducerAssert.ContinuesAsync(pair.B, pair.ProducerOfDrafts);
    }

    [Fact]
    public async Task A_user_whose_password_was_replaced_logs_in_and_has_its_rights()
    {
        using var producer = new Clients($"{pair.B.Kafka}").Producer(
            config => Clients.LogIn(config, SaslMechanism.ScramSha512, User, PromotedPair.PasswordOf(User)));

        await producer.ProduceAsync(Audit, Clients.Message($"new of {User}"));

        var denied = await Assert.ThrowsAnyAsync<KafkaException>(() => producer.ProduceAsync(Orders, Clients.Message("denied")));
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, denied.Error.Code);
    }

    [Fact]
    public async Task The_member_of_the_KIP_848_group_keeps_its_partition_and_its_successor_resumes_at_the_committed_offset()
    {
        var member = await pair.Member.HeartbeatAsync(pair.B);
        Assert.Equivalent(pair.Member, member, strict: true);

        await member.LeaveAsync(pair.B);
        await using var group = new ConsumerProtocolGroup(
            PairWithWitness.Group, new() { BootstrapServers = $"{pair.B.Kafka}" }, Orders.Topic);
        group.Join();
        await group.UntilAsync("the next member reads", () => !group.Consumed.IsEmpty);

        Assert.Equal(NextOfGroup, group.Consumed.First());
    }
}
