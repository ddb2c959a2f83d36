using Baton.Core.Channels;
using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Mirror;
using Baton.Core.Repair;
using Baton.Node.Channels.Recovery;
using Baton.Node.Cluster;
using Baton.Node.Log;
using Baton.Node.Runtime.Settings;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Repair;
using Baton.Storage.Wal.Store;
using Microsoft.Extensions.Options;

namespace Baton.Node.Repair;

/// <summary>Scans and rewrites one log, and chooses the state from which its channel goes on.</summary>
internal sealed class LogRepair(
    WalStore store, RecordSources sources, MetadataCopy metadata, IOptions<NodeSettings> node, IOptions<ClusterSettings> cluster)
{
    private const string LastResort = "Undelete the blob and run the repair again, or promote the secondary.";

    /// <exception cref="InvalidDataException">It cannot be repaired.</exception>
    public async Task<(RepairPlan Plan, ChannelRepair Report)> ScanAsync(LogRemains remains, CancellationToken ct)
    {
        var (plan, state) = (new RepairPlan(sources), Decode(remains, await remains.ReadStateAsync(ct)).Machine);
        var report = await plan.ScanAsync(remains, state, ct);
        if (!MetadataChannel.Is(report.Channel))
        {
            return (plan, report);
        }

        // Lost commands are harmless only below a state. Without them a topic's log would be deleted, or an id given out twice.
        var from = "the snapshot";
        if (report.Skipped is not null || report.Lost.Any(range => range.LastLsn > state.LastLsn))
        {
            var inMemory = metadata.State;
            if (inMemory.LastLsn < Math.Max(1, report.Skipped?.FirstLsn - 1 ?? report.Lost[^1].LastLsn))
            {
                throw new InvalidDataException(
                    $"{report.Damage[0]}. Neither a snapshot nor the memory of node {node.Value.Id} has the lost metadata. "
                    + $"If another node was running before the damage, move the channel there first. Otherwise: {LastResort}");
            }

            (plan, from) = (new RepairPlan(sources) { State = SnapshotOf(inMemory) }, $"the memory of node {node.Value.Id}");
            report = await plan.ScanAsync(remains, Decode(remains, plan.State).Machine, ct);
        }

        return (plan, report with { Lost = [], Restored = [.. report.Lost.Select(r => new RestoredRange(r.FirstLsn, r.LastLsn, from))] });
    }

    /// <summary>Carries a plan out, at a term at which nobody leads the channel.</summary>
    public async Task RewriteAsync(string channel, long term, RepairPlan plan, CancellationToken ct)
    {
        var rewrite = await store.Damaged.BeginRewriteAsync(channel, term, node.Value.Id, ct);
        var (content, state) = Decode(rewrite.Remains, plan.State ?? await rewrite.Remains.ReadStateAsync(ct));
        var firstLsn = await plan.WriteAsync(rewrite, state, ct);

        // The indexes have byte offsets in the old segments, and the last record may be a gap now.
        var snapshot = content is null
            ? null
            : new WalSnapshot(
                state.LastLsn, (content with { TimeIndex = null, SeekIndex = null, Aborts = null, LastRecord = null }).Encode());
        await rewrite.CommitAsync(snapshot, firstLsn, LogProfiles.Of(channel), ct);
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

        throw new InvalidDataException($"The channel's state is lost: {problem}. {LastResort}");
    }

    private WalSnapshot SnapshotOf(MetadataState state)
    {
        var machine = new ChannelMachine(cluster.Value.Id, MetadataChannel.Name);
        machine.Apply(state.LastLsn, new LogGap(0, []).ToRecord(0, state.LastLsn, timeTick: 0));
        var content = new ChannelSnapshot(ChannelSnapshot.Present, machine.EncodeSnapshot(), [], [], MetadataSnapshot.Encode(state));
        return new WalSnapshot(state.LastLsn, content.Encode());
    }
}
