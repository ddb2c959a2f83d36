using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Core.Monitoring.Overview;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Text;
using Baton.Edge.Hosting;
using Baton.Edge.Queries;
using Baton.Node.Access;
using Baton.Node.Cluster.Leadership;
using Baton.Node.Coordination;
using Baton.Node.Coordination.Forwarding;
using Baton.Node.Http.Requests;

namespace Baton.Node.Monitoring.Overview;

/// <summary>
/// Topics and groups for the status page. Any node forwards the reads to the metadata leader. A name is a query parameter, because a group
/// may be called <c>..</c>.
/// </summary>
internal static class OverviewEndpoints
{
    public static void AddOverview(this IServiceCollection services) =>
        services.AddSingleton<UsageMeter>().AddSingleton<OverviewSurveyor>().AddSingleton<OverviewReader>();

    public static void MapOverview(this IEndpointRouteBuilder routes)
    {
        routes.For(StatusRoutes.ReadTopicsReport).Map("", TopicsAsync);
        routes.For(StatusRoutes.ReadGroupsReport).Map("", GroupsAsync);
        routes.For(StatusRoutes.ReadTopicReport).Map("", TopicAsync);
        routes.For(StatusRoutes.ReadGroupReport).Map("", GroupAsync);
        routes.For(StatusRoutes.MeasureUsage).Map("", MeasureAsync);
    }

    private static Task<IResult> TopicsAsync(HttpContext context, OverviewReader reader)
    {
        var query = ListOf(context.Request.Query, TopicOverview.Sorts);
        return AtLeaderAsync(context, (coordinator, ct) => reader.TopicsAsync(coordinator, context.UserOf(), query, ct));
    }

    private static Task<IResult> GroupsAsync(HttpContext context, OverviewReader reader)
    {
        var query = ListOf(context.Request.Query, GroupOverview.Sorts);
        return AtLeaderAsync(context, (coordinator, ct) => reader.GroupsAsync(coordinator, context.UserOf(), query, ct));
    }

    private static async Task<IResult> TopicAsync(HttpContext context, OverviewReader reader)
    {
        var (name, page) = (await DescribedNameAsync(context, AclResource.Topic), PageOf(context.Request.Query));
        return await AtLeaderAsync(context, (coordinator, ct) => reader.TopicAsync(coordinator, context.UserOf(), name, page, ct));
    }

    private static async Task<IResult> GroupAsync(HttpContext context, OverviewReader reader)
    {
        var (name, page) = (await DescribedNameAsync(context, AclResource.Group), PageOf(context.Request.Query));
        return await AtLeaderAsync(context, (coordinator, ct) => reader.GroupAsync(coordinator, context.UserOf(), name, page, ct));
    }

    private static async Task<IResult> MeasureAsync(HttpRequest request, UsageMeter meter) =>
        Results.Json(meter.Measure(await JsonBody.ReadAsync<UsageRequest>(request)), BatonJson.Options);

    // As in Kafka, the right is checked first, so a denial does not tell whether the name exists.
    private static async Task<string> DescribedNameAsync(HttpContext context, AclResource resource)
    {
        if (context.Request.Query["name"] is not [{ } name])
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, $"give one name, as in {context.Request.Path}?name=orders");
        }

        await context.UserOf().RequireAsync(_ => [new RequiredRight(AclOperation.Describe, resource, name)]);
        return name;
    }

    private static ListQuery ListOf(IQueryCollection query, IReadOnlyList<string> sorts)
    {
        var sort = query["sort"].ToString() is { Length: > 0 } given ? given : ListQuery.ByName;
        if (!sorts.Contains(sort, StringComparer.Ordinal))
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, $"sort is '{Names.Shown(sort)}': give one of {string.Join(", ", sorts)}");
        }

        return PageOf(query) with { Search = query["search"].ToString(), Sort = sort };
    }

    private static ListQuery PageOf(IQueryCollection query) => new(
        Skip: (int)QueryNumber.Read(query, "skip", 0, 0, int.MaxValue),
        Max: (int)QueryNumber.Read(query, "max", ListQuery.DefaultRows, 1, ListQuery.MaxRows));

    private static Task<IResult> AtLeaderAsync<T>(HttpContext context, Func<Coordinator, CancellationToken, Task<T>> readAsync)
    {
        context.Response.Headers.CacheControl = "no-store";
        var (services, request) = (context.RequestServices, ForwardedRequest.Of(context.Request, ReadOnlyMemory<byte>.Empty));
        return services.GetRequiredService<Drain>().AnswerAsync(context, ct => services.GetRequiredService<MetadataForwarder>().AnswerAsync(
            request, async (coordinator, _) => Results.Json(await readAsync(coordinator, ct), BatonJson.Options), ct));
    }
}
