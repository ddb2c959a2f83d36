using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Baton.Core.Runtime.Text;

namespace Baton.Gateway.Log.Search;

/// <summary>
/// What a person has typed, or has copied from a message as the CLI or the page shows it. So a payload is compared in each form in which
/// it is shown, and as its bytes.
/// </summary>
internal sealed partial class SearchTerm
{
    private const int CharsBefore = 40, CharsAfter = 200;

    /// <summary>Control characters that text does not use as separators. Protobuf and Cyrillic UTF-16 can be valid UTF-8.</summary>
    private static readonly SearchValues<byte> NotInText =
        SearchValues.Create([2, 3, 4, 5, 6, 7, 8, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25, 26]);

    private readonly string _text;
    private readonly byte[] _utf8;
    private readonly byte[]? _binary;
    private readonly byte[]? _key;
    private readonly long? _number;
    private readonly bool _mayBeInHex;
    private readonly string[] _inJson;
    private readonly string[][] _partsInJson;
    private readonly byte[][] _inOtherEncodings;
    private readonly SearchTerm? _withSingleSpaces;

    public SearchTerm(string text)
    {
        (_text, _utf8, _binary, _key) = (text, Encoding.UTF8.GetBytes(text), PayloadText.ParseHex(text), KeyText.Parse(text));
        _number = long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) ? number : null;
        _mayBeInHex = text.All(character => char.IsAsciiHexDigit(character) || character == 'x');
        _inJson = [.. JsonSpaces.FormsOf(text).Select(VisibleText.Of).Distinct(StringComparer.Ordinal)];
        _partsInJson = Array.ConvertAll(_inJson, JsonSpaces.UnbrokenPartsOf);
        Encoding[] encodings = [Encoding.Latin1, Encoding.Unicode, Encoding.BigEndianUnicode];
        _inOtherEncodings = [.. encodings.Where(CanWriteText).Select(encoding => encoding.GetBytes(text))];
        var folded = Spaces().Replace(text, " ");
        if (folded.Contains(' ', StringComparison.Ordinal))
        {
            _withSingleSpaces = folded == text ? this : new SearchTerm(folded);
        }

        bool CanWriteText(Encoding encoding) => encoding.GetString(encoding.GetBytes(text)) == text;
    }

    /// <summary>Whether bytes that were not decoded may have it in a form that was not compared, such as gzip or Protobuf.</summary>
    public bool MayBeHiddenIn(byte[]? bytes, PayloadText? decoded = null) => _binary is null && decoded is null && IsOpaque(bytes);

    /// <summary>The same for a key or a header's value, which is often an integer. Integers are compared.</summary>
    public bool MayBeHiddenInField(byte[]? bytes, PayloadText? decoded = null) =>
        IntegerOf(bytes) is null && MayBeHiddenIn(bytes, decoded);

    /// <summary>Whether it is all of a key or a header's value. A decoded string needs no quotes.</summary>
    public bool Is(byte[]? bytes, PayloadText? decoded = null)
    {
        if (bytes is null)
        {
            return _key is null;
        }

        if (Array.Exists([_utf8, _binary, _key], form => form is not null && bytes.AsSpan().SequenceEqual(form)) || IsNumber(bytes))
        {
            return true;
        }

        if (Array.Exists(_inOtherEncodings, form => bytes.AsSpan().SequenceEqual(form)) && IsOpaque(bytes))
        {
            return true;
        }

        // A browser copies a no-break space as a space.
        var shown = OtherSpace().Replace(decoded?.DecodedText() ?? PayloadText.Of(bytes).Text!, " ");
        var typed = OtherSpace().Replace(_text, " ");
        return VisibleText.Of(shown) == VisibleText.Of(typed) || (decoded?.DecodedText() is not null && shown == $"\"{typed}\"")
            || (JsonSpaces.LooksLikeJson(shown) && IsJson(VisibleText.Of(JsonSpaces.Compact(shown))));

        bool IsJson(string compact) => Array.Exists(_inJson, form => OtherSpace().Replace(form, " ") == compact);
    }

    /// <summary>Where a payload contains it; null if it does not. Text is also found inside binary data that was not decoded.</summary>
    public MatchExcerpt? FindIn(byte[]? bytes, PayloadText? decoded = null)
    {
        if (bytes is not [_, ..])
        {
            return _text == KeyText.Of(bytes) || _text.Length == 0 ? new MatchExcerpt("", _text, "") : null;
        }

        if (decoded?.DecodedText() is { } json)
        {
            return FindIn(json) ?? Find(decoded.TypeName ?? "", _text) ?? FindBytes(bytes, _binary);
        }

        var isBinary = PayloadText.IsBinary(bytes);
        return (isBinary && !_mayBeInHex ? null : FindIn(PayloadText.Of(bytes).Text!))
            ?? FindBytes(bytes, _utf8) ?? FindBytes(bytes, _binary) ?? FindInOpaque(bytes);
    }

    /// <summary>Where a text contains it, whatever the display has done to its spaces, line breaks and invisible characters.</summary>
    public MatchExcerpt? FindIn(string shown)
    {
        var found = FindWithSameSpaces(shown);
        if (found is not null || _withSingleSpaces is null)
        {
            return found;
        }

        // A browser shows a run of spaces as one, and copies a no-break space as a space. Its fields turn line breaks into spaces.
        var folded = Spaces().Replace(shown, " ");
        return folded == shown && _withSingleSpaces == this ? null : _withSingleSpaces.FindWithSameSpaces(folded);
    }

    private MatchExcerpt? FindWithSameSpaces(string shown)
    {
        var visible = VisibleText.Of(shown);
        var found = Find(shown, _text) ?? Find(visible, VisibleText.Of(_text));
        if (found is null && JsonSpaces.LooksLikeJson(shown) && MayBeInCompact(visible))
        {
            var compact = VisibleText.Of(JsonSpaces.Compact(shown));
            found = _inJson.Select(form => Find(compact, form)).FirstOrDefault(excerpt => excerpt is not null);
        }

        // JSON inside a string of other JSON, or inside a line of text, is shown with its escapes.
        return found ?? (shown.Contains(@"\u", StringComparison.Ordinal) ? Find(Escapes().Replace(shown, CharacterOf), _text) : null);

        static string CharacterOf(Match escape) => $"{(char)int.Parse(escape.ValueSpan[^4..], NumberStyles.HexNumber, null)}";
    }

    // Compacting every message would take most of a search's time.
    private bool MayBeInCompact(string visible) =>
        Array.Exists(_partsInJson, parts => Array.TrueForAll(parts, part => visible.Contains(part, StringComparison.Ordinal)));

    private static MatchExcerpt? Find(string text, string part)
    {
        var at = text.IndexOf(part, StringComparison.Ordinal);
        if (at < 0)
        {
            return null;
        }

        var (start, end) = (Math.Max(0, at - CharsBefore), Math.Min(text.Length, at + part.Length + CharsAfter));
        start += start < at && char.IsLowSurrogate(text[start]) ? 1 : 0;
        end -= end > at + part.Length && char.IsHighSurrogate(text[end - 1]) ? 1 : 0;
        return new((start > 0 ? "…" : "") + text[start..at], part, text[(at + part.Length)..end] + (end < text.Length ? "…" : ""));
    }

    private MatchExcerpt? FindBytes(byte[] bytes, byte[]? part) =>
        part is not null && bytes.AsSpan().IndexOf(part) >= 0 ? new MatchExcerpt("…", _text, "…") : null;

    private MatchExcerpt? FindInOpaque(byte[] bytes)
    {
        if (IsNumber(bytes))
        {
            return new MatchExcerpt("", PayloadText.Hex(bytes), "");
        }

        return IsOpaque(bytes) ? _inOtherEncodings.Select(form => FindBytes(bytes, form)).FirstOrDefault(found => found is not null) : null;
    }

    private static bool IsOpaque(ReadOnlySpan<byte> bytes) => PayloadText.IsBinary(bytes) || bytes.ContainsAny(NotInText);

    private bool IsNumber(byte[] bytes) =>
        _number is not null && IntegerOf(bytes) == _number && KeyText.Of(bytes) == PayloadText.Hex(bytes);

    // As Kafka's serializers write a short, an int and a long.
    private static long? IntegerOf(ReadOnlySpan<byte> bytes) => bytes.Length switch
    {
        sizeof(short) => BinaryPrimitives.ReadInt16BigEndian(bytes),
        sizeof(int) => BinaryPrimitives.ReadInt32BigEndian(bytes),
        sizeof(long) => BinaryPrimitives.ReadInt64BigEndian(bytes),
        _ => null,
    };

    // A single plain space is not matched, so that most texts are not copied.
    [GeneratedRegex(@"(?:\r\n|[\p{Zs}\t\n]){2,}|\r\n|[\p{Zs}\t\n-[ ]]", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex Spaces();

    [GeneratedRegex(@"[\p{Zs}-[ ]]", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex OtherSpace();

    [GeneratedRegex(@"\\{1,8}u[0-9a-fA-F]{4}", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex Escapes();
}
