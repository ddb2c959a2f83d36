using Baton.Core.Cluster;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Promotion;
using Baton.Simulation.Tests.Clusters;

namespace Baton.Simulation.Tests.Cuts;

/// <summary>Where the cut lies in a led partition, in the order of the node's PartitionCut and ShippedStarts.</summary>
internal sealed class PartitionCut(World world, ModelChannel log)
{
    private long _releasedStartLsn;
    private Task _releasing = Task.CompletedTask;

    public PendingCommits Commits { get; set; } = new();

    /// <summary>The first commits that a promotion may void.</summary>
    public MarkerRun? Undecided =>
        log.Node.Metadata is var state && (state.Mirror is { IsCopy: true } || state.IsCutting()) ? Commits.First(state) : null;

    /// <summary>The place behind which the epoch's gap voids the log; null if it keeps all.</summary>
    public CutPoint? Find()
    {
        var first = world.Fault == PlantedFault.GapVoidsNothing ? null : Undecided;
        if (first is not { IsSingle: false, Before: var point })
        {
            return first?.Before;
        }

        world.Note("scan for the cut")?.Add($"{log} from {point.KeptLsn}");
        var entries = log.Ledger.Live.Where(e => e.Lsn <= log.DurableLsn).Concat(log.Pending);
        foreach (var entry in entries.Where(e => e.Lsn > first.Before.KeptLsn))
        {
            if (point.After(entry.Lsn, entry.Record, log.Node.Metadata.Transactions) is not { } next)
            {
                return point;
            }

            point = next;
        }

        return null;
    }

    /// <summary>The start for a secondary whose partition starts at <paramref name="startLsn"/>.</summary>
    public long StartToShip(long startLsn)
    {
        if (log.Ledger.StartLsn <= startLsn || world.Fault == PlantedFault.StartOvertakesCut)
        {
            return log.Ledger.StartLsn;
        }

        if (_releasedStartLsn <= startLsn && _releasing.IsCompleted)
        {
            world.Scheduler.Start(_releasing = ReleaseAsync(log.Ledger.StartLsn));
        }

        return Math.Max(startLsn, _releasedStartLsn);
    }

    private async Task ReleaseAsync(long startLsn)
    {
        if (await new Barriers(world, log.Node).TryPassAsync(new CutBarrier([MetadataChannel.Name], [])))
        {
            world.Note("start released")?.Add($"{log}: {startLsn}");
            _releasedStartLsn = startLsn;
        }
    }
}
