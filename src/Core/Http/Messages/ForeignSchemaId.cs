using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Http.Messages;

/// <summary>
/// A schema id outside Confluent's wire format. The data then has no prefix, and must not be decoded even if it seems to have one: an
/// Avro record that begins with a null or a zero begins with a zero byte.
/// </summary>
/// <param name="Id">Set if it is a 32-bit integer.</param>
/// <param name="Reason">What the reader is told.</param>
public sealed partial record ForeignSchemaId(int? Id, string Reason)
{
    private const int MaxHeaderLength = 256, AzurePreambleBytes = 36;

    private static readonly SearchValues<byte> HexDigits = SearchValues.Create("0123456789abcdef"u8);

    /// <summary>The id of a key or a value; null if it has none.</summary>
    public static ForeignSchemaId? Of(byte[] bytes, IReadOnlyList<MessageHeader> headers, bool isKey)
    {
        var contentTypes = 0;
        foreach (var header in headers)
        {
            if (header is not { Key: { Length: <= MaxHeaderLength } name, Value: { Length: > 0 } value })
            {
                continue;
            }

            // Azure's serializers add the same header for a key and for a value, so only a second one can be known to be the key's.
            if (IsAzureContentType(name, value) && ++contentTypes > (isKey ? 1 : 0))
            {
                return new(null, "its schema id is in the header 'content-type', and Baton does not read Azure Schema Registry");
            }

            if (InHeader(name, value, bytes, isKey) is { } found)
            {
                return found;
            }
        }

        // Azure's first serializers wrote four zero bytes and the id in hex, which looks like a schema id from 48 to 102.
        var hasPreamble = bytes is [0, 0, 0, 0, ..] and { Length: >= AzurePreambleBytes }
            && !bytes.AsSpan(4..AzurePreambleBytes).ContainsAnyExcept(HexDigits);
        return hasPreamble ? new(null, "its schema is in Azure Schema Registry, which Baton does not read") : null;
    }

    private static bool IsAzureContentType(string name, byte[] value) => value.Length <= MaxHeaderLength
        && name.Equals("content-type", StringComparison.OrdinalIgnoreCase) && AzureContentType().IsMatch(Encoding.Latin1.GetString(value));

    private static ForeignSchemaId? InHeader(string name, byte[] value, byte[] bytes, bool isKey)
    {
        var isOfRegistry = RegistryHeader().IsMatch(name);
        if (!(isOfRegistry || OtherHeader().IsMatch(name)) || name.Contains("key", StringComparison.OrdinalIgnoreCase) != isKey)
        {
            return null;
        }

        // An application may add a header of its own to data in the wire format.
        var id = IntegerOf(value, isOfRegistry);
        return !isOfRegistry && PayloadText.SchemaIdOf(bytes) is { } prefix && (id ?? prefix) == prefix
            ? null
            : new ForeignSchemaId(id, $"its schema id is in the header '{Names.Shown(name)}', which Baton does not read");
    }

    // Confluent's header has the prefix of the wire format, or a GUID. Apicurio's ids have four or eight bytes.
    private static int? IntegerOf(byte[] value, bool isBinary) => value switch
    {
        [0, 0, 0, 0, _, _, _, _] when BinaryPrimitives.ReadInt32BigEndian(value.AsSpan(4)) is > 0 and var id => id,
        [0, _, _, _] when BinaryPrimitives.ReadInt32BigEndian(value) is > 0 and var id => id,
        _ when !isBinary && int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var id) => id,
        _ => PayloadText.SchemaIdOf(value),
    };

    [GeneratedRegex(
        @"avro/binary\+.|\+[0-9a-f]{8}-?([0-9a-f]{4}-?){3}[0-9a-f]{12}",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex AzureContentType();

    [GeneratedRegex(
        @"^(__(key|value)_schema_id|apicurio\.(key|value)\.(globalId|contentId|contentHash|artifactId))$",
        RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex RegistryHeader();

    /// <summary>Such as <c>schemaId</c> of Azure's JSON serializer, <c>value.schema.version.id</c> and <c>x-schema-id</c>.</summary>
    [GeneratedRegex("schema[._-]?(version[._-]?)?(gu)?id$", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex OtherHeader();
}
