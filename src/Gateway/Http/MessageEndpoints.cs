using System.Globalization;
using System.Text.Json;
using Baton.Core.Access;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Log.Producers;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Limits;
using Baton.Core.Runtime.Text;
using Baton.Edge.Bodies;
using Baton.Edge.Hosting;
using Baton.Edge.Queries;
using Baton.Gateway.Access;
using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Log.Schemas;
using Baton.Gateway.Log.Search;
using Baton.Kafka.Records;

namespace Baton.Gateway.Http;

/// <summary>
/// Produce and consume over HTTP, by topic name, partition and Kafka offset. The caller's right is checked before the topic is looked up,
/// and again by the leader.
/// </summary>
internal static class MessageEndpoints
{
    /// <summary>The query names that the gateway handles itself.</summary>
    private static readonly string[] DecodingNames = ["decode", .. MessageFilter.QueryNames];

    /// <summary>The leader has limited the page's size. The time allows for one timeout of the registry.</summary>
    private static readonly SelectionLimits DecodingLimits = new(int.MaxValue, long.MaxValue, TimeSpan.FromSeconds(4));

    public static void MapTopicMessages(this IEndpointRouteBuilder routes)
    {
        routes.For(MessageRoutes.ConsumeMessages).Map("", ReadAsync);
        routes.For(MessageRoutes.ProduceMessages).Map("", ProduceAsync);
    }

    private static async Task ReadAsync(
        string topic, string partition, HttpContext context, PartitionCalls calls, SchemaCache schemas, SearchSlots slots,
        TimeProvider time)
    {
        await context.RequireAsync(new RequiredRight(AclOperation.Read, AclResource.Topic, topic));
        var (query, ct) = (context.Request.Query, context.RequestAborted);
        var filter = QueryFlag.Read(query, "decode") ? MessageFilter.Of(query) : null;
        var forLeader = filter is null
            ? context.Request.QueryString
            : QueryString.Create(query.Where(pair => !DecodingNames.Contains(pair.Key, StringComparer.OrdinalIgnoreCase)));
        var noBody = new RepeatableBody(ReadOnlyMemory<byte>.Empty, null);
        var route = MessageRoutes.ReadRecords;
        var request = new ForwardedRequest(route.Method, null, route.Path, forLeader, noBody);
        using var response = await calls.SendAsync(topic, IndexOf(partition), route, OfCaller(request, context), ct);
        if (filter is null || (int)response.Status >= StatusCodes.Status400BadRequest)
        {
            await response.PassOnAsync(context.Response, ct);
            return;
        }

        var page = await slots.ReadAsync(
            () => DecodeAsync(response, new MessageSelector(filter, DecodingLimits, schemas, topic, time), ct), ct);
        context.Response.Headers.CacheControl = "no-store";
        await context.Response.WriteAsJsonAsync(page, BatonJson.Options, ct);
    }

    private static async Task<MessagePage> DecodeAsync(NodeAnswer response, MessageSelector selector, CancellationToken ct)
    {
        var page = JsonSerializer.Deserialize<MessagePage>((await response.BodyAsync(ct)).Span, BatonJson.Options)!;
        var matches = new List<TopicMessage>();
        var stoppedAt = await selector.SelectAsync(page.Messages, matches, ct);
        return page with { Messages = matches, NextOffset = stoppedAt ?? page.NextOffset };
    }

    // The messages go on as a Kafka batch, so that the topic's configs apply to them as to any producer's.
    private static async Task ProduceAsync(string topic, string partition, HttpContext context, PartitionCalls calls, TimeProvider time)
    {
        await context.RequireAsync(new RequiredRight(AclOperation.Write, AclResource.Topic, topic));
        var (index, ct) = (IndexOf(partition), context.RequestAborted);
        QueryNames.Check(context, null);
        var produce = await ParseAsync(context.Request);
        var batch = new RepeatableBody(BatchOf(produce.Messages, time.GetUtcNow()), KafkaBatch.MediaType);
        var route = MessageRoutes.AppendMessages;
        var request = new ForwardedRequest(route.Method, null, route.Path, QueryString.Empty, batch)
        {
            IsAppend = true,
            ClientStamp = StampOf(produce.Producer, context.Request),
        };
        using var response = await calls.SendAsync(topic, index, route, OfCaller(request, context), ct);
        if ((int)response.Status >= StatusCodes.Status400BadRequest)
        {
            await response.PassOnAsync(context.Response, ct);
            return;
        }

        var written = JsonSerializer.Deserialize<AppendResponse>((await response.BodyAsync(ct)).Span, BatonJson.Options)!;
        await context.Response.WriteAsJsonAsync(new ProducedMessages(written.FirstLsn - 1, written.LastLsn - 1), BatonJson.Options, ct);
    }

    private static ForwardedRequest OfCaller(ForwardedRequest request, HttpContext context) =>
        request with { UserAuthorization = context.UserAuthorization(), IsOfHttpClient = true, Timeout = ForwardedRequest.MaxTimeout };

    private static int IndexOf(string partition) => int.TryParse(partition, NumberStyles.None, CultureInfo.InvariantCulture, out var index)
        ? index
        : throw Invalid($"the partition is '{Names.Shown(partition)}': give its number, from 0");

    private static async Task<ProduceMessagesRequest> ParseAsync(HttpRequest request)
    {
        if (!JsonText.IsJson(request.ContentType))
        {
            throw Invalid($"this path requires content type application/json, not '{request.ContentType}'");
        }

        var body = await RequestBody.ReadAsync(request);
        if (RequestJson.HasMoreObjects(body.Span, ProduceMessagesRequest.MaxObjects))
        {
            throw Invalid($"the body has more than {ProduceMessagesRequest.MaxObjects} messages and headers: split the request");
        }

        return RequestJson.Parse<ProduceMessagesRequest>(body.Span);
    }

    private static byte[] BatchOf(IReadOnlyList<NewMessage> messages, DateTimeOffset now)
    {
        if (messages.Count == 0 || messages.Count > Caps.MessagesPerAppend.Max)
        {
            throw Invalid($"'messages' has {messages.Count} messages: send 1 to {Caps.MessagesPerAppend.Max}");
        }

        return RecordBatch.Of([.. messages.Select(RecordOf)]);

        KafkaRecord RecordOf(NewMessage message, int index)
        {
            if (message is null || message.Headers?.Any(header => header is null) == true)
            {
                throw Invalid($"'messages[{index}]' or one of its headers is null: each must be an object");
            }

            if (message.Timestamp < DateTimeOffset.UnixEpoch)
            {
                throw Invalid($"'messages[{index}].timestamp' is before 1970, which Kafka does not allow");
            }

            RecordHeader[] headers = [.. (message.Headers ?? []).Select(header => new RecordHeader(header.Key, BytesOf(header.Value)))];
            return new(index, (message.Timestamp ?? now).ToUnixTimeMilliseconds(), BytesOf(message.Key), BytesOf(message.Value), headers);
        }
    }

    // The implicit conversion would turn null into empty.
    private static ReadOnlyMemory<byte>? BytesOf(byte[]? bytes) => bytes is null ? default(ReadOnlyMemory<byte>?) : bytes.AsMemory();

    private static string? StampOf(ProducerStamp? producer, HttpRequest request)
    {
        if (producer is null)
        {
            return request.Headers[BatonHeaders.Producer].ToString() is { Length: > 0 } header ? header : null;
        }

        if (!Names.IsValidId(producer.Id) || producer.Sequence is not >= 0)
        {
            throw Invalid("'producer' needs an id that matches [a-z0-9][a-z0-9._-]{0,62}, and a sequence of 0 or more");
        }

        return string.Create(CultureInfo.InvariantCulture, $"{producer.Id};{producer.Sequence}");
    }

    private static ApiException Invalid(string detail) => new(ApiErrorCode.InvalidArgument, detail);
}
