namespace Baton.Deployment.Pricing;

/// <summary>The parts of the monthly bill that do not depend on the load, in US dollars. docs/operate/cost.md has their sources.</summary>
internal static class FixedCosts
{
    /// <summary>As in <c>infra/alerts.bicep</c>.</summary>
    public const int AlertRules = 11;

    /// <summary>As in <c>infra/gateway.bicep</c>.</summary>
    private const double GatewayGibPerCore = 2;

    // Counted by the benchmark "idle", with the two instances that are ready for a failover.
    private const double ControlPlaneUsd = 42.50, ControlPlaneUsdPerNode = 0.44;

    // What the exporter sends in a month, and an assumed volume of logs.
    private const double NodeMetricsGib = 2, GatewayMetricsGib = 0.4, LogsGib = 2;

    /// <summary>The timer runs them every five minutes.</summary>
    private const double Checks = Price.MonthHours * 12;

    /// <summary>One sample for each of three triggers, and one for the pair.</summary>
    private const int SamplesPerCheck = 4;

    /// <summary>About what the exporter sends for one sample.</summary>
    private const double SampleGib = 600.0 / (1L << 30);

    /// <summary>The four series of a group's lag on one topic, each with a sample a minute.</summary>
    public static double LagSeries => Price.Monitor.Of(4 * Price.MonthHours * 60 * SampleGib);

    /// <summary>
    /// The probes that the timer sends. Assumed: each keeps on-demand instances busy for three seconds beyond the free grant, and the task
    /// hub's listener never stops, so it polls two queues every second.
    /// </summary>
    public static double Probes =>
        (Checks * 3 * Price.InstanceGb * Price.OnDemandTime.Usd) + Price.StorageQueues.Of(2 * Price.MonthSeconds);

    /// <summary>What one cluster runs on. Gateways always wait for a route, so they do not get the price of an idle app.</summary>
    /// <param name="machines">VMs of the default size. One of twice the size counts twice.</param>
    /// <param name="gatewayCores">vCPUs of all gateways.</param>
    public static (string What, double Quantity, Price Price)[] HostItems(double machines, double gatewayCores) =>
    [
        ("nodes: one VM each, with its local disk", machines * Price.MonthHours, Price.Machine),
        ("nodes: outbound load balancer", Price.MonthHours, Price.LoadBalancer),
        ("nodes: outbound IP address", Price.MonthHours, Price.Address),
        ("gateways: vCPU seconds", gatewayCores * Price.MonthSeconds, Price.GatewayProcessor),
        ("gateways: GiB-s of memory", gatewayCores * GatewayGibPerCore * Price.MonthSeconds, Price.GatewayMemory),
        ("gateways: load balancer", Price.MonthHours, Price.LoadBalancer),
        ("gateways: inbound and outbound IP addresses", 2 * Price.MonthHours, Price.Address),
        ("images", Price.MonthHours / 24, Price.Registry),
    ];

    /// <summary>The sum of <see cref="HostItems"/>, for the vCPUs of all nodes and of all gateways.</summary>
    public static double Hosts(double nodeCores, double gatewayCores) =>
        HostItems(nodeCores / 2, gatewayCores).Sum(item => item.Price.Of(item.Quantity));

    public static double ControlPlane(int nodes) => ControlPlaneUsd + (nodes * ControlPlaneUsdPerNode) + Probes;

    /// <summary>Always-ready instances beyond <see cref="Price.ReadyInstances"/>.</summary>
    public static double MoreReadyInstances(int count) => Price.ReadyBase.Of(count * Price.InstanceGb * Price.MonthSeconds);

    public static double Telemetry(int nodes, int gateways) =>
        Price.Monitor.Of((nodes * NodeMetricsGib) + (gateways * GatewayMetricsGib) + LogsGib + (Checks * SamplesPerCheck * SampleGib));
}
