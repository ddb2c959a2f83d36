using System.Runtime.InteropServices;
using Baton.Core.Log.Producers;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Kafka.Connections;
using Baton.Kafka;

namespace Baton.Gateway.Kafka.Produce;

/// <summary>The sequences that an idempotent client has given to a batch, and the topic to which the gateway sends it.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct SequenceRange(long ProducerId, short Epoch, int First, int Count, long TopicId);

/// <summary>The last idempotent batch that has left a queue, and what its client was told.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct CompletedBatch(SequenceRange Sequences, KafkaError Error);

/// <summary>What follows when the oldest batch of a queue has failed.</summary>
/// <param name="Error">What its client gets.</param>
/// <param name="Behind">What the batches behind it get, so that the client retries all in order; null if they go on.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct BatchFailure(KafkaError Error, KafkaError? Behind);

/// <summary>What the gateway does with the oldest batch of a queue after a leader's error.</summary>
internal enum NextStep
{
    Fail,
    Retry,

    /// <summary>Retry until the deadline: the leader is only busy.</summary>
    AwaitRoom,

    /// <summary>Retry when the topic's lookup and its leader agree.</summary>
    AwaitTopic,

    /// <summary>Retry with a new producer id of the gateway's.</summary>
    Renumber,

    /// <summary>It is written, at an offset that the leader has forgotten.</summary>
    Acknowledge,
}

/// <summary>
/// The rules of a <see cref="PartitionQueue"/>, as pure functions. None of them takes a client's batch for a repeat of another: only the
/// partition does, and only for an idempotent producer. A client without idempotence that retries may write twice, as with Kafka.
/// </summary>
internal static class QueueRules
{
    /// <summary>The longest that a batch waits, whatever its client allows.</summary>
    public static readonly TimeSpan MaxTimeout = TimeSpan.FromMinutes(5);

    /// <summary>A shorter timeout would end before a paced write does, at every retry.</summary>
    private static readonly TimeSpan MinTimeout = TimeSpan.FromSeconds(1);

    /// <summary>The timeout of a Produce request. One that wants no response, or names no timeout, has no deadline of its own.</summary>
    public static TimeSpan TimeoutOf(short acks, int timeoutMs) => acks == 0 || timeoutMs <= 0
        ? MaxTimeout
        : TimeSpan.FromMilliseconds(Math.Clamp(timeoutMs, MinTimeout.TotalMilliseconds, MaxTimeout.TotalMilliseconds));

    /// <summary>Cuts an admitted request's timeout to the time that is <paramref name="left"/> before it must have a response.</summary>
    public static TimeSpan TimeoutWithin(TimeSpan timeout, TimeSpan left) =>
        TimeSpan.FromTicks(Math.Max(MinTimeout.Ticks, Math.Min(timeout.Ticks, left.Ticks)));

    /// <summary>How many batches may be in flight: one after a failed attempt, and else as many as a leader remembers.</summary>
    public static int Window(bool isIdempotent, bool hasFailedAttempt) =>
        hasFailedAttempt ? 1 : isIdempotent ? KafkaBatch.MostUnderWay : KafkaBatch.MaxInFlightOfGateway;

    /// <summary>
    /// Whether the client may still have an earlier batch to send. A partition that does not know the producer cannot tell, and the client
    /// would report the overtaken batch as delivered. A client retries from its oldest batch, so a retry has overtaken nothing.
    /// </summary>
    public static bool MayHaveOvertaken(SequenceRange batch, CompletedBatch? last, Quirks quirks)
    {
        var overtakes = quirks.HasFlag(Quirks.Overtakes);
        if (batch.First == 0)
        {
            return false;
        }

        if (PredecessorOf(batch, last, quirks) is not { } previous)
        {
            return overtakes;
        }

        var distance = (batch.First - previous.Sequences.First) & int.MaxValue;
        if (previous.Error == KafkaError.None)
        {
            return overtakes && distance != previous.Sequences.Count;
        }

        var isRetry = distance is 0 or > int.MaxValue / 2;
        return !isRetry;
    }

    /// <summary>What to do after an attempt's error.</summary>
    /// <param name="error">The leader's, or that of a hold that is over.</param>
    /// <param name="ownStamp">The gateway's producer id and sequence; null if the client is idempotent.</param>
    public static NextStep After(ApiException error, KafkaStamp? ownStamp) => error.Error.Code switch
    {
        ApiErrorCode.NotFound => NextStep.AwaitTopic,
        ApiErrorCode.OutOfOrderSequence when ownStamp?.FirstSequence > 0 => NextStep.Renumber,

        // The gateway gives each of its sequences to one batch.
        ApiErrorCode.DuplicateSequence when ownStamp is not null => NextStep.Acknowledge,

        ApiErrorCode.Overloaded when error.Error.LimitName is null => NextStep.AwaitRoom,

        // The client would retry it too, but behind the batches that it has sent since.
        _ when error.ToKafka() == KafkaError.RequestTimedOut => NextStep.Retry,
        _ => NextStep.Fail,
    };

    /// <summary>The errors for the oldest batch and those behind it.</summary>
    /// <param name="error">Why the oldest batch has failed.</param>
    /// <param name="batch">Its sequences; null without idempotence.</param>
    /// <param name="last">The batch before it.</param>
    /// <param name="quirks">Its client's.</param>
    public static BatchFailure OnFailure(KafkaError error, SequenceRange? batch, CompletedBatch? last, Quirks quirks)
    {
        if (error == KafkaError.OutOfOrderSequenceNumber && batch is { } sequences
            && MayHaveOvertaken(sequences, last, quirks) && MayBeClientsOldest(PredecessorOf(sequences, last, quirks), quirks))
        {
            return new(KafkaError.RequestTimedOut, KafkaError.RequestTimedOut);
        }

        // An idempotent producer retries a corrupt batch too.
        var asRetried = error == KafkaError.CorruptMessage && batch is not null ? KafkaError.RequestTimedOut : error;
        return new(error, IsRetriable(asRetried) ? asRetried : null);
    }

    /// <summary>
    /// Whether a batch for an unavailable partition may fail before its hold is over. With acks=0 nobody would retry. A client that
    /// <see cref="Quirks.ReusesSequences"/> would get a sequence error for its next batch, if anything of this request is in a log.
    /// </summary>
    /// <param name="wantsResponse">False for acks=0.</param>
    /// <param name="isIdempotent">It has its client's producer id.</param>
    /// <param name="mayBeWritten">It or another batch of its request may be in a log.</param>
    /// <param name="quirks">Its client's.</param>
    public static bool MayFailEarly(bool wantsResponse, bool isIdempotent, bool mayBeWritten, Quirks quirks) =>
        wantsResponse && !(isIdempotent && mayBeWritten && quirks.HasFlag(Quirks.ReusesSequences));

    private static bool IsRetriable(KafkaError error) =>
        error is KafkaError.RequestTimedOut or KafkaError.NotLeaderOrFollower or KafkaError.UnknownTopicOrPartition;

    // A client with several batches in flight may not have the response of one that went to a former topic, and would retry it here.
    private static CompletedBatch? PredecessorOf(SequenceRange batch, CompletedBatch? last, Quirks quirks) =>
        last is { Sequences: var before } && (before.ProducerId, before.Epoch) == (batch.ProducerId, batch.Epoch)
        && (before.TopicId == batch.TopicId || !quirks.HasFlag(Quirks.Overtakes))
            ? last
            : null;

    // The batches before it may have been written through another connection. A sequence error for its oldest batch is fatal to a client.
    private static bool MayBeClientsOldest(CompletedBatch? previous, Quirks quirks) => previous?.Error switch
    {
        null or KafkaError.None or KafkaError.NotLeaderOrFollower => true,
        { } error => quirks.HasFlag(Quirks.Overtakes) && IsRetriable(error),
    };
}
