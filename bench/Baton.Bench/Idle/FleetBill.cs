using System.Globalization;
using Baton.Deployment.Pricing;
using Spectre.Console;

namespace Baton.Bench.Idle;

/// <summary>The bill of one cluster and of many, with what nodes and gateways run on.</summary>
internal static class FleetBill
{
    /// <summary>As in <c>infra/gateway.bicep</c>.</summary>
    private const double GatewayProcessors = 0.5;

    private static readonly int[] Clusters = [1, 10, 100];

    /// <summary>Prints it.</summary>
    /// <param name="controlPlane">What was counted.</param>
    /// <param name="nodes">Of each cluster.</param>
    /// <param name="gateways">Of each cluster.</param>
    public static void Print(MonthlyBill controlPlane, int nodes, int gateways)
    {
        var hosts = FixedCosts.HostItems(nodes, gateways * GatewayProcessors);
        var table = new Table().Border(TableBorder.Markdown).AddColumns(
            ["USD a month", .. Clusters.Select(c => c == 1 ? "1 cluster" : string.Create(CultureInfo.InvariantCulture, $"{c} clusters"))]);
        Add("control plane, storage calls and queues", controlPlane.TotalOf);
        foreach (var (what, quantity, price) in hosts)
        {
            Add(what, clusters => price.Of(quantity * clusters));
        }

        Add("all", clusters => controlPlane.TotalOf(clusters) + hosts.Sum(h => h.Price.Of(h.Quantity * clusters)));
        AnsiConsole.Write(table);

        void Add(string what, Func<int, double> of) =>
            table.AddRow([what, .. Clusters.Select(c => of(c).ToString("#,0", CultureInfo.InvariantCulture))]);
    }
}
