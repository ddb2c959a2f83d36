using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Runtime;
using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Gateway.Access.Quotas;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Cluster.Tests.Life;

/// <summary>The quotas of the exactly-once applications. They throttle the rush around an event, and the backlog after it.</summary>
internal static class Quotas
{
    public const string Payer = "payer", Copier = "copier";

    private static readonly Quota[] All =
        [new(Quota.Produce, null, Payer, 500), new(Quota.Produce, null, Copier, 500_000), new(Quota.Consume, null, Copier, 500_000)];

    public static async Task SetUpAsync(Region primary) =>
        _ = (await primary.Client.SendAsync<MetadataCommandsResponse>("metadata/quotas", new AlterQuotasRequest(All))).Value;

    public static void Audit(TestCluster cluster)
    {
        foreach (var gateway in cluster.Regions.SelectMany(region => region.Gateways).Where(gateway => gateway.IsStarted))
        {
            var applied = gateway.Services.GetRequiredService<QuotaCache>().Current;
            if (Array.Find(All, quota => applied.Find(quota.Key, Quota.Anonymous, quota.ClientId!) != quota) is { } lost)
            {
                throw new ViolationException(Promise.PresentQuotas, $"{gateway} does not apply {lost}");
            }
        }
    }
}
