using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;

namespace Baton.Core.Pairs.Protection;

/// <summary>
/// What a partition owes a secondary that has not heard that RPO 0 is off, and may be promoted as if it held.
/// <para>
/// The partition jumps over the offsets that the secondary would use, which rolls back its open HTTP transactions. If the secondary is then
/// promoted, consumers past the jump are out of range, and the failback copies the topic again. Detaching the last secondary ends RPO 0
/// too: if that does not confirm, these precautions stay until another is attached. A detach that leaves other secondaries takes none.
/// </para>
/// </summary>
public static class UnconfirmedSync
{
    /// <summary>Whether those secondaries have been detached, so that they get nothing more.</summary>
    public static bool IsDetached(SyncState? sync, PairRole? mirror) =>
        sync is { Phase: SyncPhase.Unconfirmed } && mirror is { Secondaries: [] };

    /// <summary>
    /// Whether a detached secondary can never use a partition's next offsets. One jump leaves it behind for good, and it has no topic that
    /// was created later. A restored topic is older than its creation time says.
    /// </summary>
    public static bool IsOutOfReach(SyncState sync, PairRole? mirror, TopicState topic, bool hasJumped) =>
        IsDetached(sync, mirror) && (hasJumped || (topic.Restored is null && topic.CreatedAt > TransactionIds.TimeOf(sync.FenceId)));

    /// <summary>
    /// The error for a batch of a transaction that <see cref="SyncState.Fences"/>. It names a primary, so a gateway does not hold it: the
    /// client retries, and the coordinator tells it what to do.
    /// </summary>
    public static ApiError Fenced(long txnId, string clusterId)
    {
        var why = $"transaction {txnId} began before `baton rpo off`, which a secondary has not heard of: initialise the producer";
        return ApiError.ReplicateViolation(why) with { Primary = clusterId };
    }
}
