using Baton.Core.Log.Channels;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Time;

namespace Baton.Core.Log.Producers;

/// <summary>What a partition's leader decides about a Kafka batch beside its offsets.</summary>
public static class KafkaAppends
{
    /// <summary>The batches that an idempotent client has in flight.</summary>
    private const int Window = 5;

    private const int WorthBytes = 40 * 1024;

    /// <summary>
    /// The batch's <c>LogAppendTime</c>. It comes from the time tick, so it never goes back within a partition, and a retry gets the time
    /// that was written.
    /// </summary>
    public static long AppendTimeMs(WriteAnswer written) => written.TimeTick / TimeTicks.PerMillisecond;

    /// <summary>The error for a batch whose sequence was written, and which is not known to be the batch that had it.</summary>
    public static ApiError ReusedSequence(KafkaStamp stamp) => new(
        ApiErrorCode.OutOfOrderSequence,
        $"producer {stamp.ProducerId} has already used sequence {stamp.FirstSequence} for other records, or for a batch that can no longer "
            + "be compared. This batch was not written: send it with a new producer");

    /// <summary>
    /// Whether the batch fills its producer's window, so that the journal should write at once. Java's batches have 16 KB at most: at a
    /// pace of 100 ms that is under 800 KB/s. Small batches are no reason to hurry, since the client's next ones grow while it waits.
    /// </summary>
    public static bool FillsWindow(this ChannelMachine partition, KafkaBatch batch, long queuedBytes, long durableLsn) =>
        batch.Stamp is { ProducerId: < KafkaStamp.FirstGatewayId } producer
        && queuedBytes + batch.Bytes.Length >= WorthBytes
        && partition.BatchesAfter(producer, durableLsn) >= Window - 1;
}
