using Baton.Core.Access;
using Baton.Core.Coordination.OffsetResets;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Time;
using Baton.Edge.Bodies;
using Baton.Edge.Hosting;
using Baton.Node.Access;
using Baton.Node.Http.Requests;
using Baton.Node.Metadata;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Http.CoordinatorApi;

/// <summary><c>POST /metadata/past-offsets</c>. The coordinator serves it, so that a repeated request finds its replay.</summary>
internal static class PastOffsetsEndpoint
{
    public static void MapPastOffsets(this IEndpointRouteBuilder routes) =>
        routes.For(MetadataRoutes.ReadPastOffsets).Map("", ReadAsync);

    private static async Task<IResult> ReadAsync(
        HttpContext context, CoordinatorRoutes routes, MetadataHistory history, IOptions<NodeSettings> node, TimeProvider time)
    {
        if (!context.Request.HasJsonContentType())
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, "this path requires content type application/json");
        }

        var body = await RequestBody.ReadAsync(context.Request);
        var request = JsonBody.Parse<PastOffsetsRequest>(body.Span, maxObjects: 1);
        if (string.IsNullOrEmpty(request.Group))
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, "The group's name is empty.");
        }

        var user = context.UserOf();
        var rights = user.RightsIn(
            await user.RequireAsync(state => RequiredRight.OnNamedGroup(AclOperation.Describe, request.Group, state)));
        return await routes.AtCoordinatorAsync(context, body, async (coordinator, ct) =>
        {
            using var wait = new Deadline(TimeSpan.FromMilliseconds(node.Value.SlowReadMs), time, ct);
            try
            {
                var then = await history.AtAsync(request.At, wait.Token);
                var past = PastOffsets.Of(request, then, coordinator.Store.Cached);
                var visible = past.Topics!.Where(topic => rights.Allow(AclOperation.Describe, AclResource.Topic, topic.Topic)).ToList();
                var hidesOffsets = past.Topics!.Except(visible).Any(topic => topic.Skipped is null);
                return Results.Json(past with { Topics = visible, HidesOffsets = hidesOffsets }, BatonJson.Options);
            }
            catch (OperationCanceledException) when (!ct.IsCancellationRequested)
            {
                return Results.Json(new PastOffsetsResponse(), BatonJson.Options);
            }
        });
    }
}
