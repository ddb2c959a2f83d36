using Baton.Core.Api;

namespace Baton.Gateway.Search;

/// <summary>The conditions that a message must all meet.</summary>
/// <param name="Key">Its whole key.</param>
/// <param name="Headers">Headers that it has, with any value if none is given.</param>
/// <param name="Text">A part of its key, its value or a header.</param>
internal sealed record MessageFilter(SearchTerm? Key, IReadOnlyList<(string Name, SearchTerm? Value)> Headers, SearchTerm? Text)
{
    public static readonly string[] QueryNames = ["key", "header", "text"];

    private const int MaxLength = 1_000, MaxHeaders = 8;

    /// <exception cref="ApiException">InvalidArgument.</exception>
    public static MessageFilter Of(IQueryCollection query) => new(
        Read(query, "key", 1) is [var key] ? new SearchTerm(key) : null,
        [.. Read(query, "header", MaxHeaders).Select(h => h.Split('=', 2)).Select(h => (h[0], h.Length > 1 ? new SearchTerm(h[1]) : null))],
        Read(query, "text", 1) is [var text] ? new SearchTerm(text) : null);

    public bool MatchesHeaders(TopicMessage message) =>
        Headers.All(wanted => message.Headers.Any(header => header.Key == wanted.Name && wanted.Value?.Is(header.Value) != false));

    public bool MatchesKey(TopicMessage message, PayloadText? key) => Key?.Is(message.Key, key) != false;

    public bool MatchesText(TopicMessage message, PayloadText? key, PayloadText? value) => Text is null
        || Text.IsIn(message.Key, key) || Text.IsIn(message.Value, value)
        || message.Headers.Any(header => Text.IsIn(header.Key) || Text.IsIn(header.Value));

    private static string[] Read(IQueryCollection query, string name, int maxCount) =>
        query[name].Count <= maxCount && query[name].All(value => value is { Length: <= MaxLength })
            ? [.. query[name].OfType<string>()]
            : throw new ApiException(ApiErrorCode.InvalidArgument, $"{name}: give at most {maxCount}, of up to {MaxLength} characters");
}
