using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Baton.DevHost.Tests.Mirror;
using Baton.Kafka.Messages;
using Baton.ReleasedData;
using Confluent.Kafka;
using static Baton.ReleasedData.ImportingPair;

namespace Baton.DevHost.Tests.ReleasedData;

/// <summary>
/// Applications continue on the pair that 28618c5a left. tests/ReleasedData/README.md describes the data. The tests share the clusters, so
/// whatever they write begins with "new", and they leave b as the primary.
/// </summary>
[Collection(nameof(RunsAlone))]
public sealed class ReleasedImportingPairTests(ReleasedImportingPair pair) : IClassFixture<ReleasedImportingPair>
{
    private const sbyte GroupResource = 32;

    [Fact, Tier(Tier.Gate)]
    public Task Both_clusters_list_the_topics_deleted_topics_and_roles_that_they_listed() => pair.MetadataComparison;

    [Fact, Tier(Tier.Gate)]
    public async Task Every_record_is_at_its_offset_and_the_secondary_catches_up()
    {
        foreach (var partition in Writable)
        {
            var read = await KafkaPair.ReadAsync(pair.B, partition);

            Assert.Equal(pair.Recorded(pair.B, partition), read.Where(r => !r.Value!.StartsWith("new", StringComparison.Ordinal)));
            await AssertMirroredAsync(partition.Topic);
        }
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_producer_s_last_batch_is_not_written_twice_and_its_next_is_appended_on_either_cluster()
    {
        Assert.NotEmpty(pair.Producers);
        var continued = new List<SentBatch>();
        foreach (var last in pair.Producers)
        {
            continued.Add(await ProducerAssert.ContinuesAsync(pair.B, last));
        }

        await pair.SwitchedOverAsync(async () =>
        {
            foreach (var (stored, last) in pair.Producers.Zip(continued))
            {
                Assert.Equal((stored.Name, stored.Offset), (stored.Name, await stored.SendAgainAsync(pair.A)));
                await ProducerAssert.ContinuesAsync(pair.A, last);
            }
        });
    }

    // A client counts sequences by topic name.
    [Fact, Tier(Tier.Gate)]
    public async Task A_producer_s_first_batch_to_a_renamed_topic_is_no_repeat_of_its_batch_under_the_former_name()
    {
        Assert.NotEmpty(pair.ProducersBeforeRename);
        foreach (var before in pair.ProducersBeforeRename)
        {
            var first = await SentBatch.SendAsync(pair.B, before.Topic, "new under this name", before.ProducerId, before.Sequence);

            await ProducerAssert.StoredOnceAsync(pair.B, before, first);
        }
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Deleted_topics_are_restored_with_their_records_and_their_producers()
    {
        var deleted = (await pair.B.SendAsync<MetadataAnswer>("metadata/deleted-topics", null)).Value.DeletedTopics!;
        Assert.Equal(Phases.Select(phase => phase.Deleted), deleted.Select(topic => topic.Name), StringComparer.Ordinal);
        foreach (var topic in deleted)
        {
            await pair.B.RunAsync(new RestoreTopic(topic.Name, topic.TopicId));

            var partition = new TopicPartition(topic.Name, 0);
            Assert.Equal(pair.Recorded(pair.B, partition), await KafkaPair.ReadAsync(pair.B, partition));
            await ProducerAssert.ContinuesAsync(pair.B, pair.ProducersOfDeleted.Single(batch => batch.Topic == topic.Name));
            await AssertMirroredAsync(topic.Name);
        }
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Both_clusters_describe_the_configs_of_groups_whether_those_exist_or_not()
    {
        foreach (var (cluster, phase) in new[] { pair.B, pair.A }.SelectMany(cluster => Phases.Select(phase => (cluster, phase))))
        {
            var request = new DescribeConfigsRequest(
                [new(GroupResource, phase.Group, null), new(GroupResource, phase.FutureGroup, null)], IncludeSynonyms: false);
            var described = await RawCall.SendAsync<DescribeConfigsResponse>(cluster, request, r => r.Results[0].Error);

            string[] expected =
                [$"{GroupConfig.HeartbeatInterval}={phase.HeartbeatIntervalMs}", $"{GroupConfig.SessionTimeout}={GroupSessionTimeoutMs}"];
            Assert.Equal(2, described.Results.Count);
            Every.Item(described.Results, group => Assert.Superset(
                expected.ToHashSet(StringComparer.Ordinal),
                group.Configs.Select(config => $"{config.Name}={config.Value}").ToHashSet(StringComparer.Ordinal)));
        }
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Members_of_both_protocols_keep_their_partitions_on_either_cluster_and_the_group_becomes_classic_again()
    {
        await AssertGroupsAsync(pair.B);
        await pair.SwitchedOverAsync(() => AssertGroupsAsync(pair.A));

        foreach (var group in pair.Groups)
        {
            await group.LeaveConsumerAsync(pair.B);

            Assert.True(await group.HeartbeatClassicAsync(pair.B));
            Assert.Equal([0, 1], (await group.JoinClassicAsync(pair.B)).Partitions);
            var described = await RawCall.SendAsync<DescribeGroupsResponse>(
                pair.B, new DescribeGroupsRequest([group.Id]), r => r.Groups[0].Error);
            Assert.Equal(group.Classic.Id, Assert.Single(described.Groups[0].Members).MemberId);
        }
    }

    [Fact, Tier(Tier.Gate)]
    public async Task The_import_continues_at_its_offsets_and_the_cutover_makes_its_topic_writable()
    {
        var source = await pair.StartSourceAsync();
        await AssertImportedAsync(recordedAt: pair.B);
        using (var early = KafkaPair.Producer(pair.B))
        {
            var rejected = await Assert.ThrowsAnyAsync<KafkaException>(() => KafkaPair.ProduceAsync(early, Imported[0], "new, too early"));
            Assert.Equal(ErrorCode.PolicyViolation, rejected.Error.Code);
        }

        await pair.ImportAsync(source, "--once");
        await AssertImportedAsync(recordedAt: source);
        await pair.ImportAsync(source, "verify");
        await pair.ImportAsync(source, "cutover", "--quiet-time", "1", "--yes");
        await source.KillEverythingAsync();

        var copied = pair.Recorded(source, Imported[0]);
        using var consumer = KafkaPair.Consumer(pair.B);
        var committed = Assert.Single(consumer.Committed([Imported[0]], KafkaPair.Timeout));
        Assert.Equal(copied.Single(record => record.Value == NextOfImportedGroup).Offset, committed.Offset.Value);
        using var producer = KafkaPair.Producer(pair.B);
        Assert.Equal(copied[^1].Offset + 1, Assert.Single(await KafkaPair.ProduceAsync(producer, Imported[0], "new")));
        await AssertMirroredAsync(KafkaNames.TopicOf(Imported[0].Topic));
    }

    private async Task AssertGroupsAsync(LocalCluster cluster)
    {
        foreach (var phase in Phases)
        {
            var group = pair.Groups.Single(g => g.Id == phase.Group);
            var heartbeat = await group.HeartbeatConsumerAsync(cluster, owned: null);
            Assert.Equal((group.Consumer.Epoch, phase.HeartbeatIntervalMs), (heartbeat.MemberEpoch, heartbeat.HeartbeatIntervalMs));
            Assert.False(await group.HeartbeatClassicAsync(cluster));
            Assert.Equal([group.Classic.Partition], await group.SyncClassicAsync(cluster, group.Classic.Epoch, []));

            var described = await RawCall.SendAsync<ConsumerGroupDescribeResponse>(
                cluster, new ConsumerGroupDescribeRequest([group.Id]), r => r.Groups[0].Error);
            Assert.Equal(
                [(DescribedConsumer.ClassicType, group.Classic), (DescribedConsumer.ConsumerType, group.Consumer)],
                described.Groups[0].Members.OrderBy(member => member.MemberType).Select(member => (member.MemberType, StateOf(member))));

            var fetch = new OffsetFetchRequest("", null, [new(group.Id, topics: null)], RequireStable: true);
            var offsets = (await RawCall.SendAsync<OffsetFetchResponse>(cluster, fetch, r => r.Groups[0].Error)).Groups[0].Topics;

            // The committed offset lies in the gap before the first message, so the group is moved to that.
            var firsts = Tasks.Select(partition => pair.Recorded(pair.B, partition)[0].Offset);
            Assert.Equal(firsts, Assert.Single(offsets).Partitions.Select(p => p.Offset));
            await group.CommitAsync(cluster);
        }

        static MixedMember StateOf(DescribedConsumer member) =>
            new(member.MemberId, member.MemberEpoch, member.Assignment.TopicPartitions.Single().Partitions.Single());
    }

    private async Task AssertImportedAsync(LocalCluster recordedAt)
    {
        foreach (var partition in Imported)
        {
            Assert.Equal(pair.Recorded(recordedAt, partition), await KafkaPair.ReadAsync(pair.B, partition));
        }
    }

    private async Task AssertMirroredAsync(string topic)
    {
        await Mirroring.ConnectedAsync(pair.B, default);
        var atPrimary = await pair.B.DescribeAsync(topic);
        Assert.NotEmpty(atPrimary);
        await MirrorClient.UntilAsync(
            $"a has {topic} as b has it", async () => atPrimary.SequenceEqual(await pair.A.DescribeAsync(topic), StringComparer.Ordinal));
    }
}
