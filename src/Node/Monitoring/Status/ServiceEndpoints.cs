using Baton.Core.Http.Routes;
using Baton.Core.Monitoring.Status;
using Baton.Core.Runtime.Json;
using Baton.Edge.Hosting;
using Baton.Edge.Metrics;
using Baton.Edge.Naming;
using Baton.Edge.Status;
using Baton.Node.Cluster;
using Baton.Node.Cluster.Leadership;
using Baton.Node.Http.Requests;
using Baton.Node.Runtime;
using Baton.Node.Runtime.Settings;
using Baton.Storage.Status;
using Microsoft.Extensions.Options;

namespace Baton.Node.Monitoring.Status;

/// <summary>What this node cannot serve, and what the cluster cannot.</summary>
internal static class ServiceEndpoints
{
    /// <summary>Jobs, transactions, capacity and overload have metrics of their own.</summary>
    private static readonly string[] Kinds =
    [
        ServiceProblem.Channel, ServiceProblem.Group, ServiceProblem.Limit, ServiceProblem.Storage, ServiceProblem.Import,
        ServiceProblem.Restore, ServiceProblem.Pending,
    ];

    public static void AddServiceCheck(this IServiceCollection services) => services
        .AddSingleton<StorageProblems>()
        .AddSingleton<IProblemSource>(s => s.GetRequiredService<StorageProblems>())
        .AddSingleton<IProblemSource, PendingProblems>()
        .AddSingleton<WriteBacklog>()
        .AddSingleton<IProblemSource>(s => s.GetRequiredService<WriteBacklog>())
        .AddSingleton<StatusCalls>()
        .AddSingleton<SharedSurveys>()
        .AddSingleton(s => ActivatorUtilities.CreateInstance<ServiceReader>(s, s.GetRequiredService<IOptions<ClusterSettings>>().Value.Id));

    public static void MapServiceCheck(this IEndpointRouteBuilder routes)
    {
        var sources = routes.ServiceProvider.GetServices<IProblemSource>().ToList();
        var text = routes.ServiceProvider.GetRequiredService<KnownNames>().Text;
        routes.For(StatusRoutes.ReadProblems).Map("", () => Results.Json(Problems().Select(p => p.Rewrite(text)), BatonJson.Options));
        routes.For(StatusRoutes.CheckService).Map("", CheckAsync);
        var metrics = routes.ServiceProvider.GetRequiredService<MetricRegistry>();
        var backlog = routes.ServiceProvider.GetRequiredService<WriteBacklog>();
        metrics.Gauge("baton_node_write_backlog_seconds", "The age of the oldest queued write.", () => backlog.Oldest.TotalSeconds);
        metrics.Gauge(
            "baton_service_problems", "What this node knows that it cannot serve, by kind.", ["kind"], () => CountByKind(Problems()));

        List<ServiceProblem> Problems() => [.. sources.SelectMany(s => s.Problems())];
    }

    private static IEnumerable<Sample> CountByKind(List<ServiceProblem> problems) =>
        Kinds.Select(kind => new Sample(problems.Count(p => p.Kind == kind), kind));

    private static Task<IResult> CheckAsync(
        HttpContext context, ServiceReader reader, StatusCalls calls, SharedSurveys shared, Drain drain) =>
        drain.AnswerAsync(context, async ct =>
        {
            context.Response.Headers.CacheControl = "no-store";
            var report = await shared.ReadAsync("", StatusReader.FreshFor, () => reader.ReadAsync(AskAsync, drain.Over), ct);
            return Results.Json(report, BatonJson.Options);

            async Task<NodeProblems> AskAsync(string nodeId, Uri endpoint)
            {
                var (problems, failure) = await calls.CallAsync(nodeId, endpoint, StatusRoutes.ReadProblems, drain.Over);
                return new NodeProblems(nodeId, problems, failure);
            }
        });
}
