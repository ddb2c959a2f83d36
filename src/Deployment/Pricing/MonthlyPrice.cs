using Baton.Deployment.Azd;
using Baton.Deployment.Sizes;

namespace Baton.Deployment.Pricing;

/// <summary>
/// What a deployment costs while it is idle, in US dollars a month at the list prices of East US. Writes, stored data and traffic are
/// extra: docs/operate/cost.md.
/// </summary>
public static class MonthlyPrice
{
    /// <summary>A zone-redundant app keeps two instances ready for each of its five scale groups.</summary>
    private const int ZoneRedundantInstances = 10;

    /// <summary>One for HTTP and one for Durable.</summary>
    private const int PromotionInstances = 2;

    // The six endpoints of infra/cluster.bicep and that of Kubernetes, and the zones of infra/private-zones.json.
    private const int PrivateEndpoints = 7, PrivateLinkZones = 6;

    /// <summary>A witness. Each private cluster's endpoint for it is part of that cluster's price.</summary>
    public static decimal Witness => 1.20m;

    /// <summary>The pair's name in Traffic Manager, without DNS queries.</summary>
    public static decimal PairName => 5m;

    /// <summary>One cluster. Every VM size is priced by its vCPUs, at the rate of the default size.</summary>
    /// <param name="azdSettings">Its azd environment. A missing or empty setting has its default.</param>
    /// <exception cref="DeploymentException">A setting of its size is invalid.</exception>
    public static decimal OfCluster(IReadOnlyDictionary<string, string> azdSettings)
    {
        var settings = new AzdSettings(azdSettings);
        var size = ClusterSize.Of(settings);
        var usd = FixedCosts.Hosts((double)size.Nodes * size.MachineCores, size.Gateways * size.GatewayCores)
            + FixedCosts.ControlPlane(size.Nodes)
            + FixedCosts.MoreReadyInstances(MoreReadyInstances(settings))
            + FixedCosts.Telemetry(size.Nodes, size.Gateways)
            + Alerts(settings)
            + PrivateNetwork(settings);
        return Math.Round((decimal)usd, 2, MidpointRounding.AwayFromZero);
    }

    private static int MoreReadyInstances(AzdSettings settings)
    {
        if (settings["BATON_ZONE_REDUNDANT"] == "true")
        {
            return ZoneRedundantInstances - Price.ReadyInstances;
        }

        var ready = settings.Or("BATON_PROMOTION_READY", "auto");
        return ready == "true" || (ready == "auto" && settings.Has("BATON_PEER_NETWORK_ID")) ? PromotionInstances : 0;
    }

    private static double Alerts(AzdSettings settings) =>
        settings.Has("BATON_ALERT_EMAIL") || settings.Has("BATON_ALERT_ACTION_GROUP_ID") ? Price.AlertRule.Of(FixedCosts.AlertRules) : 0;

    private static double PrivateNetwork(AzdSettings settings)
    {
        if (settings["BATON_PRIVATE_NETWORK"] != "true")
        {
            return 0;
        }

        // The gateways always have a zone of their own.
        var endpoints = settings.Has("BATON_WITNESS_ID") ? PrivateEndpoints + 1 : PrivateEndpoints;
        var zones = settings.Has("BATON_DNS_ZONES") ? 1 : PrivateLinkZones + 1;
        return Price.PremiumServiceBus.Of(Price.MonthHours) + Price.PrivateEndpoint.Of(endpoints * Price.MonthHours)
            + Price.PrivateZone.Of(zones);
    }
}
