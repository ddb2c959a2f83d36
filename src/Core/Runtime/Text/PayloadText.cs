using System.Buffers.Binary;
using System.Text;
using System.Text.Unicode;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Runtime.Text;

/// <summary>A message as people read it.</summary>
/// <param name="Key">Its key.</param>
/// <param name="Value">Its value.</param>
/// <param name="Headers">The values of the first 50.</param>
public sealed record MessageText(PayloadText Key, PayloadText Value, IReadOnlyList<PayloadText> Headers)
{
    /// <summary>Where the filter's text was found.</summary>
    public MatchExcerpt? Match { get; init; }
}

/// <summary>Where <c>text</c> was found, with what surrounds it.</summary>
/// <param name="Before">The text before it.</param>
/// <param name="Text">The match.</param>
/// <param name="After">The text after it.</param>
public sealed record MatchExcerpt(string Before, string Text, string After)
{
    /// <summary>The values of <see cref="Part"/>.</summary>
    public const string Key = "key", Value = "value", Header = "header";

    /// <summary><c>key</c>, <c>value</c> or <c>header</c>.</summary>
    public string Part { get; init; } = Value;
}

/// <summary>A key, a value or a header's value as text. It must be escaped for display.</summary>
/// <param name="Format"><c>text</c>, <c>hex</c>, <c>avro</c>, <c>json</c> or <c>protobuf</c>.</param>
/// <param name="Text">Absent if the bytes are null. Escape it before you display it.</param>
public sealed record PayloadText(string Format, string? Text)
{
    /// <summary>Confluent's wire format begins with a zero byte and a 32-bit schema id.</summary>
    public const int FrameBytes = 5;

    /// <summary>The <see cref="Reason"/> of a gateway without a registry.</summary>
    public const string NoRegistry = "no schema registry is set (Gateway:SchemaRegistryUrl)";

    /// <summary>Set if the bytes look like Confluent's wire format.</summary>
    public int? SchemaId { get; init; }

    /// <summary>Why bytes with a schema id, as their prefix or in a header, were not decoded.</summary>
    public string? Reason { get; init; }

    /// <summary>The full name of the decoded value's type, such as <c>shop.OrderShipped</c>.</summary>
    public string? TypeName { get; init; }

    /// <summary>How many of the bytes the text covers, if not all.</summary>
    public int? ShownBytes { get; init; }

    /// <summary>Small integers are valid UTF-8, so a zero byte counts as binary too.</summary>
    public static bool IsBinary(ReadOnlySpan<byte> bytes) => bytes.Contains((byte)0) || !Utf8.IsValid(bytes);

    /// <summary>The one notation of binary data.</summary>
    public static string Hex(ReadOnlySpan<byte> bytes) => $"0x{Convert.ToHexStringLower(bytes)}";

    /// <summary>The bytes of that notation; null for any other text.</summary>
    public static byte[]? ParseHex(string text) =>
        text is ['0', 'x', _, ..] && text.Length % 2 == 0 && text.Skip(2).All(char.IsAsciiHexDigit)
            ? Convert.FromHexString(text.AsSpan(2))
            : null;

    /// <summary>The schema id, if the bytes look like Confluent's wire format.</summary>
    public static int? SchemaIdOf(ReadOnlySpan<byte> bytes) =>
        bytes is [0, ..] and { Length: >= FrameBytes } && BinaryPrimitives.ReadInt32BigEndian(bytes[1..]) is > 0 and var id ? id : null;

    /// <summary>A 64-bit integer from 2^24 to 2^56 looks like the wire format. Only a schema that decodes it shows that it is.</summary>
    public static bool MayBeInt64(ReadOnlySpan<byte> bytes) => bytes.Length == sizeof(long);

    /// <summary>Up to <paramref name="maxBytes"/> as text or hex, without a schema. JSON loses its needless escapes.</summary>
    public static PayloadText Of(byte[]? bytes, int maxBytes = int.MaxValue)
    {
        if (bytes is null)
        {
            return new("text", null);
        }

        var (isBinary, length) = (IsBinary(bytes), Math.Min(bytes.Length, maxBytes));
        while (!isBinary && length < bytes.Length && IsInsideCharacter(bytes[length]))
        {
            length--;
        }

        var text = isBinary ? Hex(bytes.AsSpan(0, length)) : Encoding.UTF8.GetString(bytes, 0, length);
        var isRewritten = !isBinary && text.AsSpan().ContainsAny("\\\t\r\n") && ReadableJson.IsJson(bytes);
        return new(isBinary ? "hex" : "text", isRewritten ? ReadableJson.Of(text) : text)
        {
            ShownBytes = length < bytes.Length ? length : null,
        };
    }

    /// <summary>A key in the notation of <see cref="KeyText"/>, unless it is null, empty or too long.</summary>
    public static PayloadText OfKey(byte[]? key, int maxBytes) => key is [_, ..] && key.Length <= maxBytes && KeyText.Of(key) is var text
        ? new(text == Hex(key) ? "hex" : "text", text)
        : Of(key, maxBytes);

    /// <summary>The text if a schema has decoded it.</summary>
    public string? DecodedText() => SchemaId is not null && Reason is null ? Text : null;

    private static bool IsInsideCharacter(byte utf8) => (utf8 & 0xC0) == 0x80;
}
