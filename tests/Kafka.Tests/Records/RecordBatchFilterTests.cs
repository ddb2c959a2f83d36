using System.Buffers.Binary;
using Baton.Core.Log.Wal;
using Baton.Kafka.Records;

namespace Baton.Kafka.Tests.Records;

public sealed class RecordBatchFilterTests
{
    private const int MaxUnpacked = 1 << 20;

    private static IEnumerable<RecordBatch> Batches => GoldenBytes.Read(GoldenBytes.BatchFiles).Select(b => RecordBatch.First(b.Bytes));

    [Fact]
    public void A_batch_of_any_client_and_codec_that_loses_records_keeps_its_offsets_producer_and_compression()
    {
        var codecs = new HashSet<Compression>();
        foreach (var batch in Batches.Where(b => b.Count > 1))
        {
            var all = batch.Records(MaxUnpacked).ToArray();
            foreach (var gone in new[] { all[0].Offset, all[^1].Offset })
            {
                var left = batch.Retain(r => r.Offset != gone, MaxUnpacked);

                var expected = all.Where(r => r.Offset != gone).ToArray();
                Assert.Equal(expected.Select(Describe), left.Records(MaxUnpacked).Select(Describe));
                Assert.Equal((Identity(batch), batch.Compression), (Identity(left), left.Compression));
                Assert.Equal(expected.Max(r => r.Timestamp), left.MaxTimestamp);
                Assert.Equal(Crc32C.Compute(left.Bytes.Span[21..]), BinaryPrimitives.ReadUInt32BigEndian(left.Bytes.Span[17..]));
                codecs.Add(left.Compression);
            }
        }

        Assert.Equal(Enum.GetValues<Compression>(), codecs.Order());
    }

    [Fact]
    public void A_batch_that_loses_all_records_is_a_header_and_one_that_loses_none_is_unchanged()
    {
        foreach (var batch in Batches)
        {
            var empty = batch.Retain(_ => false, MaxUnpacked);

            Assert.Equal((Identity(batch), RecordBatch.HeaderBytes), (Identity(empty), empty.Bytes.Length));
            Assert.Empty(empty.Records(MaxUnpacked));
            Assert.Equal(batch.Bytes, batch.Retain(_ => true, MaxUnpacked).Bytes);
        }
    }

    private static (long, int, long, short, int) Identity(RecordBatch b) =>
        (b.BaseOffset, b.LastOffsetDelta, b.ProducerId, b.ProducerEpoch, b.FirstSequence);

    private static string Describe(KafkaRecord r) =>
        $"{r.Offset} {r.Timestamp} {Hex(r.Key)} {Hex(r.Value)} {string.Join(',', r.Headers.Select(h => $"{h.Key}={Hex(h.Value)}"))}";

    private static string Hex(ReadOnlyMemory<byte>? bytes) => bytes is { } some ? Convert.ToHexString(some.Span) : "null";
}
