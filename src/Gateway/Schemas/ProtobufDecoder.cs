using System.Globalization;
using System.Text;
using Baton.Core.Api;
using Google.Protobuf;
using Kind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;
using WireType = Google.Protobuf.WireFormat.WireType;

namespace Baton.Gateway.Schemas;

/// <summary>Decodes Protobuf with Google's descriptors and wire reader. The library for C# has no dynamic message.</summary>
internal sealed class ProtobufDecoder(DecodedJson json)
{
    /// <summary>Values are held until their message is read, and each level of nesting copies its bytes. Both count as text.</summary>
    private const int CharsPerValue = 8, CopiedBytesPerChar = 4;

    private static readonly Value Default = new(0, WireType.Varint, 0, []);

    /// <summary>Confluent's message indexes come first: the path to the message's type in <paramref name="file"/>.</summary>
    public static void Decode(ProtobufType file, byte[] data, DecodedJson json)
    {
        // Older versions of Confluent's serializers write the indexes without zigzag encoding.
        var (type, start) = FindType(file, data, input => input.ReadSInt32()) ?? FindType(file, data, input => input.ReadInt32())
            ?? throw new InvalidDataException("its message index is not in the schema");
        new ProtobufDecoder(json).WriteMessage(type, data[start..]);
    }

    private static (ProtobufType Type, int Start)? FindType(ProtobufType file, byte[] data, Func<CodedInputStream, int> read)
    {
        using var input = new CodedInputStream(data);
        var count = read(input);
        var type = file.Nested.ElementAtOrDefault(count > 0 ? read(input) : count);
        for (var i = 1; i < count && type is not null; i++)
        {
            type = type.Nested.ElementAtOrDefault(read(input));
        }

        return type is null ? null : (type, (int)input.Position);
    }

    private static WireType WireTypeOf(Kind kind) => kind switch
    {
        Kind.String or Kind.Bytes or Kind.Message => WireType.LengthDelimited,
        Kind.Double or Kind.Fixed64 or Kind.Sfixed64 => WireType.Fixed64,
        Kind.Float or Kind.Fixed32 or Kind.Sfixed32 => WireType.Fixed32,
        _ => WireType.Varint,
    };

    private static ProtobufField UnknownField(Value value, bool isRepeated)
    {
        var kind = value.Wire switch
        {
            WireType.LengthDelimited => PayloadText.IsBinary(value.Bytes) ? Kind.Bytes : Kind.String,
            WireType.Fixed64 => Kind.Fixed64,
            WireType.Fixed32 => Kind.Fixed32,
            _ => Kind.Int64,
        };
        return new ProtobufField(value.Number.ToString(CultureInfo.InvariantCulture), kind, isRepeated);
    }

    /// <summary>The text of the kinds that can be a map's key.</summary>
    private static string TextOf(Kind kind, Value value) => kind switch
    {
        Kind.String => Encoding.UTF8.GetString(value.Bytes),
        Kind.Bool => value.Bits == 0 ? "false" : "true",
        Kind.Int32 or Kind.Sfixed32 or Kind.Enum => ((int)value.Bits).ToString(CultureInfo.InvariantCulture),
        Kind.Int64 or Kind.Sfixed64 => ((long)value.Bits).ToString(CultureInfo.InvariantCulture),
        Kind.Sint32 or Kind.Sint64 => ((long)(value.Bits >> 1) ^ -(long)(value.Bits & 1)).ToString(CultureInfo.InvariantCulture),
        _ => value.Bits.ToString(CultureInfo.InvariantCulture),
    };

    private static Value LastOf(List<Value> values, int number) => values.FindLast(value => value.Number == number) ?? Default;

    private List<Value> ReadFields(byte[] message)
    {
        using var input = new CodedInputStream(message);
        var values = new List<Value>();
        while (input.ReadTag() is not 0 and var tag)
        {
            values.Add(Read(input, WireFormat.GetTagFieldNumber(tag), WireFormat.GetTagWireType(tag)));
        }

        return values;
    }

    private Value Read(CodedInputStream input, int number, WireType wire)
    {
        Value value = wire switch
        {
            WireType.Varint => new(number, wire, input.ReadUInt64(), []),
            WireType.Fixed64 => new(number, wire, input.ReadFixed64(), []),
            WireType.Fixed32 => new(number, wire, input.ReadFixed32(), []),
            WireType.LengthDelimited => new(number, wire, 0, input.ReadBytes().ToByteArray()),
            _ => throw new InvalidDataException("it has a group or an unknown wire type"),
        };
        json.Spend(CharsPerValue + (value.Bytes.Length / CopiedBytesPerChar));
        return value;
    }

    private IEnumerable<Value> Unpack(ProtobufField field, Value value)
    {
        var wire = WireTypeOf(field.Kind);
        if (value.Wire == wire)
        {
            yield return value;
            yield break;
        }

        if (!field.IsRepeated || value.Wire != WireType.LengthDelimited)
        {
            throw new InvalidDataException($"field {field.Name} has another type");
        }

        using var input = new CodedInputStream(value.Bytes);
        while (!input.IsAtEnd)
        {
            yield return Read(input, value.Number, wire);
        }
    }

    private void WriteMessage(ProtobufType type, byte[] message)
    {
        var values = ReadFields(message);
        switch (type.Name)
        {
            case ".google.protobuf.Timestamp":
                json.Time(((Int128)(long)LastOf(values, 1).Bits * 1_000_000_000) + (int)LastOf(values, 2).Bits, 1, zone: "Z");
                return;
            case ".confluent.type.Decimal":
                json.Scaled(LastOf(values, 1).Bytes, (int)LastOf(values, 3).Bits);
                return;
        }

        // Sorted and not hashed, because the producer chooses the numbers.
        values = [.. values.OrderBy(value => value.Number)];
        json.Open('{');
        for (int start = 0, end; start < values.Count; start = end)
        {
            var first = values[start];
            end = values.FindIndex(start, value => value.Number != first.Number) is >= 0 and var next ? next : values.Count;
            var field = type.Fields.GetValueOrDefault(first.Number) ?? UnknownField(first, isRepeated: end - start > 1);
            json.Name(field.Name);
            WriteField(field, [.. values[start..end].SelectMany(value => Unpack(field, value))]);
        }

        json.Close('}');
    }

    private void WriteField(ProtobufField field, List<Value> values)
    {
        if (field.Type is { IsMapEntry: true, Fields: var parts })
        {
            json.Open('{');
            foreach (var entry in values.Select(value => ReadFields(value.Bytes)))
            {
                json.Name(TextOf(parts[1].Kind, LastOf(entry, 1)));
                WriteValue(parts[2], LastOf(entry, 2));
            }

            json.Close('}');
        }
        else if (field.IsRepeated)
        {
            json.Open('[');
            values.ForEach(value => WriteValue(field, value));
            json.Close(']');
        }
        else
        {
            // The last scalar wins, and the parts of a message are merged.
            var isSplit = field.Kind == Kind.Message && values.Count > 1;
            WriteValue(field, isSplit ? Default with { Bytes = [.. values.SelectMany(value => value.Bytes)] } : values[^1]);
        }
    }

    private void WriteValue(ProtobufField field, Value value)
    {
        switch (field)
        {
            case { Kind: Kind.Message, Type: { } type }:
                WriteMessage(type, value.Bytes);
                break;
            case { Kind: Kind.Enum, Type: { } type } when type.Symbols.TryGetValue((int)value.Bits, out var symbol):
                json.Text(symbol);
                break;
            case { Kind: Kind.String }:
                json.Text(TextOf(field.Kind, value));
                break;
            case { Kind: Kind.Bytes }:
                json.Bytes(value.Bytes);
                break;
            case { Kind: Kind.Double }:
                json.Number(BitConverter.UInt64BitsToDouble(value.Bits));
                break;
            case { Kind: Kind.Float }:
                json.Number(BitConverter.UInt32BitsToSingle((uint)value.Bits));
                break;
            default:
                json.Literal(TextOf(field.Kind, value));
                break;
        }
    }

    private sealed record Value(int Number, WireType Wire, ulong Bits, byte[] Bytes);
}
