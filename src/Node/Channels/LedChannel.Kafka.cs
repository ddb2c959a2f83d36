using System.Runtime.InteropServices;
using Baton.Core.Api;
using Baton.Core.Channels;
using Baton.Core.Time;
using Baton.Kafka.Records;

namespace Baton.Node.Channels;

/// <content>Appends of Kafka batches.</content>
internal sealed partial class LedChannel
{
    /// <summary>The latest batch that the topic's policy rejected, until its producer has filled the gap.</summary>
    private volatile KafkaStamp? _rejected;

    // From the time tick, so that it never goes back within a partition and a repeat gets the time that was written.
    private static long AppendTimeOf(WriteAnswer written) =>
        (written.TimeTick - (written.LastLsn - written.FirstLsn)) / TimeTicks.PerMillisecond;

    /// <summary>A batch that has overtaken the one before it waits for that, unless that was rejected.</summary>
    private async Task<AppendResponse> AppendKafkaAsync(AppendRequest request, KafkaBatch batch)
    {
        var started = _around.Time.GetTimestamp();
        while (true)
        {
            var taken = _batchTaken.Moved;
            try
            {
                var written = await WriteAsync(now => PrepareKafka(request, batch, now));
                return Written(written) with { StartLsn = StartLsn, AppendTimeMs = batch.UsesAppendTime ? AppendTimeOf(written) : null };
            }
            catch (ApiException e) when (e.Error.Code == ApiErrorCode.OutOfOrderSequence && !FollowsRejected(batch.Stamp!)
                && KafkaBatch.SequenceWait - _around.Time.GetElapsedTime(started) is { Ticks: > 0 } left)
            {
                await taken.WaitAsync(left, _around.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private bool FollowsRejected(KafkaStamp stamp) =>
        _rejected is { } rejected && (rejected.ProducerId, rejected.Epoch) == (stamp.ProducerId, stamp.Epoch);

    private Prepared<WriteAnswer> PrepareKafka(AppendRequest request, KafkaBatch batch, Moment now)
    {
        var prepared = _machine.PrepareAppend(request, now);
        if (batch.UsesAppendTime && prepared.Records is [var record])
        {
            // In the request's own buffer, which the log has not copied yet.
            RecordBatch.SetMaxTimestamp(MemoryMarshal.AsMemory(record.Payload).Span, AppendTimeOf(prepared.Answer!), isAppendTime: true);
        }

        if (batch.Stamp is { } stamp && (prepared.Error is null || batch.Rejection is not null))
        {
            _rejected = prepared.Error is not null ? stamp : _rejected == stamp ? null : _rejected;

            // Who is woken has the channel's turn after this one.
            _batchTaken.Pulse();
        }

        return prepared;
    }
}
