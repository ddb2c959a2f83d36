using Baton.Core.Http.Routes;
using Baton.Core.Monitoring.Drill;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Hosting;
using Baton.Node.Http.Requests;
using Baton.Node.Runtime;

namespace Baton.Node.Http.ClusterApi;

/// <summary>The control plane's order for an <see cref="Outage"/>.</summary>
internal static partial class OutageEndpoint
{
    // The answer must be gone before its connection is cut.
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(100);

    /// <summary>Lets the server's connections be cut. To be called before the server is told where to listen.</summary>
    public static void AddOutage(this WebApplicationBuilder builder)
    {
        builder.Services.AddSingleton<Outage>();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.ConfigureEndpointDefaults(listen => listen.Use(next =>
        {
            var outage = listen.ApplicationServices.GetRequiredService<Outage>();
            return connection => outage.ServeAsync(connection, next);
        })));
    }

    public static void MapOutage(this IEndpointRouteBuilder routes) =>
        routes.For(PeerRoutes.BeginOutage).Map("", BeginAsync);

    private static async Task<IResult> BeginAsync(HttpRequest request, Outage outage, TimeProvider time, ILogger<Outage> log)
    {
        var order = await JsonBody.ReadAsync<OutageRequest>(request);
        if (order.Ms is < DrillRequest.ShortestOutageMs or > DrillRequest.LongestOutageMs)
        {
            throw new ApiException(
                ApiErrorCode.InvalidArgument, $"ms must be from {DrillRequest.ShortestOutageMs} to {DrillRequest.LongestOutageMs}");
        }

        LogBegins(log, order.Ms);
        request.HttpContext.Response.OnCompleted(() =>
        {
            _ = BeginSoonAsync(outage, TimeSpan.FromMilliseconds(order.Ms), time);
            return Task.CompletedTask;
        });
        return Results.Json(order, BatonJson.Options, statusCode: StatusCodes.Status202Accepted);
    }

    private static async Task BeginSoonAsync(Outage outage, TimeSpan length, TimeProvider time)
    {
        await Task.Delay(Moment, time);
        outage.Begin(length);
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Drill: for {Ms} ms this node responds to no request and sends no heartbeat")]
    private static partial void LogBegins(ILogger log, int ms);
}
