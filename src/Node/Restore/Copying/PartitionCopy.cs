using System.Text;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Import;
using Baton.Core.Log.Retention;
using Baton.Core.Log.Wal;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Kafka.Records;
using Baton.Node.Log;
using Baton.Node.Log.Partitions;
using Baton.Storage.Wal;

namespace Baton.Node.Restore.Copying;

/// <inheritdoc cref="PartitionImport.AppendAsync"/>
internal delegate Task<long> AppendRestored(IReadOnlyList<ImportedBatch> batches, long endOffset, LogStart start);

/// <summary>
/// One step of a restore: copies the plan's committed records, from the target's end on. It holds one write in memory.
/// <para><see cref="PastLogs"/> limits the steps at a time, so a node's memory does not depend on the topic's size.</para>
/// </summary>
/// <param name="source">The source's records that are not void.</param>
/// <param name="start">Where the source started.</param>
/// <param name="plan">Where it ends, and which transactions count.</param>
/// <param name="appendAsync">Writes to the new partition.</param>
internal sealed class PartitionCopy(ReadLog source, LogStart start, PastPartition plan, AppendRestored appendAsync)
{
    private const int StepBytes = 64 * 1024 * 1024;

    /// <summary>A write fits into one block.</summary>
    private const int WriteBytes = 3 * 1024 * 1024;

    /// <summary>What a record takes in a write beside its payload and key, with a hole before it.</summary>
    private const int RecordBytes = 256;

    private readonly List<ImportedBatch> _batches = [];
    private long _endOffset = start.Lsn - 1;
    private long _unwrittenBytes;
    private long _bytes;

    public async Task<CopyProgress> RunAsync(CancellationToken ct)
    {
        await WriteAsync();
        await using var outcomes = new OutcomeScan(source, plan.Transactions?.LogEndOffset ?? plan.EndOffset);
        await using var laterOutcomes = new OutcomeScan(source, plan.CurrentEndOffset);
        await foreach (var entry in source(_endOffset + 1, plan.EndOffset, ct))
        {
            var record = entry.Record;
            var isShown = record.Type switch
            {
                WalRecordType.Message or WalRecordType.KafkaBatch when record.TxnId == 0 => true,
                WalRecordType.KafkaBatch when plan.Transactions?.Decisions is { } decisions =>
                    decisions.IsCommitted(record.TxnId) ?? await laterOutcomes.IsCommittedAsync(entry, ct),

                // A running restore has stored this plan under 0.10.0.
                WalRecordType.KafkaBatch => await outcomes.IsCommittedAsync(entry, ct),

                // An HTTP transaction can expire without a record, so one without an end stops nothing.
                WalRecordType.TxnBody => await outcomes.IsCommittedAsync(entry, ct) == true,
                _ => false,
            };
            if (isShown is null)
            {
                throw new ApiException(
                    ApiErrorCode.Conflict,
                    $"channel {plan.Channel} has a transaction at offset {entry.FirstLsn - 1} that had not ended, so the copy would "
                    + $"lack the offsets up to {plan.EndOffset}. Nothing was replaced. Try a time a few seconds earlier");
            }

            // An aborted Kafka transaction counts for the end offset, as in the source.
            if (isShown.Value || record.Type == WalRecordType.KafkaBatch || TransactionMarker.AbortsRecords(record))
            {
                await AddAsync(entry, isShown.Value);
            }

            if (_bytes >= StepBytes)
            {
                break;
            }
        }

        await WriteAsync();
        return new CopyProgress(_endOffset, _bytes, IsComplete: _bytes < StepBytes);
    }

    /// <summary>A message of the HTTP API becomes a batch, which keeps its timestamp.</summary>
    private static byte[] BatchOf(WalEntry entry)
    {
        var record = entry.Record;
        if (record.Type != WalRecordType.KafkaBatch)
        {
            var key = record.Key is { } text ? Encoding.UTF8.GetBytes(text) : (ReadOnlyMemory<byte>?)null;
            return RecordBatch.Of([new KafkaRecord(entry.Lsn - 1, MessageTimes.AppendMs(record), key, record.Payload, [])]);
        }

        var bytes = record.Payload.ToArray();
        RecordBatch.Place(bytes, entry.FirstLsn - 1);
        return bytes;
    }

    private async ValueTask AddAsync(WalEntry entry, bool isShown)
    {
        var record = entry.Record;
        var bytes = RecordBytes + record.Payload.Length + (record.Key?.Length ?? 0);
        if (isShown)
        {
            if (_unwrittenBytes + bytes > WriteBytes)
            {
                await WriteAsync();
            }

            _batches.AddRange(SourceBatches.Parse(BatchOf(entry), entry.Lsn).Select(batch => batch with { VChannel = record.VChannel }));
            _unwrittenBytes += bytes;
        }

        _endOffset = entry.Lsn;
        _bytes += bytes;
    }

    private async Task WriteAsync()
    {
        _endOffset = await appendAsync(_batches, _endOffset, start);
        _batches.Clear();
        _unwrittenBytes = 0;
    }
}
