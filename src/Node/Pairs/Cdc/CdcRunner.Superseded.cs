using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Promotion;
using Baton.Core.Runtime;

namespace Baton.Node.Pairs.Cdc;

/// <content>After the target was promoted in this cluster's place: nothing is sent any more, and what only this cluster has is listed, as long as the channel is led here.</content>
internal sealed partial class CdcRunner
{
    /// <summary>The least time between two looks: a cluster that goes on taking writes would report each of them.</summary>
    private static readonly TimeSpan BetweenLooks = TimeSpan.FromSeconds(1);

    /// <summary>How rarely broadcasts are asked about that the target lacks, when it has lacked them for long.</summary>
    private static readonly ExponentialBackoff AskBackoff = new(BetweenLooks.TotalMilliseconds, MaxMs: 60_000);

    private async Task SalvageAsync(ReplicateDeparture departure, CancellationToken ct)
    {
        Stand(CdcPhase.Superseded, $"cluster {departure.By} was promoted in this cluster's place by broadcast {departure.BroadcastId}");
        Volatile.Write(ref _ackedLsn, departure.From.Lsn);
        LogSuperseded(_around.Log, _source.Channel, _task.TargetCluster, departure.By, departure.BroadcastId, departure.From.Lsn);
        var reported = _task.Salvage;
        if (_task.State != CdcTaskState.Superseded)
        {
            // At once: writes are refused from then on, and looking through the log takes its time.
            await ReportAsync(new CdcReport(_task.BroadcastId, Departure: departure), ct);
        }

        var takenLsn = departure.From.HasAny ? departure.From.Lsn : _task.StartLsn - 1;
        var survey = new SalvageSurvey(_source, _terms, _around.Settings.KeptBytes, takenLsn, HasBroadcastAsync);
        var failures = 0;
        var (asks, askAt) = (0, _around.Time.GetUtcNow() + BetweenLooks);
        while (true)
        {
            try
            {
                var moved = _source.Progress.Moved;
                if (_around.Time.GetUtcNow() >= askAt)
                {
                    askAt = _around.Time.GetUtcNow()
                        + (await survey.AskAgainAsync(ct) ? BetweenLooks : AskBackoff.Delay(asks++, _around.Random));
                }

                var found = await survey.LookAsync(ct);
                if (reported is null || found.Count != reported.Count || !found.Ranges.SequenceEqual(reported.Ranges))
                {
                    await ReportAsync(new CdcReport(_task.BroadcastId, Departure: departure, Salvage: found), ct);
                    reported = found;
                }

                failures = 0;
                await UntilAsync(moved, survey.MayShrink ? askAt : null, ct);
                await Task.Delay(BetweenLooks, _around.Time, ct);
            }
            catch (Exception e) when (!ct.IsCancellationRequested)
            {
                LogUnreadable(_around.Log, e, _source.Channel, _task.TargetCluster);
                await Task.Delay(_around.Backoff.Delay(failures++, _around.Random), _around.Time, ct);
            }
        }
    }

    private async Task UntilAsync(Task moved, DateTimeOffset? at, CancellationToken ct)
    {
        using var pause = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var left = at - _around.Time.GetUtcNow() ?? Timeout.InfiniteTimeSpan;
        var due = Task.Delay(at is not null && left < TimeSpan.Zero ? TimeSpan.Zero : left, _around.Time, pause.Token);
        await Task.WhenAny(moved, due);
        await pause.CancelAsync();
        ct.ThrowIfCancellationRequested();
    }

    /// <summary>Sends one record. A target that has it says so before it looks at who sends; one that lacks it refuses. It carries its own position, so that a target which has become this cluster's secondary again keeps its order.</summary>
    private async Task<bool?> HasBroadcastAsync(ReadMessage message, CancellationToken ct) =>
        (await _target.ReplicateAsync([message], null, ct)).Outcome switch
        {
            TargetOutcome.Taken => true,
            TargetOutcome.Departed or TargetOutcome.Refused => false,
            _ => null,
        };
}
