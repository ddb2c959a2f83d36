using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;

namespace Baton.Gateway.Log.Search;

/// <summary>The conditions that a message must all meet.</summary>
/// <param name="Key">Its whole key.</param>
/// <param name="Headers">Headers that it has.</param>
/// <param name="Text">A part of its key, its value or a header.</param>
internal sealed record MessageFilter(SearchTerm? Key, IReadOnlyList<HeaderCondition> Headers, SearchTerm? Text)
{
    public static readonly string[] QueryNames = ["key", "header", "text"];

    private const int MaxLength = 1_000, MaxHeaders = 8;
    private const string IsBinary = "is binary, and may be compressed or in another encoding";
    private const string BinaryKey = $"its key {IsBinary}", BinaryValue = $"its value {IsBinary}", BinaryHeader = $"a header {IsBinary}";

    /// <exception cref="ApiException">InvalidArgument.</exception>
    public static MessageFilter Of(IQueryCollection query) => new(
        Read(query, "key", 1) is [var key] ? new SearchTerm(key) : null,
        [.. Read(query, "header", MaxHeaders).Select(header => new HeaderCondition(header))],
        Read(query, "text", 1) is [var text] ? new SearchTerm(text) : null);

    public bool MatchesHeaders(TopicMessage message) => Headers.All(wanted => message.Headers.Any(wanted.Matches));

    public bool MatchesKey(TopicMessage message, PayloadText? key) => Key?.Is(message.Key, key) != false;

    /// <summary>The first place that has the text: in the value, the key or a header. Null for none, or without a text.</summary>
    public MatchExcerpt? FindText(TopicMessage message, PayloadText? key, PayloadText? value)
    {
        if (Text is null)
        {
            return null;
        }

        if (Text.FindIn(message.Value, value) is { } inValue)
        {
            return inValue;
        }

        var shownKey = KeyText.Of(message.Key);
        var inKey = Text.FindIn(message.Key, key) ?? (message.Key is [_, ..] ? Text.FindIn(shownKey) : null)
            ?? (Text.Is(message.Key, key) ? new MatchExcerpt("", shownKey, "") : null);
        if (inKey is not null)
        {
            // An excerpt has no escapes and marks no padding. A key that is copied from it would be another, in another partition.
            var isEscaped = key is null && shownKey.Length <= MaxLength
                && (shownKey.Contains('\\', StringComparison.Ordinal) || shownKey != PayloadText.Of(message.Key).Text);
            return (isEscaped ? new MatchExcerpt("", shownKey, "") : inKey) with { Part = MatchExcerpt.Key };
        }

        var inHeaders = message.Headers.Select(header => Text.FindIn(header.Line()) ?? Text.FindIn(header.Value));
        return inHeaders.FirstOrDefault(found => found is not null) is { } inHeader ? inHeader with { Part = MatchExcerpt.Header } : null;
    }

    /// <summary>Why a message that failed <see cref="MatchesHeaders"/> may be a match all the same. Null if it cannot.</summary>
    public string? DoubtAboutHeaders(TopicMessage message) =>
        Headers.All(wanted => message.Headers.Any(header => wanted.Matches(header) || wanted.MayBeHiddenIn(header))) ? BinaryHeader : null;

    /// <summary>The same for <see cref="MatchesKey"/>.</summary>
    public string? DoubtAboutKey(TopicMessage message, PayloadText? key) => DoubtAboutKey(Key!, message, key);

    /// <summary>The same for <see cref="FindText"/>.</summary>
    public string? DoubtAboutText(TopicMessage message, PayloadText? key, PayloadText? value)
    {
        var aboutValue = Text!.MayBeHiddenIn(message.Value, value) ? BinaryValue : value?.Reason;
        var aboutHeaders = message.Headers.Any(header => Text.MayBeHiddenInField(header.Value)) ? BinaryHeader : null;
        return aboutValue ?? DoubtAboutKey(Text, message, key) ?? aboutHeaders;
    }

    private static string? DoubtAboutKey(SearchTerm term, TopicMessage message, PayloadText? key)
    {
        // A producer that uses a registry for its values may use it for its keys, so eight bytes need not be an integer.
        var usesRegistry = PayloadText.SchemaIdOf(message.Value) is not null && !PayloadText.MayBeInt64(message.Value);
        var mayHaveSchema = usesRegistry && PayloadText.SchemaIdOf(message.Key) is not null;
        var mayBeHidden = mayHaveSchema ? term.MayBeHiddenIn(message.Key, key) : term.MayBeHiddenInField(message.Key, key);
        return mayBeHidden ? BinaryKey : key?.Reason;
    }

    private static string[] Read(IQueryCollection query, string name, int maxCount) =>
        query[name].Count <= maxCount && query[name].All(value => value is { Length: <= MaxLength })
            ? [.. query[name].OfType<string>()]
            : throw new ApiException(ApiErrorCode.InvalidArgument, $"{name}: give at most {maxCount}, of up to {MaxLength} characters");
}

/// <summary>A header's name, <c>name=value</c>, <c>name:value</c>, or the header as the CLI prints it. Brackets are optional.</summary>
internal sealed class HeaderCondition(string text)
{
    private readonly string _name = text.Split('=', 2)[0];
    private readonly SearchTerm? _value = text.Split('=', 2) is [_, var value] ? new SearchTerm(value) : null;
    private readonly (string Name, SearchTerm Value)? _withColon = text.Split(':', 2) is [var name, var rest] ? (name, new(rest)) : null;

    public bool Matches(MessageHeader header) => (header.Key == _name && _value?.Is(header.Value) != false)
        || (_withColon is { } wanted && header.Key == wanted.Name && wanted.Value.Is(header.Value))
        || (text.Contains(": ", StringComparison.Ordinal) && VisibleText.Of(header.Line()) is var line
            && (line == text || line[1..^1] == text));

    public bool MayBeHiddenIn(MessageHeader header) => (header.Key == _name && _value?.MayBeHiddenInField(header.Value) == true)
        || (_withColon is { } wanted && header.Key == wanted.Name && wanted.Value.MayBeHiddenInField(header.Value));
}
