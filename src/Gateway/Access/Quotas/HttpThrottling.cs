using Baton.Core.Access;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Bodies;
using Baton.Gateway.Runtime;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Access.Quotas;

/// <summary>
/// Counts the messages that a user or a token writes and reads over HTTP, together with its Kafka clients'. HTTP has no throttle time for
/// a response, so a request waits unread for the one that it finds, or gets 429 if that is above <c>Gateway:HoldMs</c>. The client secret
/// is not limited here, because operators' commands use it.
/// </summary>
internal static class HttpThrottling
{
    /// <summary>Middleware; goes behind authentication.</summary>
    public static IApplicationBuilder UseQuotas(this IApplicationBuilder app)
    {
        var throttles = app.ApplicationServices.GetRequiredService<Throttles>();
        var time = app.ApplicationServices.GetRequiredService<TimeProvider>();
        var hold = TimeSpan.FromMilliseconds(app.ApplicationServices.GetRequiredService<IOptions<GatewaySettings>>().Value.HoldMs);
        return app.Use((context, next) => throttles.HasQuotas && ClientOf(context) is { } client && throttles.Find(client) is { } usage
            ? ThrottleAsync(context, client, usage, next)
            : next(context));

        async Task ThrottleAsync(HttpContext context, QuotaClient client, QuotaUsage usage, RequestDelegate next)
        {
            var (began, delay, quota) = (time.GetTimestamp(), usage.Delay, usage.Quota);
            if (delay > TimeSpan.Zero)
            {
                throttles.Report(client, usage, delay);
            }

            // A longer body is rejected unread.
            var announced = client.Key == Quota.Produce ? Math.Min(context.Request.ContentLength ?? 0, BodyLimits.BodyBytes) : 0;
            if (usage.TryRecord(announced, tolerance: hold) is not null)
            {
                throw Rejection(usage);
            }

            try
            {
                while (delay - time.GetElapsedTime(began) is { TotalMilliseconds: >= 1 } left && throttles.Find(client)?.Quota == quota)
                {
                    await Task.Delay(left < Throttles.CheckInterval ? left : Throttles.CheckInterval, time, context.RequestAborted);
                }
            }
            catch (OperationCanceledException)
            {
                usage.Record(-announced);
                throw;
            }

            if (client.Key == Quota.Consume)
            {
                context.Response.Body = new ChargedStream(context.Response.Body, usage);
            }
            else if (context.Request.ContentLength is null)
            {
                context.Request.Body = new ChargedStream(context.Request.Body, usage);
            }

            await next(context);
        }
    }

    private static QuotaClient? ClientOf(HttpContext context) =>
        context.Features.Get<Identity>() is { Principal.Kind: PrincipalKind.User or PrincipalKind.Token } identity
        && (context.GetEndpoint() as RouteEndpoint)?.RoutePattern.RawText?.Split('/')[^1] is "messages" or "search"
            ? new QuotaClient(HttpMethods.IsGet(context.Request.Method) ? Quota.Consume : Quota.Produce, identity.Name, ClientId: "")
            : null;

    private static ApiException Rejection(QuotaUsage usage)
    {
        var quota = usage.Quota;
        return new ApiException(
            ApiErrorCode.Overloaded,
            $"the quota {quota.Key}={quota.BytesPerSecond} of {quota.Entity()} is used up: wait, or raise it with `baton users quota`")
        {
            RetryAfterSeconds = (int)usage.Delay.TotalSeconds + 1,
        };
    }
}
