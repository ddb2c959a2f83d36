using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Cdc;

namespace Baton.Node.Pairs.Cdc;

/// <content>
/// Where a task begins: behind what the target has of this log, else at its first record. Records that came from the target itself, or
/// that it took from where this cluster took them, are left out (<see cref="TargetHistory"/>). What has been deleted here is said to the
/// target, which keeps it, and goes on behind it.
/// </content>
internal sealed partial class CdcRunner
{
    private volatile IReadOnlyList<LsnRange> _missing = [];

    /// <summary>How far this cluster once followed the target's channel.</summary>
    private TakenHistory? Followed => _source.Taken().FirstOrDefault(t => t.IsOf(_task.TargetCluster, _task.TargetChannel));

    /// <summary>
    /// Makes the reader that begins where the target stands; the one at hand goes on where that is its place. Null where there is one now,
    /// else why not.
    /// </summary>
    private async Task<Attempt?> BeginAsync(ReplicateResponse hello, CancellationToken ct)
    {
        var start = new DeliveryStart(hello, _task, _source.ClusterId, _source.Taken());
        var last = _source.LastDurableLsn();
        if (start.FromLsn(last, start.CompareLsn(last) is { } lsn ? await _source.TimeTickAsync(lsn, ct) : null) is not { } fromLsn)
        {
            // Waiting for the log to get there would pass over everything until then, and look like a target that lacks nothing.
            var why = $"the target has this channel up to LSN {start.Position!.Lsn}, but the log here ends at LSN {last}: "
                + "the channel has a new leader, or the target replicated a different log";
            return new Attempt(CdcPhase.Refused, TargetAnswer.Wrong(why) with { Kind = "other_log" });
        }

        if (_reader is null || fromLsn != _resumeLsn)
        {
            await ForgetReaderAsync();
            _missing = start.Missing;
            var first = _source.FirstLsn();
            var deleted = start.Deleted(fromLsn, first);
            if (await PrepareAsync(start, deleted, first, ct) is { } failed)
            {
                return new Attempt(PhaseOf(failed), failed);
            }

            fromLsn = deleted?.LastLsn + 1 ?? fromLsn;

            _resumeLsn = fromLsn;
            _reader = new DeliveryReader(_source, _terms, start.Target, _around.Settings, fromLsn, ct);
            Acked(fromLsn - 1);
            LogStarted(_around.Log, _source.Channel, _task.TargetCluster, _source.Term, fromLsn);
        }

        _logged = null;
        Stand(CdcPhase.Shipping);
        return null;
    }

    /// <summary>Says to the target what has to be said before the first record. Null when it has been, else why not.</summary>
    private async Task<TargetAnswer?> PrepareAsync(DeliveryStart start, LsnRange? deleted, long firstLsn, CancellationToken ct)
    {
        if (await _source.FirstTimeTickAsync(firstLsn, ct) is not { } firstTick)
        {
            return TargetAnswer.Retry("log", "the start of the log was deleted during the read");
        }

        if (start.Preamble(deleted, firstTick) is { Count: > 0 } preamble
            && await SendAsync(preamble, ct) is { Outcome: not TargetOutcome.Taken } failed)
        {
            return failed;
        }

        if (deleted is not null)
        {
            _missing = TakenHistory.With(_missing, deleted);
            LogMissing(_around.Log, _source.Channel, _task.TargetCluster, deleted.FirstLsn, deleted.LastLsn);
        }

        return null;
    }

    /// <summary>
    /// A target that refuses this cluster may take one record all the same. One whose cluster no configuration names takes one from the
    /// cluster that this makes its source: before everything else, although it stands behind it in the log.
    /// </summary>
    private async Task<TargetAnswer> OfferAsync(TargetAnswer refused, CancellationToken ct)
    {
        if (await _source.FindAsync(_task.ConfigLsn, ct) is not { } configuration)
        {
            return refused;
        }

        var offered = await SendAsync([DeliveryOrder.Offer(configuration)], ct);
        return offered switch
        {
            { Outcome: TargetOutcome.Departed } => offered,
            { Outcome: TargetOutcome.Taken, Response.Appended: 1 } => await SendAsync([], ct),
            _ => refused,
        };
    }

    [LoggerMessage(Level = LogLevel.Warning,
        Message = "CDC of channel {Channel} to cluster {Target}: "
            + "LSN {FirstLsn} to {LastLsn} were deleted before they were sent, and that cluster will never receive them")]
    private static partial void LogMissing(ILogger log, string channel, string target, long firstLsn, long lastLsn);
}
