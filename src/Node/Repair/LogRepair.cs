using Baton.Core.Cluster;
using Baton.Core.Log.Channels;
using Baton.Core.Repair;
using Baton.Node.Log;
using Baton.Node.Log.Channels.Opening;
using Baton.Node.Runtime.Settings;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Repair;
using Microsoft.Extensions.Options;

namespace Baton.Node.Repair;

/// <summary>Scans and rewrites one log, and chooses the state from which its channel goes on.</summary>
internal sealed class LogRepair(RecordSources sources, MetadataRepair metadata, IOptions<ClusterSettings> cluster)
{
    private const string LastResort = "Undelete the blob and run the repair again.";

    /// <exception cref="InvalidDataException">It cannot be repaired.</exception>
    public async Task<(RepairPlan Plan, ChannelRepair Report)> ScanAsync(LogRemains remains, bool withoutSecondary, CancellationToken ct)
    {
        var snapshot = await remains.ReadStateAsync(ct);
        if (MetadataChannel.Is(remains.Manifest.Channel))
        {
            return await ScanMetadataAsync(remains, snapshot, ct);
        }

        var plan = new RepairPlan(sources, withoutSecondary);
        return (plan, await plan.ScanAsync(remains, Decode(remains, snapshot).Machine, ct));
    }

    /// <summary>Carries a plan out, at a term at which nobody leads the channel.</summary>
    public async Task RewriteAsync(LogRewrite rewrite, RepairPlan plan, CancellationToken ct)
    {
        var channel = rewrite.Remains.Manifest.Channel;
        if (plan.Rebuilt is { } rebuilt)
        {
            await metadata.RewriteAsync(rewrite, rebuilt, ct);
            return;
        }

        var (content, state) = Decode(rewrite.Remains, await rewrite.Remains.ReadStateAsync(ct));
        var firstLsn = await plan.WriteAsync(rewrite, state, ct);

        // The indexes have byte offsets in the old segments, and the last record may be a gap now.
        var snapshot = content is null
            ? null
            : new WalSnapshot(
                state.LastLsn, (content with { TimeIndex = null, SeekIndex = null, Aborts = null, LastRecord = null }).Encode());
        await rewrite.CommitAsync(snapshot, firstLsn, LogProfiles.Of(channel), ct);
    }

    // Damage that a listed snapshot covers loses no command.
    private async Task<(RepairPlan Plan, ChannelRepair Report)> ScanMetadataAsync(
        LogRemains remains, WalSnapshot? snapshot, CancellationToken ct)
    {
        if (snapshot is not null || remains.Manifest.FirstLsn == 1)
        {
            var plan = new RepairPlan(sources);
            var state = Decode(remains, snapshot).Machine;
            var report = await plan.ScanAsync(remains, state, ct);
            if (report.Skipped is null && report.Lost.All(range => range.LastLsn <= state.LastLsn))
            {
                var restored = report.Lost.Select(range => new RestoredRange(range.FirstLsn, range.LastLsn, "the snapshot"));
                return (plan, report with { Lost = [], Restored = [.. restored] });
            }
        }

        var (rebuilt, loss) = await metadata.ScanAsync(remains, ct);
        return (new RepairPlan(sources) { Rebuilt = rebuilt }, loss);
    }

    private (ChannelSnapshot? Content, ChannelMachine Machine) Decode(LogRemains remains, WalSnapshot? snapshot)
    {
        var (channel, problem) = (remains.Manifest.Channel, (string?)"no snapshot can be read");
        if (snapshot is null && remains.Manifest.FirstLsn == 1)
        {
            return (null, new ChannelMachine(cluster.Value.Id, channel));
        }

        if (snapshot is not null && ChannelSnapshot.TryDecode(snapshot.Content.Span, out problem) is { } content
            && ChannelMachine.TryRestore(cluster.Value.Id, channel, content.Machine, out problem) is { } machine)
        {
            return (content, machine);
        }

        throw new InvalidDataException(
            $"The channel's state is lost: {problem}. {LastResort} Otherwise export its records with `baton wal dump --json`.");
    }
}
