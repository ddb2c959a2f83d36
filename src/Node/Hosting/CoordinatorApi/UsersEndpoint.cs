using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Edge.Queries;
using Baton.Node.Cluster;
using Baton.Node.Coordination.Forwarding;
using Baton.Node.Hosting.Access;
using Baton.Node.Hosting.Requests;
using Baton.Node.Leadership;
using Baton.Node.Runtime;

namespace Baton.Node.Hosting.CoordinatorApi;

/// <summary>
/// <c>GET /metadata/users?since=LSN&amp;waitMs=</c>: users, verifiers and ACLs, for gateways and the CLI. Without <c>since</c> the metadata
/// leader responds. With it this node does, once it has a later change, or with 304.
/// </summary>
internal static class UsersEndpoint
{
    public static void MapUsers(this IEndpointRouteBuilder routes) =>
        routes.MapGet("/metadata/users", ReadAsync).Takes(Caller.Client).TakesQuery("since", "waitMs");

    // Node:MaxWaitingReaders does not count these waits: consumers that use it up must not keep a removal from reaching the gateways.
    private static Task<IResult> ReadAsync(
        HttpContext context, MetadataCopy copy, MetadataReader reader, MetadataForwarder forwarder, Drain drain)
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

            var hasChanged = await copy.WaitAsync(state => state.UsersLsn > since, wait, ct);
            reader.ThrowIfStalled();
            return hasChanged ? View() : Results.StatusCode(StatusCodes.Status304NotModified);
        });

        IResult View() => Results.Json(MetadataViews.Users(copy.State), BatonJson.Options);
    }
}
