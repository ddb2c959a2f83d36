using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Log.Channels;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Promotion;
using Baton.Core.Repair;
using Baton.Edge.Peers;
using Baton.Node.Cluster;
using Baton.Node.Log;
using Baton.Node.Log.Channels.Opening;
using Baton.Node.Metadata;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Repair;
using Baton.Storage.Wal.Store;

namespace Baton.Node.Repair;

/// <summary>
/// Repairs a metadata log that lacks records after its newest snapshot. Followers cannot pass a gap, so the log begins anew after the last
/// lost record, with a snapshot of the <see cref="MetadataRebuild"/>. The history keeps the earlier records. <see cref="LogRewrite"/> has
/// the crash table.
/// </summary>
internal sealed class MetadataRepair(
    WalStore store,
    ReplayStarts snapshots,
    RecordSources sources,
    LostChanges changes,
    ICluster cluster,
    OwnNodes nodes,
    MirrorRole role,
    TimeProvider time)
{
    private static readonly TimeSpan MemoryTimeout = TimeSpan.FromSeconds(20);

    /// <summary>Changes nothing.</summary>
    /// <exception cref="InvalidDataException">A secondary may have lost commands, and cannot be asked.</exception>
    public async Task<(RebuiltMetadata Rebuilt, ChannelRepair Report)> ScanAsync(LogRemains remains, CancellationToken ct)
    {
        var start = await FindStartAsync(remains.Manifest, ct);
        var (rebuilt, timeline) = await RebuildAsync(remains, start, ct);
        var report = new ChannelRepair(MetadataChannel.Name, RepairStatus.Damaged)
        {
            Damage = [.. remains.Damage.Distinct(StringComparer.Ordinal).DefaultIfEmpty("none of its snapshots can be used")],
            Restored = start.FromMemory is null ? [] : [start.FromMemory],
            Lost = rebuilt.Lost,
            Skipped = rebuilt.Skipped,
            Unreachable = start.Unreachable,
            Notes = [.. rebuilt.Consequences(), .. LostChanges.Describe(timeline, rebuilt)],
        };
        return (rebuilt, report);
    }

    /// <summary>Rebuilds it once more, since the log and the cluster state may have changed after the scan.</summary>
    /// <exception cref="InvalidDataException">It would lose commands that the scan has not reported.</exception>
    public async Task RewriteAsync(LogRewrite rewrite, RebuiltMetadata scanned, CancellationToken ct)
    {
        await Task.Delay(scanned.FirstLostLsn is null ? TimeSpan.Zero : MetadataRebuild.ClockSkew, time, ct);
        var start = await FindStartAsync(rewrite.Remains.Manifest, ct);
        var (rebuilt, _) = await RebuildAsync(rewrite.Remains, start, ct);
        if (rebuilt.FirstLostLsn < (scanned.FirstLostLsn ?? long.MaxValue) || (rebuilt.MayLackDefinitions && !scanned.MayLackDefinitions))
        {
            throw new InvalidDataException("The metadata's damage has changed since the scan. Run the repair again.");
        }

        var (firstLsn, lastLsn) = await CopyReadableAsync(rewrite, ct);
        firstLsn = lastLsn == rebuilt.State.LastLsn ? firstLsn : rebuilt.State.LastLsn + 1;
        await rewrite.CommitAsync(SnapshotOf(rebuilt), firstLsn, LogProfiles.Metadata, ct);
    }

    /// <summary>Rewrites the damaged parts and the end. Returns the last run of consecutive records.</summary>
    private static async Task<LsnRange> CopyReadableAsync(LogRewrite rewrite, CancellationToken ct)
    {
        var remains = rewrite.Remains;
        var run = new LsnRange(remains.Manifest.FirstLsn, remains.Manifest.FirstLsn - 1);
        foreach (var part in remains.Parts)
        {
            await foreach (var (_, batch) in remains.ReadWithFlushedAsync(part, ct))
            {
                run = new LsnRange(batch.FirstLsn == run.LastLsn + 1 ? run.FirstLsn : batch.FirstLsn, batch.LastLsn);
            }

            if (part.IsDamaged || !part.Segment.Sealed)
            {
                await foreach (var (term, batch) in remains.ReadWithFlushedAsync(part, ct))
                {
                    await rewrite.AddAsync(part, term, batch, ct);
                }
            }
        }

        return run;
    }

    // Definitions are in the own log, and in the journal or else the newest snapshot. Call it once the log has been read.
    private static bool LacksBothCopies(LogRemains remains, MetadataState start)
    {
        var lacksOwnLog = start.LastLsn + 1 < remains.Manifest.FirstLsn || PartsAfter(remains, start).Any(part => part.IsSegmentDamaged);
        return lacksOwnLog && (remains.HasJournalDamage || start.LastLsn < remains.Manifest.SnapshotLsn);
    }

    private static IEnumerable<LogPart> PartsAfter(LogRemains remains, MetadataState start) =>
        remains.Parts.Where(part => !part.Segment.Sealed || part.LastLsn > start.LastLsn);

    private WalSnapshot SnapshotOf(RebuiltMetadata rebuilt)
    {
        var lsn = rebuilt.State.LastLsn;
        var machine = new ChannelMachine(role.ClusterId, MetadataChannel.Name);
        machine.Apply(lsn, new LogGap(0, []).ToRecord(0, lsn, rebuilt.Tick));
        var metadata = MetadataSnapshot.Encode(rebuilt.State);
        var content = new ChannelSnapshot(ChannelSnapshot.Present, machine.EncodeSnapshot(), Sizes: [], Owed: [], metadata);
        return new WalSnapshot(lsn, content.Encode());
    }

    /// <summary>The first replay finds what is lost. The second adds what the timeline and the secondaries know about it.</summary>
    private async Task<(RebuiltMetadata Rebuilt, IReadOnlyList<LostChange> Timeline)> RebuildAsync(
        LogRemains remains, Start start, CancellationToken ct)
    {
        var alone = await ReplayAsync(remains, start.Replay, secondary: null, mayLackDefinitions: false, ct);
        if (alone.FirstLostLsn is null)
        {
            return (alone, []);
        }

        var secondary = await sources.NewestMetadataAsync(ct);
        var timeline = await changes.ReadAsync(start.Unreachable, ct);
        var mayLackDefinitions = alone.MayLackDefinitions || LacksBothCopies(remains, start.Replay.State)
            || LostChanges.ProveLostDefinitions(timeline, alone);
        return (await ReplayAsync(remains, start.Replay, secondary, mayLackDefinitions, ct), timeline);
    }

    private async Task<RebuiltMetadata> ReplayAsync(
        LogRemains remains, ReplayStart start, SecondaryMetadata? secondary, bool mayLackDefinitions, CancellationToken ct)
    {
        var rebuild = new MetadataRebuild(start.State, start.Tick, await cluster.StateAsync(ct), time.GetUtcNow())
        {
            Secondary = secondary,
            MayLackDefinitions = mayLackDefinitions,
        };
        foreach (var part in PartsAfter(remains, start.State))
        {
            await foreach (var (_, batch) in remains.ReadWithFlushedAsync(part, ct))
            {
                foreach (var (lsn, record) in batch.Entries)
                {
                    rebuild.Add(lsn, record);
                }
            }
        }

        var end = remains.Parts[^1];
        return rebuild.Finish(end.LastLsn, end.HasUnknownEnd, await store.ListAsync(ct));
    }

    private async Task<Start> FindStartAsync(WalManifest manifest, CancellationToken ct)
    {
        var start = new Start(await NewestSnapshotAsync(manifest, ct), FromMemory: null, Unreachable: []);
        var snapshotLsn = start.Replay.State.LastLsn;
        foreach (var member in (await cluster.TopologyAsync(ct)).Nodes.Where(n => !n.Failed))
        {
            try
            {
                if (await ReadMemoryAsync(member, start.Replay.State.LastLsn, ct) is { } newer)
                {
                    var restored = new RestoredRange(snapshotLsn + 1, newer.State.LastLsn, $"the memory of node {member.NodeId}");
                    start = start with { Replay = newer, FromMemory = restored };
                }
            }
            catch (PeerCallException e)
            {
                start.Unreachable.Add($"node {member.NodeId}: {e.Message}");
            }
        }

        return start;
    }

    // The history keeps snapshots that have left the manifest. One beyond the manifest's may be of a repair that was interrupted.
    private async Task<ReplayStart> NewestSnapshotAsync(WalManifest manifest, CancellationToken ct)
    {
        var stored = await store.ArchiveOf(MetadataChannel.Name).ListAsync(ct);
        foreach (var id in stored.Where(s => s.Lsn <= manifest.SnapshotLsn).OrderByDescending(s => (s.Lsn, s.Term)))
        {
            if (await snapshots.LoadAsync(id, ct) is { } start)
            {
                return start;
            }
        }

        return new ReplayStart(MetadataState.Empty, Tick: 0, Place: default);
    }

    private async Task<ReplayStart?> ReadMemoryAsync(NodeView member, long afterLsn, CancellationToken ct)
    {
        var request = PeerRequest.Of(ReplicaRoutes.MetadataMemory.Sending(new MetadataMemoryRequest(afterLsn)), MemoryTimeout);
        var memory = (await nodes.Node(member.NodeId, member.Endpoint).CallAsync(request, ct)).Read<MetadataMemory>();
        return !memory.Snapshot.IsEmpty && MetadataSnapshot.TryDecode(memory.Snapshot.Span, out _) is { } state
            ? new ReplayStart(state, memory.Tick, Place: default)
            : null;
    }

    /// <summary>The newest state that a snapshot or any node's memory has, and the nodes that could not be asked.</summary>
    private sealed record Start(ReplayStart Replay, RestoredRange? FromMemory, List<string> Unreachable);
}
