using Baton.Core.Http.Routes;
using Baton.Edge.Audit;
using Baton.Edge.Bodies;
using Baton.Edge.Hosting;
using Baton.Edge.Queries;
using Baton.Kafka.Messages;
using Baton.Node.Cluster.Leadership;
using Baton.Node.Coordination;
using Baton.Node.Coordination.Forwarding;
using Baton.Node.Coordination.KafkaApis;
using Baton.Node.Http.Requests;
using Baton.Node.Log;
using Baton.Node.Pairs.Mirroring;

namespace Baton.Node.Http.CoordinatorApi;

/// <summary>
/// The adapter between a route and an <see cref="IKafkaHandler{TRequest}"/>. Request and response are Kafka's own bodies, in
/// <see cref="KafkaApi.BodyVersion"/>, so the coordinator alone decides what clients are told. Any node accepts them, and forwards them.
/// </summary>
internal sealed class CoordinatorRoutes(MetadataForwarder forwarder, CommitRelay relay, Drain drain)
{
    /// <summary>SyncGroup has the assignments of all members, and no client can split it.</summary>
    private const int SyncBodyBytes = 64 * 1024 * 1024;

    /// <summary>Maps a route to the handler that is registered for <typeparamref name="TRequest"/>.</summary>
    public static RouteHandlerBuilder Map<TRequest>(
        IEndpointRouteBuilder routes, HttpRoute route, Func<HttpRequest, RequestContext>? readContext = null) =>
        routes.For(route).Map("", (HttpContext http, CoordinatorRoutes adapter) =>
            adapter.ServeAsync<TRequest>(http, readContext?.Invoke(http.Request) ?? RequestContext.None));

    /// <summary>Runs <paramref name="handleAsync"/> if this node is the coordinator, and forwards the request otherwise.</summary>
    public Task<IResult> AtCoordinatorAsync(
        HttpContext http, ReadOnlyMemory<byte> body, Func<Coordinator, CancellationToken, Task<IResult>> handleAsync) =>
        drain.AnswerAsync(http, ct => forwarder.AnswerAsync(
            ForwardedRequest.Of(http.Request, body) with { Author = AuthorHeaders.Of(http.Request) },
            (coordinator, _) => handleAsync(coordinator, ct),
            ct));

    // The consumer protocol added fields to two APIs. A gateway that needs them names the body's version.
    private static KafkaApi ApiOf<TRequest>(IQueryCollection query)
    {
        var api = KafkaApi.Of<TRequest>();
        if (api.Request != typeof(OffsetFetchRequest) && api.Request != typeof(ListGroupsRequest))
        {
            return api;
        }

        return api with { BodyVersion = (short)QueryNumber.Read(query, "version", api.BodyVersion, api.BodyVersion, api.Highest) };
    }

    private async Task<IResult> ServeAsync<TRequest>(HttpContext http, RequestContext context)
    {
        var handler = http.RequestServices.GetRequiredService<IKafkaHandler<TRequest>>();
        var maxBytes = typeof(TRequest) == typeof(SyncGroupRequest) ? SyncBodyBytes : BodyLimits.BodyBytes;
        var body = await RequestBody.ReadAsync(http.Request, maxBytes: maxBytes);
        var api = ApiOf<TRequest>(http.Request.Query);
        var request = KafkaBodies.Read<TRequest>(body, api);
        context = context with { Producer = context.Producer.WithDigestOf(body.Span) };
        return await AtCoordinatorAsync(http, body, async (coordinator, ct) =>
        {
            if (await handler.CheckRoleAsync(coordinator, request, ct) is not { } refusal)
            {
                var response = await handler.HandleAsync(coordinator, request, context, ct);
                return Results.Bytes(MessageCodec.WriteBody(api, response).ToArray());
            }

            if (request is OffsetCommitRequest { MemberId.Length: > 0 } commit && refusal.Primary is not null
                && await relay.SendAsync(MessageCodec.WriteBody(api, commit).ToArray(), ct) is { } relayed)
            {
                return Results.Bytes(relayed);
            }

            throw refusal.ToException();
        });
    }
}
