using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Node.Cluster;
using Baton.Node.Coordination;
using Baton.Node.Metadata.Store;

namespace Baton.Node.Pairs.Mirroring;

/// <summary>Makes the <see cref="SyncState"/> of a primary follow its configuration. Only <see cref="MetadataMirror"/> calls it.</summary>
internal sealed class SyncKeeper(MetadataCopy copy, MirrorMetadataHandler secondaries, TimeProvider time, ILogger<SyncKeeper> log)
{
    /// <summary>Writes wait this much longer after <c>baton rpo off</c>, so that a live secondary costs no producer an error.</summary>
    private static readonly TimeSpan TellWithin = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(50);

    private (SyncState? State, long Since) _seen;

    /// <summary>Takes the next step, if one is due. Returns when to call again; null if only a new configuration changes it.</summary>
    /// <exception cref="Core.Runtime.Errors.ApiException">As a metadata write.</exception>
    public async Task<TimeSpan?> StepAsync(Coordinator coordinator, PairRole standing, CancellationToken ct)
    {
        if (copy.State.Mirror is not { IsCopy: false } mirror || (mirror.Sync is null && standing.Peers.Count == 0))
        {
            return null;
        }

        // A secondary that was detached before it had heard never will.
        if (mirror.Sync is { Phase: SyncPhase.Unconfirmed } && standing.Peers.Count == 0)
        {
            return null;
        }

        if (!ReferenceEquals(_seen.State, mirror.Sync))
        {
            _seen = (mirror.Sync, time.GetTimestamp());
        }

        var isKnown = standing.Peers.All(p => secondaries.Has(coordinator.Log, p.ClusterId, mirror));
        var isOverdue = time.GetElapsedTime(_seen.Since) >= TellWithin;
        var next = Next(copy.State);
        if (next == mirror.Sync)
        {
            return next.Phase is SyncPhase.On or SyncPhase.Off ? null : PollEvery;
        }

        // Under the log's lock, so that no transaction begins between the fence's id and its record.
        var step = MetadataWrite.Decided(head => head.Mirror == mirror ? Next(head).Commands(mirror) : []);
        await coordinator.Store.WriteAsync(step with { Level = WriteLevel.Durable }, ct);
        if (next.Phase == SyncPhase.Unconfirmed)
        {
            log.LogWarning("A secondary has not heard that RPO 0 is off; transactional producers must initialise again");
        }

        return TimeSpan.Zero;

        SyncState Next(MetadataState state) => (mirror.Sync ?? SyncState.Off).Next(
            standing is { MaxLagMs: 0, Peers.Count: > 0 },
            isKnown,
            isOverdue,
            TransactionIds.Next(state.Transactions.LastId, time.GetUtcNow()),
            standing.Witness?.Phase == Core.Promotion.Witness.WitnessPhase.Alone);
    }
}
