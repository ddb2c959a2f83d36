using System.Globalization;
using System.Text;
using Baton.Core.Runtime.Text;
using Google.Protobuf;
using Kind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;
using WireType = Google.Protobuf.WireFormat.WireType;

namespace Baton.Gateway.Log.Schemas;

/// <summary>Decodes Protobuf with Google's descriptors and wire reader. The library for C# has no dynamic message.</summary>
internal sealed class ProtobufDecoder(ProtobufSchema schema, DecodedJson json)
{
    /// <summary>Values are held until their message is read, and each level of nesting copies its bytes. Both count as text.</summary>
    private const int CharsPerValue = 8, CopiedBytesPerChar = 4, CharsPerGuess = 128;

    private static readonly Value Default = new(0, WireType.Varint, 0, []);

    /// <summary>Stands for a type in an <c>Any</c> that the schema does not import. Its fields are shown by their numbers.</summary>
    private static readonly ProtobufType Unknown = new("", Kind.Message);

    /// <summary>The data begins with the message's type. Returns that type's full name.</summary>
    public static string Decode(ProtobufSchema schema, byte[] data, DecodedJson json)
    {
        // Older versions of Confluent's serializers write the indexes without zigzag encoding.
        var (type, start) = FindNamedType(schema.File, data)
            ?? FindType(schema.File, data, input => input.ReadSInt32()) ?? FindType(schema.File, data, input => input.ReadInt32())
            ?? throw new InvalidDataException("its message index is not in the schema");
        new ProtobufDecoder(schema, json).WriteMessage(type, data[start..]);
        return type.Name[1..];
    }

    // Apicurio's serializer writes a length-delimited message whose only field is the type's simple name.
    private static (ProtobufType Type, int Start)? FindNamedType(ProtobufType file, byte[] data)
    {
        if (data is not [< 128 and var size, 0x0a, var length, >= (byte)'A', ..] || size != length + 2 || data.Length <= size)
        {
            return null;
        }

        var name = $"{file.Name}.{Encoding.UTF8.GetString(data, 3, length)}";
        return file.Nested.Find(type => type.Name == name) is { } named ? (named, size + 1) : null;
    }

    // Confluent's message indexes are the path to the type in its file.
    private static (ProtobufType Type, int Start)? FindType(ProtobufType file, byte[] data, Func<CodedInputStream, int> read)
    {
        using var input = new CodedInputStream(data);
        var count = read(input);
        var type = file.Nested.ElementAtOrDefault(count > 0 ? read(input) : count);
        for (var i = 1; i < count && type is not null; i++)
        {
            type = type.Nested.ElementAtOrDefault(read(input));
        }

        return type is null or { IsMapEntry: true } ? null : (type, (int)input.Position);
    }

    private static WireType WireOf(ProtobufField field) => field.Kind switch
    {
        _ when field.Type is { IsMissing: true } type => throw new InvalidDataException($"the schema lacks the type {type.Name[1..]}"),
        Kind.String or Kind.Bytes or Kind.Message => WireType.LengthDelimited,
        Kind.Double or Kind.Fixed64 or Kind.Sfixed64 => WireType.Fixed64,
        Kind.Float or Kind.Fixed32 or Kind.Sfixed32 => WireType.Fixed32,
        _ => WireType.Varint,
    };

    private static ProtobufField UnknownField(List<Value> values)
    {
        var kind = values[0].Wire switch
        {
            WireType.LengthDelimited => values.Exists(value => PayloadText.IsBinary(value.Bytes)) ? Kind.Bytes : Kind.String,
            WireType.Fixed64 => Kind.Fixed64,
            WireType.Fixed32 => Kind.Fixed32,
            _ => Kind.Int64,
        };
        return new ProtobufField(values[0].Number.ToString(CultureInfo.InvariantCulture), kind, IsRepeated: values.Count > 1);
    }

    /// <summary>A member of a <c>oneof</c> clears the members that came before it.</summary>
    private static List<Value> WithoutCleared(ProtobufType type, List<Value> values)
    {
        Dictionary<int, int>? members = null;
        var kept = new List<Value>(values.Count);
        foreach (var value in Enumerable.Reverse(values))
        {
            if (type.Fields.GetValueOrDefault(value.Number)?.Oneof is { } oneof
                && !(members ??= []).TryAdd(oneof, value.Number) && members[oneof] != value.Number)
            {
                members[oneof] = 0;
                continue;
            }

            kept.Add(value);
        }

        kept.Reverse();
        return kept;
    }

    /// <summary>The text of the kinds that can be a map's key.</summary>
    private static string TextOf(Kind kind, Value value) => kind switch
    {
        Kind.String => DecodedJson.StringOf(value.Bytes),
        Kind.Bool => value.Bits == 0 ? "false" : "true",
        Kind.Int32 or Kind.Sfixed32 or Kind.Enum => ((int)value.Bits).ToString(CultureInfo.InvariantCulture),
        Kind.Int64 or Kind.Sfixed64 => ((long)value.Bits).ToString(CultureInfo.InvariantCulture),
        Kind.Uint32 => ((uint)value.Bits).ToString(CultureInfo.InvariantCulture),
        Kind.Sint32 => ((int)((uint)value.Bits >> 1) ^ -(int)(value.Bits & 1)).ToString(CultureInfo.InvariantCulture),
        Kind.Sint64 => ((long)(value.Bits >> 1) ^ -(long)(value.Bits & 1)).ToString(CultureInfo.InvariantCulture),
        _ => value.Bits.ToString(CultureInfo.InvariantCulture),
    };

    private static Value LastOf(ProtobufType type, List<Value> values, int number)
    {
        var (field, last) = (type.Fields[number], values.FindLast(value => value.Number == number));
        return last is null || last.Wire == WireOf(field) ? last ?? Default : throw OfAnotherType(field);
    }

    private static InvalidDataException OfAnotherType(ProtobufField field) => new($"field {field.Name} has another type");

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
        var wire = WireOf(field);
        if (value.Wire == wire)
        {
            yield return value;
            yield break;
        }

        if (!field.IsRepeated || value.Wire != WireType.LengthDelimited)
        {
            throw OfAnotherType(field);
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
                var (seconds, nanos) = ((long)LastOf(type, values, 1).Bits, (int)LastOf(type, values, 2).Bits);
                json.Time(((Int128)seconds * 1_000_000_000) + nanos, 1, zone: "Z");
                break;
            case ".confluent.type.Decimal":
                json.Scaled(LastOf(type, values, 1).Bytes, (int)LastOf(type, values, 3).Bits);
                break;
            case ".google.protobuf.Any" when values.Count > 0:
                WriteAny(DecodedJson.StringOf(LastOf(type, values, 1).Bytes), LastOf(type, values, 2).Bytes);
                break;
            default:
                WriteFields(type, values);
                break;
        }
    }

    private void WriteAny(string url, byte[] message)
    {
        json.Open('{');
        json.Name("type_url");
        json.Text(url);
        json.Name("value");
        if (schema.Find($".{url[(url.LastIndexOf('/') + 1)..]}") is { Kind: Kind.Message } type)
        {
            WriteMessage(type, message);
        }
        else
        {
            WriteFields(Unknown, ReadFields(message));
        }

        json.Close('}');
    }

    private void WriteFields(ProtobufType type, List<Value> sent)
    {
        // The zeros come first, so what was sent replaces them. Sorted and not hashed, because the producer chooses the numbers.
        var zeros = type.ImplicitZeros.Select(number => Default with { Number = number, Wire = WireOf(type.Fields[number]) });
        var values = zeros.Concat(WithoutCleared(type, sent)).OrderBy(value => value.Number).ToList();
        json.Open('{');
        for (int start = 0, end; start < values.Count; start = end)
        {
            var number = values[start].Number;
            end = values.FindIndex(start, value => value.Number != number) is >= 0 and var next ? next : values.Count;
            var parts = values[start..end];
            var field = type.Fields.GetValueOrDefault(number) ?? UnknownField(parts);
            if (type == Unknown && field.Kind is Kind.Bytes or Kind.String && parts.TrueForAll(LooksLikeMessage))
            {
                field = field with { Kind = Kind.Message, Type = Unknown };
            }

            json.Name(field.Name);
            WriteField(field, [.. parts.SelectMany(value => Unpack(field, value))]);
        }

        json.Close('}');
    }

    /// <summary>
    /// Without its type, a nested message would be hex, and a search would miss the text in it. Text is guessed right, but an enum, a float
    /// or a sint32 shows its raw number.
    /// </summary>
    private bool LooksLikeMessage(Value value)
    {
        if (!PayloadText.IsBinary(value.Bytes) && !value.Bytes.Any(character => character is < 0x20 and not (9 or 10 or 13)))
        {
            return false;
        }

        json.Spend(CharsPerGuess + (value.Bytes.Length / CopiedBytesPerChar));
        using var input = new CodedInputStream(value.Bytes);
        try
        {
            while (input.ReadTag() is not 0 and var tag)
            {
                if (WireFormat.GetTagWireType(tag) is WireType.StartGroup or WireType.EndGroup or > WireType.Fixed32)
                {
                    return false;
                }

                input.SkipLastField();
            }

            return true;
        }
        catch (InvalidProtocolBufferException)
        {
            return false;
        }
    }

    private void WriteField(ProtobufField field, List<Value> values)
    {
        if (field.Type is { IsMapEntry: true } map)
        {
            // The last entry of a key wins.
            var entries = new OrderedDictionary<string, Value>(StringComparer.Ordinal);
            foreach (var entry in values.Select(value => ReadFields(value.Bytes)))
            {
                entries[TextOf(map.Fields[1].Kind, LastOf(map, entry, 1))] = LastOf(map, entry, 2);
            }

            json.Open('{');
            foreach (var (key, value) in entries)
            {
                json.Name(key);
                WriteValue(map.Fields[2], value);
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
