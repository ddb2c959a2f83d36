using Baton.Core.Api;
using Baton.Core.Mirror;
using Baton.Core.Transactions;

namespace Baton.Node.Channels;

/// <content>What a partition owes a secondary that may be promoted as if RPO 0 held: see <see cref="SyncState"/>.</content>
internal sealed partial class LedChannel
{
    private readonly SmallGapBound _gapBound = new();

    private bool IsExcluded => _around.Mirror.PlaceOf(Name).Kind == ChannelKind.Excluded;

    /// <summary>The secondaries that rely on RPO 0 have been detached, so they get nothing more.</summary>
    private bool HasDetachedUnconfirmed => _around.Mirror is { Sync.Phase: SyncPhase.Unconfirmed, Mirror.Secondaries: [] };

    /// <summary>How far every cluster that may rely on RPO 0 is known to have the log.</summary>
    private long ConfirmedLsn => HasDetachedUnconfirmed ? 0 : Secondaries.AckedLsn;

    /// <summary>Under the lock, before the log grows to <paramref name="lsn"/> by its own records. After a jump, prepare anew.</summary>
    /// <exception cref="ApiException">Unavailable: the secondaries must catch up first.</exception>
    private async ValueTask<bool> JumpIfDueAsync(long lsn)
    {
        if (_around.Mirror.Sync is not { MayBeReliedOn: true } sync || _around.Mirror.PlaceOf(Name).Topic is not { } topic)
        {
            return false;
        }

        // A detached secondary is left behind for good by one jump, and has no topic that was created later.
        if (HasDetachedUnconfirmed
            && (_machine.HasJumped || (topic.Restored is null && topic.CreatedAt > TransactionIds.TimeOf(sync.FenceId))))
        {
            return false;
        }

        switch (_gapBound.Next(sync, _machine.LastLsn, lsn, Math.Min(ConfirmedLsn, lsn)))
        {
            case GapStep.Wait:
                var why = $"channel {Name}: a secondary is too many offsets behind for RPO 0, so nothing was written";
                throw new ApiException(ApiErrorCode.Unavailable, why) { RetryAfterSeconds = 1 };
            case GapStep.Jump:
                _ = await PutAsync(_machine.PrepareJump());
                _gapBound.Jumped(sync, _machine.LastLsn);
                LogJumped(_around.Log, Name, _machine.LastLsn);
                return true;
            default:
                return false;
        }
    }

    /// <summary>Rejects a batch that a secondary lacks, and without which that secondary would let its transaction commit.</summary>
    private void ThrowIfFenced(long txnId, long lsn)
    {
        if (_around.Mirror.Sync?.Fences(txnId) == true && !IsExcluded && ConfirmedLsn < lsn)
        {
            // A gateway does not hold an error that names a primary. The client retries, and the coordinator tells it what to do.
            var why = $"transaction {txnId} began before `baton rpo off`, which a secondary has not heard of: initialise the producer";
            throw (ApiError.ReplicateViolation(why) with { Primary = _around.Mirror.ClusterId }).ToException();
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Channel {Channel} skips to offset {Offset}, because a secondary has not heard that RPO 0 is off")]
    private static partial void LogJumped(ILogger log, string channel, long offset);
}
