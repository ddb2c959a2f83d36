using Baton.Core.Metadata;
using Baton.Core.Promotion;
using Baton.Core.Restore;
using Baton.DevHost.Mirror;
using Baton.DevHost.Tests.Kafka;
using Baton.DevHost.Tests.Mirror;
using Baton.ReleasedData;
using Confluent.Kafka;
using static Baton.ReleasedData.PairWithWitness;

namespace Baton.DevHost.Tests.ReleasedData;

/// <summary>
/// Applications continue on the pair that 799176bb left. tests/ReleasedData/README.md describes the data. The tests share the clusters.
/// </summary>
[Collection(nameof(RunsAlone))]
public sealed class ReleasedPairWithWitnessTests(ReleasedPairWithWitness pair) : IClassFixture<ReleasedPairWithWitness>
{
    [Fact, Tier(Tier.Gate)]
    public Task Every_record_is_at_its_offset_whether_flushed_in_a_table_journal_or_in_a_split_block() => pair.AssertRecordsAsync(pair.B);

    [Fact, Tier(Tier.Gate)]
    public Task HTTP_reads_return_what_they_returned() => ReleasedArchive.AssertResponsesAsync(pair.Manifest, "messages", pair.A, pair.B);

    [Fact, Tier(Tier.Gate)]
    public void The_secondary_has_its_cut_before_it_hears_from_the_primary()
    {
        Assert.False(pair.StatusOfAWithoutB!.TakesWrites);
        Assert.Equal(PromotionMode.Lossless, pair.StatusOfAWithoutB.Cut!.Mode);
        Assert.NotNull(pair.StatusOfAWithoutB.Cut.At);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task The_secondary_catches_up_and_the_pair_is_protected_again()
    {
        await Mirroring.ProtectedAsync(pair.B, pair.A, default);

        await AssertMirroredAsync(Orders);
        await AssertMirroredAsync(Large);
    }

    [Fact, Tier(Tier.Gate)]
    public Task A_producer_s_repeated_batch_is_not_written_twice_and_its_next_is_appended() => pair.AssertProducersContinueAsync(pair.B);

    // 0.4.0 kept no record of which producers a partition had forgotten.
    [Fact, Tier(Tier.Gate)]
    public async Task A_producer_that_the_partition_may_have_forgotten_continues_at_its_sequence()
    {
        Assert.NotEmpty(pair.UnknownProducerIds);
        foreach (var id in pair.UnknownProducerIds)
        {
            var sent = await new RawProducer(id, Sequence: 6).SendNextAsync(pair.B, $"new of {id}");

            Assert.Equal(sent.Offset, Assert.Single(await KafkaPair.ReadAsync(pair.B, Orders), r => r.Value == sent.Value).Offset);
        }
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Deleted_topics_are_restored_with_their_records_and_take_writes()
    {
        await ReleasedArchive.AssertResponsesAsync(pair.Manifest, "metadata", pair.A, pair.B);
        await Mirroring.ProtectedAsync(pair.B, pair.A, default);
        var deleted = (await pair.B.SendAsync<MetadataAnswer>("metadata/deleted-topics", null)).Value.DeletedTopics!;
        Assert.Equal([Invoices.Topic, Drafts.Topic], deleted.Select(topic => topic.Name), StringComparer.Ordinal);

        await pair.B.RunAsync(new RestoreTopic(Invoices.Topic, deleted[0].TopicId));
        await pair.B.RunAsync(new RestoreTopic(Drafts.Topic, deleted[1].TopicId, NewName: "drafts-old"));

        foreach (var (before, now) in new[] { (Invoices, Invoices), (Drafts, new TopicPartition("drafts-old", 0)) })
        {
            using var producer = KafkaPair.Producer(pair.B);
            var offset = Assert.Single(await KafkaPair.ProduceAsync(producer, now, "new"));
            var read = await KafkaPair.ReadAsync(pair.B, now);
            Assert.Equal(pair.Recorded(pair.B, before), read.SkipLast(1));
            Assert.Equal((offset, "new"), (read[^1].Offset, read[^1].Value));
            await AssertMirroredAsync(now);
        }
    }

    [Fact, Tier(Tier.Gate)]
    public async Task The_member_of_the_KIP_848_group_keeps_its_partition_and_its_successor_resumes_at_the_committed_offset()
    {
        var member = await pair.Member.HeartbeatAsync(pair.B);
        Assert.Equal(pair.Member.Epoch, member.Epoch);
        Assert.Equivalent(pair.Member.Owned, member.Owned, strict: true);

        await member.LeaveAsync(pair.B);
        await using var group = new ConsumerProtocolGroup(Group, new() { BootstrapServers = $"{pair.B.Kafka}" }, Orders.Topic);
        group.Join();
        await group.UntilAsync("the next member reads", () => !group.Consumed.IsEmpty);

        Assert.Equal(NextOfGroup, group.Consumed.First());
    }

    private async Task AssertMirroredAsync(TopicPartition partition)
    {
        var atPrimary = await pair.B.DescribeAsync(partition.Topic);
        Assert.NotEmpty(atPrimary);
        await MirrorClient.UntilAsync(
            $"a has {partition.Topic} as b has it",
            async () => atPrimary.SequenceEqual(await pair.A.DescribeAsync(partition.Topic), StringComparer.Ordinal));
    }
}
