using System.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;

namespace Baton.Cli.Log.Messages;

/// <summary>The messages of one produce request, which the gateway stores as one uncompressed batch.</summary>
/// <param name="topic">Null if it does not exist yet.</param>
internal sealed class MessageBatch(TopicView? topic)
{
    public const int MaxMessages = 1_000;

    /// <summary>One request is in flight, so its size decides the throughput. Kafka's producers have the same default.</summary>
    private const int MaxBytes = 1024 * 1024;

    /// <summary>For a topic whose <c>max.message.bytes</c> is unknown, and may be below the default.</summary>
    private const int CautiousBytes = 256 * 1024;

    /// <summary>Kafka's batch header.</summary>
    private const int BatchOverheadBytes = 61;

    /// <summary>At least what a record or a header adds.</summary>
    private const int OverheadBytes = 32;

    private readonly int _maxBytes = topic is { HidesConfigs: false } ? Math.Min(LimitOf(topic), MaxBytes) : CautiousBytes;
    private readonly List<NewMessage> _messages = [];
    private long _bytes = BatchOverheadBytes;

    // The request and its producer count too.
    private int _objects = 2;

    public IReadOnlyList<NewMessage> Messages => _messages;

    /// <summary>The topic's <c>max.message.bytes</c>.</summary>
    public static int LimitOf(TopicView topic) => TopicPolicy.Of(topic.Config, TopicDefaults.Standard).MaxMessageBytes;

    /// <summary>The least size of a batch that has only this message.</summary>
    public static long SizeOf(NewMessage message) => BatchOverheadBytes + ContentBytes(message);

    /// <summary>False if the batch is full. The first message always fits.</summary>
    public bool TryAdd(NewMessage message)
    {
        var objects = 1 + (message.Headers?.Count ?? 0);
        var bytes = ContentBytes(message) + (OverheadBytes * objects);
        var fits = _bytes + bytes <= _maxBytes && _objects + objects <= ProduceMessagesRequest.MaxObjects;
        if (_messages.Count == MaxMessages || (_messages.Count > 0 && !fits))
        {
            return false;
        }

        _messages.Add(message);
        _bytes += bytes;
        _objects += objects;
        return true;
    }

    private static long ContentBytes(NewMessage message) => (message.Key?.Length ?? 0) + (message.Value?.Length ?? 0)
        + (message.Headers?.Sum(header => Encoding.UTF8.GetByteCount(header.Key) + (header.Value?.Length ?? 0)) ?? 0);
}
