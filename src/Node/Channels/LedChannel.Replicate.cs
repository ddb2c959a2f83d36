using System.Diagnostics;
using Baton.Core.Api;
using Baton.Core.Channels;
using Baton.Core.Replication;
using Baton.Node.Broadcasts;
using Baton.Storage.Wal;

namespace Baton.Node.Channels;

/// <content>What the source cluster sends, and what it asks before.</content>
internal sealed partial class LedChannel
{
    /// <summary>Records of the source cluster.</summary>
    public async Task<ReplicateResponse> ReplicateAsync(ReplicateRequest request)
    {
        var records = request.Records?.Count ?? 0;
        var (appended, ignored, next) = (0, 0, 0);
        IReadOnlyList<TakenHistory>? taken;
        ReplicateAnswer answer;
        Task durable;
        await EnterAsync();
        try
        {
            if (_acks.Pending >= BroadcastAcks.MaxPending && (request.Records?.Any(r => r?.BroadcastId is > 0) ?? false))
            {
                var why = $"{_acks.Pending} broadcast acks of channel {Name} wait for the control plane";
                throw new ApiException(ApiErrorCode.Overloaded, why) { RetryAfterSeconds = 1 };
            }

            do
            {
                var step = _machine.PrepareReplicate(request, next, _around.Now);
                durable = await PutAsync(step);
                answer = step.Answer!;
                Debug.Assert(answer.Next > next || records == 0, "a step takes a record at least");
                (appended, ignored, next) = (appended + answer.Appended, ignored + answer.Ignored, answer.Next);
            }
            while (next < records);
            taken = records == 0 ? _machine.Taken : null;
        }
        finally
        {
            _exclusive.Release();
        }

        await SettledAsync(durable);
        return new ReplicateResponse(appended, ignored, answer.Checkpoint, LastDurableLsn)
        {
            Knowledge = taken is null
                ? null
                : new TargetKnowledge(taken, _machine.RemembersAll, await HoldsAsync(request.Followed), _machine.ReplicatedTxnId),
        };
    }

    /// <summary>
    /// Whether this log is the one that somebody has followed up to a position. Of a record that has been deleted nobody can tell, and a
    /// log that was begun anew hardly gets so far.
    /// </summary>
    private async Task<bool> HoldsAsync(ReplicateCheckpoint? position)
    {
        if (position is not { HasAny: true } || position.Lsn > LastDurableLsn)
        {
            return position is not { HasAny: true };
        }

        try
        {
            await foreach (var entry in UncompactedRecordsAsync(position.Lsn, position.Lsn, CancellationToken.None))
            {
                return entry.Record.TimeTick == position.TimeTick;
            }
        }
        catch (WalTrimmedException)
        {
            return true;
        }

        return false;
    }
}
