using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Core.Log.Retention;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Time;
using Baton.Edge.Bodies;
using Baton.Edge.Hosting;
using Baton.Node.Access;
using Baton.Node.Http.PartitionApi;
using Baton.Node.Http.Requests;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Http.CoordinatorApi;

/// <summary><c>POST /metadata/erase-remnants</c>. Each cluster keeps its own deleted topics, so a secondary serves it too.</summary>
internal static class EraseRemnantsEndpoint
{
    public static void MapEraseRemnants(this IEndpointRouteBuilder routes) =>
        routes.For(MetadataRoutes.EraseRemnants).Map("", ServeAsync);

    private static async Task<IResult> ServeAsync(
        HttpContext context, CoordinatorRoutes routes, SlowReads slowReads, IOptions<NodeSettings> node, TimeProvider time)
    {
        if (!context.Request.HasJsonContentType())
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, "this path requires content type application/json");
        }

        var body = await RequestBody.ReadAsync(context.Request);
        var request = JsonBody.Parse<EraseRemnantsRequest>(body.Span, maxObjects: 1);
        if (!KafkaNames.IsValid(request.Topic))
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, KafkaNames.InvalidTopic(request.Topic));
        }

        await context.UserOf().RequireAsync(state => [RequiredRight.OnTopic(AclOperation.Delete, request.Topic, state)]);
        return await routes.AtCoordinatorAsync(context, body, async (coordinator, ct) =>
        {
            var author = context.AuthorOf();
            var key = (coordinator, request with { TopicIds = null }, request.TopicIds?.Count);
            using var wait = new Deadline(TimeSpan.FromMilliseconds(node.Value.SlowReadMs), time, ct);
            var (result, _) = await slowReads.RunAsync<RemnantReport>(key, bytes: 0, RunAsync, wait.Token);
            return Results.Json(new EraseRemnantsResponse(result), BatonJson.Options);

            Task<RemnantReport> RunAsync(RemnantReport? earlier, CancellationToken stop) =>
                earlier is null ? coordinator.Eraser.ServeAsync(request, author, stop) : Task.FromResult(earlier);
        });
    }
}
