using Baton.Core.Metadata;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;
using Baton.Node.Log;
using Baton.Storage.Wal;

namespace Baton.Node.Pairs.Protection;

/// <summary>Where the cut lies in a led partition.</summary>
internal sealed class PartitionCut(ChannelLog log, PendingCommits pending, MirrorRole role)
{
    private readonly Lock _gate = new();

    public void Apply(in AppliedRecord applied)
    {
        lock (_gate)
        {
            pending.Apply(applied.Lsn, applied.Record, applied.Machine);
        }
    }

    /// <summary>
    /// Null if no promotion will void anything. A secondary without a cut has bounds too, for its first cut. Read them after the LSN that
    /// they limit.
    /// </summary>
    public CutBounds? Bounds() =>
        role.Metadata is var state && (state.Mirror is { IsCopy: true, Sync: not null } || state.IsCutting())
        && First(state) is { } first && role.PlaceOf(log.Name).Kind == ChannelKind.Mirrored
            ? new(first.Before.KeptLsn, first.StableLsn)
            : null;

    /// <summary>What the next leader needs. Call it under the channel's lock.</summary>
    public MarkerRun? ForSnapshot()
    {
        lock (_gate)
        {
            return pending.First(role.Metadata) is null ? null : pending.Merged;
        }
    }

    /// <summary>The place behind which the epoch's gap voids the log; null if it keeps all. Call it under the channel's lock.</summary>
    /// <exception cref="ApiException">Unavailable: the log cannot be read.</exception>
    public async Task<CutPoint?> FindAsync()
    {
        var state = role.Metadata;
        var first = state.IsCutting() ? First(state) : null;
        if (first is not { IsSingle: false, Before: var point })
        {
            return first?.Before;
        }

        await log.SettledAsync(log.Tail);
        try
        {
            await foreach (var entry in log.RecordsAsync(point.KeptLsn + 1, log.LastDurableLsn, CancellationToken.None))
            {
                if (point.After(entry.Lsn, entry.Record, state.Transactions) is not { } next)
                {
                    return point;
                }

                point = next;
            }

            return null;
        }
        catch (Exception e) when (e is WalFaultedException or WalDamagedException)
        {
            throw new ApiException(ApiErrorCode.Unavailable, $"the cut of channel {log.Name} cannot be read: {e.Message}");
        }
    }

    private MarkerRun? First(MetadataState state)
    {
        lock (_gate)
        {
            return pending.First(state);
        }
    }
}
