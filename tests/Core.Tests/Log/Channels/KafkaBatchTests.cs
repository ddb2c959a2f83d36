using Baton.Core.Http.Messages;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Producers;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Errors;
using static Baton.Core.Tests.Log.Channels.SourceRecords;

namespace Baton.Core.Tests.Log.Channels;

/// <summary>Record batches of Kafka clients: one record each, with as many LSNs as messages.</summary>
public sealed class KafkaBatchTests
{
    private readonly LiveChannel _channel = new();

    [Fact]
    public void It_takes_an_lsn_and_a_tick_for_each_message_and_what_comes_next_follows()
    {
        var before = _channel.Append(LiveChannel.Messages("a")).Answer!;
        var batch = _channel.Append(Batch(100)).Answer!;
        var after = _channel.Append(LiveChannel.Messages("b")).Answer!;

        Assert.Equal((2, 101), (batch.FirstLsn, batch.LastLsn));
        Assert.Equal(before.TimeTick + 100, batch.TimeTick);
        Assert.Equal((102, batch.TimeTick + 1), (after.FirstLsn, after.TimeTick));
        Assert.Equal(102, _channel.Machine.LastLsn);
    }

    [Fact]
    public void A_repeat_of_one_of_the_last_ten_gets_its_first_answer_and_an_older_one_an_error()
    {
        var answers = Enumerable.Range(0, 11).Select(i => _channel.Append(Batch(10, sequence: i * 10)).Answer!).ToArray();

        Assert.Equal(answers[1..], Enumerable.Range(1, 10).Select(i => _channel.Append(Batch(10, sequence: i * 10)).Answer!));
        Assert.Equal(ApiErrorCode.OutOfOrderSequence, _channel.Append(Batch(10, sequence: 0)).Error!.Code);
        Assert.Equal(110, _channel.Machine.LastLsn);
    }

    [Theory]
    [InlineData(3, 0, -22)]
    [InlineData(2, 0, 11)]
    [InlineData(4, 0, 11)]
    [InlineData(2, 1, 11)]
    public void Other_records_at_written_sequences_are_no_repeat_for_any_leader(int count, int sequence, long digest)
    {
        var first = _channel.Append(Batch(3, sequence: 0, digest: 11)).Answer;

        foreach (var leader in new[] { _channel, _channel.With(_channel.Replay()), Restored(_channel.Machine.EncodeDigests()) })
        {
            Assert.Equal(ApiErrorCode.OutOfOrderSequence, leader.Append(Batch(count, sequence, digest: digest)).Error?.Code);
            Assert.Equal(first, leader.Append(Batch(3, sequence: 0, digest: 11)).Answer);
            Assert.Equal(3, leader.Machine.LastLsn);
        }
    }

    [Fact]
    public void After_a_snapshot_without_digests_a_repeat_needs_a_comparison_with_the_log()
    {
        var first = _channel.Append(Batch(3, sequence: 0, digest: 11)).Answer!;

        Assert.Equal(first with { NeedsComparison = true }, Restored(digests: null).Append(Batch(3, sequence: 0, digest: 11)).Answer);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void A_snapshot_with_more_or_fewer_digests_than_batches_is_rejected(int digests)
    {
        _channel.Append(Batch(3, sequence: 0, digest: 11));

        Assert.Null(TryRestore(new byte[digests]));
    }

    [Fact]
    public void A_producer_skips_what_a_former_topic_has_acknowledged_until_a_whole_window_has_followed_in_order()
    {
        ApiError? append(int sequence, bool isPipelined = false) => _channel.Append(
            new([]) { Kafka = Batch(1, sequence).Kafka! with { MayFollowFormerTopic = true, IsPipelined = isPipelined } }).Error;
        Assert.Null(append(100));

        Assert.Equal(ApiErrorCode.OutOfOrderSequence, append(102, isPipelined: true)?.Code);
        Assert.Null(append(102));
        Assert.Equal(ApiErrorCode.OutOfOrderSequence, append(101)?.Code);

        Every.Item(Enumerable.Range(103, KafkaBatch.MostUnderWay - 1), sequence => Assert.Null(append(sequence)));
        Assert.Equal(ApiErrorCode.OutOfOrderSequence, append(200)?.Code);
    }

    [Fact]
    public void Of_a_gateways_producer_all_that_may_be_in_flight_are_remembered_and_only_ten_once_it_slows_down()
    {
        const int Window = KafkaBatch.MaxInFlightOfGateway;
        Prepared<WriteAnswer> append(int sequence) => _channel.Append(
            new([]) { Kafka = new KafkaBatch(new byte[61], 1, new KafkaStamp(KafkaStamp.FirstGatewayId, 0, sequence)) });
        var answers = Enumerable.Range(0, Window + 1).Select(i => append(i).Answer).ToArray();

        Assert.Equal(answers[1], append(1).Answer);
        Assert.Equal(ApiErrorCode.DuplicateSequence, append(0).Error?.Code);

        _channel.AtMs += 11_000;
        append(Window + 1);

        Assert.Equal(answers[Window - 8], append(Window - 8).Answer);
        Assert.Equal(ApiErrorCode.DuplicateSequence, append(Window - 9).Error?.Code);
    }

    [Fact]
    public void A_batch_that_was_overtaken_before_its_producer_was_known_is_not_told_that_it_was_written()
    {
        _channel.Append(Batch(2, sequence: 3));

        Assert.Equal(ApiErrorCode.OutOfOrderSequence, _channel.Append(Batch(3, sequence: 0)).Error!.Code);
    }

    [Fact]
    public void A_batch_ahead_of_the_next_one_is_refused_and_taken_when_the_one_between_has_come()
    {
        _channel.Append(Batch(3, sequence: 0));

        Assert.Equal(ApiErrorCode.OutOfOrderSequence, _channel.Append(Batch(2, sequence: 5)).Error!.Code);
        Assert.Null(_channel.Append(Batch(2, sequence: 3)).Error);
        Assert.Null(_channel.Append(Batch(2, sequence: 5)).Error);
    }

    [Fact]
    public void Sequences_begin_again_behind_the_highest_one()
    {
        _channel.Append(Batch(3, sequence: int.MaxValue - 1));

        Assert.Equal(ApiErrorCode.OutOfOrderSequence, _channel.Append(Batch(1, sequence: 2)).Error!.Code);
        Assert.Equal(ApiErrorCode.OutOfOrderSequence, _channel.Append(Batch(1, sequence: int.MaxValue)).Error!.Code);
        Assert.Null(_channel.Append(Batch(1, sequence: 1)).Error);
    }

    [Fact]
    public void A_later_epoch_begins_at_nought_and_shuts_out_the_one_before()
    {
        _channel.Append(Batch(3, sequence: 0));

        Assert.Equal(ApiErrorCode.OutOfOrderSequence, _channel.Append(Batch(1, sequence: 3, epoch: 1)).Error!.Code);
        Assert.Null(_channel.Append(Batch(1, sequence: 0, epoch: 1)).Error);
        Assert.Equal(ApiErrorCode.InvalidProducerEpoch, _channel.Append(Batch(1, sequence: 3)).Error!.Code);
        Assert.Equal(
            (1, 3), (_channel.Append(Batch(3, sequence: 0)).Answer!.FirstLsn, _channel.Append(Batch(3, sequence: 0)).Answer!.LastLsn));
    }

    [Fact]
    public void A_producer_that_may_be_forgotten_begins_anywhere() => Assert.Null(_channel.Append(Batch(1, sequence: 77)).Error);

    [Fact]
    public void A_replay_keeps_apart_two_batches_with_one_sequence_between_which_their_producer_was_forgotten()
    {
        _channel.Append(Batch(2, sequence: 0));
        _channel.Machine.ExpireProducers(_channel.Now.Date.AddSeconds(1), sinceTxnId: 0);
        var second = _channel.Append(Batch(2, sequence: 0)).Answer;

        var next = _channel.With(_channel.Replay());

        Assert.Equal(second, next.Append(Batch(2, sequence: 0)).Answer);
        Assert.Equal(5, next.Append(Batch(1, sequence: 2)).Answer?.FirstLsn);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_pipelined_batch_cannot_overtake_where_a_producer_may_start_at_any_sequence(bool isPromoted)
    {
        if (isPromoted)
        {
            _channel.Append(Batch(3, sequence: 0));
            _channel.BeginEpoch(1);
        }

        // Sequences 3 to 9 were lost with the old primary, or the producer was forgotten.
        var second = Batch(2, sequence: 12);
        second = second with { Kafka = second.Kafka! with { IsPipelined = true } };

        Assert.Equal(ApiErrorCode.OutOfOrderSequence, _channel.Append(second).Error?.Code);
        var first = _channel.Append(Batch(2, sequence: 10)).Answer!;
        Assert.Equal(first.LastLsn + 1, _channel.Append(second).Answer!.FirstLsn);
    }

    [Fact]
    public void One_without_a_stamp_of_its_own_gets_the_senders()
    {
        var request = Batch(4) with { Producer = new ProducerStamp("gateway-1", 9) };

        var answer = _channel.Append(request).Answer;

        Assert.Equal(answer, _channel.Append(request).Answer);
        Assert.Equal(4, _channel.Machine.LastLsn);
    }

    [Fact]
    public void A_producer_of_the_http_api_and_one_of_kafka_never_take_each_other_for_the_same()
    {
        _channel.Append(Batch(1, sequence: 5));

        Assert.Equal(
            ApiErrorCode.InvalidArgument,
            _channel.Append(LiveChannel.Messages("m") with { Producer = new ProducerStamp("K7", 5) }).Error!.Code);
        Assert.Null(_channel.Append(LiveChannel.Messages("m") with { Producer = new ProducerStamp("k7", 5) }).Error);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(WalRecord.MaxPositions + 1)]
    public void A_count_that_no_batch_may_have_is_refused(int count) =>
        Assert.Equal(ApiErrorCode.InvalidArgument, _channel.Append(Batch(count)).Error!.Code);

    [Fact]
    public void One_above_the_limit_of_bytes_is_too_large()
    {
        var batch = new AppendRequest([]) { Kafka = new KafkaBatch(new byte[ChannelLimits.LargestKafkaBatchBytes + 1], 1) };

        Assert.Equal(ApiErrorCode.PayloadTooLarge, _channel.Append(batch).Error!.Code);
        Assert.Null(_channel.Append(batch with { Kafka = batch.Kafka with { Bytes = batch.Kafka.Bytes[1..] } }).Error);
    }

    [Fact]
    public void A_secondary_takes_it_from_its_source_whole_and_knows_a_repeat()
    {
        var secondary = Secondary();
        var sent = Record(WalRecordType.KafkaBatch, tick: 20, lsn: 12) with { Positions = 7 };

        Assert.Equal(ApiErrorCode.ReplicateViolation, secondary.Append(Batch(1)).Error!.Code);
        Assert.Equal(("ok", "ignored"), (Send(secondary, sent), Send(secondary, sent)));
        Assert.Equal("ok", Send(secondary, Plain(21)));

        var kept = secondary.Log[^2];
        Assert.Equal((7, new SourcePosition("a", "a-0", 12, 20)), (kept.Positions, kept.Source));
        Assert.Equal(1 + 7 + 1, secondary.Machine.LastLsn);
        Assert.Equal(new ReplicateCheckpoint("a", "a-0", 21, 21), secondary.Machine.Checkpoint);
    }

    private static AppendRequest Batch(int count, int? sequence = null, short epoch = 0, long digest = 0) => new([])
    {
        Kafka = new KafkaBatch(new byte[61], count, sequence is { } first ? new KafkaStamp(7, epoch, first) : null) { Digest = digest },
    };

    private LiveChannel Restored(byte[]? digests) => _channel.With(TryRestore(digests)!);

    private ChannelMachine? TryRestore(byte[]? digests) => ChannelMachine.TryRestore(
        _channel.Machine.ClusterId, _channel.Machine.Channel, _channel.Machine.EncodeSnapshot(), out _, digests: digests);
}
