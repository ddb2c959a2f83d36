using System.Buffers.Binary;
using System.IO.Hashing;
using Baton.Core.Log.Producers;
using Baton.Core.Log.Wal;

namespace Baton.Kafka.Records;

/// <summary>
/// A record batch of Kafka's format 2, as the bytes that it is. The checksum does not cover the base offset and the leader epoch, so that
/// whoever keeps batches can write these two and leave the rest as the producer sent it.
/// </summary>
public readonly struct RecordBatch
{
    /// <summary>Bytes before the records.</summary>
    public const int HeaderBytes = 61;

    /// <summary>The most that a batch's records are unpacked to, in order to check, compact or show them.</summary>
    public const int MaxUnpackedBytes = 32 * 1024 * 1024;

    /// <summary>Bytes before those that the length counts.</summary>
    internal const int UncountedBytes = 12;

    internal const int ChecksummedFrom = 21;
    internal const byte Magic = 2;

    internal const int MaxTimestampAt = 35;
    internal const int CountAt = 57;
    internal const int CompressionBits = 0x07;
    internal const int AppendTimeBit = 0x08;
    internal const int TransactionalBit = 0x10;

    private const int ControlBit = 0x20;

    private RecordBatch(ReadOnlyMemory<byte> bytes) => Bytes = bytes;

    /// <summary>All of it.</summary>
    public ReadOnlyMemory<byte> Bytes { get; }

    /// <summary>Offset of the first record; a producer sends 0.</summary>
    public long BaseOffset => Int64(0);

    /// <summary>Offset of the last record, which need not be there, behind the first's.</summary>
    public int LastOffsetDelta => Int32(23);

    /// <summary>Time of the first record, in Unix milliseconds.</summary>
    public long FirstTimestamp => Int64(27);

    /// <summary>The latest time of a record.</summary>
    public long MaxTimestamp => Int64(MaxTimestampAt);

    /// <summary>The idempotent producer that sent it; below 0 without one, and then the two below mean nothing.</summary>
    public long ProducerId => ProducerIdOf(Bytes.Span);

    /// <summary>The producer's epoch.</summary>
    public short ProducerEpoch => BinaryPrimitives.ReadInt16BigEndian(Bytes.Span[51..]);

    /// <summary>The producer's number of the first record; the next batch goes on behind the last's, modulo 2³¹.</summary>
    public int FirstSequence => Int32(53);

    /// <summary>How many records it has.</summary>
    public int Count => Int32(CountAt);

    /// <summary>How they are packed.</summary>
    public Compression Compression => (Compression)(Attributes & CompressionBits);

    /// <summary>It belongs to a transaction of Kafka's kind.</summary>
    public bool IsTransactional => (Attributes & TransactionalBit) != 0;

    /// <summary>It marks the end of such a transaction, and has no message.</summary>
    public bool IsControl => (Attributes & ControlBit) != 0;

    private int Attributes => BinaryPrimitives.ReadInt16BigEndian(Bytes.Span[21..]);

    /// <summary>The <see cref="ProducerId"/> of a batch that has not been checked; −1 if it is too short to have one.</summary>
    public static long ProducerIdOf(ReadOnlySpan<byte> bytes) => bytes.Length < 51 ? -1 : BinaryPrimitives.ReadInt64BigEndian(bytes[43..]);

    /// <inheritdoc cref="FromProducer(ReadOnlyMemory{byte}, out RecordSummary?, out long)"/>
    public static RecordBatch FromProducer(ReadOnlyMemory<byte> bytes) => FromProducer(bytes, out _, out _);

    /// <summary>The batch that a producer sent: whole, alone, undamaged, and one that a log may take.</summary>
    /// <param name="bytes">What was sent.</param>
    /// <param name="summary">What its records are; null where they unpack to more than <see cref="MaxUnpackedBytes"/>.</param>
    /// <param name="digest">Its <see cref="KafkaBatch.Digest"/>. Logs store it, so the way to compute it must never change.</param>
    /// <exception cref="KafkaFormatException">What is wrong, with the error that the producer is to get.</exception>
    public static RecordBatch FromProducer(ReadOnlyMemory<byte> bytes, out RecordSummary? summary, out long digest)
    {
        var batch = First(bytes);
        var hash = batch.ProducerId >= 0 ? new XxHash3() : null;
        var checksum = BinaryPrimitives.ReadUInt32BigEndian(bytes.Span[17..]);
        summary = batch.Bytes.Length != bytes.Length ? throw Invalid("it is more than one batch")
            : checksum != Crc32C.Compute(batch.Bytes.Span[ChecksummedFrom..]) ? throw Corrupt("its CRC does not match")
            : batch.IsControl ? throw Invalid("it is a control batch, which only a broker may write")
            : batch.Count < 1 || batch.LastOffsetDelta != batch.Count - 1
                ? throw Invalid($"it has {batch.Count} records, but its last offset delta is {batch.LastOffsetDelta}")
            : batch.Compression > Compression.Zstd ? throw new KafkaFormatException(
                KafkaError.UnsupportedCompressionType, $"compression type {(int)batch.Compression} is not supported")
            : batch.ProducerId >= 0 && (batch.ProducerEpoch < 0 || batch.FirstSequence < 0)
                ? throw Invalid("it has a producer id but no epoch or sequence")
            : batch.Summarize(visit: null, hash);
        digest = hash is null ? 0 : batch.FinishDigest(hash, summary);
        return batch;
    }

    /// <summary>The first of the batches that <paramref name="bytes"/> are, one behind another; its checksum is not looked at.</summary>
    /// <exception cref="KafkaFormatException">They do not begin with a whole batch of this format.</exception>
    public static RecordBatch First(ReadOnlyMemory<byte> bytes)
    {
        var span = bytes.Span;
        if (span.Length > 16 && span[16] != Magic)
        {
            throw new KafkaFormatException(
                KafkaError.UnsupportedForMessageFormat, $"the batch has message format {span[16]}, and only {Magic} is supported");
        }

        var length = span.Length < HeaderBytes ? 0 : UncountedBytes + (long)BinaryPrimitives.ReadInt32BigEndian(span[8..]);
        return length >= HeaderBytes && length <= span.Length
            ? new RecordBatch(bytes[..(int)length])
            : throw Corrupt($"it is incomplete: {span.Length} bytes of {length}");
    }

    /// <summary>The record count in the header that <paramref name="bytes"/> begin with; null if they are too short for one.</summary>
    public static int? TryCount(ReadOnlySpan<byte> bytes) =>
        bytes.Length < HeaderBytes ? null : BinaryPrimitives.ReadInt32BigEndian(bytes[CountAt..]);

    /// <summary>Each of the batches in <paramref name="bytes"/>, read by <see cref="First"/> when the enumeration reaches it.</summary>
    public static IEnumerable<RecordBatch> All(ReadOnlyMemory<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var batch = First(bytes);
            bytes = bytes[batch.Bytes.Length..];
            yield return batch;
        }
    }

    /// <summary>Gives the batch in <paramref name="batch"/> its place in the log, and leader epoch 0, which is that of all.</summary>
    public static void Place(Span<byte> batch, long baseOffset)
    {
        BinaryPrimitives.WriteInt64BigEndian(batch, baseOffset);
        BinaryPrimitives.WriteInt32BigEndian(batch[UncountedBytes..], 0);
    }

    /// <summary>Sets the max timestamp and the timestamp type, and the checksum where either changes.</summary>
    /// <param name="batch">A whole batch.</param>
    /// <param name="maxTimestamp">In Unix milliseconds.</param>
    /// <param name="isAppendTime">Readers take it for the timestamp of every record.</param>
    public static void SetMaxTimestamp(Span<byte> batch, long maxTimestamp, bool isAppendTime)
    {
        var before = BinaryPrimitives.ReadInt16BigEndian(batch[21..]);
        var attributes = (short)(isAppendTime ? before | AppendTimeBit : before & ~AppendTimeBit);
        if (attributes != before || maxTimestamp != BinaryPrimitives.ReadInt64BigEndian(batch[35..]))
        {
            BinaryPrimitives.WriteInt16BigEndian(batch[21..], attributes);
            BinaryPrimitives.WriteInt64BigEndian(batch[35..], maxTimestamp);
            BinaryPrimitives.WriteUInt32BigEndian(batch[17..], Crc32C.Compute(batch[ChecksummedFrom..]));
        }
    }

    /// <summary>Has a batch end at a later offset, as if compaction had removed its last records, as far as its header reaches.</summary>
    public static void ExtendThrough(Span<byte> batch, long offset)
    {
        BinaryPrimitives.WriteInt32BigEndian(batch[23..], (int)Math.Min(offset - BinaryPrimitives.ReadInt64BigEndian(batch), int.MaxValue));
        BinaryPrimitives.WriteUInt32BigEndian(batch[17..], Crc32C.Compute(batch[ChecksummedFrom..]));
    }

    /// <summary>
    /// A batch of <paramref name="records"/>, not packed and of no producer. Their offsets rise, and may leave some out.
    /// </summary>
    public static byte[] Of(IReadOnlyList<KafkaRecord> records) => RecordBatchBuilder.Build(records);

    /// <summary>
    /// A control batch, which moves a consumer past <paramref name="offset"/> without showing it anything. It says commit, because clients
    /// ignore that whatever transaction they are in.
    /// </summary>
    /// <param name="offset">Its record's offset.</param>
    /// <param name="timestamp">Its record's timestamp.</param>
    /// <param name="version">The version of its record's key. Kafka writes 0, and clients accept later ones.</param>
    public static byte[] Control(long offset, long timestamp, byte version = 0) => RecordBatchBuilder.Build(
        [new KafkaRecord(offset, timestamp, new byte[] { 0, version, 0, 1 }, new byte[6], [])], TransactionalBit | ControlBit);

    /// <summary>Its records, read while they are asked for.</summary>
    /// <param name="maxUnpackedBytes">The most that they may take, unpacked.</param>
    /// <exception cref="KafkaFormatException">They are not what the batch says.</exception>
    public IEnumerable<KafkaRecord> Records(int maxUnpackedBytes)
    {
        var records = Unpacking.Unpack(Compression, Bytes[HeaderBytes..], maxUnpackedBytes);
        return RecordReader.Read(this, records, (Attributes & AppendTimeBit) != 0);
    }

    /// <summary>Checks the records of a producer's batch; null where they unpack to more than <see cref="MaxUnpackedBytes"/>.</summary>
    /// <param name="visit">Is given the index and the summary of each record.</param>
    /// <exception cref="KafkaFormatException">They are not what the batch says.</exception>
    public RecordSummary? Summarize(Action<int, RecordSummary>? visit = null) => Summarize(visit, digest: null);

    /// <summary>Its <see cref="KafkaBatch.Digest"/>, even if it has no producer id.</summary>
    /// <exception cref="KafkaFormatException">Its records are not what the batch says.</exception>
    public long ComputeDigest()
    {
        var hash = new XxHash3();
        return FinishDigest(hash, Summarize(visit: null, hash));
    }

    internal static KafkaFormatException Corrupt(string what) => new(KafkaError.CorruptMessage, $"the batch is corrupt: {what}");

    internal static KafkaFormatException Invalid(string what) => new(KafkaError.InvalidRecord, $"the batch is invalid: {what}");

    private RecordSummary? Summarize(Action<int, RecordSummary>? visit, XxHash3? digest)
    {
        using var buffer = new UnpackBuffer();
        ReadOnlyMemory<byte> records;
        try
        {
            records = Unpacking.Unpack(Compression, Bytes[HeaderBytes..], MaxUnpackedBytes, buffer);
        }
        catch (KafkaFormatException e) when (e.Error == KafkaError.MessageTooLarge)
        {
            return null;
        }
        catch (KafkaFormatException e)
        {
            // The checksum is right, so sending it again cannot help.
            throw Invalid(e.Message);
        }

        return RecordCheck.Summarize(this, records.Span, visit, digest)
            ?? throw Invalid($"it does not contain {Count} records numbered from 0");
    }

    private long FinishDigest(XxHash3 hash, RecordSummary? summary)
    {
        if (summary is null)
        {
            hash.Append(Bytes.Span[HeaderBytes..]);
        }

        // 0 means that a batch has none.
        return (long)hash.GetCurrentHashAsUInt64() | 1;
    }

    private long Int64(int at) => BinaryPrimitives.ReadInt64BigEndian(Bytes.Span[at..]);

    private int Int32(int at) => BinaryPrimitives.ReadInt32BigEndian(Bytes.Span[at..]);
}
