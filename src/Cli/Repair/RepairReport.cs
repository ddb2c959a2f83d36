using Baton.Cli.Metadata.Partitions;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Cluster;
using Baton.Core.Http.Routes;
using Baton.Core.Repair;

namespace Baton.Cli.Repair;

/// <summary>Prints what a scan has found and what a repair has done.</summary>
/// <remarks>The control plane has put Kafka's names into damage and errors. Their blobs' paths must stay as they are stored.</remarks>
internal sealed class RepairReport(Asked asked, PartitionNames names)
{
    /// <summary>The result of a scan's or a repair's operation.</summary>
    public static async Task ShowAsync(Asked asked, string operationId, CancellationToken ct)
    {
        var view = await asked.Cluster.CallAsync(RecoveryRoutes.ReadRepair.At(operationId), ct);
        var report = new RepairReport(asked, await PartitionNamesReader.ReadAsync(asked.Cluster, ct));
        report.ShowDamage(view);
        report.ShowResult(view, view);
    }

    public void ShowDamage(RepairView view)
    {
        foreach (var blob in view.Rescued)
        {
            asked.Say($"{blob} is damaged. Any of its records that the leader still had in memory are stored again.");
        }

        foreach (var repair in view.Channels.Where(r => r.Status != RepairStatus.Failed))
        {
            asked.Say($"{names.Of(repair.Channel)} {(repair.Status == RepairStatus.Damaged ? "is" : "was")} damaged:");
            foreach (var line in repair.Damage.Concat(LinesOf(repair)))
            {
                asked.Say($"  {line}");
            }
        }

        var damaged = view.Channels.Where(r => r.Status == RepairStatus.Damaged).ToLookup(r => MetadataChannel.Is(r.Channel));
        if (damaged[true].Any() && damaged[false].Any(r => r.LosesRecords()))
        {
            asked.Say("The metadata is repaired first. The others are then scanned again, and may lose less, but never more.");
        }
    }

    public void ShowResult(RepairView scan, RepairView result)
    {
        var previews = scan.Channels.ToDictionary(r => r.Channel, StringComparer.Ordinal);
        foreach (var repair in result.Channels.Where(r => r.Status == RepairStatus.Repaired))
        {
            ShowChanges(previews.GetValueOrDefault(repair.Channel), repair);
        }

        ShowTransactions(previews, result);
        foreach (var failed in result.Channels.Where(r => r.Error is not null))
        {
            asked.Say($"{names.Of(failed.Channel)} failed: {failed.Error}");
        }

        var unknown = result.Channels.Where(r => r is { Status: RepairStatus.Failed, Damage: [] }).Select(r => r.Channel).ToList();
        if (unknown.Count > 0)
        {
            asked.Say($"The scan failed for {names.Count(unknown)}, which may be damaged.");
        }

        var repaired = result.Channels.Count(r => r.Status == RepairStatus.Repaired);
        asked.Say(result.Channels.Count == 0
            ? "No channel needs a repair."
            : $"{Lines.Count(repaired, "channel")} of {result.Channels.Count} repaired.");
    }

    private IEnumerable<string> LinesOf(ChannelRepair repair)
    {
        var effects = repair.Effects(names.IsPartition(repair.Channel)).DefaultIfEmpty("loses no record");
        var unasked = repair.Unreachable.Where(_ => repair.LosesRecords()).Select(source => $"Could not ask {source}");
        return effects.Select(effect => $"The repair {effect}.").Concat(repair.Notes).Concat(unasked).Select(names.InText);
    }

    // Transactions have their own lines.
    private void ShowChanges(ChannelRepair? preview, ChannelRepair repair)
    {
        var lines = LinesOf(repair with { Transactions = [] }).ToList();
        if (preview is null || !lines.SequenceEqual(LinesOf(preview with { Transactions = [] }), StringComparer.Ordinal))
        {
            asked.Say($"{names.Of(repair.Channel)} was scanned again:");
            lines.ForEach(line => asked.Say($"  {line}"));
        }
    }

    private void ShowTransactions(Dictionary<string, ChannelRepair> previews, RepairView result)
    {
        // A channel has a term once its transactions are aborted.
        var settled = result.Channels.Where(r => r.Term > 0).ToList();
        var aborted = settled.SelectMany(r => r.Transactions).Distinct().ToList();
        foreach (var transaction in aborted)
        {
            asked.Say($"Aborted {transaction.Describe()}, and fenced its producer.");
        }

        var planned = settled.SelectMany(r => previews.GetValueOrDefault(r.Channel)?.Transactions ?? []);
        foreach (var transaction in planned.Except(aborted))
        {
            asked.Say($"The {transaction.Describe()} ended before the repair could abort it. A commit lacks any records that are lost.");
        }
    }
}
