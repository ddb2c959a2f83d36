using Baton.Core.Coordination.OffsetResets;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Lag;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Audit;
using Baton.Edge.Bodies;
using Baton.Edge.Hosting;
using Baton.Node.Access;
using Baton.Node.Cluster.Leadership;
using Baton.Node.Coordination;
using Baton.Node.Coordination.Forwarding;
using Baton.Node.Http.Requests;
using Baton.Node.Log;
using Baton.Node.Monitoring.Lag;

namespace Baton.Node.Http.CoordinatorApi;

/// <summary><c>POST /metadata/reset-offsets</c>. Any node forwards it to the coordinator.</summary>
internal static class OffsetResetEndpoint
{
    public static void MapOffsetResets(this IEndpointRouteBuilder routes) =>
        routes.For(MetadataRoutes.ResetOffsets).Map("", ResetAsync);

    private static async Task<IResult> ResetAsync(HttpContext context, MetadataForwarder forwarder, LagSurveyor surveyor, Drain drain)
    {
        var stamp = ProducerHeader.Read(context.Request);
        if (!context.Request.HasJsonContentType())
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, "this path requires content type application/json");
        }

        var body = await RequestBody.ReadAsync(context.Request);
        var request = JsonBody.Parse<OffsetResetRequest>(body.Span, maxObjects: MetadataLimits.MaxOffsetsPerGroup + 1);
        var user = context.UserOf();
        var rights = user.RightsIn(await user.RequireAsync(state => OffsetResetRights.For(request, state)));
        var forwarded = ForwardedRequest.Of(context.Request, body) with { Author = AuthorHeaders.Of(context.Request) };
        return await drain.AnswerAsync(
            context, ct => forwarder.AnswerAsync(forwarded, (coordinator, own) => ResetHereAsync(coordinator, own, ct), ct));

        async Task<IResult> ResetHereAsync(Coordinator coordinator, string? own, CancellationToken ct)
        {
            if (request.DryRun)
            {
                var state = coordinator.Store.Cached;
                var report = await surveyor.RunAsync(new LagSurvey(state, coordinator.GroupAdmin.PreviewReset(state, request)), ct);
                return Results.Json(new OffsetResetResponse(VisibleLag.RowsOf(report, rights)), BatonJson.Options);
            }

            var producer = context.ProducerOf(own is null ? stamp : ProducerHeader.Parse(own)).WithDigestOf(request);
            await coordinator.GroupAdmin.ResetAsync(request, producer, context.AuthorOf(), ct);
            return Results.Json(new OffsetResetResponse(), BatonJson.Options);
        }
    }
}
