using Baton.Core.Runtime.Text;

namespace Baton.Gateway.Log.Schemas;

/// <summary>What a schema id stands for: a decoder, or the reason why there is none.</summary>
/// <remarks>The libraries throw exceptions of many types at malformed input. Each becomes a reason that the reader sees.</remarks>
internal sealed class RegisteredSchema
{
    private const int MaxCauseLength = 160;

    private readonly string _format;
    private readonly Decoder? _decode;

    private RegisteredSchema(string format, Decoder? decode) => (_format, _decode) = (format, decode);

    /// <summary>Returns the full name of the value's type, if it has one.</summary>
    private delegate string? Decoder(byte[] data, DecodedJson json);

    /// <summary>Why it decodes nothing.</summary>
    public string? Failure { get; private init; }

    public static RegisteredSchema Failed(string reason) => new("", null) { Failure = reason };

    /// <param name="type">The registry's <c>schemaType</c>, which it leaves out for Avro.</param>
    /// <param name="sources">The schema, after all that it references.</param>
    public static RegisteredSchema Parse(string? type, IReadOnlyList<string> sources)
    {
        try
        {
            switch (type)
            {
                case null or "AVRO":
                    var schema = AvroDecoder.Parse(sources);
                    return new("avro", (data, json) => AvroDecoder.Decode(schema, data, json));
                case "PROTOBUF":
                    var file = ProtobufSchema.Parse(sources);
                    return new("protobuf", (data, json) => ProtobufDecoder.Decode(file, data, json));
                case "JSON":
                    return new("json", DecodeJson);
                default:
                    return Failed($"the schema's type '{Names.Shown(type)}' is not supported");
            }
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return Failed($"the schema cannot be used: {CauseOf(e)}");
        }
    }

    /// <summary>The text of bytes in Confluent's wire format; or up to <paramref name="maxBytes"/> in hex, with the reason.</summary>
    public PayloadText Decode(byte[] framed, int maxBytes)
    {
        var id = PayloadText.SchemaIdOf(framed);
        if (_decode is null || framed.Length > DecodedJson.MaxChars)
        {
            return Undecoded(Failure ?? "it is too large to decode");
        }

        try
        {
            var json = new DecodedJson(framed.Length);
            var typeName = _decode(framed[PayloadText.FrameBytes..], json);
            return new PayloadText(_format, json.ToString()) { SchemaId = id, TypeName = typeName };
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return Undecoded($"reading it as {_format} failed: {CauseOf(e)}");
        }

        PayloadText Undecoded(string reason) => PayloadText.Of(framed, maxBytes) with { SchemaId = id, Reason = reason };
    }

    private static string? DecodeJson(byte[] data, DecodedJson json)
    {
        JsonDecoder.Decode(data, json);
        return null;
    }

    private static string CauseOf(Exception failure) =>
        string.Concat(failure.Message.Split(". ", 2)[0].EnumerateRunes().Take(MaxCauseLength)).TrimEnd('.');
}
