using System.Buffers.Binary;
using Baton.Core.Log.Wal;

namespace Baton.Core.Coordination.Transactions;

/// <summary>
/// The end of a Kafka transaction in a partition. It is a commit or rollback record whose payload is the producer id. The transaction has
/// no begin record: its first batch opens it, so offsets come out as they do in Kafka.
/// </summary>
public readonly record struct TransactionMarker(long TxnId, long ProducerId, bool Commit)
{
    /// <summary>The marker that <paramref name="record"/> is; null for any other record.</summary>
    public static TransactionMarker? Of(WalRecord record) =>
        record is { Type: WalRecordType.TxnCommit or WalRecordType.TxnRollback, Source: null, Payload.Length: sizeof(long) }
            ? new(record.TxnId, BinaryPrimitives.ReadInt64LittleEndian(record.Payload.Span), record.Type == WalRecordType.TxnCommit)
            : null;

    /// <summary>Whether <paramref name="record"/> is the abort marker of a transaction that has records in its partition.</summary>
    public static bool AbortsRecords(WalRecord record) => record is { TxnBeginLsn: > 0 } && Of(record) is { Commit: false };

    /// <summary>Likewise for a commit marker.</summary>
    public static bool CommitsRecords(WalRecord record) => record is { TxnBeginLsn: > 0 } && Of(record) is { Commit: true };

    /// <summary>Its record.</summary>
    /// <param name="timeTick">The record's time tick.</param>
    /// <param name="firstLsn">The transaction's first LSN; 0 if it is not open in the partition.</param>
    public WalRecord ToRecord(long timeTick, long firstLsn)
    {
        var payload = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(payload, ProducerId);
        return new WalRecord
        {
            Type = Commit ? WalRecordType.TxnCommit : WalRecordType.TxnRollback,
            TimeTick = timeTick,
            TxnId = TxnId,
            TxnBeginLsn = firstLsn,
            Payload = payload,
        };
    }
}
