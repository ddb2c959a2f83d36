using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Lag;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Hosting;
using Baton.Node.Access;
using Baton.Node.Cluster;
using Baton.Node.Http.Requests;
using Baton.Node.Monitoring.Lag;

namespace Baton.Node.Http.CoordinatorApi;

/// <summary>What <c>baton</c> asks for a personal login, which may have no right on the cluster.</summary>
internal static class LoginEndpoints
{
    public static void MapLogin(this IEndpointRouteBuilder routes)
    {
        routes.For(MetadataRoutes.ReadLogin).Map("", ReadAsync);
        routes.For(MetadataRoutes.CheckRights).Map("", CheckRightsAsync);
        routes.For(MetadataRoutes.ReadVisibleLag).Map("", ReadLagAsync);
    }

    private static async Task<IResult> ReadAsync(HttpContext context, string? names, MirrorRole role)
    {
        var (view, caller) = (await role.CheckedViewAsync(context.RequestAborted), context.UserOf().Identity);
        var primary = view.IsReadOnlyCopy ? view.ClusterId : view.Primary;
        var mirrored = (names?.Split(',') ?? []).Where(name => KafkaNames.IsValid(name) && view.Topics?.Matches(name) == true);
        var login = new LoginView(caller.Name, caller.IsSuperuser, view.ClusterId, primary, view.Secondaries ?? [], [.. mirrored])
        {
            Lineage = view.Lineage,
            IsSuperseded = view.IsSuperseded,
            PromotedFrom = view.PromotedFrom,
        };
        return Results.Json(login, BatonJson.Options);
    }

    private static async Task<IResult> CheckRightsAsync(HttpRequest request)
    {
        var rights = (await JsonBody.ReadAsync<CheckRightsRequest>(request)).Rights;
        if (rights.Count > CheckRightsRequest.MaxRights
            || rights.Any(right => right?.Name is null || !Enum.IsDefined(right.Operation) || !Enum.IsDefined(right.Resource)))
        {
            throw new ApiException(
                ApiErrorCode.InvalidArgument,
                $"rights must be a list of up to {CheckRightsRequest.MaxRights} objects, each with an operation, a resource and a name");
        }

        var user = request.HttpContext.UserOf();
        await user.RequireAsync(_ => rights.Select(right => new RequiredRight(right.Operation, right.Resource, right.Name)));
        return Results.Json(new CheckRightsResponse(user.Name), BatonJson.Options);
    }

    private static Task<IResult> ReadLagAsync(
        HttpContext context, string? group, CoordinatorRoutes routes, MetadataCopy copy, LagSurveyor surveyor) =>
        routes.AtCoordinatorAsync(context, ReadOnlyMemory<byte>.Empty, async (_, ct) =>
        {
            var rights = context.UserOf().RightsIn(copy.State);
            var report = await surveyor.ReadAsync(VisibleLag.GroupsIn(copy.State, rights), group, ct);
            return Results.Json(report with { Topics = VisibleLag.RowsOf(report, rights) }, BatonJson.Options);
        });
}
