using System.CommandLine;
using Baton.Deployment.Azd;
using Baton.Deployment.Sizes;

namespace Baton.Bench.Bill;

/// <summary>Prints the table of docs/operate/cost.md.</summary>
internal static class BillCommand
{
    private static readonly (string What, Func<ClusterBill, double?> Value)[] Rows =
    [
        ("*partitions*", b => b.Load.Partitions),
        ("*blob writes a second*", b => b.Writes),
        ("nodes with their disks, gateways, load balancers, images", b => b.Hosts),
        ("[premium ingress](#the-ingress)", b => b.Ingress),
        ("control plane", b => b.ControlPlane),
        ("writes to blobs and tables", b => b.Calls),
        ("stored data", b => b.StoredData),
        ("clients' traffic", b => b.ClientTraffic),
        ("metrics and logs", b => b.Telemetry),
        ("**one cluster**", b => b.Total),
        ("one cluster with [journals in blobs](#the-journal)", b => (b with { UsesTableJournal = false }).Total),
        ("one [trial cluster](#a-trial-cluster)", AsTrial),
        ("Event Hubs Standard", b => EventHubsBill.Standard(b.Load)),
        ("Event Hubs Premium or Dedicated", b => EventHubsBill.PremiumOrDedicated(b.Load)),
        ("a secondary, and both ready for a promotion", b => b.Secondary),
        ("traffic between the regions", b => b.Peering),
        ("**a pair**", b => b.Pair),
        ("Event Hubs with geo-replication", b => EventHubsBill.GeoReplicated(b.Load)),
    ];

    public static Command Command()
    {
        var days = WholeNumber.Option("--retention-days", "Days that messages are kept", 1, 90, () => 7);
        var command = new Command("bill", "Computes the monthly bill in Azure at five loads, beside Event Hubs. Starts nothing.") { days };
        command.SetAction(parsed => Print(parsed.GetValue(days)));
        return command;
    }

    private static double? AsTrial(ClusterBill standard)
    {
        var size = ClusterSize.Of(new AzdSettings([new("BATON_SIZE", "trial")]));
        var trial = new ClusterBill(standard.Load, size.Nodes, size.MachineCores, size.Gateways, size.GatewayCores);
        return trial.IsJournalInTable ? trial.Total : null;
    }

    private static void Print(int days)
    {
        ClusterBill[] bills =
        [
            new(new Workload(0.1, Partitions: 100, days), Nodes: 3, NodeCores: 2, Gateways: 2, GatewayCores: 0.5),
            new(new Workload(1, Partitions: 100, days), Nodes: 3, NodeCores: 2, Gateways: 2, GatewayCores: 0.5),
            new(new Workload(10, Partitions: 100, days), Nodes: 3, NodeCores: 2, Gateways: 2, GatewayCores: 1),
            new(new Workload(100, Partitions: 1_000, days), Nodes: 5, NodeCores: 4, Gateways: 3, GatewayCores: 2),
            new(new Workload(500, Partitions: 1_000, days), Nodes: 18, NodeCores: 4, Gateways: 6, GatewayCores: 2),
        ];
        Line("US dollars a month", b => $"{b.Load.Megabytes} MB/s");
        Line("---", _ => "--:");
        foreach (var (what, value) in Rows)
        {
            Line(what, b => $"{value(b):N0}");
        }

        void Line(string what, Func<ClusterBill, string> cell) =>
            Console.WriteLine($"| {what} | {string.Join(" | ", bills.Select(cell))} |");
    }
}
