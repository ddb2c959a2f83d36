using Baton.Bench.Cost;
using Baton.Core.Log.Journals;
using Baton.Deployment.Pricing;
using Baton.DevHost.Clusters;
using Baton.Node.Log.Partitions;
using Baton.Storage.Wal;

namespace Baton.Bench.Bill;

/// <summary>US dollars a month for a workload on a cluster of some size. docs/operate/cost.md says where each figure comes from.</summary>
internal sealed record ClusterBill(Workload Load, int Nodes, int NodeCores, int Gateways, double GatewayCores)
{
    // Counted by "cost" with and without --blob-journal.
    private const double TableJournalCalls = 77;

    // Assumed: the headers of batches and records, and the record of one partition's offset.
    private const double Framing = 1.1, CommitBytes = 200;

    private const double AutoCommitSeconds = 5, MaxTableJournalBytes = 1.5 * 1024 * 1024;

    /// <summary>Above this load the leaders are spread.</summary>
    private const double MaxOneLeaderBytes = 10e6;

    /// <summary>Assumed: from this load on, the free ingress of Container Apps is a bottleneck. Microsoft publishes no rate.</summary>
    private const double MinPremiumIngressBytes = 100e6;

    /// <summary>Assumed: each of a D4's four proxies carries as much as a gateway's core.</summary>
    private const double IngressMachineBytes = 4 * 50e6;

    private static readonly WalOptions Deployed = new() { WritesPerSecond = Conditions.Deployed.WritesPerSecond ?? 0 };
    private static readonly long SegmentBytes = Deployed.MaxSegmentBytes;

    /// <summary><c>BATON_LOW_LATENCY</c>.</summary>
    public bool UsesTableJournal { get; init; } = Conditions.Deployed.UsesTableJournal;

    public bool IsJournalInTable => UsesTableJournal && LogBytes / Leaders <= MaxTableJournalBytes;

    /// <summary>The nodes that lead partitions.</summary>
    public int Leaders => Load.BytesPerSecond <= MaxOneLeaderBytes ? 1 : Nodes;

    /// <summary>Blob writes a second: journals, flushes, upkeep, and the erasure of each segment.</summary>
    public double Writes => JournalWrites + (Load.Partitions / AutoCommitSeconds * CommitBytes / JournalBudget.TailBytes)
        + StorageBill.SteadyFlushes(Leaders, Load.Partitions, LogBytes)
        + (LogBytes * UpkeepWritesPerByte) + (LogBytes / SegmentBytes * CleanupBudget.RunWrites);

    public double Hosts => FixedCosts.Hosts(Nodes * NodeCores, Gateways * GatewayCores);

    /// <summary>Every byte of a client passes its proxies. One machine is spare, which also meets Azure's minimum of two.</summary>
    public double Ingress
    {
        get
        {
            if (Load.BytesPerSecond < MinPremiumIngressBytes)
            {
                return 0;
            }

            var machines = Math.Ceiling(Load.BytesPerSecond / IngressMachineBytes) + 1;
            return Price.IngressMachine.Of(machines * Price.MonthHours) + Price.DedicatedPlan.Of(Price.MonthHours);
        }
    }

    public double ControlPlane => FixedCosts.ControlPlane(Nodes);

    public double Calls => Price.BlobWrites.Of(Writes * Price.MonthSeconds) + Price.Tables.Of(TableCalls * Price.MonthSeconds);

    /// <summary>
    /// The restore window keeps a further day. Soft delete keeps one of the partitions' logs, and one of the journals. On average, half a
    /// segment of each partition has expired and is not erased yet.
    /// </summary>
    public double StoredData => Price.StoredData.Of(
        ((Load with { RetentionDays = Load.RetentionDays + 3 }).RetainedGib * Framing)
        + (Load.Partitions * SegmentBytes / 2.0 / (1L << 30)));

    /// <summary>Each byte passes the gateways' load balancer twice.</summary>
    public double ClientTraffic => Price.BalancedData.Of(2 * Load.MonthGib * Framing);

    public double Telemetry => FixedCosts.Telemetry(Nodes, Gateways) + FixedCosts.LagSeries;

    public double Total => Hosts + Ingress + ControlPlane + Calls + StoredData + ClientTraffic + Telemetry;

    /// <summary>It has no clients. Both clusters keep two more instances ready for a promotion.</summary>
    public double Secondary => Total - ClientTraffic + FixedCosts.MoreReadyInstances(2 * 2);

    public double Peering => Price.Peering.Of(Load.MonthGib * Framing);

    public double Pair => Total + Secondary + Peering;

    private double TableCalls => IsJournalInTable ? Leaders * TableJournalCalls : 0;

    private double JournalWrites => IsJournalInTable ? 0 : Leaders / WritePace.OfJournal(Deployed, Leaders).Interval.TotalSeconds;

    /// <summary>The roll of a journal with its sweep, and for each 64 MiB a partition's snapshot with its flush and sweep.</summary>
    private double UpkeepWritesPerByte => (4.0 / JournalBudget.SegmentBytes(Leaders)) + (6.0 / (64 * 1024 * 1024));

    private double LogBytes => Load.BytesPerSecond * Framing;
}
