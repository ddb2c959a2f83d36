using System.Runtime.InteropServices;
using Baton.Core.Api;
using Baton.Core.Channels;
using Baton.Core.Time;
using Baton.Kafka.Records;

namespace Baton.Node.Channels;

/// <content>Appends of Kafka batches.</content>
internal sealed partial class LedChannel
{
    /// <summary>Appends a batch, and completes when it is durable.</summary>
    /// <param name="request">The append.</param>
    /// <param name="batch">Its batch.</param>
    /// <param name="deciding">Is called under the channel's lock: an append that starts after it is decided after this one.</param>
    public async Task<AppendResponse> AppendKafkaAsync(AppendRequest request, KafkaBatch batch, Action? deciding = null)
    {
        var written = await WriteAsync(now =>
        {
            deciding?.Invoke();
            return PrepareKafka(request, batch, now);
        });
        return Written(written) with { StartLsn = StartLsn, AppendTimeMs = batch.UsesAppendTime ? AppendTimeOf(written) : null };
    }

    // From the time tick, so that it never goes back within a partition and a repeat gets the time that was written.
    private static long AppendTimeOf(WriteAnswer written) =>
        (written.TimeTick - (written.LastLsn - written.FirstLsn)) / TimeTicks.PerMillisecond;

    private Prepared<WriteAnswer> PrepareKafka(AppendRequest request, KafkaBatch batch, Moment now)
    {
        var prepared = _machine.PrepareAppend(request, now);
        if (batch.UsesAppendTime && prepared.Records is [var record])
        {
            // In the request's own buffer, which the log has not copied yet.
            RecordBatch.SetMaxTimestamp(MemoryMarshal.AsMemory(record.Payload).Span, AppendTimeOf(prepared.Answer!), isAppendTime: true);
        }

        return prepared;
    }
}
