using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Promotion;
using Baton.Storage.Wal;

namespace Baton.Node.Pairs.Cdc;

/// <content>Connecting and shipping. One request is in flight, so a task carries at most <c>Cdc:MaxBodyBytes</c> per round trip.</content>
internal sealed partial class CdcRunner
{
    /// <summary>Ships until the direction has ended in the target too, and then gives null; or until the target says that it was promoted in this cluster's place.</summary>
    private async Task<ReplicateDeparture?> ShipAsync(CancellationToken ct)
    {
        for (var retries = 0; ;)
        {
            Attempt attempt;
            try
            {
                attempt = await AttemptAsync(ct);
            }
            catch (WalTrimmedException e)
            {
                // Deleted under the reader: the next attempt begins behind it, and says so.
                attempt = new Attempt(CdcPhase.Connecting, TargetAnswer.Retry("log", $"the log now begins at LSN {e.FirstLsn}"));
            }
            catch (Exception e) when (!ct.IsCancellationRequested)
            {
                LogUnreadable(_around.Log, e, _source.Channel, _task.TargetCluster);
                attempt = new Attempt(CdcPhase.Connecting, TargetAnswer.Retry("log", "the log could not be read"));
            }

            switch (attempt.Answer)
            {
                case null:
                    return null;
                case { Departure: { } departure }:
                    return departure;
                case { Outcome: TargetOutcome.Retry or TargetOutcome.Refused } answer:
                    SetBack(attempt);
                    if (attempt.Progressed)
                    {
                        retries = 0;
                    }

                    var pause = _around.Backoff.Delay(retries++, _around.Random);
                    var longest = TimeSpan.FromMilliseconds(_around.Settings.RetryMaxDelayMs);
                    await Task.Delay(answer.After is { } after && after > pause ? (after < longest ? after : longest) : pause, _around.Time, ct);
                    break;
                default:
                    SetBack(attempt);
                    await Task.Delay(TimeSpan.FromMilliseconds(_around.Settings.RetryMaxDelayMs), _around.Time, ct);
                    break;
            }

            if (attempt.Phase != CdcPhase.Connecting || attempt.Answer.Kind == "log")
            {
                await ForgetReaderAsync();
            }
        }
    }

    /// <summary>Asks the target where it is and ships from there, until something is not taken.</summary>
    private async Task<Attempt> AttemptAsync(CancellationToken ct)
    {
        var hello = await SendAsync([], ct);
        if (await IsStaleAsync(hello, ct))
        {
            return new Attempt(CdcPhase.Shipping, null);
        }

        if (hello is { Outcome: TargetOutcome.Refused, Kind: "refused" })
        {
            hello = await OfferAsync(hello, ct);
        }

        if (hello.Outcome != TargetOutcome.Taken)
        {
            return new Attempt(PhaseOf(hello), hello);
        }

        if (await BeginAsync(hello.Response!, ct) is { } impossible)
        {
            return impossible;
        }

        for (var progressed = false; ;)
        {
            if (_head is null)
            {
                _head = await _reader!.NextAsync();
                Volatile.Write(ref _headTick, _head.Messages.Count > 0 ? _head.Messages[0].TimeTick : 0);
            }

            if (_head.Messages.Count > 0)
            {
                if (!_head.Ends)
                {
                    _reader!.ReadAhead();
                }

                var answer = await SendAsync(_head.Messages, ct);
                if (answer.Outcome != TargetOutcome.Taken)
                {
                    return new Attempt(PhaseOf(answer), answer, progressed);
                }

                if (answer.Response!.Checkpoint is { HasAny: true } at)
                {
                    _resumeLsn = at.Lsn + 1;
                }
            }

            progressed = true;
            Acked(_head.ThroughLsn);
            if (_head.Ends)
            {
                return new Attempt(CdcPhase.Shipping, null);
            }

            _head = null;
        }
    }

    private async Task<TargetAnswer> SendAsync(IReadOnlyList<ReadMessage> messages, CancellationToken ct)
    {
        var answer = await _target.ReplicateAsync(messages, messages.Count == 0 ? Followed?.Position : null, ct);
        if (answer.Outcome == TargetOutcome.Departed && _around.Role.DoubtsPromotionOf(_task.TargetCluster))
        {
            answer = TargetAnswer.Refused("refused", $"cluster {_task.TargetCluster} is not a secondary of this cluster yet");
        }

        if (answer.Outcome != TargetOutcome.Taken)
        {
            _around.Metrics.Cdc.SetBack(answer.Kind);
        }
        else if (messages.Count > 0)
        {
            _around.Metrics.Cdc.Taken(_source.Channel, _task.TargetCluster, answer.Response!.Appended, answer.Response.Ignored, messages.Sum(m => (long)m.Payload.Length));
        }

        return answer;
    }

    private void Acked(long throughLsn)
    {
        Volatile.Write(ref _movedAt, _around.Time.GetTimestamp());
        Volatile.Write(ref _ackedLsn, throughLsn);
        Volatile.Write(ref _headTick, 0);
        _source.Acked?.Invoke(_task.TargetCluster, throughLsn);
    }

    /// <summary>Says why nothing is sent, once for each reason and not for each try.</summary>
    private void SetBack(Attempt attempt)
    {
        var answer = attempt.Answer!;
        Stand(attempt.Phase, answer.Reason);
        if (!string.Equals(_logged, answer.Kind, StringComparison.Ordinal))
        {
            _logged = answer.Kind;
            LogSetBack(_around.Log, _source.Channel, _task.TargetCluster, _source.Term, attempt.Phase, answer.Kind, answer.Reason);
        }
    }

    private async Task ForgetReaderAsync()
    {
        if (_reader is { } reader)
        {
            (_reader, _head) = (null, null);
            await reader.DisposeAsync();
        }
    }

    private static CdcPhase PhaseOf(TargetAnswer answer) => answer.Outcome == TargetOutcome.Retry ? CdcPhase.Connecting : CdcPhase.Refused;

    /// <param name="Phase">What it leaves the task in.</param>
    /// <param name="Answer">What was not taken; null where the direction has ended.</param>
    /// <param name="Progressed">Something was, before.</param>
    private sealed record Attempt(CdcPhase Phase, TargetAnswer? Answer, bool Progressed = false);
}
