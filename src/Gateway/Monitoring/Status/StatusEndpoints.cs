using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Core.Monitoring.Drill;
using Baton.Core.Monitoring.Status;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Json;
using Baton.Edge.Hosting;
using Baton.Edge.Jobs;
using Baton.Edge.Limits;
using Baton.Edge.Metrics;
using Baton.Edge.Oidc;
using Baton.Edge.Status;
using Baton.Gateway.Access;
using Baton.Gateway.Cluster;
using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Monitoring.Metrics;
using Baton.Gateway.Pairs;
using Baton.Gateway.Runtime;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Monitoring.Status;

/// <summary>A gateway's health.</summary>
/// <param name="Status">ok while it has a route, else noRoute.</param>
/// <param name="GatewayId">Who it is.</param>
/// <param name="RouteVersion">The version of its route; -1 while it has none.</param>
/// <param name="Channels">The number of channels in the route.</param>
/// <param name="Held">How many requests it holds.</param>
/// <param name="Kafka">The advertised address of its Kafka listener, as host:port.</param>
/// <param name="ProgramVersion">Its version.</param>
internal sealed record GatewayHealth(
    string Status, string GatewayId, long RouteVersion, int Channels, int Held, string? Kafka = null, string? ProgramVersion = null)
{
    /// <summary>Which access tokens it accepts.</summary>
    public OidcSummary? Oidc { get; init; }

    /// <summary>The broker ids that this host allows. Absent if Kafka:BrokerIds is set.</summary>
    /// <inheritdoc cref="AdvertisedBroker.MaxAutomaticIds"/>
    public int? MaxBrokerIds { get; init; }

    /// <summary>The advertised address of its listener for the name of the pair, as host:port.</summary>
    public string? PairName { get; init; }

    /// <summary>The setting Cluster:Paired, if it is set.</summary>
    public bool? IsPairNameShared { get; init; }

    /// <summary>Limits, jobs and outages, if any. They do not change the status.</summary>
    public IReadOnlyList<ServiceProblem>? Problems { get; init; }
}

/// <summary>Looking at a gateway changes nothing.</summary>
internal static class StatusEndpoints
{
    public static void MapStatus(this IEndpointRouteBuilder routes)
    {
        // Load balancers ask by either.
        routes.For(StatusRoutes.ReadHealthOfProcess).Map("", Health).TakesAnyone();
        routes.For(StatusRoutes.ProbeHealthOfProcess).Map("", Health).TakesAnyone();
        routes.For(StatusRoutes.ReadPrimaryHealthOfGateway).Map("", PrimaryProbe.RunAsync).TakesAnyone();
        routes.For(StatusRoutes.ProbePrimaryHealthOfGateway).Map("", PrimaryProbe.RunAsync).TakesAnyone();

        routes.For(StatusRoutes.ReadProblems).Map("", ([FromServices] IEnumerable<IProblemSource> sources) =>
            Results.Json(sources.SelectMany(s => s.Problems()), BatonJson.Options));

        // Defines its metric before the first scrape.
        routes.ServiceProvider.GetRequiredService<JobProblems>();
        var scrape = routes.For(StatusRoutes.ReadMetrics);
        if (routes.ServiceProvider.GetRequiredService<IOptions<GatewaySettings>>().Value.ServesMetricsToAnyone())
        {
            scrape.Map("", (MetricRegistry metrics, CancellationToken ct) => metrics.Scrape(ct)).TakesAnyone();
        }
        else
        {
            scrape.Map("", ScrapeAsync).TakesUsers();
        }
    }

    /// <summary>Middleware; goes outermost, so that it sees the answer that leaves. Looking at the gateway is not counted.</summary>
    public static IApplicationBuilder UseRequestMetrics(this IApplicationBuilder app)
    {
        var metrics = app.ApplicationServices.GetRequiredService<GatewayMetrics>();
        var time = app.ApplicationServices.GetRequiredService<TimeProvider>();
        return app.Use(async (context, next) =>
        {
            var began = time.GetTimestamp();
            try
            {
                await next(context);
            }
            finally
            {
                if (context.GetEndpoint()?.Metadata.GetMetadata<ClientAccess.Anyone>() is null
                    && context.Request.Path != StatusRoutes.ReadMetrics.Path)
                {
                    metrics.Ended(context, time.GetElapsedTime(began));
                }
            }
        });
    }

    // The gateway's cached ACLs are enough to allow it, so it works while no node responds.
    private static async Task<IResult> ScrapeAsync(HttpContext context, MetricRegistry metrics)
    {
        await context.RequireAsync(RequiredRight.OnCluster(UserRight.ToMonitor.Operation));
        return metrics.Scrape(context.RequestAborted);
    }

    private static IResult Health(
        IOptions<GatewaySettings> settings,
        IOptions<ClusterSettings> cluster,
        RouteTable routes,
        HeldRequests held,
        AdvertisedBroker broker,
        TokenAuthenticator tokens,
        LimitMonitor limits,
        OverloadMonitor overload,
        JobProblems jobs,
        OutageProblems outages)
    {
        List<ServiceProblem> problems =
            [.. limits.Problems(), .. overload.Problems(), .. jobs.PublicProblems(), .. outages.PublicProblems()];
        var known = routes.Version >= 0;
        var kafka = broker.Door is null ? null : $"{broker.Host}:{broker.Port}";
        return Results.Json(
            new GatewayHealth(
                known ? "ok" : "noRoute", settings.Value.Id, routes.Version, routes.Channels, held.Now, kafka, ProgramVersion.Number)
            {
                Oidc = tokens.Summary,
                MaxBrokerIds = broker.MaxAutomaticIds,
                PairName = broker.PairName is { } name ? $"{name.Host}:{name.Port}" : null,
                IsPairNameShared = cluster.Value.Paired,
                Problems = problems.Count > 0 ? problems : null,
            },
            BatonJson.Options,
            statusCode: known ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable);
    }
}
