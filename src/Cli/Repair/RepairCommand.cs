using System.CommandLine;
using Baton.Cli.Cluster.Operations;
using Baton.Cli.Metadata.Partitions;
using Baton.Cli.Runtime.Connections;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Repair;
using Baton.Core.Runtime.Errors;

namespace Baton.Cli.Repair;

/// <summary><c>repair</c>: follows a scan, shows what it found, confirms that, and follows the repair.</summary>
internal static class RepairCommand
{
    private static readonly Argument<string?> Channel = new("partition")
    {
        Description = $"{PartitionArgument.Help} Omit it to scan all.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Only show the damage, and what a repair would do." };

    private static readonly Option<bool> WithoutSecondary = new("--without-secondary")
    {
        Description = "Repair channels without a topic even if a secondary cannot be asked for its copy. For one that is lost for good.",
    };

    public static Command Create() => ClusterCommand.Create(
        "repair",
        "Find damaged or missing blobs, and restore their records from a replica or the other cluster. "
        + "Asks before it goes on without records of which there is no copy.",
        RunAsync, Channel, DryRun, WithoutSecondary, Confirmation.Yes, ClusterCommand.Reason);

    private static async Task<int> RunAsync(Asked asked, CancellationToken ct)
    {
        var name = asked.Parsed.GetValue(Channel);
        var topology = await asked.Cluster.CallAsync(TopologyRoutes.ReadTopology, ct);
        var names = await PartitionNamesReader.ReadAsync(asked.Cluster, topology, ct);
        var channel = name is null ? null : names.Resolve(name, topology).Name;
        var report = new RepairReport(asked, names);

        asked.Say($"Scanning {names.Count(channel is null ? topology.Channels.Select(c => c.Name) : [channel])}.");
        var request = new ScanLogsRequest(channel, asked.Parsed.GetValue(WithoutSecondary));
        var scanning = await asked.Cluster.CallAsync(RecoveryRoutes.ScanLogs.Sending(request), ct);
        var scan = await FollowAsync(asked, scanning, ct);
        report.ShowDamage(scan);

        var result = scan;
        if (!asked.Parsed.GetValue(DryRun) && await IsConfirmedAsync(asked, scan, name ?? topology.ClusterId, names, ct))
        {
            var repairing = await asked.Cluster.CallAsync(RecoveryRoutes.ConfirmRepair.At(scanning.OperationId), ct);
            asked.Say($"Repairing, as operation {repairing.OperationId}.");
            result = await FollowAsync(asked, repairing, ct);
        }

        asked.Print(names, result, () => report.ShowResult(scan, result));
        return result.Channels.All(r => r.Status == RepairStatus.Repaired) ? ExitCode.Clean : ExitCode.Damaged;
    }

    private static async Task<RepairView> FollowAsync(Asked asked, OperationAccepted begun, CancellationToken ct)
    {
        await OperationWatch.FollowAsync(asked, begun.OperationId, showsOnlySlowSteps: true, ct);
        return await asked.Cluster.CallAsync(RecoveryRoutes.ReadRepair.At(begun.OperationId), ct);
    }

    private static async Task<bool> IsConfirmedAsync(Asked asked, RepairView scan, string typed, PartitionNames names, CancellationToken ct)
    {
        var damaged = scan.Channels.Where(r => r.Status == RepairStatus.Damaged).ToList();
        var lossy = damaged.Where(r => r.LosesRecords()).Select(r => r.Channel).ToList();
        if (lossy.Count == 0)
        {
            return damaged.Count > 0;
        }

        if (scan.Channels.Any(r => MetadataChannel.Is(r.Channel) && r.Status == RepairStatus.Failed))
        {
            await ExitCode.SayAsync("Nothing was done: no record is given up while the scan of the metadata fails.");
            return false;
        }

        return await Confirmation.AskAsync(asked, typed, $"{names.Count(lossy)} will go on without the lost records, for good.", ct);
    }
}
