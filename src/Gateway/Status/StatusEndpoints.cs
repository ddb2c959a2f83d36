using Baton.Core.Api;
using Baton.Core.Drill;
using Baton.Core.Status;
using Baton.Edge.Jobs;
using Baton.Edge.Limits;
using Baton.Edge.Metrics;
using Baton.Edge.Oidc;
using Baton.Edge.Status;
using Baton.Gateway.Access;
using Baton.Gateway.Forwarding;
using Baton.Gateway.Kafka;
using Baton.Gateway.Kafka.Mirror;
using Baton.Gateway.Metrics;
using Baton.Gateway.Routing;
using Baton.Gateway.Settings;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Status;

/// <summary>What a gateway says of itself.</summary>
/// <param name="Status">ok while it has a route, else noRoute.</param>
/// <param name="GatewayId">Who it is.</param>
/// <param name="RouteVersion">The version of its route; -1 while it has none.</param>
/// <param name="Channels">How many channels that has.</param>
/// <param name="Held">How many requests it holds.</param>
/// <param name="Kafka">The <c>host:port</c> that it advertises to Kafka clients; absent where it has no listener for them.</param>
/// <param name="ProgramVersion">Its version.</param>
internal sealed record GatewayHealth(
    string Status, string GatewayId, long RouteVersion, int Channels, int Held, string? Kafka = null, string? ProgramVersion = null)
{
    /// <summary>Which access tokens it accepts.</summary>
    public OidcSummary? Oidc { get; init; }

    /// <inheritdoc cref="AdvertisedBroker.MaxAutomaticIds"/>
    public int? MaxBrokerIds { get; init; }

    /// <summary>The <c>host:port</c> that it advertises to the clients of the pair's name; absent without such a listener.</summary>
    public string? PairName { get; init; }

    /// <summary><c>Kafka:PairNameShared</c>; absent if that is not set.</summary>
    public bool? IsPairNameShared { get; init; }

    /// <summary>Its full limits and budgets, failing jobs and outages; absent if none. They do not change the status.</summary>
    public IReadOnlyList<ServiceProblem>? Problems { get; init; }
}

/// <summary>Looking at a gateway changes nothing.</summary>
internal static class StatusEndpoints
{
    private const string MetricsPath = "/metrics";

    public static void MapStatus(this IEndpointRouteBuilder routes)
    {
        // Load balancers ask by either.
        routes.MapMethods("/health", [HttpMethods.Get, HttpMethods.Head], Health).TakesAnyone();
        routes.MapMethods("/health/primary", [HttpMethods.Get, HttpMethods.Head], PrimaryProbe.RunAsync).TakesAnyone();

        routes.MapGet("/status/problems", ([FromServices] IEnumerable<IProblemSource> sources) =>
            Results.Json(sources.SelectMany(s => s.Problems()), BatonJson.Options));

        // Defines its metric before the first scrape.
        routes.ServiceProvider.GetRequiredService<JobProblems>();
        var scrape = routes.MapGet(MetricsPath, (MetricRegistry metrics, CancellationToken ct) => metrics.Scrape(ct));
        if (routes.ServiceProvider.GetRequiredService<IOptions<GatewaySettings>>().Value.AnonymousMetrics)
        {
            scrape.TakesAnyone();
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
                if (context.GetEndpoint()?.Metadata.GetMetadata<ClientAccess.Anyone>() is null && context.Request.Path != MetricsPath)
                {
                    metrics.Ended(context, time.GetElapsedTime(began));
                }
            }
        });
    }

    private static IResult Health(
        IOptions<GatewaySettings> settings,
        IOptions<KafkaSettings> kafkaSettings,
        RouteTable routes,
        OldNodeCheck oldNodes,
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
        if (!known && oldNodes.Problem is { } oldNode)
        {
            problems.Insert(0, oldNode);
        }

        var kafka = broker.Door is null ? null : $"{broker.Host}:{broker.Port}";
        return Results.Json(
            new GatewayHealth(
                known ? "ok" : "noRoute", settings.Value.Id, routes.Version, routes.Channels, held.Now, kafka, ProgramVersion.Number)
            {
                Oidc = tokens.Summary,
                MaxBrokerIds = broker.MaxAutomaticIds,
                PairName = broker.PairName is { } name ? $"{name.Host}:{name.Port}" : null,
                IsPairNameShared = kafkaSettings.Value.PairNameShared,
                Problems = problems.Count > 0 ? problems : null,
            },
            BatonJson.Options,
            statusCode: known ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable);
    }
}
