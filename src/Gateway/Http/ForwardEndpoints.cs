using System.Net;
using System.Text.Json;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Log.Import;
using Baton.Core.Log.Retention;
using Baton.Core.Monitoring.Status;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Audit;
using Baton.Edge.Bodies;
using Baton.Edge.Hosting;
using Baton.Edge.Status;
using Baton.Gateway.Access;
using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Runtime;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Http;

/// <summary>The paths of the nodes that are for clients.</summary>
internal static class ForwardEndpoints
{
    /// <summary>Bounds the only body that is parsed here. 1,000 channels take less than half of it.</summary>
    private const int MaxOffsetsBytes = 512 * 1024;

    /// <summary>A node waits this long for other nodes and the storage before it reports that they do not respond.</summary>
    private static readonly TimeSpan SurveyTime = TimeSpan.FromSeconds(4);

    public static void MapForwarding(this IEndpointRouteBuilder routes)
    {
        routes.For(MessageRoutes.AppendMessages).Map("", AppendAsync);
        routes.For(MessageRoutes.ReadMessages).Map("", ReadAsync);
        routes.For(MessageRoutes.ReadChannelChecksum).Map(
            "",
            (string channel, HttpContext context, ClientForwarder forwarder) => ForwardAsync(context, forwarder, channel));
        routes.For(MessageRoutes.AppendToTransaction, isConstrained: false).Map("", AppendAsync);

        // Beginning again leaves a transaction that nobody knows of, and that expires; ending again is answered as the first time.
        routes.MapPost(
            MessageRoutes.AnyTransactionPath,
            (string channel, HttpContext context, ClientForwarder forwarder, PartitionPaths paths) =>
                ForwardAsync(context, forwarder, channel, paths: paths));

        // The offsets in its query make it idempotent.
        routes.For(MessageRoutes.ImportBatches).Map(
            "",
            (string channel, HttpContext context, ClientForwarder forwarder) =>
                ForwardAsync(context, forwarder, channel, slack: ImportWrite.PredecessorWait));
        routes.For(MessageRoutes.EraseRemovedRecords).Map(
            "",
            (string channel, HttpContext context, ClientForwarder forwarder) =>
                ForwardAsync(context, forwarder, channel, slack: EraseRequest.Wait, isAudited: true));
        routes.For(MessageRoutes.FindOffsets).Map("", ForwardOffsetsAsync);

        // Any node can say it, and their leader is asked first: all pages that are open ask one.
        routes.For(StatusRoutes.ReadStatus).Map("", ToMetadataLeaderAsync);
        routes.For(StatusRoutes.CheckService).Map("", CheckServiceAsync);
        routes.For(StatusRoutes.ReadLag).Map("", ForwardSurveyAsync);
        routes.For(StatusRoutes.ReadTopicsReport).Map("", ForwardSurveyAsync);
        routes.For(StatusRoutes.ReadTopicReport).Map("", ForwardSurveyAsync);
        routes.For(StatusRoutes.ReadGroupsReport).Map("", ForwardSurveyAsync);
        routes.For(StatusRoutes.ReadGroupReport).Map("", ForwardSurveyAsync);
        routes.For(StatusRoutes.ListOpenTransactions).Map("", ForwardSurveyAsync);
        routes.For(StatusRoutes.ReadLagMetrics).Map("", ForwardSurveyAsync);
        routes.MapGet(MetadataRoutes.AnyPath, ToMetadataLeaderAsync);
        routes.For(MetadataRoutes.WriteCatalogue).Map(
            "",
            (HttpContext context, ClientForwarder forwarder) => ForwardAsync(context, forwarder, channel: null, isAppend: true));
        routes.MapPost(MetadataRoutes.AnyPath, ToMetadataLeaderAsync);
    }

    private static Task ToMetadataLeaderAsync(HttpContext context, ClientForwarder forwarder) =>
        ForwardAsync(context, forwarder, channel: null);

    private static Task AppendAsync(string channel, HttpContext context, ClientForwarder forwarder, PartitionPaths paths) =>
        ForwardAsync(context, forwarder, channel, isAppend: true, paths);

    // A salvage is of a log, whichever topic has its name now.
    private static Task ReadAsync(string channel, HttpContext context, ClientForwarder forwarder, PartitionPaths paths) =>
        ForwardAsync(context, forwarder, channel, paths: context.Request.Query["salvage"] == "true" ? null : paths);

    private static Task ForwardSurveyAsync(HttpContext context, ClientForwarder forwarder) =>
        forwarder.ForwardAsync(SurveyOf(context), context);

    private static ForwardedRequest SurveyOf(HttpContext context)
    {
        var (path, query) = (context.Request.Path.ToUriComponent(), context.Request.QueryString);
        return new ForwardedRequest(HttpMethod.Get, null, path, query, new RepeatableBody(ReadOnlyMemory<byte>.Empty, null))
        {
            Slack = SurveyTime,
        };
    }

    // Gateways do not register, so no node can report their jobs and limits.
    private static async Task CheckServiceAsync(
        HttpContext context, Forwarder forwarder, [FromServices] IEnumerable<IProblemSource> sources, IOptions<GatewaySettings> settings)
    {
        var ct = context.RequestAborted;
        var request = SurveyOf(context) with { UserAuthorization = context.UserAuthorization(), IsOfHttpClient = true };
        using var answer = await forwarder.AnswerAsync(request, TimeSpan.FromMilliseconds(settings.Value.HoldMs), ct);
        if (answer.Status != HttpStatusCode.OK || sources.SelectMany(s => s.Problems()).ToList() is not { Count: > 0 } own)
        {
            await answer.PassOnAsync(context.Response, ct);
            return;
        }

        var report = JsonSerializer.Deserialize<ServiceReport>((await answer.BodyAsync(ct)).Span, BatonJson.Options)!;
        context.Response.Headers.CacheControl = "no-store";
        await context.Response.WriteAsJsonAsync(report with { Problems = [.. report.Problems, .. own] }, BatonJson.Options, ct);
    }

    // Goes to the leader of the first channel, which reports NotLeader for those that it does not lead.
    private static async Task ForwardOffsetsAsync(HttpContext context, ClientForwarder forwarder)
    {
        var body = await RequestBody.ReadAsync(context.Request);
        var channels = body.Length <= MaxOffsetsBytes ? RequestJson.Parse<OffsetsRequest>(body.Span).Channels : null;
        var first = channels is [{ Channel: { } channel }, ..]
            ? channel
            : throw new ApiException(ApiErrorCode.InvalidArgument, $"channels must be a list of 1 to {FetchRequest.MaxChannels}");
        var content = new RepeatableBody(body, "application/json");
        await forwarder.ForwardAsync(
            new ForwardedRequest(HttpMethod.Post, first, MessageRoutes.FindOffsets.Target, context.Request.QueryString, content), context);
    }

    private static async Task ForwardAsync(
        HttpContext context, ClientForwarder forwarder, string? channel, bool isAppend = false, PartitionPaths? paths = null,
        TimeSpan slack = default, bool isAudited = false)
    {
        var request = context.Request;
        var body = context.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody == true
            ? await RequestBody.ReadAsync(request)
            : ReadOnlyMemory<byte>.Empty;
        var isGet = HttpMethods.IsGet(request.Method);
        var (method, content) = (isGet ? HttpMethod.Get : HttpMethod.Post, new RepeatableBody(body, request.ContentType));
        await forwarder.ForwardAsync(
            new ForwardedRequest(method, channel, request.Path.ToUriComponent(), request.QueryString, content)
            {
                IsAppend = isAppend,
                Slack = slack,
                Author = isAudited || (channel is null && !isGet) ? AuthorHeaders.Of(request) with { Principal = null } : null,
                ClientStamp = isAppend && request.Headers[BatonHeaders.Producer].ToString() is { Length: > 0 } stamp ? stamp : null,

                // Of what takes no stamp, nothing says whether it was done already.
                IsRepeatable = isGet || isAppend || channel is not null,
            },
            context,
            paths);
    }
}
