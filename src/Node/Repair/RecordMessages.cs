using System.Text;
using Baton.Core.Log.Wal;
using Baton.Kafka;
using Baton.Kafka.Records;
using Baton.Storage.Wal;

namespace Baton.Node.Repair;

/// <summary>A message as compaction sees it.</summary>
internal readonly record struct RecordMessage(long Lsn, ReadOnlyMemory<byte>? Key, bool IsTombstone);

/// <summary>Lists and removes the messages of a log's record.</summary>
internal static class RecordMessages
{
    /// <summary>None of a batch that cannot be unpacked: no consumer gets a value from it, and compaction leaves it as it is.</summary>
    public static List<RecordMessage> Of(WalEntry entry)
    {
        var record = entry.Record;
        if (record.Type is WalRecordType.Message or WalRecordType.TxnBody)
        {
            return [new(entry.Lsn, record.Key is null ? default(ReadOnlyMemory<byte>?) : Encoding.UTF8.GetBytes(record.Key), false)];
        }

        if (record.Type != WalRecordType.KafkaBatch)
        {
            return [];
        }

        try
        {
            var batch = RecordBatch.First(record.Payload);
            return
            [
                .. batch.Records(RecordBatch.MaxUnpackedBytes)
                    .Select(r => new RecordMessage(entry.FirstLsn + r.Offset - batch.BaseOffset, r.Key, r is { Key: { }, Value: null })),
            ];
        }
        catch (KafkaFormatException)
        {
            return [];
        }
    }

    /// <summary>The record itself if it loses nothing. If it loses all, a hole, or an empty batch with its producer's sequence.</summary>
    public static WalRecord Without(WalEntry entry, Func<long, bool> isRemoved, bool keepsProducer)
    {
        var record = entry.Record;
        if (!Of(entry).Exists(message => isRemoved(message.Lsn)))
        {
            return record;
        }

        if (record.Type == WalRecordType.KafkaBatch)
        {
            var batch = RecordBatch.First(record.Payload);
            var left = batch.Retain(r => !isRemoved(entry.FirstLsn + r.Offset - batch.BaseOffset), RecordBatch.MaxUnpackedBytes);
            if (left.Count > 0 || (keepsProducer && batch.ProducerId >= 0))
            {
                return record with { Payload = left.Bytes };
            }
        }

        return new WalRecord { Type = WalRecordType.Hole, TimeTick = record.TimeTick, Positions = record.Positions };
    }
}
