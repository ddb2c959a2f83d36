using System.IO.Hashing;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Baton.Core.Log.Wal;
using Baton.Kafka;
using Baton.Kafka.Records;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Store;

namespace Baton.Node.Log;

/// <summary>What a search has found. Times are Unix milliseconds.</summary>
/// <param name="ReplacedMs">When the first stored value was replaced; null if none was.</param>
/// <param name="LastAppendMs">If none was, the time of the last record.</param>
internal sealed record Replacement(long? ReplacedMs, long LastAppendMs);

/// <summary>
/// Finds the first record in a log's blobs whose key has an earlier record there. Aborted and void records count too, so it errs towards
/// erasure. It changes nothing.
/// </summary>
internal static class ReplacementSearch
{
    /// <summary>A key takes about so many times the memory that it takes in a pass of compaction.</summary>
    private const int KeyCost = 3;

    /// <param name="store">The logs.</param>
    /// <param name="channel">The log. It need not have a leader.</param>
    /// <param name="throughLsn">Where to stop.</param>
    /// <param name="maxKeys"><c>Node:MaxCompactionKeys</c>. More keys take several reads.</param>
    /// <param name="ct">Gives up.</param>
    /// <returns>Null if the log is damaged, so that nothing is known.</returns>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public static async Task<Replacement?> RunAsync(WalStore store, string channel, long throughLsn, int maxKeys, CancellationToken ct)
    {
        var (seed, capacity) = (RandomNumberGenerator.GetInt32(int.MaxValue), Math.Max(1, maxKeys / KeyCost));
        var (firstMs, lastMs) = (long.MaxValue, 0L);
        try
        {
            for (long? skipped = 0; skipped is { } count;)
            {
                skipped = await ReadAsync(count);
            }
        }
        catch (Exception e) when (e is WalDamagedException or WalTrimmedException)
        {
            return null;
        }

        return new Replacement(firstMs == long.MaxValue ? null : firstMs, lastMs);

        // Compares the keys that fit with all that follow. Returns how many keyed records precede the first that did not fit.
        async Task<long?> ReadAsync(long skipped)
        {
            var (earliest, index, next) = (new Dictionary<UInt128, (long Lsn, long AppendMs)>(), 0L, (long?)null);
            await foreach (var (entry, isCompacted) in store.Removed.ReadStoredAsync(channel, throughLsn, ct))
            {
                var appendMs = MessageTimes.AppendMs(entry.Record);
                foreach (var (key, lsn) in KeysOf(entry, seed))
                {
                    lastMs = Math.Max(lastMs, appendMs);
                    if (!isCompacted && appendMs >= firstMs)
                    {
                        return next;
                    }

                    if (index++ < skipped)
                    {
                        continue;
                    }

                    if (earliest.TryGetValue(key, out var other))
                    {
                        firstMs = lsn == other.Lsn ? firstMs : Math.Min(firstMs, Math.Max(appendMs, other.AppendMs));
                        earliest[key] = lsn < other.Lsn ? (lsn, appendMs) : other;
                    }
                    else if (earliest.Count < capacity)
                    {
                        earliest[key] = (lsn, appendMs);
                    }
                    else
                    {
                        next ??= index - 1;
                    }
                }
            }

            return next;
        }
    }

    private static List<(UInt128 Key, long Lsn)> KeysOf(WalEntry entry, long seed)
    {
        // Each vchannel has its own keys.
        var record = entry.Record;
        seed = record.VChannel is null ? seed : (long)XxHash3.HashToUInt64(MemoryMarshal.AsBytes(record.VChannel.AsSpan()), seed);
        if (record.Type != WalRecordType.KafkaBatch)
        {
            return record is { Type: WalRecordType.Message or WalRecordType.TxnBody, Key: { } key }
                ? [(XxHash128.HashToUInt128(Encoding.UTF8.GetBytes(key), seed), entry.Lsn)]
                : [];
        }

        try
        {
            var batch = RecordBatch.First(record.Payload);
            return
            [
                .. batch.Records(RecordBatch.MaxUnpackedBytes).Where(r => r.Key is not null)
                    .Select(r => (XxHash128.HashToUInt128(r.Key!.Value.Span, seed), entry.FirstLsn + r.Offset - batch.BaseOffset)),
            ];
        }
        catch (KafkaFormatException)
        {
            // As in compaction, it replaces nothing.
            return [];
        }
    }
}
