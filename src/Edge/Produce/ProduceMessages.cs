using System.Text;
using System.Text.Json;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Producers;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Baton.Edge.Produce;

/// <summary>What precedes a Kafka record batch on a link.</summary>
/// <param name="Channel">The partition's channel.</param>
/// <param name="Term">The leader's term according to the gateway's route; 0 for none.</param>
/// <param name="Stamp">The gateway's producer id and sequence, for a batch that has none. Its epoch is 0.</param>
/// <param name="IsPipelined">See <see cref="KafkaBatch.IsPipelined"/>.</param>
/// <param name="TxnId">See <see cref="KafkaBatch.TxnId"/>.</param>
public sealed record BatchHeader(string Channel, long Term, KafkaStamp? Stamp, bool IsPipelined, long TxnId = 0)
{
    /// <summary>The topic that the channel must carry; 0 for any. It needs <see cref="Links.LinkPool.GatewayProtocol"/>.</summary>
    public long TopicId { get; init; }

    /// <summary>The client that sent the batch.</summary>
    public BatchSource? Sender { get; init; }
}

/// <summary>What a leader needs to share a slow secondary between producers.</summary>
/// <param name="Connection">The client's connection. Its id is no client's producer id.</param>
/// <param name="TimeLeft">Until its request times out, in whole milliseconds.</param>
public sealed record BatchSource(long Connection, TimeSpan TimeLeft);

/// <summary>A node's response to a batch: either <paramref name="Written"/> or <paramref name="Problem"/>.</summary>
public sealed record BatchResponse(AppendResponse? Written, Problem? Problem = null);

/// <summary>The request and the response of <see cref="Links.LinkApi.Produce"/>. Numbers are little endian, and -1 is none.</summary>
/// <remarks>
/// <code>
/// request    term:8 producerId:8 sequence:4 flags:1 channelLength:1 txnId:8, the channel, topicId:8 if flagged,
///            connection:8 timeLeftMs:4 if flagged, the record batch
/// response   firstLsn:8 lastLsn:8 timeTick:8 term:8 startLsn:8 appendTimeMs:8, the problem as JSON
/// </code>
/// A request without a batch is a probe. It writes nothing, and gets the response that a valid batch would get.
/// </remarks>
public static class ProduceMessages
{
    internal const int HeaderBytes = 30;
    internal const int ChannelLengthAt = 21;
    internal const int ResponseBytes = 48;

    private const int FlagsAt = 20;
    private const int Pipelined = 1;
    private const int HasTopicId = 2;
    private const int HasSender = 4;
    private const int SenderBytes = 12;

    /// <summary>A request. The batch is not copied.</summary>
    public static ReadOnlyMemory<byte>[] Write(BatchHeader header, ReadOnlyMemory<byte> batch)
    {
        var senderAt = HeaderBytes + header.Channel.Length + (header.TopicId == 0 ? 0 : sizeof(long));
        var head = new byte[senderAt + (header.Sender is null ? 0 : SenderBytes)];
        WriteInt64LittleEndian(head, header.Term);
        WriteInt64LittleEndian(head.AsSpan(8), header.Stamp?.ProducerId ?? -1);
        WriteInt32LittleEndian(head.AsSpan(16), header.Stamp?.FirstSequence ?? 0);
        head[FlagsAt] = (byte)((header.IsPipelined ? Pipelined : 0) | (header.TopicId == 0 ? 0 : HasTopicId));
        head[ChannelLengthAt] = checked((byte)Encoding.ASCII.GetBytes(header.Channel, head.AsSpan(HeaderBytes)));
        WriteInt64LittleEndian(head.AsSpan(22), header.TxnId);
        if (header.TopicId != 0)
        {
            WriteInt64LittleEndian(head.AsSpan(senderAt - sizeof(long)), header.TopicId);
        }

        if (header.Sender is { } sender)
        {
            head[FlagsAt] |= HasSender;
            WriteInt64LittleEndian(head.AsSpan(senderAt), sender.Connection);
            WriteInt32LittleEndian(head.AsSpan(senderAt + sizeof(long)), (int)sender.TimeLeft.TotalMilliseconds);
        }

        return [head, batch];
    }

    /// <summary>A request's header, and where its batch begins.</summary>
    /// <exception cref="ApiException">InvalidArgument: it has none.</exception>
    public static (BatchHeader Header, int BatchAt) ReadHeader(ReadOnlySpan<byte> request)
    {
        if (request.Length < HeaderBytes || request.Length < BatchAt(request))
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, "the request ends inside its batch header");
        }

        var (term, producerId, txnId) = (Int64(request, 0), Int64(request, 8), Int64(request, 22));
        var (sequence, flags) = (ReadInt32LittleEndian(request[16..]), request[FlagsAt]);
        var topicId = (flags & HasTopicId) == 0 ? 0 : Int64(request, SenderAt(request) - sizeof(long));
        if (!IsPositionOrNone(term) || sequence < 0 || flags > (Pipelined | HasTopicId | HasSender) || !IsPositionOrNone(txnId)
            || !IsPositionOrNone(topicId))
        {
            var fields = $"term {term}, sequence {sequence}, flags {flags}, transaction {txnId}, topic {topicId}";
            throw new ApiException(ApiErrorCode.InvalidArgument, $"invalid batch header: {fields}");
        }

        var channel = Encoding.ASCII.GetString(request.Slice(HeaderBytes, request[ChannelLengthAt]));
        var stamp = producerId < 0 ? null : new KafkaStamp(producerId, 0, sequence);
        var header = new BatchHeader(channel, term, stamp, (flags & Pipelined) != 0, txnId)
        {
            TopicId = topicId,
            Sender = (flags & HasSender) == 0 ? null : ReadSender(request[SenderAt(request)..]),
        };
        return (header, BatchAt(request));
    }

    /// <summary>A response.</summary>
    public static ReadOnlyMemory<byte>[] Write(BatchResponse response)
    {
        var (head, at) = (new byte[ResponseBytes], response.Written);
        ReadOnlySpan<long?> fields = [at?.FirstLsn, at?.LastLsn, at?.TimeTick, at?.Term, at?.StartLsn, at?.AppendTimeMs];
        for (var i = 0; i < fields.Length; i++)
        {
            WriteInt64LittleEndian(head.AsSpan(8 * i), fields[i] ?? -1);
        }

        return [head, response.Problem is null ? default : JsonSerializer.SerializeToUtf8Bytes(response.Problem, BatonJson.Options)];
    }

    /// <summary>Reads a response.</summary>
    /// <exception cref="JsonException">It is none.</exception>
    public static BatchResponse ReadResponse(ReadOnlySpan<byte> response) => response.Length switch
    {
        ResponseBytes => new(new AppendResponse(Int64(response, 0), Int64(response, 8), Int64(response, 16), Int64(response, 24))
        {
            StartLsn = Int64(response, 32) is >= 0 and var start ? start : null,
            AppendTimeMs = Int64(response, 40) is >= 0 and var time ? time : null,
        }),
        > ResponseBytes when JsonSerializer.Deserialize<Problem>(response[ResponseBytes..], BatonJson.Options) is { } problem =>
            new(null, problem),
        _ => throw new JsonException("the response to a batch has neither its place nor a problem"),
    };

    private static BatchSource ReadSender(ReadOnlySpan<byte> bytes) =>
        new(Int64(bytes, 0), TimeSpan.FromMilliseconds(ReadInt32LittleEndian(bytes[sizeof(long)..])));

    private static int BatchAt(ReadOnlySpan<byte> request) => SenderAt(request) + ((request[FlagsAt] & HasSender) == 0 ? 0 : SenderBytes);

    private static int SenderAt(ReadOnlySpan<byte> request) =>
        HeaderBytes + request[ChannelLengthAt] + ((request[FlagsAt] & HasTopicId) == 0 ? 0 : sizeof(long));

    private static bool IsPositionOrNone(long number) => number == 0 || ExactNumbers.IsPosition(number);

    private static long Int64(ReadOnlySpan<byte> bytes, int at) => ReadInt64LittleEndian(bytes[at..]);
}
