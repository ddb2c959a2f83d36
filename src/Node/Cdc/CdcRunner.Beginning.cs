using Baton.Core.Api;
using Baton.Core.Cdc;
using Baton.Core.Replication;
using Baton.Core.Wal;
using Baton.Storage.Wal;

namespace Baton.Node.Cdc;

/// <content>
/// Where a task begins: behind what the target has of this log, else at its first record. Records that came from the target itself, or
/// that it took from where this cluster took them, are left out (<see cref="TargetHistory"/>). What has been deleted here is said to the
/// target, which keeps it, and goes on behind it.
/// </content>
internal sealed partial class CdcRunner
{
    private (long ThroughLsn, ReadMessage? Record) _end;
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
            var why = $"the target has this channel up to LSN {start.Position!.Lsn}, and the log here ends at LSN {last}: "
                + "it has another leader by now, or is not the log that the target has taken";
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
        if (await _source.TimeTickAsync(firstLsn, ct) is not { } firstTick)
        {
            return TargetAnswer.Retry("log", "more of the log has just been deleted");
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
    /// A target that refuses this cluster may take one record all the same. One that has the configuration which ended the direction says
    /// so, as it does of every repeat: then its answer, or the report of it, was lost. And one whose cluster no configuration names takes
    /// one from the cluster that this makes its source: before everything else, although it stands behind it in the log.
    /// </summary>
    private async Task<(TargetAnswer Hello, bool Ended)> OfferAsync(TargetAnswer refused, CancellationToken ct)
    {
        if (!ReplicateRoles.TargetsOf(_source.Configuration(), _source.ClusterId).Contains(_task.TargetCluster, StringComparer.Ordinal))
        {
            var end = await FindEndAsync(ct);
            var answer = end is null ? refused : await SendAsync([end], ct);
            return answer.Outcome is TargetOutcome.Taken or TargetOutcome.Departed
                ? (answer, answer.Outcome == TargetOutcome.Taken)
                : (refused, false);
        }

        if (await _source.FindAsync(_task.ConfigLsn, ct) is not { } configuration)
        {
            return (refused, false);
        }

        var offered = await SendAsync([DeliveryOrder.Offer(configuration)], ct);
        return (offered switch
        {
            { Outcome: TargetOutcome.Departed } => offered,
            { Outcome: TargetOutcome.Taken, Response.Appended: 1 } => await SendAsync([], ct),
            _ => refused,
        }, false);
    }

    /// <summary>
    /// The configuration that ended the direction, where it is in the log. What was looked through is not looked through again.
    /// </summary>
    private async Task<ReadMessage?> FindEndAsync(CancellationToken ct)
    {
        var last = _source.LastDurableLsn();
        for (var fromLsn = Math.Max(_end.ThroughLsn, _task.ConfigLsn) + 1; _end.Record is null && fromLsn <= last;)
        {
            try
            {
                await foreach (var entry in _source.Log(fromLsn, last, ct))
                {
                    var ends = entry.Record.Type == WalRecordType.AlterReplicateConfig && DeliveryOrder.EndsDirection(entry.Record, _terms);
                    _end = (entry.Lsn, ends ? DeliveryOrder.Show(entry.Lsn, entry.Record) : null);
                    if (ends)
                    {
                        break;
                    }
                }

                break;
            }
            catch (WalTrimmedException e) when (e.FirstLsn > fromLsn)
            {
                fromLsn = e.FirstLsn;
            }
        }

        return _end.Record;
    }

    [LoggerMessage(Level = LogLevel.Warning,
        Message = "CDC of channel {Channel} to cluster {Target}: LSN {FirstLsn} to {LastLsn} had been deleted here, "
            + "and that cluster never gets them")]
    private static partial void LogMissing(ILogger log, string channel, string target, long firstLsn, long lastLsn);
}
