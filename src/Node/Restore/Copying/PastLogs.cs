using Baton.Core.Log.Retention;
using Baton.Core.Log.Wal;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Kafka;
using Baton.Node.Log;
using Baton.Node.Log.Partitions;
using Baton.Node.Log.Readers;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Removals;
using Baton.Storage.Wal.Store;

namespace Baton.Node.Restore.Copying;

/// <summary>Gives the end of any log, whether or not this node leads it.</summary>
internal interface ILogEnds
{
    /// <summary>Its last durable LSN, its void tails, the size of its open segment if that is known, and its gaps.</summary>
    public Task<(long LastLsn, IReadOnlyList<LsnRange> Voids, long OpenBytes, IReadOnlyList<LsnRange> Gaps)> ReadAsync(
        string channel, CancellationToken ct);
}

/// <summary>Reads partitions as they were at a time. It needs only storage, so their topic may be deleted.</summary>
/// <remarks>Each method throws <see cref="ApiException"/>. Conflict is final, and the others are worth a retry.</remarks>
internal sealed class PastLogs(WalStore store, ILogEnds ends) : IDisposable
{
    /// <summary>How far a probe reads on. That is fetched ahead anyway, and another probe may have to scan its segment again.</summary>
    private const int ProbeBytes = 8 * 1024 * 1024;

    /// <summary>A copy of this size holds no more than a plan does, and mostly waits for storage.</summary>
    private const int SmallCopyBytes = 2 * 1024 * 1024;

    private readonly SemaphoreSlim _largeCopies = new(2);
    private readonly SemaphoreSlim _smallReads = new(8);

    /// <summary>The earliest time that can be restored; the Unix epoch if the log lacks nothing.</summary>
    public Task<DateTimeOffset> EarliestAsync(string channel, CancellationToken ct) =>
        ReadAsync(_smallReads, channel, DateTimeOffset.MaxValue, past => Task.FromResult(past.Earliest), ct);

    /// <summary>The first offset that the log has now.</summary>
    public Task<long> StartOffsetAsync(string channel, CancellationToken ct) =>
        ReadAsync(_smallReads, channel, DateTimeOffset.MaxValue, past => Task.FromResult(past.Manifest.FirstWantedLsn - 1), ct);

    /// <summary>The next offset that the log would give.</summary>
    public Task<long> EndOffsetAsync(string channel, CancellationToken ct) =>
        ReadAsync(_smallReads, channel, DateTimeOffset.MaxValue, async _ => (await ends.ReadAsync(channel, ct)).LastLsn, ct);

    /// <summary>
    /// Finds what the partition had at a time. Call it at the partition's leader, if there is one. That flushes the log, whereas any other
    /// node must scan the leader's whole journal, here and in each step of the copy.
    /// </summary>
    /// <param name="step">The partition and the time.</param>
    /// <param name="then">The metadata of that time.</param>
    /// <param name="ct">Gives up.</param>
    public Task<PastPartition> PlanAsync(RestorePlanStep step, MetadataState then, CancellationToken ct)
    {
        var (channel, at) = step;
        return ReadAsync(_smallReads, channel, at, FindAsync, ct);

        async Task<PastPartition> FindAsync(PastLog past)
        {
            var (lastLsn, voids, openBytes, gaps) = await ends.ReadAsync(channel, ct);
            var log = WithoutVoids(past, voids);
            var endLsn = await new AppendTimes(past, log, lastLsn, atMs => FindEndAsync(past, log, lastLsn, atMs, ct)).EndAtAsync(at, ct);
            var plan = new PastPartition(channel, at, past.Start.Lsn - 1, endLsn, 0, past.Manifest.FirstWantedLsn - 1, lastLsn, voids)
            {
                Gaps = gaps.Count > 0 ? gaps : null,
            };
            var transactions = new TransactionPlan(log, plan, then);
            var from = transactions.ReadFrom()?.ToUnixTimeMilliseconds();
            var fromLsn = from is { } fromMs ? await FindEndAsync(past, log, endLsn, fromMs, ct) : endLsn;
            plan = await transactions.MakeAsync(fromLsn, ct);

            var isInOpenSegment = plan.EndOffset >= past.Manifest.FirstLsnAfterSealed;
            return plan with { Bytes = past.EstimateBytes(plan.EndOffset) + (isInOpenSegment ? openBytes : 0) };
        }
    }

    /// <summary>Copies the next part of <paramref name="source"/>. Steps may be repeated, and may overlap.</summary>
    public async Task<CopyProgress> CopyAsync(PastPartition source, Partition target, CancellationToken ct)
    {
        var progress = await CopyAsync(source, (batches, end, start) => target.Import.AppendAsync(batches, end, start, source), ct);
        if (progress.IsComplete)
        {
            // The swap opens the copy again while clients wait. One that is seconds old has no state yet, and would read the whole journal.
            await target.Log.Storage.TrySaveStateAsync().WaitAsync(ct);
        }

        return progress;
    }

    /// <inheritdoc cref="CopyAsync(PastPartition, Partition, CancellationToken)"/>
    public Task<CopyProgress> CopyAsync(PastPartition source, AppendRestored appendAsync, CancellationToken ct)
    {
        return ReadAsync(source.Bytes > SmallCopyBytes ? _largeCopies : _smallReads, source.Channel, source.At, StepAsync, ct);

        Task<CopyProgress> StepAsync(PastLog past)
        {
            var startLsn = source.StartOffset + 1;
            var start = past.Start.Lsn == startLsn ? past.Start with { IsPartial = false } : LogStart.At(startLsn);
            return new PartitionCopy(WithoutVoids(past, source.Voids), start, source, appendAsync).RunAsync(ct);
        }
    }

    public void Dispose()
    {
        _largeCopies.Dispose();
        _smallReads.Dispose();
    }

    private static ReadLog WithoutVoids(PastLog past, IReadOnlyList<LsnRange> voids) =>
        (fromLsn, throughLsn, ct) => VoidFilter.ReadAsync(past.ReadAsync, voids, fromLsn, throughLsn, ct);

    /// <summary>The last record that was appended by a time. Times rise along a log, except in gaps, so a bisection finds it.</summary>
    private static async Task<long> FindEndAsync(PastLog past, ReadLog log, long lastLsn, long atMs, CancellationToken ct)
    {
        var (low, high) = (Math.Max(past.Start.Lsn - 1, past.CompactedLsn), lastLsn);
        for (var isFirst = true; low < high; isFirst = false)
        {
            // The end first, since many partitions have had no write after the time.
            var cheap = past.UnindexedLsns.Where(lsn => low < lsn && lsn <= high).ToList();
            var probe = isFirst ? high : cheap.Count > 0 ? cheap[cheap.Count / 2] : low + ((high - low + 1) / 2);
            var (bytes, before) = (0L, low);
            await foreach (var entry in log(probe, high, ct).Where(e => e.Record.Type != WalRecordType.Gap))
            {
                if (MessageTimes.AppendMs(entry.Record) > atMs)
                {
                    high = low > before ? low : Math.Min(probe, entry.FirstLsn) - 1;
                    break;
                }

                (low, bytes) = (entry.Lsn, bytes + LogReader.SizeOf(entry.Record));
                if (bytes >= ProbeBytes)
                {
                    break;
                }
            }

            high = low == before ? Math.Min(high, probe - 1) : high;
        }

        return low;
    }

    private async Task<T> ReadAsync<T>(
        SemaphoreSlim slots, string channel, DateTimeOffset at, Func<PastLog, Task<T>> readAsync, CancellationToken ct)
    {
        await slots.WaitAsync(ct);
        try
        {
            var past = await OpenAsync(channel, at, ct);
            try
            {
                return await readAsync(past);
            }
            catch (Exception e) when (e is WalTrimmedException or WalDamagedException)
            {
                if (!past.HasSameSegments(await OpenAsync(channel, at, ct)))
                {
                    throw new ApiException(ApiErrorCode.Unavailable, $"channel {channel} was cleaned up during the read");
                }

                throw;
            }
        }
        catch (Exception e) when (e is WalTrimmedException or WalDamagedException or KafkaFormatException)
        {
            throw new ApiException(ApiErrorCode.Conflict, $"channel {channel} cannot be restored: {e.Message}");
        }
        catch (Exception e) when (e is WalFaultedException or WalFencedException or ObjectDisposedException)
        {
            throw new ApiException(ApiErrorCode.Unavailable, $"channel {channel} cannot be read: {e.Message}") { RetryAfterSeconds = 1 };
        }
        finally
        {
            slots.Release();
        }
    }

    private async Task<PastLog> OpenAsync(string channel, DateTimeOffset at, CancellationToken ct)
    {
        var past = await store.Removed.OpenAsync(channel, at, ct);
        return at >= past.Earliest
            ? past
            : throw new ApiException(
                ApiErrorCode.Conflict,
                FormattableString.Invariant(
                    $"channel {channel} has erased records of that time. The earliest is {past.Earliest:yyyy-MM-ddTHH:mm:ss.fff}Z"));
    }
}
