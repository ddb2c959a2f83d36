using Baton.Core.Access;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Import;
using Baton.Core.Log.Retention;

namespace Baton.Core.Http.Routes;

/// <summary>The routes that write and read messages.</summary>
public static class MessageRoutes
{
    /// <summary>A gateway forwards every path below this, also those of other releases.</summary>
    public const string AnyTransactionPath = "/channels/{channel}/transactions/{**rest}";

    /// <summary>Reads the committed messages of a partition.</summary>
    /// <remarks>416 if the offset is out of range.</remarks>
    /// <response code="200">The messages, and the next offset to read.</response>
    public static HttpRoute<MessagePage> ConsumeMessages { get; } = new(
        HttpMethod.Get, "/topics/{topic}/partitions/{partition}/messages", Caller.Client, RouteTag.Messages)
    {
        Servers = RouteServers.Gateway,
        Right = new(RightScope.InHandler),
        Parameters =
        [
            InPath.Topic,
            InPath.Partition,
            InQuery.Offset,
            InQuery.Shift,
            InQuery.Max with { Description = "0 only with a shift.", Minimum = 0 },
            InQuery.WaitMs,
            InQuery.Decode,
            InQuery.Key,
            InQuery.Header,
            InQuery.Text,
        ],
    };

    /// <summary>Appends messages to a partition as one Kafka batch. Responds when they are durable.</summary>
    /// <remarks>
    /// A retry with the same producer id and sequence appends nothing and gets the same response. Other messages get 409.
    /// </remarks>
    /// <response code="200">The messages are durable.</response>
    public static HttpRoute<ProduceMessagesRequest, ProducedMessages> ProduceMessages { get; } = new(
        HttpMethod.Post, "/topics/{topic}/partitions/{partition}/messages", Caller.Client, RouteTag.Messages)
    {
        Servers = RouteServers.Gateway,
        Right = new(RightScope.InHandler),
        Parameters = [InPath.Topic, InPath.Partition, InHeader.Producer],
    };

    /// <summary>Runs one step of a search through the committed messages of a topic.</summary>
    /// <remarks>While the response has a cursor, repeat the request with it. 429 if too many searches are running.</remarks>
    /// <response code="200">The matches, and how far the search has got.</response>
    public static HttpRoute<SearchPage> SearchMessages { get; } = new(
        HttpMethod.Get, "/topics/{topic}/search", Caller.Client, RouteTag.Messages)
    {
        Servers = RouteServers.Gateway,
        Right = new(RightScope.InHandler),
        Parameters =
        [
            InPath.Topic,
            InQuery.Key,
            InQuery.Header,
            InQuery.Text,
            InQuery.Partition,
            InQuery.SinceTime,
            InQuery.OffsetNumber,
            InQuery.Cursor,
            InQuery.Before,
            InQuery.Max with { Description = "Matches." },
            InQuery.MaxBytes,
        ],
    };

    /// <summary>The leader's part of searchMessages.</summary>
    /// <response code="200">The messages, and the next offset to read.</response>
    public static HttpRoute<ScanPage> ScanRecords { get; } = new(
        HttpMethod.Get, "/channels/{channel}/scan", Caller.Client, RouteTag.Messages)
    {
        Right = new(RightScope.Channel, AclOperation.Read),
        Parameters =
        [
            InPath.Channel,
            InQuery.OffsetNumber with { Description = "The earliest by default." },
            InQuery.SinceMs,
            InQuery.BeforeNumber,
            InQuery.Count,
        ],
    };

    /// <summary>The leader's part of consumeMessages.</summary>
    /// <response code="200">The messages, and the next offset to read.</response>
    public static HttpRoute<MessagePage> ReadRecords { get; } = new(
        HttpMethod.Get, "/channels/{channel}/records", Caller.Client, RouteTag.Messages)
    {
        Right = new(RightScope.Channel, AclOperation.Read),
        Parameters =
        [
            InPath.Channel,
            InQuery.Offset,
            InQuery.Shift,
            InQuery.Max with { Description = "0 only with a shift.", Minimum = 0 },
            InQuery.WaitMs,
        ],
    };

    /// <summary>Reads a channel.</summary>
    /// <remarks>416 with <c>firstAvailable</c> below the retained history.</remarks>
    /// <response code="200">The messages, and the next LSN to read.</response>
    public static HttpRoute<ReadResponse> ReadMessages { get; } = new(
        HttpMethod.Get, "/channels/{channel}/messages", Caller.Client, RouteTag.Messages)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.Channel, AclOperation.Read),
        Parameters =
        [
            InPath.Channel,
            InQuery.From,
            InQuery.Max with { Description = null },
            InQuery.WaitMs with { Description = "How long to long-poll for messages." },
            InQuery.Isolation,
            InQuery.Local with { Description = "Reads this node's own replica." },
            InQuery.Salvage,
        ],
    };

    /// <summary>Appends messages. Responds when they are durable.</summary>
    /// <remarks>
    /// A retry with the same producer id and sequence appends nothing and gets the same response. After 421 the write is not in the log and
    /// never will be; after 503 it may be.
    /// </remarks>
    /// <request>Up to 8 MiB and 1,000 messages. [Frames](reference/http-api.md#binary-frames) are the binary equivalent.</request>
    /// <response code="200">The messages are durable.</response>
    public static HttpRoute<AppendRequest, AppendResponse> AppendMessages { get; } = new(
        HttpMethod.Post, "/channels/{channel}/messages", Caller.Client, RouteTag.Messages)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.Channel, AclOperation.Write),
        Parameters = [InPath.Channel, InHeader.Producer],
        Request = [RouteContent.Json<AppendRequest>(), new RouteContent("application/x-baton-frames")],
    };

    /// <summary>Begins a transaction.</summary>
    /// <remarks>429 above 256 open transactions per channel.</remarks>
    /// <response code="201">The transaction is open.</response>
    public static HttpRoute<BeginTransactionRequest, BeginTransactionResponse> BeginTransaction { get; } = new(
        HttpMethod.Post, "/channels/{channel}/transactions", Caller.Client, RouteTag.Messages)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.Channel, AclOperation.Write),
        Parameters = [InPath.Channel],
        Responses = [RouteResponse.Json<BeginTransactionResponse>(201)],
    };

    /// <summary>Appends messages that become visible on commit.</summary>
    /// <remarks>409 with the reason if the transaction has ended. 413 above 16 MiB in total.</remarks>
    /// <request>Up to 8 MiB and 1,000 messages. [Frames](reference/http-api.md#binary-frames) are the binary equivalent.</request>
    /// <response code="200">The messages are durable.</response>
    public static HttpRoute<AppendRequest, AppendResponse> AppendToTransaction { get; } = new(
        HttpMethod.Post, "/channels/{channel}/transactions/{id:long}/messages", Caller.Client, RouteTag.Messages)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.Channel, AclOperation.Write),
        Parameters = [InPath.Channel, InPath.IdNumber, InHeader.Producer],
        Request = [RouteContent.Json<AppendRequest>(), new RouteContent("application/x-baton-frames")],
    };

    /// <summary>Commits the transaction, which makes its messages visible.</summary>
    /// <response code="200">The transaction is committed.</response>
    public static HttpRoute<AppendResponse> CommitTransaction { get; } = new(
        HttpMethod.Post, "/channels/{channel}/transactions/{id:long}/commit", Caller.Client, RouteTag.Messages)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.Channel, AclOperation.Write),
        Parameters = [InPath.Channel, InPath.IdNumber],
    };

    /// <summary>Rolls the transaction back, which discards its messages.</summary>
    /// <response code="200">The transaction is rolled back.</response>
    public static HttpRoute<AppendResponse> RollBackTransaction { get; } = new(
        HttpMethod.Post, "/channels/{channel}/transactions/{id:long}/rollback", Caller.Client, RouteTag.Messages)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.Channel, AclOperation.Write),
        Parameters = [InPath.Channel, InPath.IdNumber],
    };

    /// <summary>A checksum of one chunk of a channel, for <c>baton verify</c>.</summary>
    /// <remarks>A chunk ends at 8 MiB or 100,000 records; continue after <c>throughLsn</c>. <c>through=0</c> reads no record.</remarks>
    /// <response code="200">The checksum.</response>
    public static HttpRoute<ChannelChecksum> ReadChannelChecksum { get; } = new(
        HttpMethod.Get, "/channels/{channel}/checksum", Caller.Client, RouteTag.Messages)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.Channel, AclOperation.Read),
        Parameters = [InPath.Channel, InQuery.From, InQuery.Through, InQuery.Keys],
    };

    /// <summary>Writes a source's record batches at their offsets, for <c>baton import</c>.</summary>
    /// <remarks>
    /// Offsets of the range that have no record become holes, and what the partition already has is skipped. 409 <c>OutOfOrderSequence</c>
    /// if <c>from</c> is beyond the partition's end. 409 <c>Conflict</c> if the topic is not importing, or the import cannot continue.
    /// </remarks>
    /// <request>The source's whole batches in the range, without aborted ones.</request>
    /// <response code="200">The partition's start and end.</response>
    public static HttpRoute<RawBody, ImportPosition> ImportBatches { get; } = new(
        HttpMethod.Post, "/channels/{channel}/import", Caller.Client, RouteTag.Messages)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Parameters =
        [
            InPath.Channel,
            InQuery.TopicId,
            InQuery.From with { Description = "The range's first offset.", IsRequired = true, Minimum = null, Default = null },
            InQuery.ToNumber,
            InQuery.Start,
            InQuery.End,
        ],
        IsBodyOptional = true,
        Request = [new RouteContent("application/vnd.kafka.recordbatch")],
    };

    /// <summary>Returns the start or end of several channels, or their LSNs at a timestamp.</summary>
    /// <remarks>A gateway forwards the request to the leader of the first channel.</remarks>
    /// <request>Up to 1,000 channels.</request>
    /// <response code="200">One result per channel.</response>
    public static HttpRoute<OffsetsRequest, OffsetsAnswer> FindOffsets { get; } = new(
        HttpMethod.Post, "/channels/offsets", Caller.Client, RouteTag.Messages)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.InHandler),
    };

    /// <summary>Advances the start of a topic's partition for readers.</summary>
    /// <remarks>404 for a channel without a topic, 416 past its end. Under RPO 0, 503 until every secondary has the new start.</remarks>
    /// <response code="200">The partition's new start.</response>
    public static HttpRoute<DeleteMessagesRequest, DeletedMessages> DeleteMessages { get; } = new(
        HttpMethod.Post, "/channels/{channel}/messages/delete", Caller.Client, RouteTag.Messages)
    {
        Right = new(RightScope.Channel, AclOperation.Delete),
        Parameters = [InPath.Channel, InHeader.NoWait],
    };

    /// <summary>Erases a partition's removed records now, for <c>baton topics erase</c>.</summary>
    /// <remarks>
    /// Ends their restore window on this cluster, also on a secondary. It needs Delete on the topic. Repeat the request until the response
    /// has a result: an erasure stops if nobody asks for it for 30 s. 404 if the channel belongs to another topic.
    /// </remarks>
    /// <response code="200">What was erased, and what is kept.</response>
    public static HttpRoute<EraseRequest, EraseResponse> EraseRemovedRecords { get; } = new(
        HttpMethod.Post, "/channels/{channel}/erase", Caller.Client, RouteTag.Messages)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.Channel, AclOperation.Delete),
        Parameters = [InPath.Channel],
    };
}
