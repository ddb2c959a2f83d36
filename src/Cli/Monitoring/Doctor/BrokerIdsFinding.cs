using System.Text.Json;
using Baton.Core.Runtime.Json;

namespace Baton.Cli.Monitoring.Doctor;

/// <summary>An advertised host that limits a producer's broker ids. It is a note, since most producers need few.</summary>
internal static class BrokerIdsFinding
{
    private const int MaxIds = 64;

    /// <summary>Null if the host allows all ids, or the gateway's <paramref name="health"/> does not say.</summary>
    public static async Task<Finding?> ReadAsync(HttpResponseMessage? health, CancellationToken ct)
    {
        if (health is not { IsSuccessStatusCode: true, Content.Headers.ContentType.MediaType: "application/json" })
        {
            return null;
        }

        var gateway = JsonSerializer.Deserialize<GatewayHealth>(await health.Content.ReadAsStringAsync(ct), BatonJson.Options);
        return gateway is { MaxBrokerIds: < MaxIds and var ids }
            ? new(
                "broker ids",
                Verdict.Note,
                $"the advertised address {gateway.Kafka} allows only {ids} of {MaxIds}, since each needs its own spelling of the host. "
                    + "An idempotent librdkafka producer with many busy partitions may fall behind.",
                "Set Kafka:AdvertisedHost to a DNS name with at least six letters. With TLS, the certificate must cover it.")
            : null;
    }

    private sealed record GatewayHealth(string? Kafka = null, int? MaxBrokerIds = null);
}
