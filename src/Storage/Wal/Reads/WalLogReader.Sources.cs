using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Baton.Storage.Wal.Cache;
using Baton.Storage.Wal.JournalReads;

namespace Baton.Storage.Wal.Reads;

/// <summary>What a read of a log is for.</summary>
internal enum WalReadKind
{
    /// <summary>The batches as they were written. Their records are not checked.</summary>
    Batches,

    /// <summary>The records as they were written.</summary>
    Records,

    /// <summary>The records that compaction has left.</summary>
    Compacted,

    /// <summary>One record, with which a replica is compared. It starts no load, since a load may read that replica.</summary>
    Position,

    /// <summary>The records of a log with many small blocks. Azure takes milliseconds for each, so ranges are read in parallel.</summary>
    Replay,
}

/// <content>A log's leader reads it through the cache. Any other process reads the segments, and scans the journals for the end.</content>
internal sealed partial class WalLogReader
{
    /// <summary>A survey gets this share of the budget, since a node runs several at once.</summary>
    private const int SurveysAtOnce = 4;

    private readonly ConcurrentDictionary<string, CachedLog> _held = new(StringComparer.Ordinal);

    public WalReadFailures Failures { get; } = new(time);

    public BlockCache Cache { get; } = new(time);

    private RangeSource Ranges => field ??= new RangeSource(storage, retry, Index, pages, Failures, options.ReadRangeBytes);

    /// <summary>The log, if this process leads it.</summary>
    public ILedLog? Led(string channel) => _held.GetValueOrDefault(channel)?.Writer;

    /// <summary>An empty cache of a led log, for <see cref="Hold"/>.</summary>
    public CachedLog NewCachedLog(ILedLog writer, IJournalledReads journalled) => new(writer, journalled, Cache, Ranges);

    /// <summary>Reads of the channel use this log, until it is forgotten.</summary>
    public void Hold(CachedLog log)
    {
        _held.AddOrUpdate(log.Channel, log, (_, before) => before.Writer.Term > log.Writer.Term ? before : log);
        Note(log.Writer.Manifest);
        if (log.Writer.Ended.IsCompleted)
        {
            Forget(log);
        }
    }

    public void Forget(CachedLog log)
    {
        _held.TryRemove(KeyValuePair.Create(log.Channel, log));
        log.Close();
    }

    /// <summary>Reads the journals once for the batches of these logs after an LSN. The token also ends the survey's later reads.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public Task<JournalSurvey> SurveyAsync(IEnumerable<WalManifest> manifests, long afterLsn, CancellationToken ct) =>
        SurveyAsync(journals, manifests, afterLsn, _ => 0, options.MaxScannedBytes / SurveysAtOnce, ct);

    /// <summary>The same in parallel, and with the whole budget. A node runs one repair at a time, and clients wait for it.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public Task<JournalSurvey> SurveyForRepairAsync(IEnumerable<WalManifest> manifests, CancellationToken ct) => SurveyAsync(
        journals.InParallel(JournalSegmentScan.UrgentReadsAtOnce),
        manifests,
        afterLsn: 0,
        channel => _held.GetValueOrDefault(channel)?.StoredLsn ?? 0,
        options.MaxScannedBytes,
        ct);

    /// <summary>Verified batches from the one that holds <paramref name="fromLsn"/>, as far as the log goes now.</summary>
    /// <exception cref="WalTrimmedException">The next record is below the retained history.</exception>
    /// <exception cref="WalDamagedException">The next record cannot be read.</exception>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async IAsyncEnumerable<WalRawBatch> BatchesAsync(
        WalReadKind kind, string channel, long fromLsn, long throughLsn, [EnumeratorCancellation] CancellationToken ct)
    {
        var (next, readBytes) = (fromLsn, 0L);
        var log = _held.GetValueOrDefault(channel);
        Queue<WalRawBatch>? loaded = null;
        try
        {
            while (log is { Writer.Ended.IsCompleted: false } && next <= Math.Min(throughLsn, log.Writer.LastDurableLsn))
            {
                ct.ThrowIfCancellationRequested();
                if ((loaded is { Count: > 0 } ? loaded.Dequeue() : log.Find(next, kind == WalReadKind.Compacted)) is not { } batch)
                {
                    loaded = new(
                        await WatchAsync(channel, next, LoadAsync(kind, log, next, throughLsn, readBytes, ct)).ConfigureAwait(false));
                }
                else if (batch.Holds(next))
                {
                    (next, readBytes) = (batch.LastLsn + 1, readBytes + batch.Bytes.Length);
                    yield return batch;
                }
            }
        }
        finally
        {
            if (loaded is not null)
            {
                log!.LastReadBytes = readBytes;
            }
        }

        if (next > throughLsn || log is { Journalled: not null, Writer.Ended.IsCompleted: false })
        {
            yield break;
        }

        var rest = UnheldBatchesAsync(kind, channel, next, throughLsn, ct).GetAsyncEnumerator(ct);
        await using var closing = rest.ConfigureAwait(false);
        while (await WatchAsync(channel, next, rest.MoveNextAsync()).ConfigureAwait(false))
        {
            Failures.Succeeded(channel, next, rest.Current.LastLsn);
            next = rest.Current.LastLsn + 1;
            yield return rest.Current;
        }
    }

    private async ValueTask<T> WatchAsync<T>(string channel, long lsn, ValueTask<T> read)
    {
        try
        {
            return await read.ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is WalDamagedException or WalFaultedException)
        {
            Failures.Add(channel, lsn, failure);
            throw;
        }
    }

    /// <summary>None if the caller must look again: the batch has moved meanwhile, or the writer has ended.</summary>
    private async ValueTask<IReadOnlyList<WalRawBatch>> LoadAsync(
        WalReadKind kind, CachedLog log, long lsn, long throughLsn, long readBytes, CancellationToken ct)
    {
        var loading = kind != WalReadKind.Position ? log.LoadAsync(lsn, throughLsn, kind == WalReadKind.Compacted, readBytes, ct)
            : lsn > log.StoredLsn ? log.Journalled.ReadAsync(lsn, lsn, bytes: 0, isContinued: false).WaitAsync(ct)
            : null;
        if (loading is not null && await loading.ConfigureAwait(false) is var loaded && loaded.Any(b => b.Holds(lsn)))
        {
            return loaded;
        }

        if (lsn <= log.StoredLsn)
        {
            await foreach (var batch in StoredBatchesAsync(kind, log.Channel, lsn, lsn, ct).ConfigureAwait(false))
            {
                return [batch];
            }

            throw new JournalTail(log.Channel, []).Missing(lsn, log.StoredLsn);
        }

        return await log.Journalled.LoadAsync(lsn).WaitAsync(ct).ConfigureAwait(false);
    }

    private async IAsyncEnumerable<WalRawBatch> UnheldBatchesAsync(
        WalReadKind kind, string channel, long next, long throughLsn, [EnumeratorCancellation] CancellationToken ct)
    {
        // The segments are read once more after the journals, for what was flushed meanwhile.
        JournalSurvey? survey = null;
        do
        {
            await foreach (var batch in StoredBatchesAsync(kind, channel, next, throughLsn, ct).ConfigureAwait(false))
            {
                next = batch.LastLsn + 1;
                yield return batch;
            }
        }
        while (next <= throughLsn && survey is null && (survey = await SurveyAsync(channel, next, ct).ConfigureAwait(false)) is not null);

        if (survey is null || next > throughLsn)
        {
            yield break;
        }

        var tail = survey.TailOf(channel);
        await foreach (var batch in survey.BatchesAsync(channel, next, slots: null, ct).ConfigureAwait(false))
        {
            next = batch.FirstLsn <= next ? batch.LastLsn + 1 : throw tail.Missing(next, batch.FirstLsn - 1);
            yield return batch;
            if (next > throughLsn)
            {
                yield break;
            }
        }

        if (tail.DamageAfter(next - 1) is { } damage)
        {
            throw damage;
        }
    }

    private async Task<JournalSurvey> SurveyAsync(
        JournalReader reader, IEnumerable<WalManifest> manifests, long afterLsn, Func<string, long> flushedLsnOf, long keptBytes,
        CancellationToken ct)
    {
        var tails = await reader.ReadAsync(manifests, afterLsn, flushedLsnOf, new BatchBudget(keptBytes), ct).ConfigureAwait(false);
        return new JournalSurvey(this, new JournalPass(reader, skipsTrimmed: true, logger: null, ct), tails);
    }

    private async Task<JournalSurvey?> SurveyAsync(string channel, long fromLsn, CancellationToken ct) =>
        (_manifests.TryGet(channel, out var manifest) ? manifest : null) is { IsJournalled: true } journalled
            ? await SurveyAsync([journalled], fromLsn - 1, ct).ConfigureAwait(false)
            : null;
}
