using Baton.Core.Http.Messages;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Retention;
using Baton.Core.Log.Wal;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Kafka;
using Baton.Kafka.Records;
using Baton.Node.Cluster;
using Baton.Node.Log.Readers;
using Baton.Node.Pairs.Protection;
using Baton.Node.Runtime;
using Baton.Storage.Wal;

namespace Baton.Node.Log.Partitions;

/// <summary>The result of a Kafka fetch from one channel.</summary>
/// <param name="Found">The channel's start and ends, and the number of bytes read.</param>
/// <param name="NextLsn">The LSN at which the next fetch continues.</param>
/// <param name="Batches">Record batches, in pieces.</param>
internal sealed record KafkaRead(FetchedChannel Found, long NextLsn, IReadOnlyList<ReadOnlyMemory<byte>> Batches);

/// <summary>The result of a lookup by time.</summary>
/// <param name="Found">The message, or null.</param>
/// <param name="ThroughLsn">The end of the log at the time of the lookup.</param>
internal sealed record TimeLookup((long Lsn, long Timestamp)? Found, long ThroughLsn);

/// <summary>
/// A led channel as Kafka clients read it. This class observes every applied record, and so tracks the log's end offsets.
/// </summary>
internal sealed class KafkaLog(
    ChannelLog log, ChannelMirror mirror, VisibleLog visible, PartitionTransactionLog transactions, ReadableEnds recovered, MirrorRole role)
    : IChannelObserver
{
    private readonly ReadableEnds _ends = recovered;
    private long _lastShown = recovered.All;
    private long _lastCommitted = recovered.Committed;
    private FoundEnd? _foundAll;
    private FoundEnd? _foundCommitted;

    /// <summary>The last messages that are visible once all applied records are durable. Read it under the log's lock.</summary>
    public (long All, long Committed) Applied => (_ends.All, _ends.Committed);

    /// <summary>The start of the log.</summary>
    public LogStart Start => log.Storage.Manifest.Start;

    /// <summary>Whether <see cref="EndsAsync"/> needs no read.</summary>
    public bool KnowsEnds =>
        KnownEnd(Isolation.All, log.LastDurableLsn) is not null && KnownEnd(Isolation.Committed, log.ConfirmedLsn) is not null;

    private PendingStates<(long All, long Committed)> PendingEnds => field ??= new(Show);

    public void OnApplied(in AppliedRecord applied)
    {
        _ends.Apply(applied.Lsn, applied.Record, applied.Machine);

        // The last message may just have become void. The next read then searches the log for it, as after the channel is opened.
        if (applied.Record.Type == WalRecordType.Gap && _ends.All == 0)
        {
            Volatile.Write(ref _lastShown, 0);
            Volatile.Write(ref _lastCommitted, 0);
            (_foundAll, _foundCommitted) = (null, null);
        }
    }

    public void OnAppended(IReadOnlyList<WalRecord> records) => PendingEnds.Add(log.Machine.LastLsn, Applied);

    public void OnDurable(in DurableAppend append) => PendingEnds.PublishThrough(append.LastLsn);

    /// <summary>
    /// Reads batches from an LSN on. The result has none if no message is there yet, or if its error is RangeNotSatisfiable.
    /// </summary>
    /// <exception cref="ApiException">NotLeader; CorruptMessage at damage; Unavailable.</exception>
    public Task<KafkaRead> FetchAsync(long from, int maxBytes, Isolation isolation, CancellationToken ct) => ReadAsync(from, async () =>
    {
        var start = Start;
        var ends = await VisibleEndsAsync(start.Lsn, from, ct);
        if (start.HasMissed(from) || await IsBeyondEndAsync(from, ct))
        {
            return new KafkaRead(ends with { Error = ApiErrorCode.RangeNotSatisfiable }, from, []);
        }

        var (end, batches) = (isolation == Isolation.All ? ends.EndLsn : ends.StableLsn, new FetchedBatches(maxBytes));
        var last = Math.Min(end - 1, LastLsnNear(Math.Max(from, start.Lsn)));
        var next = from >= end || maxBytes <= 0 ? from : await ReaderOf(isolation).ReadAsync(from, start.Lsn, last, batches, ct);
        var pieces = batches.ToPieces();
        var hasMore = next < end && (pieces.Count > 0 || maxBytes <= 0);
        return new KafkaRead(ends with { Bytes = pieces.Sum(p => p.Length), HasMore = hasMore }, next, pieces);
    });

    /// <summary>The result of an earlier fetch from the same LSN, with the current start and ends.</summary>
    /// <exception cref="ApiException">As <see cref="FetchAsync"/> has it.</exception>
    public async Task<KafkaRead> RefreshAsync(KafkaRead earlier, long from, Isolation isolation, CancellationToken ct)
    {
        var start = Start;
        var ends = await ReadAsync(from, () => VisibleEndsAsync(start.Lsn, from, ct).AsTask());
        var hasMore = earlier.NextLsn < (isolation == Isolation.All ? ends.EndLsn : ends.StableLsn);
        return start.HasMissed(from) || (earlier.Found.Error is not null && from > log.LastDurableLsn + 1)
            ? new KafkaRead(ends with { Error = ApiErrorCode.RangeNotSatisfiable }, from, [])
            : earlier with { Found = ends with { Bytes = earlier.Found.Bytes, HasMore = hasMore } };
    }

    /// <summary>The start and end offsets that clients see.</summary>
    /// <exception cref="ApiException">As <see cref="FetchAsync"/> has it.</exception>
    public Task<FetchedChannel> EndsAsync(CancellationToken ct) =>
        ReadAsync(log.LastDurableLsn, () => VisibleEndsAsync(log.StartLsn, fromLsn: long.MaxValue, ct).AsTask());

    /// <summary>The start and end offsets, including the records that clients do not see yet.</summary>
    /// <exception cref="ApiException">As <see cref="FetchAsync"/> has it.</exception>
    public Task<FetchedChannel> DurableEndsAsync(CancellationToken ct) =>
        ReadAsync(log.LastDurableLsn, () => FindEndsAsync(log.StartLsn, ct).AsTask());

    /// <summary>The first message with this timestamp or a later one. It continues <paramref name="earlier"/>.</summary>
    /// <exception cref="ApiException">As <see cref="FetchAsync"/> has it.</exception>
    public Task<TimeLookup> FirstAtAsync(long timestamp, Isolation isolation, TimeLookup? earlier, CancellationToken ct) =>
        ReadAsync(log.StartLsn, async () =>
        {
            var (from, end, found) = Remaining(isolation, earlier);
            while (found is null && await log.Index.FindAsync(from, end, timestamp, ct) is { } range)
            {
                found = await ReaderOf(isolation).FirstAtAsync(range.FirstLsn, range.LastLsn, timestamp, ct);
                from = range.LastLsn + 1;
            }

            return new TimeLookup(found, end);
        });

    /// <summary>The first message with the highest timestamp. It continues <paramref name="earlier"/>.</summary>
    /// <exception cref="ApiException">As <see cref="FetchAsync"/> has it.</exception>
    public Task<TimeLookup> LatestAsync(Isolation isolation, TimeLookup? earlier, CancellationToken ct) =>
        ReadAsync(log.StartLsn, async () =>
        {
            var (from, end, best) = Remaining(isolation, earlier);

            // A range's maximum timestamp may belong to a deleted or hidden message.
            await foreach (var range in log.Index.ByMaxTimestampAsync(from, end, (lsn, max) => IsBetter((lsn, max)), ct))
            {
                var found = await ReaderOf(isolation).LatestAsync(range.FirstLsn, range.LastLsn, ct);
                if (found is { } message && IsBetter(message))
                {
                    best = found;
                }
            }

            return new TimeLookup(best, end);

            bool IsBetter((long Lsn, long Timestamp) other) =>
                best is not var (lsn, timestamp) || other.Timestamp > timestamp || (other.Timestamp == timestamp && other.Lsn < lsn);
        });

    /// <summary>Projects the records that a consumer sees. The range must lie before the end for its isolation.</summary>
    /// <exception cref="ApiException">As <see cref="FetchAsync"/> has it.</exception>
    public Task<List<T>> SelectAsync<T>(Isolation isolation, long fromLsn, long lastLsn, Func<WalEntry, T> select, CancellationToken ct) =>
        ReadAsync(fromLsn, async () => await ReaderOf(isolation).ShownAsync(fromLsn, lastLsn, ct).Select(select).ToListAsync(ct));

    /// <summary>Projects every record that holds an LSN of a range, with whether it has messages that are not aborted.</summary>
    /// <exception cref="ApiException">As <see cref="FetchAsync"/> has it.</exception>
    public Task<List<T>> SelectAllAsync<T>(long fromLsn, long lastLsn, Func<WalEntry, bool, T> select, CancellationToken ct) =>
        ReadAsync(fromLsn, async () =>
        {
            var confirmed = log.ConfirmedLsn;
            var records = ReaderOf(Isolation.Committed).AllAsync(fromLsn, lastLsn, confirmed, ct);
            return await records.Select(record => select(record.Entry, record.HasMessages)).ToListAsync(ct);
        });

    /// <summary>The last durable message that is not aborted; 0 if there is none.</summary>
    /// <exception cref="ApiException">As <see cref="FetchAsync"/> has it.</exception>
    public Task<long> LastMessageLsnAsync(CancellationToken ct) => ReadAsync(log.LastDurableLsn, async () =>
    {
        var (confirmed, end) = (log.ConfirmedLsn, log.LastDurableLsn);
        return await ReaderOf(Isolation.Committed).LastMessageAsync(log.StartLsn, end, confirmed, ct) ?? 0;
    });

    /// <summary>The last message through a durable LSN, even if it is aborted or open; 0 if there is none.</summary>
    /// <exception cref="ApiException">As <see cref="FetchAsync"/> has it.</exception>
    public Task<long> LastRecordLsnAsync(long throughLsn, CancellationToken ct) =>
        ReadAsync(throughLsn, async () => await ReaderOf(Isolation.All).LastMessageAsync(log.StartLsn, throughLsn, throughLsn, ct) ?? 0);

    /// <summary>The records of a durable write; null if retention or compaction has removed any of its messages.</summary>
    /// <exception cref="ApiException">As <see cref="FetchAsync"/> has it.</exception>
    public Task<List<WalRecord>?> RecordsOfAsync(WriteAnswer write, CancellationToken ct) => ReadAsync(write.FirstLsn, async () =>
    {
        var (first, last, _) = write;
        var stored = first < log.FirstLsn ? [] : await log.AllRecordsAsync(first, last, ct).Select(e => e.Record).ToListAsync(ct);
        return stored.Sum(MessagesIn) == last - first + 1 ? stored : null;

        static int MessagesIn(WalRecord record) => record.Type switch
        {
            WalRecordType.KafkaBatch => RecordBatch.First(record.Payload).Count,
            WalRecordType.Message or WalRecordType.TxnBody => 1,
            _ => 0,
        };
    });

    /// <summary>Moves the log start to an LSN, unless the log already starts later.</summary>
    /// <exception cref="ApiException">RangeNotSatisfiable past the last message; NotLeader; Unavailable: outcome unknown.</exception>
    public async Task<DeletedMessages> DeleteMessagesAsync(long beforeLsn, CancellationToken ct)
    {
        if (mirror.CheckRole() is { } refusal)
        {
            throw refusal.ToException();
        }

        var end = (await EndsAsync(ct)).EndLsn;
        if (beforeLsn > end)
        {
            throw new ApiException(
                ApiErrorCode.RangeNotSatisfiable, $"beforeLsn is {beforeLsn}: channel {log.Name} ends before LSN {end}");
        }

        try
        {
            await MoveStartAsync(beforeLsn == DeleteMessagesRequest.All ? end : beforeLsn, ct);

            // A switchover that began meanwhile may not have waited for this deletion.
            if (mirror.CheckRole() is { } changed)
            {
                throw changed.ToException();
            }

            return new DeletedMessages(log.StartLsn);
        }
        catch (Exception e) when (e is WalFencedException or ObjectDisposedException)
        {
            throw log.NotLeader();
        }
        catch (WalFaultedException e)
        {
            throw new ApiException(ApiErrorCode.Unavailable, $"{e.Message} Send it again.") { RetryAfterSeconds = 1 };
        }
    }

    /// <summary>
    /// Moves the start forward. One manifest write stores the start and the LSN of the last deleted message, so a crash leaves both or
    /// neither. That LSN is correct for that start even if another move runs concurrently.
    /// </summary>
    /// <exception cref="WalFencedException">Another leader has the channel.</exception>
    /// <exception cref="WalFaultedException">The storage did not respond. The start may or may not have moved.</exception>
    public async Task MoveStartAsync(long lsn, CancellationToken ct) => await SetStartAsync(await FindStartAsync(lsn, ct));

    /// <summary>The start at a later LSN, with the last message below it. It changes nothing.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task<LogStart> FindStartAsync(long lsn, CancellationToken ct)
    {
        var (old, start) = (Start, LogStart.At(lsn));
        try
        {
            var confirmed = log.ConfirmedLsn;
            var found = await ReaderOf(Isolation.Committed).LastMessageAsync(old.Lsn, lsn - 1, confirmed, ct);
            var last = found ?? old.LastDeletedCommittedLsn;
            start = new LogStart(lsn, last);
        }
        catch (Exception e) when (e is WalDamagedException or WalTrimmedException or KafkaFormatException)
        {
            // Unreadable records count as messages. They must still expire.
            log.ReportReadFailure(e, old.Lsn);
        }

        return start;
    }

    /// <summary>Stores a later start, and fails as <see cref="MoveStartAsync"/> does.</summary>
    public async Task SetStartAsync(LogStart start)
    {
        await log.Removals.MoveStartAsync(start);
        log.Progress.Pulse();
        role.News.Pulse();
    }

    private void Show((long All, long Committed) ends)
    {
        Watermark.Raise(ref _lastShown, ends.All);
        Watermark.Raise(ref _lastCommitted, ends.Committed);
    }

    private long LastLsnNear(long lsn) => log.Storage.LastLsnNear(lsn);

    // One response covers many channels. A failure of this channel must not hide the others.
    private async Task<T> ReadAsync<T>(long from, Func<Task<T>> readAsync)
    {
        log.ThrowIfEnded();
        try
        {
            return await readAsync();
        }
        catch (WalTrimmedException e)
        {
            // The start moved during the read. The consumer's next fetch finds out whether it has missed a message.
            var start = new ShownPosition(e.FirstLsn, InOffsets: true);
            throw new ApiException(ApiErrorCode.Unavailable, $"channel {log.Name} now begins at {start}");
        }
        catch (Exception e) when (e is not (ApiException or OperationCanceledException))
        {
            log.ReportReadFailure(e, from);
            throw e is WalDamagedException or KafkaFormatException or InvalidDataException
                ? new ApiException(ApiErrorCode.CorruptMessage, $"channel {log.Name} is damaged: run `baton repair {log.Name}`")
                : new ApiException(ApiErrorCode.Unavailable, "the log cannot be read") { RetryAfterSeconds = 1 };
        }
    }

    /// <summary>Create the reader after reading a bound. Its log then has the end of every transaction below that bound.</summary>
    private KafkaLogReader ReaderOf(Isolation isolation) => new(log.RecordsAsync, log.LastDurableLsn, isolation, transactions.Outcomes);

    private async ValueTask<bool> IsBeyondEndAsync(long from, CancellationToken ct)
    {
        if (from <= log.LastDurableLsn + 1 || mirror.WaitsAt(from))
        {
            return false;
        }

        // A replaced leader may not know of its successor yet. It would reset a consumer that has read further at the successor.
        await log.ConfirmTermAsync(ct);
        return true;
    }

    /// <summary>The LSNs that a lookup still has to search, and the message that it found before them.</summary>
    private (long FromLsn, long EndLsn, (long Lsn, long Timestamp)? Found) Remaining(Isolation isolation, TimeLookup? earlier)
    {
        var limits = visible.RequireLimits();
        var (first, end) = (log.StartLsn, isolation == Isolation.All ? limits.Lsn : limits.StableLsn);
        return earlier is null || earlier.Found?.Lsn < first
            ? (first, end, null)
            : (Math.Max(first, earlier.ThroughLsn + 1), end, earlier.Found);
    }

    // A limit need not be a message. A control batch then takes the consumer to that end.
    private async ValueTask<FetchedChannel> VisibleEndsAsync(long first, long fromLsn, CancellationToken ct)
    {
        // The limits are also required before the search. The search could otherwise find the end of a tail just before its gap arrives.
        visible.RequireLimits(fromLsn);
        var ends = await FindEndsAsync(first, ct);
        var limits = visible.RequireLimits(fromLsn);
        return ends with
        {
            EndLsn = Math.Max(first, Math.Min(ends.EndLsn, limits.Lsn + 1)),
            StableLsn = Math.Max(first, Math.Min(ends.StableLsn, limits.StableLsn + 1)),
        };
    }

    private async ValueTask<FetchedChannel> FindEndsAsync(long first, CancellationToken ct)
    {
        var committed = Math.Max(first - 1, await EndAsync(Isolation.Committed, first, log.ConfirmedLsn, ct));
        var all = Math.Max(committed, await EndAsync(Isolation.All, first, log.LastDurableLsn, ct));
        return new FetchedChannel(log.Name, null, first, all + 1, committed + 1);
    }

    private long? KnownEnd(Isolation isolation, long limit)
    {
        var (known, found) = isolation == Isolation.All
            ? (Volatile.Read(ref _lastShown), _foundAll)
            : (Volatile.Read(ref _lastCommitted), _foundCommitted);
        return known > 0 ? known : found?.Limit == limit ? found.Last : null;
    }

    /// <summary>
    /// The last LSN that consumers pass up to <paramref name="limit"/>; 0 for none. The end is known if it was written since the channel
    /// was opened. Older records are searched once.
    /// </summary>
    private async ValueTask<long> EndAsync(Isolation isolation, long first, long limit, CancellationToken ct)
    {
        if (KnownEnd(isolation, limit) is { } known)
        {
            return known;
        }

        var found = new FoundEnd(limit, await ReaderOf(isolation).EndAsync(first, limit, ct) ?? 0);
        (isolation == Isolation.All ? ref _foundAll : ref _foundCommitted) = found;
        return found.Last;
    }

    /// <summary>The last visible message up to a limit. One object holds both, so that concurrent readers see a matching pair.</summary>
    private sealed record FoundEnd(long Limit, long Last);
}
