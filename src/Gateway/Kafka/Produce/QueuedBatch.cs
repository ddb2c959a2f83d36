using Baton.Core.Log.Producers;
using Baton.Gateway.Coordination.Transactions;
using Baton.Gateway.Kafka.Connections;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;

namespace Baton.Gateway.Kafka.Produce;

/// <summary>A partition has no leader, or one that is unreachable or refuses writes.</summary>
/// <param name="Since">When a batch first met that in this term, as a timestamp, plus the time for which the leader has had it.</param>
/// <param name="Term">The leader's term; 0 if the batch has found none.</param>
/// <param name="Detail">The last reason, for the client.</param>
internal sealed record Refusal(long Since, long Term, string Detail);

/// <summary>A batch in a <see cref="PartitionQueue"/>.</summary>
/// <param name="records">The batch as the client sent it.</param>
/// <param name="arrived">When, as a timestamp.</param>
/// <param name="call">Its request.</param>
/// <param name="wantsResponse">False for acks=0.</param>
internal sealed class QueuedBatch(RecordBatch records, long arrived, KafkaCall call, bool wantsResponse)
{
    public static readonly Task<long> NoTransaction = Task.FromResult(0L);

    public RecordBatch Records => records;

    public long Arrived => arrived;

    public Quirks Quirks => call.Client.Quirks;

    /// <summary>How long it may wait from <see cref="Arrived"/>; zero if its client's deadline passed before it was admitted.</summary>
    public TimeSpan Timeout => call.ProduceTimeout;

    /// <summary>Its request has batches for other partitions too.</summary>
    public bool HasSiblings { get; init; }

    /// <summary>The transaction that it belongs to, asked for when it arrived; 0 for none. It is not sent before that is known.</summary>
    public Task<long> TxnId { get; init; } = NoTransaction;

    /// <summary>What has bound it to that transaction.</summary>
    public BatchLookups? Lookups { get; init; }

    public bool IsTransactional => !ReferenceEquals(TxnId, NoTransaction);

    /// <summary>The client no longer wants it written. With acks=0 a client may disconnect at once, and takes the batch for sent.</summary>
    public CancellationToken Aborted => wantsResponse ? call.Aborted : default;

    public bool IsIdempotent => records.ProducerId >= 0;

    /// <summary>The queue's producer id and sequence, from the first attempt on; null for an idempotent producer.</summary>
    public KafkaStamp? Stamp { get; set; }

    /// <summary>Its attempt in flight.</summary>
    public Task<ReadOnlyMemory<byte>>? Sent { get; set; }

    /// <summary>An attempt has ended without showing that it wrote nothing.</summary>
    public bool MayBeWritten { get; set; }

    /// <summary>See <see cref="QueueRules.MayFailEarly"/>.</summary>
    public bool MayFailEarly => QueueRules.MayFailEarly(wantsResponse, IsIdempotent, MayBeWritten || HasSiblings, Quirks);

    /// <summary>Why no leader has taken it; null while it only waits for one that is busy.</summary>
    public Refusal? Refusal { get; set; }

    public TaskCompletionSource<ProducedPartition> Response { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Its client's sequences, on the way to that topic; null without idempotence.</summary>
    public SequenceRange? SequencesIn(long topicId) =>
        IsIdempotent ? new SequenceRange(records.ProducerId, records.ProducerEpoch, records.FirstSequence, records.Count, topicId) : null;
}
