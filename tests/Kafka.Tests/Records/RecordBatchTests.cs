using System.Globalization;
using System.Text;
using Baton.Kafka.Records;

namespace Baton.Kafka.Tests.Records;

public sealed class RecordBatchTests
{
    private const int MaxUnpacked = 1 << 20;

    public static TheoryData<string, string, byte[]> Batches()
    {
        var data = new TheoryData<string, string, byte[]>();
        foreach (var (heading, comment, bytes) in GoldenBytes.Read(GoldenBytes.BatchFiles))
        {
            data.Add(heading, comment, bytes);
        }

        return data;
    }

    [Theory]
    [MemberData(nameof(Batches))]
    public void The_batches_of_real_clients_are_read_as_they_were_sent(string heading, string comment, byte[] bytes)
    {
        var batch = RecordBatch.FromProducer(bytes);

        // The comment says what the bytes are: each of its lines is made again from what was read.
        Assert.Contains(
            $"times {batch.FirstTimestamp} and {batch.MaxTimestamp}, producer id {batch.ProducerId}, epoch {batch.ProducerEpoch}, "
            + $"first sequence {batch.FirstSequence}, {batch.Count} records", comment, StringComparison.Ordinal);
        Assert.Contains($"attributes {(int)batch.Compression}, last delta {batch.LastOffsetDelta},", comment, StringComparison.Ordinal);
        var read = batch.Records(MaxUnpacked).Select(r => Describe(batch, r));
        Assert.Equal(comment.Split('\n').Where(l => l.StartsWith("#   length", StringComparison.Ordinal)).Select(
            l => l[(l.IndexOf(',', StringComparison.Ordinal) + 2)..]), read);
        Assert.NotEmpty(heading);
    }

    [Fact]
    public void A_batch_that_is_built_reads_as_its_records()
    {
        KafkaRecord[] records =
        [
            new(7, 1_000, Bytes("k"), Bytes("v"), [new("h", Bytes("1")), new("h", null), new("ü", Array.Empty<byte>())]),
            new(8, 900, null, null, []),
            new(2_000_000_000, 5_000_000_000_000, Array.Empty<byte>(), new byte[100_000], []),
        ];

        var batch = RecordBatch.First(RecordBatch.Of(records));

        Assert.Equal(
            (7L, 1_999_999_993, 1_000L, 5_000_000_000_000L, -1L, 3),
            (batch.BaseOffset, batch.LastOffsetDelta, batch.FirstTimestamp, batch.MaxTimestamp, batch.ProducerId, batch.Count));
        Assert.Equal(records.Select(r => Describe(batch, r)), batch.Records(MaxUnpacked).Select(r => Describe(batch, r)));
    }

    [Fact]
    public void Giving_a_batch_its_place_leaves_it_undamaged()
    {
        var (_, _, bytes) = GoldenBytes.Read(GoldenBytes.BatchFiles).First();
        RecordBatch.Place(bytes, 4_711);
        var batch = RecordBatch.FromProducer(bytes);
        Assert.Equal(4_711, batch.BaseOffset);
        Assert.Equal([4_711, 4_712, 4_713], batch.Records(MaxUnpacked).Select(r => r.Offset));
    }

    [Fact]
    public void Batches_one_behind_another_are_told_apart()
    {
        var all = GoldenBytes.Read(GoldenBytes.BatchFiles).Select(b => b.Bytes).ToArray();
        ReadOnlyMemory<byte> left = all.SelectMany(b => b).ToArray();
        foreach (var one in all)
        {
            var batch = RecordBatch.First(left);
            Assert.Equal(one, batch.Bytes);
            left = left[batch.Bytes.Length..];
        }
    }

    [Theory]
    [InlineData(KafkaError.CorruptMessage, 17, 0x55)]
    [InlineData(KafkaError.CorruptMessage, 11, 0xFF)]
    [InlineData(KafkaError.CorruptMessage, 8, 0xFF)]
    [InlineData(KafkaError.UnsupportedForMessageFormat, 16, 1)]
    [InlineData(KafkaError.InvalidRecord, 22, 0x20)]
    [InlineData(KafkaError.UnsupportedCompressionType, 22, 5)]
    [InlineData(KafkaError.InvalidRecord, 26, 9)]
    [InlineData(KafkaError.InvalidRecord, 60, 0)]
    [InlineData(KafkaError.InvalidRecord, 57, 0x80)]
    [InlineData(KafkaError.InvalidRecord, 43, 0)]
    [InlineData(KafkaError.InvalidRecord, 61, 0x7E)]
    [InlineData(KafkaError.InvalidRecord, 65, 2)]
    [InlineData(KafkaError.InvalidRecord, 66, 0x7E)]
    public void A_batch_that_a_log_must_not_take_is_refused_with_the_error_for_it(KafkaError error, int at, byte value)
    {
        var (_, _, bytes) = GoldenBytes.Read(GoldenBytes.BatchFiles).First();
        bytes[at] = value;
        if (at > 20)
        {
            BatchBytes.SumAgain(bytes);
        }

        Assert.Equal(error, Assert.Throws<KafkaFormatException>(() => RecordBatch.FromProducer(bytes)).Error);
    }

    [Fact]
    public void Two_batches_where_one_belongs_are_refused()
    {
        var (_, _, bytes) = GoldenBytes.Read(GoldenBytes.BatchFiles).First();
        Assert.Equal(
            KafkaError.InvalidRecord,
            Assert.Throws<KafkaFormatException>(() => RecordBatch.FromProducer((byte[])[.. bytes, .. bytes])).Error);
    }

    [Theory]
    [MemberData(nameof(Batches))]
    public void Records_that_unpack_to_more_than_they_may_are_refused(string heading, string comment, byte[] bytes)
    {
        var batch = RecordBatch.FromProducer(bytes);
        var unpacked = int.Parse(comment.Split(" bytes unpacked")[0].Split(' ')[^1], CultureInfo.InvariantCulture);
        Assert.Equal(batch.Count, batch.Records(unpacked).Count());
        if (batch.Compression != Compression.None)
        {
            var refused = Assert.Throws<KafkaFormatException>(() => batch.Records(unpacked - 1).Count());
            Assert.True(refused.Error == KafkaError.MessageTooLarge, $"{heading}: {refused}");
        }
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static string Describe(RecordBatch batch, KafkaRecord record)
    {
        var headers = record.Headers.Count == 0 ? "none" : string.Join(", ", record.Headers.Select(h => $"{h.Key}={Quoted(h.Value)}"));
        return $"time +{record.Timestamp - batch.FirstTimestamp}, offset +{record.Offset - batch.BaseOffset}, "
            + $"key {Quoted(record.Key)}, value {Quoted(record.Value)}, headers {headers}";
    }

    private static string Quoted(ReadOnlyMemory<byte>? bytes) => bytes is not { } there ? "null"
        : Encoding.UTF8.GetString(there.Span) is { Length: > 24 } text ? $"'{text[..24]}'... ({text.Length} bytes)"
        : $"'{Encoding.UTF8.GetString(there.Span)}'";
}
