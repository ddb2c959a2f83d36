using Baton.Core.Http.Messages;
using Baton.Core.Log.Wal;
using Baton.Core.Monitoring.Lag;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Runtime.Errors;
using Baton.Kafka.Records;
using Baton.Node.Log;
using Baton.Node.Log.Partitions;
using Baton.Storage.Wal;

namespace Baton.Node.Monitoring.Lag;

/// <summary>
/// Keeps the <see cref="LogTail"/> of one led partition. It reads only what a position needs and it has not read before, so an idle
/// partition costs no storage call. Not thread-safe.
/// </summary>
internal sealed class TailReader(Partition led, Isolation isolation)
{
    private LogTail _tail = LogTail.At(0);

    // Compaction and a failback remove messages that the tail may have.
    private (WalExtent? Compacted, IReadOnlyList<LsnRange> Voids) _rewrites;

    /// <summary>The lag at each position. A call that fails keeps what it has read.</summary>
    /// <exception cref="ApiException">The log cannot be read.</exception>
    public async Task<ConsumerLag[]> MeasureAsync(FetchedChannel ends, long[] positions, TimeProvider time, CancellationToken ct)
    {
        var rewrites = (led.Log.Storage.Manifest.Compacted?.Segments[^1], led.Log.Voids);
        var (end, lowest) = (isolation == Isolation.All ? ends.EndLsn : ends.StableLsn, Math.Max(positions.Min(), ends.FirstLsn));
        var gaps = led.Gaps.Ranges();
        if (!rewrites.Equals(_rewrites) || lowest > _tail.EndLsn || end - _tail.EndLsn is < 0 or > LogTail.MaxRuns)
        {
            (_tail, _rewrites) = (LogTail.At(end), rewrites);
        }
        else if (end > _tail.EndLsn)
        {
            _tail = _tail.Join(await ReadAsync(_tail.EndLsn, end, ct));
        }

        while ((_tail = _tail.Over(gaps)).ReadBackFrom(lowest, gaps) is { } from)
        {
            _tail = (await ReadAsync(from, _tail.FromLsn, ct)).Join(_tail);
            if (_tail.Runs.Count == 0 && from > lowest)
            {
                _tail = _tail with { FromLsn = await StartOfGapAsync(from, ct) ?? from };
            }
        }

        // Appends wait for the index's lock, so the positions are looked up in a copy.
        var index = lowest < _tail.FromLsn ? led.Log.Index.Read(i => i.Ranges.ToArray()) : [];
        var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        return [.. positions.Select(lsn => _tail.LagAt(Math.Max(lsn, ends.FirstLsn), gaps, index, nowMs))];
    }

    private static MessageRun RunOf(WalEntry entry)
    {
        var record = entry.Record;
        var count = record.Type == WalRecordType.KafkaBatch ? RecordBatch.First(record.Payload).Count : 1;

        // Compaction may have removed a batch's last messages.
        return new MessageRun(count < record.Positions ? MessageTimes.Of(entry)[^1].Lsn : entry.Lsn, count, MessageTimes.AppendMs(record));
    }

    // Holes and some gaps are not listed, and may be too wide to step through.
    private async Task<long?> StartOfGapAsync(long lsn, CancellationToken ct) =>
        await led.Kafka.SelectAllAsync(lsn, lsn, (entry, _) => entry, ct) is [{ Record.Type: WalRecordType.Gap or WalRecordType.Hole } gap]
            ? gap.FirstLsn
            : null;

    private async Task<LogTail> ReadAsync(long fromLsn, long endLsn, CancellationToken ct) => new(
        fromLsn, endLsn, [.. (await led.Kafka.SelectAsync(isolation, fromLsn, endLsn - 1, RunOf, ct)).Where(r => r.LastLsn >= fromLsn)]);
}
