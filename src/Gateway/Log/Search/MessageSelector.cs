using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Text;
using Baton.Gateway.Log.Schemas;

namespace Baton.Gateway.Log.Search;

/// <summary>When a request stops. The message that reaches a limit is its last.</summary>
internal sealed record SelectionLimits(int Matches, long SearchedBytes, TimeSpan Time);

/// <summary>Decodes, filters and renders the messages of one request, within its limits.</summary>
internal sealed class MessageSelector(MessageFilter filter, SelectionLimits limits, SchemaCache schemas, string topic, TimeProvider time)
{
    private const int MaxResponseBytes = 8 * 1024 * 1024;
    private const int ShownHeaders = 50, ShownHeaderBytes = 200;

    /// <summary>After so much work, it leaves the processor to clients for as long.</summary>
    private static readonly TimeSpan Slice = TimeSpan.FromMilliseconds(5);

    private readonly PayloadDecoder _keys = new(schemas, topic, isKey: true), _values = new(schemas, topic, isKey: false);
    private readonly long _began = time.GetTimestamp();
    private int _matches;
    private long _responseBytes;

    public long SearchedMessages { get; private set; }

    public long SearchedBytes { get; private set; }

    /// <summary>Messages that might have matched if they had been decoded.</summary>
    public long Undecoded { get; private set; }

    public string? UndecodedReason { get; private set; }

    public TimeSpan TimeLeft => limits.Time - time.GetElapsedTime(_began);

    public bool IsFull => _matches >= limits.Matches || _responseBytes >= MaxResponseBytes || SearchedBytes >= limits.SearchedBytes;

    /// <summary>
    /// Adds the matches to <paramref name="matches"/>, and returns the offset at which a limit stopped it. The time limit counts from this
    /// call, or a slow read would be repeated for each of its messages.
    /// </summary>
    public async Task<long?> SelectAsync(IEnumerable<TopicMessage> messages, List<TopicMessage> matches, CancellationToken ct)
    {
        var (called, resumed) = (time.GetTimestamp(), time.GetTimestamp());
        foreach (var message in messages)
        {
            if (IsFull || time.GetElapsedTime(called) > limits.Time)
            {
                return message.Offset;
            }

            var size = SizeOf(message);
            (SearchedMessages, SearchedBytes) = (SearchedMessages + 1, SearchedBytes + size);
            if (await MatchAsync(message, ct) is { } text)
            {
                matches.Add(message with { Text = text });
                _matches++;
                _responseBytes += size + text.Headers.Append(text.Key).Append(text.Value).Sum(part => part.Text?.Length ?? 0);
            }

            if (time.GetElapsedTime(resumed) >= Slice)
            {
                await Task.Delay(Slice, time, ct);
                resumed = time.GetTimestamp();
            }
        }

        return null;
    }

    /// <summary>The response of a search, with the totals so far.</summary>
    public SearchPage PageOf(IReadOnlyList<SearchedPartition> partitions, UnsearchedOffsets unsearched, string? cursor) =>
        new(partitions, SearchedMessages, SearchedBytes, Undecoded, UndecodedReason, unsearched.Sentences, cursor);

    // An empty message or header counts too.
    private static long SizeOf(TopicMessage message) => 8L + (message.Key?.Length ?? 0) + (message.Value?.Length ?? 0)
        + message.Headers.Sum(header => 8L + header.Key.Length + (header.Value?.Length ?? 0));

    private async ValueTask<MessageText?> MatchAsync(TopicMessage message, CancellationToken ct)
    {
        if (!filter.MatchesHeaders(message))
        {
            CountUndecoded(filter.DoubtAboutHeaders(message));
            return null;
        }

        var key = await _keys.DecodeAsync(message, ct);
        if (!filter.MatchesKey(message, key))
        {
            CountUndecoded(filter.DoubtAboutKey(message, key));
            return null;
        }

        var value = await _values.DecodeAsync(message, ct);
        var match = filter.FindText(message, key, value);
        if (filter.Text is not null && match is null)
        {
            CountUndecoded(filter.DoubtAboutText(message, key, value));
            return null;
        }

        return new MessageText(
            key ?? PayloadText.OfKey(message.Key, PayloadDecoder.ShownBytes),
            value ?? PayloadText.Of(message.Value, PayloadDecoder.ShownBytes),
            [.. message.Headers.Take(ShownHeaders).Select(header => PayloadText.Of(header.Value, ShownHeaderBytes))])
        {
            Match = match,
        };
    }

    private void CountUndecoded(string? reason)
    {
        Undecoded += reason is null ? 0 : 1;
        UndecodedReason ??= reason;
    }
}
