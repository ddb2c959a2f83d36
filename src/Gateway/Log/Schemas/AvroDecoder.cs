using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Avro;
using Avro.IO;

namespace Baton.Gateway.Log.Schemas;

/// <summary>
/// Decodes Avro with Apache's schema parser and binary decoder. Apache's generic reader is not used: it allocates whatever lengths a value
/// declares, and recurses without a limit.
/// </summary>
internal sealed class AvroDecoder(MemoryStream input, DecodedJson json)
{
    /// <summary>Stands for <c>logicalType</c>. The library rejects annotations that Avro's specification tells readers to ignore.</summary>
    private const string Annotation = "batonLogicalType";

    private const int MaxNameBytes = 512, MaxSchemaDepth = 128, MaxScannedBranches = 16;
    private const long Micro = 1_000, Milli = 1_000_000, Day = 86_400_000 * Milli;

    private readonly BinaryDecoder _decoder = new(input);

    /// <summary>Parses schemas that each may use the names of those before it. Returns the last.</summary>
    public static Schema Parse(IReadOnlyList<string> sources)
    {
        var names = new SchemaNames();
        return sources.Select(source => Schema.Parse(Prepare(source), names)).ToList()[^1]
            ?? throw new InvalidDataException("its type is not defined");
    }

    /// <summary>Returns the full name of the value's type, if it is a record, an enum or a fixed.</summary>
    public static string? Decode(Schema schema, byte[] data, DecodedJson json)
    {
        // Confluent's serializers write plain bytes without their length.
        if (schema.Tag == Schema.Type.Bytes && LogicalTypeOf(schema) is null)
        {
            json.Bytes(data);
            return null;
        }

        using var input = new MemoryStream(data);
        var decoder = new AvroDecoder(input, json);
        var type = decoder.ReadBranch(schema);
        decoder.Read(type);
        return input.Position < input.Length
            ? throw new InvalidDataException("bytes are left after its end")
            : (type as NamedSchema)?.Fullname;
    }

    // The library copies a namespace into each name and alias below it. So names are limited, and aliases are hidden from it.
    private static string Prepare(string source)
    {
        var text = JsonNode.Parse(source, documentOptions: new() { MaxDepth = MaxSchemaDepth })?.ToJsonString() ?? "null";
        var reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(text), new JsonReaderOptions { MaxDepth = MaxSchemaDepth });
        while (reader.Read())
        {
            if (reader.TokenType == JsonTokenType.PropertyName && reader.GetString() is "name" or "namespace"
                && reader.Read() && reader.ValueSpan.Length > MaxNameBytes)
            {
                throw new InvalidDataException("a name is too long");
            }
        }

        return text.Replace("\"logicalType\":", $"\"{Annotation}\":", StringComparison.Ordinal)
            .Replace("\"aliases\":", "\"batonAliases\":", StringComparison.Ordinal);
    }

    // The library returns a property as JSON.
    private static string? LogicalTypeOf(Schema schema) =>
        schema.GetProperty(Annotation) is { Length: < 32 } quoted ? quoted.Trim('"') : null;

    // Nothing else tells two records with the same fields apart.
    private static bool NeedsName(UnionSchema union) => union.Schemas.Count > MaxScannedBranches
        || union.Schemas.Count(branch => branch is RecordSchema or MapSchema) > 1;

    private Schema ReadBranch(Schema schema)
    {
        // Each branch index takes a byte, so the loop ends with the input.
        while (schema is UnionSchema union)
        {
            var index = _decoder.ReadUnionIndex();
            schema = index >= 0 && index < union.Count ? union[index] : throw new InvalidDataException("a union has no such branch");
        }

        return schema;
    }

    private void Read(Schema declared)
    {
        var schema = ReadBranch(declared);
        switch (schema)
        {
            case RecordSchema record:
                json.Open('{');
                if (declared is UnionSchema union && NeedsName(union))
                {
                    json.Name("@type");
                    json.Text(record.Fullname);
                }

                foreach (var field in record.Fields)
                {
                    json.Name(field.Name);
                    Read(field.Schema);
                }

                json.Close('}');
                break;
            case ArraySchema array:
                ReadBlocks(array.ItemSchema, isMap: false);
                break;
            case MapSchema map:
                ReadBlocks(map.ValueSchema, isMap: true);
                break;
            case EnumSchema symbols:
                json.Text(symbols[_decoder.ReadEnum()]);
                break;
            case FixedSchema sized:
                WriteBytes(schema, ReadBytes(sized.Size));
                break;
            default:
                ReadPrimitive(schema);
                break;
        }
    }

    private void ReadPrimitive(Schema schema)
    {
        switch (schema.Tag)
        {
            case Schema.Type.Null:
                json.Literal("null");
                break;
            case Schema.Type.Boolean:
                json.Literal(_decoder.ReadBoolean() ? "true" : "false");
                break;
            case Schema.Type.Int or Schema.Type.Long:
                WriteInteger(schema, _decoder.ReadLong());
                break;
            case Schema.Type.Float:
                json.Number(_decoder.ReadFloat());
                break;
            case Schema.Type.Double:
                json.Number(_decoder.ReadDouble());
                break;
            case Schema.Type.String:
                json.Text(ReadString());
                break;
            case Schema.Type.Bytes:
                WriteBytes(schema, ReadBytes(_decoder.ReadLong()));
                break;
            default:
                throw new InvalidDataException($"the type {schema.Tag} is not supported");
        }
    }

    // Arrays and maps have the same blocks.
    private void ReadBlocks(Schema item, bool isMap)
    {
        json.Open(isMap ? '{' : '[');
        for (var count = _decoder.ReadArrayStart(); count != 0; count = _decoder.ReadArrayNext())
        {
            for (var i = 0L; i < count; i++)
            {
                if (isMap)
                {
                    json.Name(ReadString());
                }

                Read(item);
            }
        }

        json.Close(isMap ? '}' : ']');
    }

    private string ReadString() => DecodedJson.StringOf(ReadBytes(_decoder.ReadLong()));

    private byte[] ReadBytes(long length)
    {
        if (length < 0 || length > input.Length - input.Position)
        {
            throw new InvalidDataException("it declares more bytes than it has");
        }

        var bytes = new byte[length];
        _decoder.ReadFixed(bytes);
        return bytes;
    }

    private void WriteBytes(Schema schema, byte[] bytes)
    {
        switch (LogicalTypeOf(schema))
        {
            case "decimal":
                json.Scaled(bytes, int.TryParse(schema.GetProperty("scale"), CultureInfo.InvariantCulture, out var scale) ? scale : 0);
                break;
            case "uuid" when bytes.Length == 16:
                json.Text(new Guid(bytes, bigEndian: true).ToString());
                break;
            default:
                json.Bytes(bytes);
                break;
        }
    }

    private void WriteInteger(Schema schema, long number)
    {
        (long Nanos, string Format, string Zone)? unit = LogicalTypeOf(schema) switch
        {
            "date" => (Day, "yyyy-MM-dd", ""),
            "time-millis" when number is >= 0 and < Day / Milli => (Milli, "HH:mm:ss", ""),
            "time-micros" when number is >= 0 and < Day / Micro => (Micro, "HH:mm:ss", ""),
            "timestamp-millis" => (Milli, "s", "Z"),
            "timestamp-micros" => (Micro, "s", "Z"),
            "timestamp-nanos" => (1, "s", "Z"),
            "local-timestamp-millis" => (Milli, "s", ""),
            "local-timestamp-micros" => (Micro, "s", ""),
            "local-timestamp-nanos" => (1, "s", ""),
            _ => null,
        };
        if (unit is var (nanos, format, zone))
        {
            json.Time(number, nanos, format, zone);
        }
        else
        {
            json.Number(number);
        }
    }
}
