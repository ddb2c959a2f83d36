using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Audit;
using Baton.Edge.Bodies;
using Baton.Edge.Hosting;
using Baton.Edge.Queries;
using Baton.Node.Access;
using Baton.Node.Cluster;
using Baton.Node.Cluster.Leadership;
using Baton.Node.Coordination.Forwarding;
using Baton.Node.Http.Requests;
using Baton.Node.Log;
using Baton.Node.Runtime;

namespace Baton.Node.Http.CoordinatorApi;

/// <summary>
/// Users, verifiers, ACLs and quotas, for gateways and the CLI. The metadata leader responds to a read without <c>since</c>. With
/// <c>?since=LSN&amp;waitMs=</c> this node does, once it has a later change, or with 304.
/// </summary>
internal static class UsersEndpoint
{
    public static void MapUsers(this IEndpointRouteBuilder routes)
    {
        MapRead(MetadataRoutes.ReadUsers, new(state => state.UsersLsn, UsersFor));
        MapRead(MetadataRoutes.ReadQuotas, new(state => state.QuotasLsn, (state, _) => StoredQuotas.ViewOf(state)));
        routes.For(MetadataRoutes.AlterQuotas).Map("", AlterQuotasAsync);

        void MapRead(HttpRoute route, Table table) => routes.For(route)
            .Map("", (HttpContext context, MetadataCopy copy, MetadataReader reader, MetadataForwarder forwarder, Drain drain) =>
                ReadAsync(table, context, copy, reader, forwarder, drain));
    }

    private static UsersView UsersFor(MetadataState state, UserRequest caller) =>
        caller.Identity.IsSuperuser ? MetadataViews.Users(state) : MetadataViews.Users(state).WithoutKeys();

    // Node:MaxWaitingReaders does not count these waits: consumers that use it up must not keep a removal from reaching the gateways.
    private static Task<IResult> ReadAsync(
        Table table, HttpContext context, MetadataCopy copy, MetadataReader reader, MetadataForwarder forwarder, Drain drain)
    {
        var since = QueryNumber.Read(context.Request.Query, "since", otherwise: -1, 0, long.MaxValue);
        var wait = TimeSpan.FromMilliseconds(QueryNumber.Read(context.Request.Query, "waitMs", 0, 0, RequestLimits.WaitMs));
        return drain.AnswerAsync(context, async ct =>
        {
            if (since < 0)
            {
                var request = ForwardedRequest.Of(context.Request, ReadOnlyMemory<byte>.Empty);
                return await forwarder.AnswerAsync(request, (_, _) => Task.FromResult(View()), ct);
            }

            var hasChanged = await copy.WaitAsync(state => table.LsnOf(state) > since, wait, ct);
            reader.ThrowIfStalled();
            return hasChanged ? View() : Results.StatusCode(StatusCodes.Status304NotModified);
        });

        IResult View() => Results.Json(table.ViewOf(copy.State, context.UserOf()), BatonJson.Options);
    }

    private static async Task<IResult> AlterQuotasAsync(HttpContext context, MetadataForwarder forwarder, Drain drain)
    {
        var stamp = ProducerHeader.Read(context.Request);
        if (!context.Request.HasJsonContentType())
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, "this path requires content type application/json");
        }

        var body = await RequestBody.ReadAsync(context.Request);
        var request = JsonBody.Parse<AlterQuotasRequest>(body.Span);
        var problem = request.Quotas.Count is < 1 or > MetadataLimits.MaxCommandsPerRequest || request.Quotas.Any(quota => quota is null)
            ? $"quotas must be a list of 1 to {MetadataLimits.MaxCommandsPerRequest} objects"
            : request.Quotas.Select(quota => quota.Check()).FirstOrDefault(found => found is not null);
        if (problem is not null)
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, problem);
        }

        return await drain.AnswerAsync(context, ct => forwarder.AnswerAsync(
            ForwardedRequest.Of(context.Request, body) with { Author = AuthorHeaders.Of(context.Request) },
            async (coordinator, own) =>
            {
                var producer = context.ProducerOf(own is null ? stamp : ProducerHeader.Parse(own)).WithDigestOf(request);
                var written = await coordinator.Commands.WriteQuotasAsync(request.Quotas, producer, context.AuthorOf(), ct);
                return Results.Json(written, BatonJson.Options);
            },
            ct));
    }

    private sealed record Table(Func<MetadataState, long> LsnOf, Func<MetadataState, UserRequest, object> ViewOf);
}
