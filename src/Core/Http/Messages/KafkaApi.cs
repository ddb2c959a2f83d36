using System.Text.Json.Serialization;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Http.Messages;

/// <summary>A read of record batches of several channels, for a gateway that passes them on to a Kafka client.</summary>
/// <param name="Channels">The channels, all led by the node that is asked: 1 to <see cref="MaxChannels"/>.</param>
/// <param name="WaitMs">How long to wait for something to show.</param>
/// <param name="MaxBytes">Bytes of the answer, but for one batch that is larger.</param>
/// <param name="Isolation">What is visible.</param>
public sealed record FetchRequest(
    IReadOnlyList<ChannelToFetch>? Channels,
    int WaitMs = 0,
    int MaxBytes = int.MaxValue,
    Isolation Isolation = Isolation.Committed)
{
    /// <summary>The most channels of one request.</summary>
    public const int MaxChannels = 1_000;
}

/// <summary>One of them.</summary>
/// <param name="Channel">The channel.</param>
/// <param name="FromLsn">The first LSN wanted.</param>
/// <param name="Term">Its term by the route; 0 where that is not known.</param>
/// <param name="MaxBytes">Bytes of it.</param>
public sealed record ChannelToFetch(string Channel, long FromLsn, long Term = 0, int MaxBytes = int.MaxValue)
{
    /// <summary>The topic that it must carry; 0 for any.</summary>
    public long TopicId { get; init; }
}

/// <summary>What there is of a channel.</summary>
/// <param name="Channel">The channel.</param>
/// <param name="Error">
/// NotLeader, Unavailable, CorruptMessage where it is damaged, RangeNotSatisfiable where it has no such LSN, or NotFound where it carries
/// another topic.
/// </param>
/// <param name="FirstLsn">The first LSN that is retained.</param>
/// <param name="EndLsn">Behind the last message.</param>
/// <param name="StableLsn">Behind the last message that readers of what is committed are shown.</param>
/// <param name="Bytes">How many bytes of the answer are its batches.</param>
/// <param name="HasMore">There are messages behind those, for which the answer had no room.</param>
public sealed record FetchedChannel(
    string Channel, ApiErrorCode? Error, long FirstLsn = 0, long EndLsn = 0, long StableLsn = 0, int Bytes = 0, bool HasMore = false);

/// <summary><c>POST /channels/offsets</c>: where messages of a time begin.</summary>
/// <param name="Channels">The channels, as many as of a <see cref="FetchRequest"/>.</param>
/// <param name="Isolation">What is visible.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record OffsetsRequest(IReadOnlyList<ChannelTime>? Channels, Isolation Isolation = Isolation.Committed) : IRequestBody
{
    /// <summary>Finds about where the appends since each time begin, and their <c>sizeBytes</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ByAppendTime { get; init; }
}

/// <summary>A time in a channel.</summary>
/// <param name="Channel">The channel.</param>
/// <param name="Timestamp">Unix milliseconds; −1 for the end, −2 for the beginning, −3 for the latest message.</param>
/// <param name="Term">Its term by the route; 0 where that is not known.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ChannelTime(string Channel, long Timestamp, long Term = 0)
{
    /// <summary>The timestamp that asks for the beginning. The leader reports the log's size with it.</summary>
    public const long Earliest = -2;

    /// <summary>The timestamp that asks for the end. The isolation level decides whether that is after open transactions.</summary>
    public const long Latest = -1;

    /// <summary>The topic that the channel must carry; 0 for any. It is sent as <see cref="BatonHeaders.TopicId"/>.</summary>
    [JsonIgnore]
    public long TopicId { get; init; }
}

/// <summary>200 of <c>POST /channels/offsets</c>.</summary>
/// <param name="Channels">As asked for, in that order.</param>
public sealed record OffsetsAnswer(IReadOnlyList<FoundOffset> Channels);

/// <summary>Where it begins.</summary>
/// <param name="Channel">The channel.</param>
/// <param name="Error">NotLeader, Unavailable, CorruptMessage, or NotFound where it carries another topic.</param>
/// <param name="Lsn">The LSN; 0 where no message is as late.</param>
/// <param name="Timestamp">The time of that message, or −1.</param>
public sealed record FoundOffset(string Channel, ApiErrorCode? Error, long Lsn = 0, long Timestamp = -1)
{
    /// <summary>With timestamp -2: the bytes of its segments.</summary>
    public long? SizeBytes { get; init; }

    /// <summary>
    /// With timestamp -2, if the log was written by a version that did not apply topic configs: when a later version first opened it. The
    /// age of older records counts from then.
    /// </summary>
    public DateTimeOffset? UpgradedAt { get; init; }

    /// <summary>
    /// With timestamp -2: the LSNs that promotions, restores and repairs have skipped, in order.
    /// </summary>
    public IReadOnlyList<Pairs.Cdc.LsnRange>? Gaps { get; init; }

    /// <summary>With timestamp −2: how far the log is, to compare it with another cluster's.</summary>
    public Pairs.Mirroring.PartitionPosition? Position { get; init; }

    /// <summary>
    /// With <c>byAppendTime</c>: the last message below <c>lsn</c> that is not aborted. Absent if it was not found in time.
    /// </summary>
    public long? PreviousMessageLsn { get; init; }

    /// <summary>With Unavailable: the lookup is still running, and a retry gets its result</summary>
    public bool? IsSlow { get; init; }

    /// <summary>A lookup that has not finished yet.</summary>
    public static FoundOffset Slow(string channel) => new(channel, ApiErrorCode.Unavailable) { IsSlow = true };
}

/// <summary><c>POST /channels/{channel}/messages/delete</c>.</summary>
/// <param name="BeforeLsn">The first LSN to keep, or -1 to delete all messages.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record DeleteMessagesRequest([property: JsonRequired] long BeforeLsn) : IRequestBody
{
    /// <summary>Stands for the LSN behind the last message.</summary>
    public const long All = -1;
}

/// <summary>Its 200.</summary>
/// <param name="FirstLsn">The new start. All records below it are deleted.</param>
public sealed record DeletedMessages(long FirstLsn)
{
    /// <summary>The secondaries whose promotion would undo this removal.</summary>
    /// <inheritdoc cref="MetadataCommandsResponse.Unaware"/>
    public IReadOnlyList<string>? Unaware { get; init; }
}
