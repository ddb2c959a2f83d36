using System.Buffers.Binary;
using Baton.Core.Log.Wal;
using Baton.Core.Promotion;

namespace Baton.Core.Tests.Promotion;

/// <summary>Gaps and inert records as bytes.</summary>
public sealed class GapCodecTests
{
    private const long Wide = (1L << 34) + 5;
    private const int CountAt = 16;

    private static readonly WalRecord Message = new() { Type = WalRecordType.Message, TimeTick = 9, Payload = "m"u8.ToArray() };

    /// <summary>A message at 10, a gap from 11, and a message.</summary>
    private static readonly byte[] WideBatch = WalBatchCodec.Encode(10, [Message, Gap(Wide), Message with { TimeTick = 10 }]);

    [Theory]
    [InlineData(1)]
    [InlineData(LogGap.LsnsPerEpoch)]
    [InlineData(uint.MaxValue - 1L)]
    [InlineData(uint.MaxValue)]
    [InlineData(uint.MaxValue + 1L)]
    [InlineData(Wide)]
    public void A_gap_keeps_its_positions_on_both_sides_of_the_largest_count(long positions)
    {
        var bytes = WalBatchCodec.Encode(11, [Gap(positions), Message]);

        var batch = WalBatchCodec.Decode(bytes);

        Assert.Equal([10 + positions, 11 + positions], batch.Entries.Select(e => e.Lsn));
        Assert.Equal([new EpochStart(8, 10, 10 + positions)], LogGap.Of(batch.Records[0]).Epochs);
        Assert.Equal((positions + 1, 11 + positions), (WalBatchCodec.PositionsOf(bytes), WalBatchExtent.Of(bytes).LastLsn));
    }

    [Theory]
    [InlineData(9, 9)]
    [InlineData(11, 10)]
    [InlineData(9 + Wide, 10)]
    [InlineData(10 + Wide, 10 + Wide)]
    [InlineData(long.MaxValue, 11 + Wide)]
    public void The_last_whole_record_is_never_inside_a_gap(long lsn, long expected) =>
        Assert.Equal(expected, WalBatchExtent.LastWhole(WideBatch, lsn));

    [Fact]
    public void A_batch_is_cut_around_a_gap_and_never_through_it()
    {
        Assert.Equal(WalBatchCodec.Encode(10, [Message]), WalBatchExtent.Cut(WideBatch, 10, 10));
        Assert.Equal(WalBatchCodec.Encode(11, [Gap(Wide)]), WalBatchExtent.Cut(WideBatch, 11, 10 + Wide));
        Assert.Throws<ArgumentOutOfRangeException>(() => WalBatchExtent.Cut(WideBatch, 12, 10 + Wide));
        Assert.Throws<ArgumentOutOfRangeException>(() => WalBatchExtent.Cut(WideBatch, 10, 9 + Wide));
    }

    [Fact]
    public void A_count_that_fits_its_field_may_not_be_left_to_the_records()
    {
        var bytes = WalBatchCodec.Encode(11, [Gap(LogGap.LsnsPerEpoch)]);

        WalBatchCodec.WriteHeader(bytes, 11, Wide);

        Assert.Equal(0u, BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(CountAt)));
        AssertRefused(bytes);
    }

    [Fact]
    public void A_count_that_has_wrapped_around_is_refused()
    {
        var bytes = WalBatchCodec.Encode(11, [Gap(Wide)]);

        WalBatchCodec.WriteHeader(bytes, 11, Wide & uint.MaxValue);

        AssertRefused(bytes);
    }

    [Fact]
    public void Only_a_gap_may_take_more_positions_than_a_kafka_batch() =>
        AssertRefused(WalBatchCodec.Encode(1, [Message with { Type = WalRecordType.KafkaBatch, Positions = WalRecord.MaxPositions + 1 }]));

    [Fact]
    public void An_inert_record_stays_inert_and_takes_no_more_room()
    {
        var bytes = WalBatchCodec.Encode(1, [Message with { IsInert = true }, Message]);

        Assert.Equal([true, false], WalBatchCodec.Decode(bytes).Records.Select(r => r.IsInert));
        Assert.Equal(WalBatchCodec.Encode(1, [Message, Message]).Length, bytes.Length);
    }

    [Theory]
    [InlineData("null")]
    [InlineData("{")]
    [InlineData("""{"keptLsn":1}""")]
    [InlineData("""{"keptLsn":-1,"epochs":[]}""")]
    [InlineData("""{"keptLsn":1,"epochs":[null]}""")]
    public void A_payload_that_is_no_gap_is_refused(string json) =>
        Assert.Throws<InvalidDataException>(() => LogGap.Of(Gap(5) with { Payload = System.Text.Encoding.UTF8.GetBytes(json) }));

    private static WalRecord Gap(long positions) => new LogGap(10, [new EpochStart(8, 10, 10 + positions)]).ToRecord(10, 10 + positions, 9);

    private static void AssertRefused(byte[] batch)
    {
        Assert.Throws<WalFormatException>(() => WalBatchCodec.Decode(batch));
        Assert.Throws<WalFormatException>(() => WalBatchExtent.Of(batch));
    }
}
