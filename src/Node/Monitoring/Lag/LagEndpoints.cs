using Baton.Core.Http.Routes;
using Baton.Core.Monitoring.Lag;
using Baton.Core.Runtime.Json;
using Baton.Edge.Hosting;
using Baton.Edge.Metrics;
using Baton.Edge.Status;
using Baton.Node.Cluster.Leadership;
using Baton.Node.Coordination.Forwarding;
using Baton.Node.Http.Requests;

namespace Baton.Node.Monitoring.Lag;

/// <summary>Consumer lag over HTTP: docs/reference/consumer-lag.md. Any node forwards the reads to the metadata leader.</summary>
internal static class LagEndpoints
{
    public static void AddLag(this IServiceCollection services) =>
        services.AddSingleton<LagMeter>().AddSingleton<LagSurveyor>().AddSingleton<LagMetrics>()
            .AddSingleton<IProblemSource>(s => s.GetRequiredService<BlockingTransactions>());

    public static void MapLag(this IEndpointRouteBuilder routes)
    {
        var metrics = routes.ServiceProvider.GetRequiredService<MetricRegistry>();
        routes.ServiceProvider.GetRequiredService<LagMetrics>().AddTo(metrics);
        routes.ServiceProvider.GetRequiredService<BlockingTransactions>().AddTo(metrics);
        routes.For(StatusRoutes.ReadLag).Map("", ReportAsync);
        routes.For(StatusRoutes.ReadLagMetrics).Map("", ScrapeAsync);
        routes.For(StatusRoutes.MeasureLag).Map("", MeasureAsync);
    }

    private static Task<IResult> ReportAsync(HttpContext context, string? group, LagSurveyor surveyor) =>
        AtLeaderAsync(context, async ct => Results.Json(await surveyor.ReadAsync(group, ct), BatonJson.Options));

    private static Task<IResult> ScrapeAsync(HttpContext context, LagMetrics lag, MetricRegistry metrics) =>
        AtLeaderAsync(context, async ct =>
        {
            await lag.RefreshAsync().WaitAsync(ct);
            return metrics.ScrapeGauges(LagMetrics.Prefix, context.RequestAborted);
        });

    private static async Task<IResult> MeasureAsync(HttpRequest request, LagMeter meter, CancellationToken ct) =>
        Results.Json(await meter.MeasureAsync(await JsonBody.ReadAsync<LagRequest>(request), ct), BatonJson.Options);

    private static Task<IResult> AtLeaderAsync(HttpContext context, Func<CancellationToken, Task<IResult>> readAsync)
    {
        var (services, request) = (context.RequestServices, ForwardedRequest.Of(context.Request, ReadOnlyMemory<byte>.Empty));
        return services.GetRequiredService<Drain>().AnswerAsync(
            context, ct => services.GetRequiredService<MetadataForwarder>().AnswerAsync(request, (_, _) => readAsync(ct), ct));
    }
}
