using Baton.Core.Metadata;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Simulation.Tests.Clusters;
using Baton.Simulation.Tests.Replication;

namespace Baton.Simulation.Tests.Cuts;

/// <summary>How the primary's metadata leader serves the secondary's, in the order of the node's MetadataHandler and CutSource.</summary>
internal sealed class CutSource(World world, ModelChannel log)
{
    private MetadataState? _sent;
    private Candidate? _candidate;

    /// <summary>The mirror state that the secondary has durably.</summary>
    public MirrorState? Known { get; private set; }

    private SimNode Node => log.Node;

    private Region Region => Node.Region;

    public async Task<PortableMetadata?> ServeAsync(MirrorMetadataRequest request)
    {
        var (deadline, version) = (world.Scheduler.Now + PartitionFetcher.LongPollTicks, Node.Standing.Version);
        var before = request.SinceLsn > 0 && request.SinceLsn <= log.DurableLsn ? log.Ledger.StateAt(request.SinceLsn) : null;
        while (log is { HasEnded: false, Durable: { Mirror.Sync: not null } now } && Node.ServesSecondary(now))
        {
            var news = PortableMetadata.AheadOfCut(before, now, Region.Id);
            if (news.IsComplete)
            {
                (_sent, _candidate, Known) = (null, null, null);
                return await log.StillLeadsAsync() ? news : null;
            }

            (Known, news) = (now.Mirror, news with { Cut = Next(request, now) });
            var round = _candidate?.Round;
            var lsn = news.IsEmpty && round is null ? now.LastLsn : request.CutLsn;
            log.Ack = lsn > 0 ? new(lsn, Node.Standing.Version) : new(log.Ack.Lsn, 0);
            if (!news.IsEmpty || Node.Standing.Version != version || world.Scheduler.Now >= deadline)
            {
                return news;
            }

            (before, request) = (now, request with { CutLsn = news.Cut?.Changes.Lsn ?? request.CutLsn });
            await Node.Actor.Until(
                () => log.DurableLsn > now.LastLsn || Node.Standing.Version != version || round?.IsCompleted == true,
                deadline - world.Scheduler.Now);
        }

        return null;
    }

    private PortableCut? Next(MirrorMetadataRequest request, MetadataState now)
    {
        var before = _sent?.LastLsn == request.CutLsn ? _sent : null;
        var isSynchronous = now.Mirror!.Sync is { Phase: SyncPhase.On };
        if (_candidate is null || !CutBarrier.CanPass(_candidate.State, now))
        {
            var changes = PortableMetadata.Between(before, now, Region.Id);
            if (changes.IsEmpty || (isSynchronous && request.Cut is { IsSynchronous: true })
                || world.Fault == (isSynchronous ? PlantedFault.RpoZeroWithoutBarrier : PlantedFault.CutWithoutBarrier))
            {
                return Send(now, changes);
            }

            _candidate = new(now, CutBarrier.Of(now), [.. Region.Partitions.Select(p => p.PublishedLsn)]);
        }

        if (_candidate is { Round.IsCompletedSuccessfully: true, Round.Result: true } passed)
        {
            foreach (var (copy, lsn) in Region.Peer.Partitions.Zip(passed.PublishedLsns))
            {
                world.Check(Invariant.CutHasItsRecords, copy.LastLsn >= lsn, () => $"a cut needs LSN {lsn} of {copy}");
            }

            _candidate = null;
            var changes = PortableMetadata.Between(before, passed.State, Region.Id);
            return changes.IsEmpty ? Next(request, now) : Send(passed.State, changes);
        }

        if (_candidate.Round is not { IsCompleted: false })
        {
            var metadataLsn = isSynchronous ? _candidate.State.LastLsn : 0;
            _candidate.Round = new Barriers(world, Node).TryPassAsync(_candidate.Barrier, metadataLsn, request.Cut is null);
            world.Scheduler.Start(_candidate.Round);
        }

        return null;
    }

    private PortableCut Send(MetadataState state, PortableMetadata changes)
    {
        (_sent, _candidate) = (state, null);
        return new(changes, 0);
    }

    private sealed record Candidate(MetadataState State, CutBarrier Barrier, long[] PublishedLsns)
    {
        public Task<bool>? Round { get; set; }
    }
}
