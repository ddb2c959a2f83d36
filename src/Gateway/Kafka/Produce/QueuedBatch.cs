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

    private QueuedBatch? _whole;

    public RecordBatch Records => records;

    public long Arrived => arrived;

    public KafkaCall Call => call;

    public ClientLibrary Library => call.Client.Library;

    public bool WantsResponse => wantsResponse;

    /// <summary>The transaction that it belongs to, asked for when it arrived; 0 for none. It is not sent before that is known.</summary>
    public Task<long> TxnId { get; init; } = NoTransaction;

    /// <summary>What has bound it to that transaction.</summary>
    public BatchLookups? Lookups { get; init; }

    public bool IsTransactional => !ReferenceEquals(TxnId, NoTransaction);

    /// <summary>After a change of leader, its client can send to the new one while an earlier batch is in flight to the old one.</summary>
    public bool CanOvertake => Library is ClientLibrary.Librdkafka or ClientLibrary.Java;

    /// <summary>The client no longer wants it written. With acks=0 a client may disconnect at once, and takes the batch for sent.</summary>
    public CancellationToken Aborted => wantsResponse ? call.Aborted : default;

    public bool IsIdempotent => records.ProducerId >= 0;

    /// <summary>The queue's producer id and sequence, from the first attempt on; null for an idempotent producer.</summary>
    public KafkaStamp? Stamp { get; set; }

    /// <summary>Its attempt in flight.</summary>
    public Task<ReadOnlyMemory<byte>>? Sent { get; set; }

    /// <summary>An attempt has ended without showing that it wrote nothing.</summary>
    public bool MayBeWritten { get; set; }

    /// <summary>
    /// Whether an early error is safe. With acks=0 nobody retries. kafkajs gives the sequence of a failed batch to its next one, which a
    /// leader that has the first would acknowledge without writing it.
    /// </summary>
    public bool CanBeGivenUp => wantsResponse && !(IsIdempotent && Library == ClientLibrary.Unnamed && (MayBeWritten || Sent is not null));

    /// <summary>When it became its queue's oldest, as a timestamp.</summary>
    public long OldestSince { get; set; }

    /// <summary><see cref="StallGuard.OtherRequests"/> when it was queued.</summary>
    public long OtherRequestsBefore { get; set; }

    /// <summary>The unconfirmed records that it repeats.</summary>
    public UnconfirmedBatches.Entry? Retried { get; set; }

    /// <summary>It is a retry that has come before that of an earlier batch.</summary>
    public bool HasOvertaken { get; set; }

    /// <summary>The client's batch that it is a part of, or else itself.</summary>
    public QueuedBatch Whole => _whole ?? this;

    public TaskCompletionSource<ProducedPartition> Response { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>A batch with some of its records.</summary>
    public QueuedBatch PartWith(RecordBatch part) =>
        new(part, arrived, call, wantsResponse) { _whole = this, OtherRequestsBefore = OtherRequestsBefore };
}
