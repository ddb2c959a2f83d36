using System.Buffers.Binary;

namespace Baton.Core.Log.Wal;

/// <summary>One record as bytes: docs/design/formats.md, "Record".</summary>
internal static class WalRecordCodec
{
    /// <summary>Where the number of positions ends at the latest.</summary>
    public const int PositionsEndBytes = FixedSize + 8;

    private const int FixedSize = sizeof(byte) + sizeof(ushort) + sizeof(long);
    private const WalRecordType LastType = WalRecordType.Hole;

    [Flags]
    private enum Fields : ushort
    {
        None = 0,
        VChannel = 1,
        TxnId = 1 << 1,
        KeepaliveOrDigest = 1 << 2,
        TxnBeginLsn = 1 << 3,
        BroadcastId = 1 << 4,
        Source = 1 << 5,
        ProducerId = 1 << 6,
        ProducerSequence = 1 << 7,
        Key = 1 << 8,
        Positions = 1 << 9,
        Inert = 1 << 10,
        All = (1 << 11) - 1,
    }

    /// <summary>Bytes of the record without its length prefix.</summary>
    /// <exception cref="ArgumentException">A text is no valid Unicode.</exception>
    public static int Size(WalRecord record)
    {
        var size = FixedSize + WireWriter.BytesSize(record.Payload.Length);
        size += record.Positions == 1 ? 0 : WireWriter.VarintSize((ulong)record.Positions);
        size += record.VChannel is null ? 0 : WireWriter.TextSize(record.VChannel);
        size += NumberSize(record.TxnId) + NumberSize(record.KeepaliveOrDigest);
        size += NumberSize(record.TxnBeginLsn) + NumberSize(record.BroadcastId);
        size += record.Source is null ? 0 : SourceSize(record.Source);
        size += record.ProducerId is null ? 0 : WireWriter.TextSize(record.ProducerId);
        size += NumberSize(record.ProducerSequence);
        return size + (record.Key is null ? 0 : WireWriter.TextSize(record.Key));
    }

    /// <summary>Writes the record without its length prefix.</summary>
    public static void Write(ref WireWriter writer, WalRecord record)
    {
        var fields = FieldsOf(record);
        writer.Byte((byte)record.Type);
        writer.UInt16((ushort)fields);
        writer.Int64(record.TimeTick);
        if (record.Positions != 1)
        {
            writer.Varint((ulong)record.Positions);
        }

        if (record.VChannel is not null)
        {
            writer.Text(record.VChannel);
        }

        Number(ref writer, record.TxnId);
        Number(ref writer, record.KeepaliveOrDigest);
        Number(ref writer, record.TxnBeginLsn);
        Number(ref writer, record.BroadcastId);
        if (record.Source is { } source)
        {
            writer.Text(source.ClusterId);
            writer.Text(source.Channel);
            writer.Varint((ulong)source.Lsn);
            writer.Varint((ulong)source.TimeTick);
        }

        if (record.ProducerId is not null)
        {
            writer.Text(record.ProducerId);
        }

        Number(ref writer, record.ProducerSequence);
        if (record.Key is not null)
        {
            writer.Text(record.Key);
        }

        writer.Bytes(record.Payload.Span);
    }

    /// <summary>
    /// How many LSNs a record takes, by its first <see cref="PositionsEndBytes"/> bytes, or by all where it is shorter; false where no
    /// record says so.
    /// </summary>
    public static bool TryReadPositions(ReadOnlySpan<byte> body, out long positions)
    {
        positions = 1;
        if (body.Length < FixedSize || ((Fields)BinaryPrimitives.ReadUInt16LittleEndian(body[1..]) & Fields.Positions) == Fields.None)
        {
            return true;
        }

        positions = 0;
        for (var (at, shift) = (FixedSize, 0); at < Math.Min(body.Length, PositionsEndBytes); at++, shift += 7)
        {
            positions |= (long)(body[at] & 0x7F) << shift;
            if (body[at] < 0x80)
            {
                return positions > 1 && positions <= MaxPositionsOf((WalRecordType)body[0]);
            }
        }

        return false;
    }

    /// <summary>Reads a record that fills <paramref name="body"/>; its payload is a slice of it, not a copy.</summary>
    public static WalRecord Read(ReadOnlyMemory<byte> body, int origin)
    {
        var reader = new WireReader(body.Span, origin);
        var type = reader.Byte("record type");
        if (type is 0 or > (byte)LastType)
        {
            throw new WalFormatException(origin, $"record type {type} is unknown");
        }

        var fields = (Fields)reader.UInt16("record flags");
        if ((fields & ~Fields.All) != Fields.None)
        {
            throw new WalFormatException(origin + 1, $"record flags {(ushort)fields:X4} have unknown bits set");
        }

        var isDigest = WalRecord.CanHaveDigest((WalRecordType)type);
        var record = new WalRecord
        {
            Type = (WalRecordType)type,
            TimeTick = reader.Int64("time tick"),
            Positions = (fields & Fields.Positions) != Fields.None ? Positions(ref reader, (WalRecordType)type) : 1,
            IsInert = (fields & Fields.Inert) != Fields.None,
            VChannel = (fields & Fields.VChannel) != Fields.None ? reader.Text("vchannel") : null,
            TxnId = Number(ref reader, fields, Fields.TxnId, "transaction id"),
            KeepaliveMs = isDigest ? 0 : Number(ref reader, fields, Fields.KeepaliveOrDigest, "keepalive"),
            Digest = isDigest ? Number(ref reader, fields, Fields.KeepaliveOrDigest, "digest") : 0,
            TxnBeginLsn = Number(ref reader, fields, Fields.TxnBeginLsn, "LSN of the transaction's begin"),
            BroadcastId = Number(ref reader, fields, Fields.BroadcastId, "broadcast id"),
            Source = (fields & Fields.Source) != Fields.None ? ReadSource(ref reader) : null,
            ProducerId = (fields & Fields.ProducerId) != Fields.None ? reader.Text("producer id") : null,
            ProducerSequence = Number(ref reader, fields, Fields.ProducerSequence, "producer sequence"),
            Key = (fields & Fields.Key) != Fields.None ? reader.Text("key") : null,
            Payload = Payload(ref reader, body),
        };
        return reader.Left == 0 ? record : throw reader.Wrong($"{reader.Left} bytes follow the record's payload");
    }

    private static Fields FieldsOf(WalRecord record) =>
        If(record.Positions != 1, Fields.Positions)
        | If(record.IsInert, Fields.Inert)
        | If(record.VChannel is not null, Fields.VChannel)
        | If(record.TxnId != 0, Fields.TxnId)
        | If(record.KeepaliveOrDigest != 0, Fields.KeepaliveOrDigest)
        | If(record.TxnBeginLsn != 0, Fields.TxnBeginLsn)
        | If(record.BroadcastId != 0, Fields.BroadcastId)
        | If(record.Source is not null, Fields.Source)
        | If(record.ProducerId is not null, Fields.ProducerId)
        | If(record.ProducerSequence != 0, Fields.ProducerSequence)
        | If(record.Key is not null, Fields.Key);

    private static Fields If(bool set, Fields field) => set ? field : Fields.None;

    private static int NumberSize(long value) => value == 0 ? 0 : WireWriter.VarintSize((ulong)value);

    private static int SourceSize(SourcePosition source) =>
        WireWriter.TextSize(source.ClusterId) + WireWriter.TextSize(source.Channel) + WireWriter.VarintSize((ulong)source.Lsn) + WireWriter.VarintSize((ulong)source.TimeTick);

    private static void Number(ref WireWriter writer, long value)
    {
        if (value != 0)
        {
            writer.Varint((ulong)value);
        }
    }

    private static long Number(ref WireReader reader, Fields fields, Fields field, string what)
    {
        if ((fields & field) == Fields.None)
        {
            return 0;
        }

        var value = (long)reader.Varint(what);
        return value != 0 ? value : throw reader.Wrong($"{what} is flagged as present and is 0");
    }

    private static long MaxPositionsOf(WalRecordType type) =>
        type is WalRecordType.Gap or WalRecordType.Hole ? Runtime.Json.ExactNumbers.End : WalRecord.MaxPositions;

    private static long Positions(ref WireReader reader, WalRecordType type)
    {
        var positions = reader.Varint("positions");
        return type is WalRecordType.KafkaBatch or WalRecordType.Gap or WalRecordType.Hole
            && positions > 1 && positions <= (ulong)MaxPositionsOf(type)
            ? (long)positions
            : throw reader.Wrong($"a record of type {(int)type} cannot take {positions} positions");
    }

    private static SourcePosition ReadSource(ref WireReader reader) => new(
        reader.Text("source cluster"),
        reader.Text("source channel"),
        (long)reader.Varint("source LSN"),
        (long)reader.Varint("source time tick"));

    private static ReadOnlyMemory<byte> Payload(ref WireReader reader, ReadOnlyMemory<byte> body)
    {
        var length = reader.Bytes("payload").Length;
        return body.Slice(reader.Position - length, length);
    }
}
