using Baton.Core.Log.Producers;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Time;

namespace Baton.Core.Tests.Log.Producers;

/// <summary>What <see cref="NewProducerProperties"/> does not generate.</summary>
public sealed class NewProducerTests
{
    private readonly ProducerCluster _cluster = new("a");

    public NewProducerTests() => _cluster.ReplaceTopic();

    [Theory]
    [InlineData(4_711)]
    [InlineData(0x1234_5678_9ABC_DEF0)]
    [InlineData(KafkaStamp.FirstGatewayId | (0xBAL << 54))]
    public void An_id_that_no_metadata_leader_issued_starts_at_any_sequence(long producerId) =>
        Assert.Null(_cluster.Produce(new(producerId, 0, 77)));

    [Fact]
    public void A_forgotten_producer_starts_its_next_epoch_at_sequence_0()
    {
        var producer = _cluster.IssueId();
        _cluster.Produce(new(producer, 3, 0));
        Expire();

        Assert.Equal(ApiErrorCode.OutOfOrderSequence, _cluster.Prepare(new(producer, 4, 1)).Error?.Code);
        Assert.Null(_cluster.Prepare(new(producer, 3, 1)).Error);
    }

    [Fact]
    public void A_snapshot_without_a_bound_lets_older_producers_go_on_and_holds_later_ones_to_sequence_0()
    {
        var forgotten = _cluster.IssueId();
        _cluster.Produce(new(forgotten, 0, 0));
        Expire();

        _cluster.FailOver(hasBound: false);
        _cluster.FailOver();
        _cluster.MetadataClock += TimeSpan.FromSeconds(1);

        Assert.Equal(ApiErrorCode.OutOfOrderSequence, _cluster.Produce(new(_cluster.IssueId(), 0, 1))?.Code);
        Assert.Null(_cluster.Produce(new(forgotten, 0, 1)));
    }

    [Fact]
    public void A_producer_whose_batches_may_have_been_compacted_before_they_were_mirrored_goes_on()
    {
        var cluster = new ProducerCluster("b");
        var producer = cluster.IssueId();
        cluster.ReplaceTopic();
        Assert.NotNull(cluster.Produce(new(producer, 0, 9)));

        cluster.Append(new WalRecord { Type = WalRecordType.Hole, TimeTick = 9, Positions = 9 });

        Assert.Null(cluster.Produce(new(producer, 0, 9)));
    }

    [Fact]
    public void A_cluster_with_peers_and_no_slot_issues_ids_that_cannot_be_a_peers()
    {
        var peer = new ProducerCluster("b");
        peer.ReplaceTopic();
        var ofPChannels = new ReplicateStanding(1, Replicates: true);

        Assert.NotEqual(peer.IssueId(ofPChannels), _cluster.IssueId(ofPChannels));
    }

    [Fact]
    public void A_cluster_that_mirrors_topics_issues_no_id_until_it_has_its_slot()
    {
        var attaching = new ReplicateStanding(1, Replicates: true) { Mirror = new StoredRole(TopicFilter.All, "b", []) };

        Assert.Equal(ApiErrorCode.Unavailable, Assert.Throws<ApiException>(() => _cluster.IssueId(attaching)).Error.Code);
    }

    [Theory]
    [InlineData(2023, false)]
    [InlineData(2024, true)]
    [InlineData(2058, true)]
    [InlineData(2059, false)]
    public void An_id_holds_its_issuer_and_its_tick_or_is_not_made(int year, bool fits)
    {
        var id = new IssuedId(2_047, TimeTicks.FromInstant(new DateTimeOffset(year, 1, 1, 0, 0, 0, TimeSpan.Zero)));

        var producerId = IssuedId.ProducerIdOf(id.Issuer, id.Tick);

        Assert.Equal(fits ? id : null, IssuedId.Of(producerId ?? 0));
        Assert.InRange(producerId ?? 0, 0, KafkaStamp.FirstGatewayId - 1);
    }

    private void Expire()
    {
        _cluster.PartitionClock += TimeSpan.FromDays(1);
        _cluster.MetadataClock += TimeSpan.FromDays(1);
        _cluster.ExpireProducers();
        Assert.Empty(_cluster.Partition.DescribeProducers().Producers);
    }
}
