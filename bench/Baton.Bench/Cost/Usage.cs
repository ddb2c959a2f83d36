using System.Diagnostics;
using System.Globalization;
using System.Net.NetworkInformation;
using Baton.Bench.Metadata;
using Baton.DevHost.Clusters;

namespace Baton.Bench.Cost;

/// <summary>What an application achieved and used, per second.</summary>
/// <param name="Acknowledged">Messages of the producer.</param>
/// <param name="Processed">Messages of the consumers; null without consumers.</param>
/// <param name="GatewayCores">CPU of the gateway.</param>
/// <param name="NodeCores">CPU of all nodes.</param>
/// <param name="ClientCores">CPU of this process: the clients and the storage proxy.</param>
/// <param name="StorageCores">CPU of Azurite.</param>
/// <param name="Connections">TCP connections that any process of the machine opened.</param>
/// <param name="Replication">Work of the disk replicas.</param>
internal sealed record Usage(
    double Acknowledged,
    double? Processed,
    double GatewayCores,
    double NodeCores,
    double ClientCores,
    double StorageCores,
    double Connections,
    ReplicationCounts Replication)
{
    public static async Task<Usage> MeasureAsync(
        LocalMachine machine, LocalCluster cluster, NumberedProducer producer, ConsumerGroup? group, TimeSpan time, CancellationToken ct)
    {
        // Scraped first and last, so that the scrapes' own connections and CPU are not counted.
        var replication = await ReplicationCounts.ReadAsync(cluster, ct);
        var gateway = new ProcessorTime(cluster.GatewayProcessId);
        var nodes = new ProcessorTime([.. cluster.RunningNodes.Select(cluster.NodeProcessId)]);
        var (clients, storage) = (new ProcessorTime(Environment.ProcessId), new ProcessorTime(machine.Azurite.Process.Id));
        var (connections, acknowledged, processed) = (OpenedConnections(), producer.Acknowledged, group?.Deliveries.Distinct);
        var began = Stopwatch.GetTimestamp();
        await Task.Delay(time, ct);
        var elapsed = Stopwatch.GetElapsedTime(began);
        return new Usage(
            (producer.Acknowledged - acknowledged) / elapsed.TotalSeconds,
            (group?.Deliveries.Distinct - processed) / elapsed.TotalSeconds,
            gateway.Cores(elapsed),
            nodes.Cores(elapsed),
            clients.Cores(elapsed),
            storage.Cores(elapsed),
            (OpenedConnections() - connections) / elapsed.TotalSeconds,
            (await ReplicationCounts.ReadAsync(cluster, ct)).PerSecondSince(replication, Stopwatch.GetElapsedTime(began)));
    }

    private static long OpenedConnections()
    {
        if (!OperatingSystem.IsLinux())
        {
            return IPGlobalProperties.GetIPGlobalProperties().GetTcpIPv4Statistics().ConnectionsInitiated;
        }

        // .NET does not offer this counter on Linux. The file has a line of names, then a line of values.
        var tcp = File.ReadLines("/proc/net/snmp").Select(line => line.Split(' ')).Where(fields => fields[0] == "Tcp:").ToList();
        return long.Parse(tcp[1][Array.IndexOf(tcp[0], "ActiveOpens")], CultureInfo.InvariantCulture);
    }
}
