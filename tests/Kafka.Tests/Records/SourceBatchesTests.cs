using System.Buffers.Binary;
using Baton.Core.Log.Import;
using Baton.Kafka.Records;

namespace Baton.Kafka.Tests.Records;

/// <summary>What an import stores of a broker's batches.</summary>
public sealed class SourceBatchesTests
{
    [Theory]
    [InlineData(Compression.None)]
    [InlineData(Compression.Gzip)]
    [InlineData(Compression.Snappy)]
    [InlineData(Compression.Lz4)]
    [InlineData(Compression.Zstd)]
    public void A_compacted_batch_ends_at_its_last_record_and_a_cut_keeps_codec_and_append_time(Compression codec)
    {
        var bytes = Batch(100, codec, kept: [1, 4, 6]);
        RecordBatch.SetMaxTimestamp(bytes, 777, isAppendTime: true);

        var whole = SourceBatches.Parse(bytes, endOffset: 107);
        var cut = Assert.Single(SourceBatches.From(whole, 102));

        Assert.Equal((100L, 106L), (whole[0].FirstOffset, whole[0].LastOffset));
        Assert.Equal(6, RecordBatch.First(whole[0].Bytes).LastOffsetDelta);
        Assert.Equal((104L, 106L, codec), (cut.FirstOffset, cut.LastOffset, RecordBatch.First(cut.Bytes).Compression));
        Assert.Equal([(104L, 777L, 4), (106L, 777L, 6)], RecordsOf(cut).Select(r => (r.Offset, r.Timestamp, (int)r.Value!.Value.Span[0])));

        // Both have the right CRC.
        Assert.Single(SourceBatches.Parse(whole[0].Bytes.ToArray(), 107));
        Assert.Single(SourceBatches.Parse(cut.Bytes.ToArray(), 107));
    }

    [Fact]
    public void Control_and_empty_batches_are_dropped()
    {
        byte[] bytes = [.. Batch(0, Compression.None, kept: []), .. RecordBatch.Control(10, 0), .. Batch(11, Compression.None, kept: [0])];

        Assert.Equal(11, Assert.Single(SourceBatches.Parse(bytes, endOffset: 12)).FirstOffset);
    }

    [Theory]
    [InlineData("beyond the end", KafkaError.InvalidRecord)]
    [InlineData("overlapping", KafkaError.InvalidRecord)]
    [InlineData("incomplete", KafkaError.CorruptMessage)]
    [InlineData("format 1", KafkaError.UnsupportedForMessageFormat)]
    [InlineData("too large", KafkaError.MessageTooLarge)]
    [InlineData("too wide", KafkaError.MessageTooLarge)]
    public void A_batch_that_cannot_be_stored_is_named_by_its_offset(string fault, KafkaError error)
    {
        var good = Batch(20, Compression.None, kept: [0, 9]);
        byte[] bytes = fault switch
        {
            "beyond the end" => good,
            "overlapping" => [.. Batch(15, Compression.None, kept: [5]), .. Batch(20, Compression.None, kept: [1])],
            "incomplete" => good[..^1],
            "format 1" => [.. good[..16], 1, .. good[17..]],
            "too large" => RecordBatch.Of([new(20, 0, null, new byte[6_000_000], [])]),
            _ => RecordBatch.Of([new(20, 0, null, null, []), new(1_000_020, 0, null, null, [])]),
        };

        var thrown = Assert.Throws<KafkaFormatException>(() => SourceBatches.Parse(bytes, endOffset: 29));

        Assert.Equal(error, thrown.Error);
        Assert.StartsWith("at offset 20, ", thrown.Message, StringComparison.Ordinal);
    }

    /// <summary>What compaction has left of ten records. Each has its offset delta as its value.</summary>
    private static byte[] Batch(long baseOffset, Compression codec, long[] kept)
    {
        KafkaRecord[] records = [.. Enumerable.Range(0, 10).Select(i => new KafkaRecord(i, i, null, new[] { (byte)i }, []))];
        var whole = RecordBatchFilter.Build(records, codec, attributes: 0);
        var bytes = whole.Retain(r => kept.Contains(r.Offset), int.MaxValue).Bytes.ToArray();
        BinaryPrimitives.WriteInt64BigEndian(bytes, baseOffset);
        return bytes;
    }

    private static IEnumerable<KafkaRecord> RecordsOf(ImportedBatch batch) =>
        RecordBatch.First(batch.Bytes).Records(RecordBatch.MaxUnpackedBytes);
}
