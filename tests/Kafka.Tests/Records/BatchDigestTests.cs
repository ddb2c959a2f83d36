using System.Buffers.Binary;
using Baton.Core.Log.Wal;
using Baton.Kafka.Records;

namespace Baton.Kafka.Tests.Records;

/// <summary>What makes two batches of an idempotent producer the same.</summary>
public sealed class BatchDigestTests
{
    private const int ChecksumAt = 17, ChecksummedFrom = 21, ProducerAt = 43, ProducerBytes = 14;

    private static readonly KafkaRecord First = new(0, 1_000, "key"u8.ToArray(), "one"u8.ToArray(), [new("trace", "1"u8.ToArray())]);
    private static readonly KafkaRecord Second = new(1, 1_001, null, "two"u8.ToArray(), []);

    [Fact]
    public void The_digest_that_logs_store_has_not_changed() => Assert.Equal(5844067051236178149, DigestOf([First, Second]));

    [Fact]
    public void A_retry_with_other_timestamps_or_another_codec_has_the_same_digest()
    {
        KafkaRecord[] later = [First with { Timestamp = 9_000 }, Second with { Timestamp = 9_000_000 }];

        Every.Item(Enum.GetValues<Compression>(), codec => Assert.Equal(DigestOf([First, Second]), DigestOf(later, codec)));
    }

    [Fact]
    public void Another_key_value_header_or_order_has_another_digest()
    {
        KafkaRecord[][] batches =
        [
            [First, Second],
            [First],
            [Second with { Offset = 0 }, First with { Offset = 1 }],
            [First with { Key = "ke"u8.ToArray(), Value = "yone"u8.ToArray() }, Second],
            [First with { Headers = [new("trace", "2"u8.ToArray())] }, Second],
            [First, Second with { Key = Array.Empty<byte>() }],
            [First, Second with { Value = "Two"u8.ToArray() }],
            [First, Second with { Value = Array.Empty<byte>() }],
            [First, Second with { Value = null }],
        ];

        Assert.Distinct(batches.Select(records => DigestOf(records)));
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(3, 300)]
    [InlineData(1_100, 10)]
    [InlineData(2, 300_000)]
    public void A_byte_at_either_end_or_in_the_middle_changes_the_digest_for_every_codec_and_kind_of_producer(int count, int valueBytes)
    {
        const int transactional = 0x10;
        KafkaRecord[] same = [.. Enumerable.Range(0, count).Select(n => Second with { Offset = n, Value = new byte[valueBytes] })];
        KafkaRecord[][] others = [Changed(0, 0), Changed(count / 2, valueBytes / 2), Changed(count - 1, valueBytes - 1)];
        var digest = DigestOf(same);

        foreach (var codec in Enum.GetValues<Compression>())
        {
            foreach (var attributes in (int[])[0, transactional])
            {
                Assert.Equal(digest, DigestOf(same, codec, attributes));
                Every.Item(others, other => Assert.NotEqual(digest, DigestOf(other, codec, attributes)));
            }
        }

        KafkaRecord[] Changed(int record, int at)
        {
            var value = new byte[valueBytes];
            value[at] = 1;
            return [.. same[..record], same[record] with { Value = value }, .. same[(record + 1)..]];
        }
    }

    [Fact]
    public void Batches_that_are_too_large_to_unpack_differ_by_their_compressed_bytes()
    {
        var zeros = First with { Value = new byte[RecordBatch.MaxUnpackedBytes] };

        Assert.NotEqual(DigestOf([zeros], Compression.Zstd), DigestOf([zeros with { Key = null }], Compression.Zstd));
    }

    [Fact]
    public void A_batch_without_a_producer_id_has_none()
    {
        RecordBatch.FromProducer(RecordBatch.Of([First]), out _, out var digest);

        Assert.Equal(0, digest);
    }

    // Producer 0, in epoch 0, at sequence 0.
    private static long DigestOf(KafkaRecord[] records, Compression codec = Compression.None, int attributes = 0)
    {
        var bytes = RecordBatchFilter.Build(records, codec, attributes).Bytes.ToArray();
        bytes.AsSpan(ProducerAt, ProducerBytes).Clear();
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(ChecksumAt), Crc32C.Compute(bytes.AsSpan(ChecksummedFrom)));
        RecordBatch.FromProducer(bytes, out _, out var digest);
        return digest;
    }
}
