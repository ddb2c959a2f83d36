using Baton.Core.Http.Routes;
using Baton.Core.Restore;
using Baton.Core.Runtime.Json;
using Baton.Edge.Hosting;
using Baton.Node.Coordination;
using Baton.Node.Http.Requests;
using Baton.Node.Log.Channels;
using Baton.Node.Restore;
using Baton.Node.Restore.Copying;
using Baton.Node.Runtime;

namespace Baton.Node.Http.ClusterApi;

/// <summary>The steps of a point-in-time restore. The control plane sends each to the right leader, and repeats it after a 503.</summary>
internal static class RestoreEndpoints
{
    public static void AddRestoreSteps(this IServiceCollection services) =>
        services.AddSingleton<LongCalls>()
            .AddSingleton<PastTopics>()
            .AddSingleton<PastPartitions>()
            .AddSingleton<RestorePlans>();

    public static void MapRestoreSteps(this IEndpointRouteBuilder routes)
    {
        MapStep(routes, RestoreStepRoutes.RestoresPreview, (restores, step, ct) => restores.PreviewAsync(step, ct));
        MapStep(routes, RestoreStepRoutes.RestoresBegin, (restores, step, ct) => restores.BeginAsync(step, ct));
        MapStep(routes, RestoreStepRoutes.RestoresCopied, (restores, step, ct) => restores.CopiedAsync(step.Id, ct));
        MapStep(routes, RestoreStepRoutes.RestoresWatch, (restores, step, ct) => restores.WatchAsync(step.Id, ct));
        MapStep(routes, RestoreStepRoutes.RestoresEnd, (restores, step, ct) => restores.EndAsync(step, ct));
        routes.For(RestoreStepRoutes.RestoresList).Map("", ListAsync);
        routes.For(RestoreStepRoutes.RestorePlan).Map("", PlanAsync);
        routes.For(RestoreStepRoutes.RestoreCopy).Map("", CopyAsync);
        routes.For(RestoreStepRoutes.RestoreEnd).Map("", EndAsync);
        routes.For(RestoreStepRoutes.RestoreSkip).Map("", SkipAsync);
    }

    private static void MapStep<TStep, TResponse>(
        IEndpointRouteBuilder routes,
        HttpRoute<TStep, TResponse> route,
        Func<RestoreRequests, TStep, CancellationToken, Task<TResponse>> runAsync)
        where TStep : class, IRequestBody =>
        routes.For(route).Map("", async (HttpRequest http, Coordinators coordinators) =>
        {
            var step = await JsonBody.ReadAsync<TStep>(http);
            var restores = coordinators.Require().Restores;
            return await RespondAsync(http, (route.Path, step), ct => runAsync(restores, step, ct));
        });

    private static async Task<IResult> ListAsync(Coordinators coordinators, CancellationToken ct) =>
        Results.Json(await coordinators.Require().Restores.ListAsync(ct), BatonJson.Options);

    private static async Task<IResult> PlanAsync(HttpRequest http, PastPartitions partitions)
    {
        var step = await JsonBody.ReadAsync<RestorePlanStep>(http);
        ChannelNames.Check(step.Channel);
        return await RespondAsync(http, step, ct => partitions.PlanAsync(step, ct));
    }

    private static async Task<IResult> CopyAsync(HttpRequest http, PastLogs logs, TopicGuard topics)
    {
        var step = await JsonBody.ReadAsync<RestoreCopyStep>(http);
        ChannelNames.Check(step.Source.Channel);
        var target = topics.Partition(step.Channel, step.TopicId);
        return await RespondAsync(http, (step.Channel, step.TopicId), ct => logs.CopyAsync(step.Source, target, ct));
    }

    private static async Task<IResult> EndAsync(HttpRequest http, PastLogs logs)
    {
        var step = await JsonBody.ReadAsync<RestoreEndStep>(http);
        ChannelNames.Check(step.Channel);
        return await RespondAsync(http, step, ct => logs.EndOffsetAsync(step.Channel, ct));
    }

    private static async Task<IResult> SkipAsync(HttpRequest http, TopicGuard topics, CancellationToken ct)
    {
        var step = await JsonBody.ReadAsync<RestoreSkipStep>(http);
        await topics.Partition(step.Channel, step.TopicId).Import.SkipToAsync(step.Offset, ct);
        return Results.Json(step.Offset, BatonJson.Options);
    }

    private static async Task<IResult> RespondAsync<T>(HttpRequest http, object key, Func<CancellationToken, Task<T>> workAsync)
    {
        var calls = http.HttpContext.RequestServices.GetRequiredService<LongCalls>();
        return Results.Json(await calls.RunAsync(key, workAsync, http.HttpContext.RequestAborted), BatonJson.Options);
    }
}
