using Baton.Core.Api;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Kafka.Transactions;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;

namespace Baton.Gateway.Kafka.Produce;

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
    public bool MayFailEarly =>
        QueueRules.MayFailEarly(wantsResponse, IsIdempotent, MayBeWritten || Sent is not null || HasSiblings, Quirks);

    /// <summary>When it became its queue's oldest, as a timestamp.</summary>
    public long OldestSince { get; set; }

    /// <summary><see cref="StallGuard.OtherRequests"/> when it was queued.</summary>
    public long OtherRequestsBefore { get; set; }

    public TaskCompletionSource<ProducedPartition> Response { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Its client's sequences, on the way to that topic; null without idempotence.</summary>
    public SequenceRange? SequencesIn(long topicId) =>
        IsIdempotent ? new SequenceRange(records.ProducerId, records.ProducerEpoch, records.FirstSequence, records.Count, topicId) : null;
}
