using Baton.Core.Runtime.Errors;
using Baton.Gateway.Pairs;

namespace Baton.Gateway.Monitoring.Status;

/// <summary>
/// <c>/health/primary</c>: whether the pair's name should lead to this gateway. Traffic Manager probes the host that it returns, so the
/// control plane's route of that name cannot serve it. The route is anonymous, and reveals only the role.
/// </summary>
internal static class PrimaryProbe
{
    /// <exception cref="ApiException">It should not.</exception>
    public static async Task<IResult> RunAsync(Brokers brokers, PairRouter router, AdvertisedBroker broker, CancellationToken ct)
    {
        if (broker.Door is null)
        {
            throw Refusal("This gateway has no Kafka listener (Kafka:Port).");
        }

        await brokers.ReadAsync(ct);
        if (router.DecideAsLastHeard(Ask.Probe) == Verdict.Serve)
        {
            return Results.Ok();
        }

        throw Refusal(router.DecideAsLastHeard(Ask.Name) == Verdict.Serve ? "This cluster does not serve." : router.WhyNotAtName());
    }

    private static ApiException Refusal(string reason) => new(ApiErrorCode.Unavailable, reason) { RetryAfterSeconds = 1 };
}
