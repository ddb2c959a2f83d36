using Baton.Core.Http.Messages;
using Baton.Core.Log.Wal;
using Baton.Core.Monitoring.Lag;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Runtime.Errors;
using Baton.Kafka.Records;
using Baton.Node.Log;
using Baton.Node.Log.Partitions;
using Baton.Node.Log.Readers;
using Baton.Node.Runtime;
using Baton.Storage.Wal;

namespace Baton.Node.Http.PartitionApi;

/// <summary>Where a search has ended.</summary>
/// <param name="Offset">The Kafka offset.</param>
/// <param name="Remaining">See <see cref="MessageSearch.Remaining"/>.</param>
/// <param name="HasStopped">The search reached its limit before an end of the log.</param>
internal sealed record SeekResult(long Offset, int Remaining = 0, bool HasStopped = false);

/// <summary>Runs a <see cref="MessageSearch"/> on a led partition, and limits what it reads.</summary>
internal sealed class MessageSeeker(Partition led)
{
    /// <summary>Enough for a full page whose messages all lie far apart.</summary>
    private const int MaxReads = RequestLimits.Messages + 24;

    private const int MaxShiftBytes = 32 * 1024 * 1024;

    /// <summary>The markers and aborted messages that the search for the last messages passes: at least, and for each message.</summary>
    private const int MinHidden = 16_384, HiddenPerMessage = 128;

    /// <summary>Finds the first of the last <paramref name="count"/> committed messages, whatever their size.</summary>
    /// <exception cref="ApiException">As <see cref="KafkaLog.FetchAsync"/>.</exception>
    public async Task<SeekResult> FindLastAsync(int count, CancellationToken ct)
    {
        var ends = await led.Kafka.EndsAsync(ct);
        var budget = Math.Max(MinHidden, count * HiddenPerMessage);
        return await RunAsync(Begin(ends, ends.StableLsn, -count), budget, (record, hasMessages) => hasMessages ? 0 : CountOf(record), ct);
    }

    /// <summary>Moves an offset by a number of messages. Those of open transactions count, since they lie before the end.</summary>
    /// <exception cref="ApiException">As <see cref="KafkaLog.FetchAsync"/>.</exception>
    public async Task<SeekResult> ShiftAsync(long offset, int count, CancellationToken ct) =>
        await RunAsync(Begin(await led.Kafka.EndsAsync(ct), offset + 1, count), MaxShiftBytes, (record, _) => LogReader.SizeOf(record), ct);

    private static int CountOf(WalRecord record) => record.Type == WalRecordType.KafkaBatch ? RecordBatch.First(record.Payload).Count : 1;

    // Only a compacted batch has to be unpacked.
    private static long[] MessagesOf(WalEntry entry) => CountOf(entry.Record) < entry.Record.Positions
        ? [.. MessageTimes.Of(entry).Select(message => message.Lsn)]
        : [.. Enumerable.Range(0, (int)entry.Record.Positions).Select(index => entry.FirstLsn + index)];

    private MessageSearch Begin(FetchedChannel ends, long lsn, int count) =>
        new(lsn, count, new LsnRange(ends.FirstLsn, ends.EndLsn - 1), led.Gaps.Ranges());

    private async Task<SeekResult> RunAsync(MessageSearch search, long budget, Func<WalRecord, bool, int> costOf, CancellationToken ct)
    {
        for (var reads = 0; reads < MaxReads && budget > 0 && search.NextRead is { } read; reads++)
        {
            search.Pass(await led.Kafka.SelectAllAsync(read.FirstLsn, read.LastLsn, Charge, ct));
        }

        return new SeekResult(search.Lsn - 1, search.Remaining, HasStopped: search.NextRead is not null);

        SearchedRecord Charge(WalEntry entry, bool hasMessages)
        {
            budget -= costOf(entry.Record, hasMessages);
            return new SearchedRecord(entry.FirstLsn, entry.Lsn, hasMessages ? MessagesOf(entry) : []);
        }
    }
}
