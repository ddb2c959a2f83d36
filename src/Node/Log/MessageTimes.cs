using Baton.Core.Log.Retention;
using Baton.Core.Log.Wal;
using Baton.Core.Runtime.Time;
using Baton.Kafka;
using Baton.Kafka.Records;
using Baton.Storage.Wal;

namespace Baton.Node.Log;

/// <summary>The timestamps that Kafka clients see, in Unix milliseconds. A message of the HTTP API has the time of its append.</summary>
internal static class MessageTimes
{
    /// <summary>When a record was appended.</summary>
    public static long AppendMs(WalRecord record) => record.TimeTick / TimeTicks.PerMillisecond;

    /// <summary>The highest timestamp of a record's messages, by the header of a batch where that can be right.</summary>
    public static long Max(WalRecord record) => record.Type switch
    {
        WalRecordType.Message or WalRecordType.TxnBody => AppendMs(record),
        WalRecordType.KafkaBatch => MaxOfBatch(record),
        _ => TimeIndex.NoTimestamp,
    };

    /// <summary>The messages of a record. Its last LSN stands for a batch that cannot be unpacked.</summary>
    public static IReadOnlyList<(long Lsn, long Timestamp)> Of(WalEntry entry)
    {
        if (entry.Record.Type != WalRecordType.KafkaBatch)
        {
            return [(entry.Lsn, AppendMs(entry.Record))];
        }

        var batch = RecordBatch.First(entry.Record.Payload);
        try
        {
            var records = batch.Records(RecordBatch.MaxUnpackedBytes);
            return [.. records.Select(r => (entry.FirstLsn + r.Offset - batch.BaseOffset, r.Timestamp))];
        }
        catch (KafkaFormatException)
        {
            return [(entry.Lsn, batch.MaxTimestamp)];
        }
    }

    private static long MaxOfBatch(WalRecord record)
    {
        try
        {
            return RecordBatch.First(record.Payload) switch
            {
                { Count: < 1 } => TimeIndex.NoTimestamp,

                // Earlier versions stored the −1 that some producers send.
                { MaxTimestamp: < 0 } => Of(new WalEntry(record.Positions, 0, record)).Max(m => m.Timestamp),
                var batch => batch.MaxTimestamp,
            };
        }
        catch (KafkaFormatException)
        {
            // Another cluster may have sent anything as a batch. That must not keep the channel from opening.
            return TimeIndex.NoTimestamp;
        }
    }
}
