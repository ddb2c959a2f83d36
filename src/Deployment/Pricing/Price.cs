namespace Baton.Deployment.Pricing;

/// <summary>What Azure asks for something, in US dollars, at the list prices of the region East US.</summary>
/// <param name="Usd">For <paramref name="Unit"/> of it.</param>
/// <param name="Unit">How much that buys.</param>
/// <param name="Free">How much a month is free. The grant is a subscription's: two clusters share it.</param>
/// <param name="Source">The meter of Azure's list of retail prices, and since when it has the price.</param>
internal sealed record Price(double Usd, double Unit, double Free, string Source)
{
    /// <summary>Hours of a month, as Azure's price lists count them.</summary>
    public const double MonthHours = 730;

    public const double MonthSeconds = MonthHours * 3_600;

    /// <summary>Memory of an instance, as in <c>infra/cluster.bicep</c>.</summary>
    public const double InstanceGb = 2;

    /// <summary>Always-ready instances of a cluster that is not in a pair, likewise.</summary>
    public const int ReadyInstances = 2;

    // Read in December 2026, in copies of https://prices.azure.com/api/retail/prices that others had published that autumn.
    public static readonly Price OnDemandTime = new(0.000026, 1, 100_000, "Flex Consumption, On Demand Execution Time, 2025-02-01");
    public static readonly Price OnDemandExecutions = new(0.40, 1_000_000, 250_000, "Flex Consumption, On Demand Executions, 2025-02-01");
    public static readonly Price ReadyBase = new(0.000004, 1, 0, "Flex Consumption, Always Ready Baseline, 1 GB Second, 2024-12-01");
    public static readonly Price ReadyTime = new(0.000016, 1, 0, "Flex Consumption, Always Ready Execution Time, 1 GB Second, 2024-12-01");
    public static readonly Price ReadyExecutions = new(0.40, 1_000_000, 0, "Flex Consumption, Always Ready Total Executions, 2024-12-01");
    public static readonly Price Tables = new(0.00036, 10_000, 0, "Tables, Standard LRS, every transaction, 2016-04-11");
    public static readonly Price BlobWrites = new(0.0625, 10_000, 0, "General Block Blob v2, Hot ZRS Write Operations, 2018-06-01");
    public static readonly Price BlobReads =
        new(0.004, 10_000, 0, "General Block Blob v2, Hot ZRS Read and All Other Operations, 2018-06-01");
    public static readonly Price StorageQueues = new(0.004, 10_000, 0, "Queues v2, LRS Class 1 Operations, 2017-11-01");
    public static readonly Price ServiceBus = new(0.05, 1_000_000, 0, "Service Bus, Basic Messaging Operations, read 2026-11-17");

    public static readonly Price StandardServiceBus = new(10, 1, 0, "Service Bus, Standard Base Unit, 1/Month, rounded, read 2026-12-23");

    // Where nodes and gateways run, as in infra/hosts.bicep and infra/gateway.bicep. Read as above, in copies of the day given.
    public static readonly Price Machine = new(0.103, 1, 0, "Virtual Machines, D2ads v5, Linux, 1 Hour: a quarter of D8ads v5, 2023-08-28");
    public static readonly Price LoadBalancer =
        new(0.025, 1, 0, "Load Balancer, Standard Included LB Rules and Outbound Rules, 1 Hour, day not given");
    public static readonly Price Address = new(0.005, 1, 0, "IP Addresses, Standard IPv4 Static Public IP, 1 Hour, 2026-10-01");
    public static readonly Price GatewayProcessor =
        new(0.000024, 1, 180_000, "Container Apps, Standard vCPU Active Usage, 1 Second, 2026-10-01");
    public static readonly Price GatewayMemory =
        new(0.000003, 1, 360_000, "Container Apps, Standard Memory Active Usage, 1 GiB Second, 2026-10-01");
    public static readonly Price Registry = new(0.1666, 1, 0, "Container Registry, Basic Registry Unit, 1/Day, 2026-10-01");

    // The premium ingress of Container Apps, as third parties quoted it in 2026.
    public static readonly Price IngressMachine = new(0.307956, 1, 0, "Container Apps, Dedicated, 4 vCPUs and 16 GiB of a D4, 1 Hour");
    public static readonly Price DedicatedPlan = new(0.10, 1, 0, "Container Apps, Dedicated Plan Management, 1 Hour");

    // For each GiB. The first three are from Infracost's test data of August 2026, mostly for West US.
    public static readonly Price StoredData = new(0.026, 1, 0, "General Block Blob v2, Hot ZRS Data Stored, 1 GB/Month");
    public static readonly Price Peering = new(0.07, 1, 0, "Global Virtual Network Peering, egress and ingress, zone 1");
    public static readonly Price Monitor = new(2.99, 1, 0, "Log Analytics, Data Ingestion");
    public static readonly Price BalancedData = new(0.005, 1, 0, "Load Balancer, Standard Data Processed, a user's report of 2019");

    // From Infracost's test data of August 2026 too.
    public static readonly Price AlertRule = new(1.50, 1, 0, "Azure Monitor, a log alert rule that runs every 5 minutes, 1/Month");
    public static readonly Price PremiumServiceBus = new(0.9275, 1, 0, "Service Bus, Premium Messaging Unit, 1 Hour");
    public static readonly Price PrivateEndpoint = new(0.01, 1, 0, "Private Link, Private Endpoint, 1 Hour");
    public static readonly Price PrivateZone = new(0.50, 1, 0, "Azure DNS, Private Zone, 1/Month");

    // Event Hubs, as third parties quoted it in 2026.
    public static readonly Price ThroughputUnit = new(0.03, 1, 0, "Event Hubs, Standard Throughput Unit, 1 Hour, 2026-10");
    public static readonly Price IngressEvents = new(0.028, 1_000_000, 0, "Event Hubs, Standard Ingress Events, 2026-10");
    public static readonly Price ProcessingUnit = new(1.027, 1, 0, "Event Hubs, Premium Processing Unit, 1 Hour, 2026-10");
    public static readonly Price CapacityUnit = new(6.849, 1, 0, "Event Hubs, Dedicated Capacity Unit, 1 Hour, 2026-10");
    public static readonly Price GeoReplication = new(0.09, 1, 0, "Service Bus, Geo Replication Zone 1 Data Transfer, day not given");
    public static readonly Price ExtendedRetention = new(0.12, 1, 0, "Event Hubs, Extended Retention, assumed: 1.02 yuan in Azure China");

    /// <summary>The dollars for a month's quantity.</summary>
    public double Of(double quantity) => Math.Max(0, quantity - Free) / Unit * Usd;
}
