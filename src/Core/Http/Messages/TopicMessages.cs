using System.Text.Json.Serialization;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Http.Messages;

/// <summary>Messages of a partition, as a <c>read_committed</c> consumer gets them.</summary>
/// <param name="Messages">In the order of their offsets, which may leave some out.</param>
/// <param name="NextOffset">Where the next read continues.</param>
/// <param name="StartOffset">The first offset that is retained.</param>
/// <param name="EndOffset">The last stable offset.</param>
public sealed record MessagePage(IReadOnlyList<TopicMessage> Messages, long NextOffset, long StartOffset, long EndOffset)
{
    /// <summary>The most messages by which a read can shift its offset.</summary>
    public const int MaxShift = 1_000_000;

    /// <summary>The part of the shift that was not made, with its sign: the log ended, or the search reached its limit.</summary>
    public int? RemainingShift { get; init; }

    /// <summary>Where a backward search stopped with too few messages. The offsets before it were not read.</summary>
    public long? SearchedFromOffset { get; init; }

    /// <summary>The end offset, if an open transaction holds messages back.</summary>
    public long? HighWatermark { get; init; }
}

/// <summary>A message of a partition.</summary>
/// <param name="Offset">Its Kafka offset.</param>
/// <param name="Timestamp">Its Kafka timestamp.</param>
/// <param name="Key">Absent if it is null.</param>
/// <param name="Value">Absent if it is null.</param>
/// <param name="Headers">In their order.</param>
public sealed record TopicMessage(long Offset, DateTimeOffset Timestamp, byte[]? Key, byte[]? Value, IReadOnlyList<MessageHeader> Headers)
{
    /// <summary>Set by a search, and by a read that asks for it.</summary>
    public MessageText? Text { get; init; }

    /// <summary>Whether its key or its value seems to have a schema id. A gateway decodes no other message.</summary>
    public bool HasSchemaId() => HasSchemaId(Key, isKey: true) || HasSchemaId(Value, isKey: false);

    private bool HasSchemaId(byte[]? bytes, bool isKey) =>
        bytes is not null && (PayloadText.SchemaIdOf(bytes) is not null || ForeignSchemaId.Of(bytes, Headers, isKey) is not null);
}

/// <summary>A header of a message. Several may have one key.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record MessageHeader(string Key, byte[]? Value = null)
{
    /// <summary>As the CLI prints it. It must be escaped for display.</summary>
    public string Line() => $"[{Key}: {(Value is [_, ..] ? PayloadText.Of(Value).Text : KeyText.Of(Value))}]";
}

/// <summary>Messages for one partition, which are appended together.</summary>
/// <param name="Messages">1 to 1,000.</param>
/// <param name="Producer">Makes a retry safe.</param>
/// <schema name="messages">minItems: 1, maxItems: 1000</schema>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ProduceMessagesRequest(IReadOnlyList<NewMessage> Messages, ProducerStamp? Producer = null) : IRequestBody
{
    /// <summary>The most messages and headers, with the request and its producer. It bounds the memory of the parsed body.</summary>
    public const int MaxObjects = 16 * 1024;
}

/// <summary>A message to produce.</summary>
/// <param name="Value">Absent for null, which deletes the key in a compacted topic.</param>
/// <param name="Key">Null by default.</param>
/// <param name="Headers">None by default.</param>
/// <param name="Timestamp">The gateway's time by default.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record NewMessage(
    byte[]? Value = null, byte[]? Key = null, IReadOnlyList<MessageHeader>? Headers = null, DateTimeOffset? Timestamp = null);

/// <summary>The Kafka offsets of messages that are durable.</summary>
public sealed record ProducedMessages(long FirstOffset, long LastOffset);
