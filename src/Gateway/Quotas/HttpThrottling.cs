using Baton.Core.Api;
using Baton.Core.Users;
using Baton.Edge.Bodies;
using Baton.Gateway.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Quotas;

/// <summary>
/// Counts the messages that a user or a token writes and reads over HTTP, in the buckets of its Kafka clients. A request waits unread for
/// up to <c>Gateway:HoldMs</c>, or gets 429. The client secret is not limited here, because operators' commands use it.
/// </summary>
internal static class HttpThrottling
{
    /// <summary>Middleware; goes behind authentication.</summary>
    public static IApplicationBuilder UseQuotas(this IApplicationBuilder app)
    {
        var throttles = app.ApplicationServices.GetRequiredService<Throttles>();
        var time = app.ApplicationServices.GetRequiredService<TimeProvider>();
        var hold = TimeSpan.FromMilliseconds(app.ApplicationServices.GetRequiredService<IOptions<GatewaySettings>>().Value.HoldMs);
        return app.Use((context, next) => throttles.HasQuotas && ClientOf(context) is { } client && throttles.Find(client) is { } bucket
            ? ThrottleAsync(context, client, bucket, next)
            : next(context));

        async Task ThrottleAsync(HttpContext context, QuotaClient client, TokenBucket bucket, RequestDelegate next)
        {
            var (began, delay) = (time.GetTimestamp(), bucket.Delay);
            if (delay > TimeSpan.Zero)
            {
                throttles.Report(client, bucket, delay);
                RejectIf(delay > hold, bucket);
            }

            // A longer body is rejected unread.
            var announced = client.Key == Quota.Produce ? Math.Min(context.Request.ContentLength ?? 0, BodyLimits.BodyBytes) : 0;
            await throttles.ChargeAsync(
                client, announced, () => RejectIf(time.GetElapsedTime(began) > hold, bucket), context.RequestAborted);
            if (client.Key == Quota.Consume)
            {
                context.Response.Body = new ChargedStream(context.Response.Body, bucket);
            }
            else if (context.Request.ContentLength is null)
            {
                context.Request.Body = new ChargedStream(context.Request.Body, bucket);
            }

            await next(context);
        }
    }

    private static QuotaClient? ClientOf(HttpContext context) =>
        context.Features.Get<Identity>() is { Principal.Kind: PrincipalKind.User or PrincipalKind.Token } identity
        && (context.GetEndpoint() as RouteEndpoint)?.RoutePattern.RawText?.Split('/')[^1] is "messages" or "search"
            ? new QuotaClient(HttpMethods.IsGet(context.Request.Method) ? Quota.Consume : Quota.Produce, identity.Name, ClientId: "")
            : null;

    private static void RejectIf(bool waitsTooLong, TokenBucket bucket)
    {
        if (waitsTooLong)
        {
            var quota = bucket.Quota;
            throw new ApiException(
                ApiErrorCode.Overloaded,
                $"the quota {quota.Key}={quota.BytesPerSecond} of {quota.Entity()} is used up: wait, or raise it with `baton users quota`")
            {
                RetryAfterSeconds = (int)bucket.Delay.TotalSeconds + 1,
            };
        }
    }
}
