using System.Collections.Immutable;
using System.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;

namespace Baton.Cli.Log.Messages;

/// <summary>The messages of one produce request, which the gateway stores as one uncompressed batch.</summary>
/// <param name="limit">The result of <see cref="LimitOf"/>.</param>
internal sealed class MessageBatch(int limit)
{
    public const int MaxMessages = 1_000;

    private const int MaxBytes = 256 * 1024;

    /// <summary>Kafka's batch header.</summary>
    private const int BatchOverheadBytes = 61;

    /// <summary>At least what a record or a header adds. With it a full batch stays below the gateway's limit on headers too.</summary>
    private const int OverheadBytes = 32;

    private readonly List<NewMessage> _messages = [];
    private long _bytes = BatchOverheadBytes;

    public IReadOnlyList<NewMessage> Messages => _messages;

    /// <summary>The topic's <c>max.message.bytes</c>, or the default if there is no topic yet.</summary>
    public static int LimitOf(TopicView? topic) =>
        TopicPolicy.Of(topic?.Config ?? ImmutableDictionary<string, string>.Empty, TopicDefaults.Standard).MaxMessageBytes;

    /// <summary>The least size of a batch that has only this message.</summary>
    public static long SizeOf(NewMessage message) => BatchOverheadBytes + ContentBytes(message);

    /// <summary>False if the batch is full. The first message always fits.</summary>
    public bool TryAdd(NewMessage message)
    {
        var bytes = ContentBytes(message) + (OverheadBytes * (1 + (message.Headers?.Count ?? 0)));
        if (_messages.Count == MaxMessages || (_messages.Count > 0 && _bytes + bytes > Math.Min(limit, MaxBytes)))
        {
            return false;
        }

        _messages.Add(message);
        _bytes += bytes;
        return true;
    }

    private static long ContentBytes(NewMessage message) => (message.Key?.Length ?? 0) + (message.Value?.Length ?? 0)
        + (message.Headers?.Sum(header => Encoding.UTF8.GetByteCount(header.Key) + (header.Value?.Length ?? 0)) ?? 0);
}
