using Baton.Core.Api;
using Baton.Core.Channels;
using Baton.Core.Topics;
using Baton.Core.Wal;
using Baton.Kafka;
using Baton.Node.Channels;
using Baton.Node.Messages;
using Baton.Storage.Wal;

namespace Baton.Node.Kafka;

/// <summary>What a channel has for Kafka's clients.</summary>
/// <param name="Found">Its ends, and how much was read.</param>
/// <param name="NextLsn">Where to go on behind that.</param>
/// <param name="Batches">Record batches, in pieces.</param>
internal sealed record KafkaRead(FetchedChannel Found, long NextLsn, IReadOnlyList<ReadOnlyMemory<byte>> Batches);

/// <summary>The result of a lookup by time.</summary>
/// <param name="Found">The message, or null.</param>
/// <param name="ThroughLsn">Where the log ended for it.</param>
internal sealed record TimeLookup((long Lsn, long Timestamp)? Found, long ThroughLsn);

/// <summary>A led channel as Kafka's clients read it. It sees each record that is applied, and so knows where their logs end.</summary>
internal sealed class KafkaLog(LedChannel led, IWalWriter writer, ReadLog records, ChannelSurroundings around) : IChannelObserver
{
    private ReadableEnds _ends = new();
    private long _lastShown;
    private long _lastCommitted;
    private FoundEnd? _foundAll;
    private FoundEnd? _foundCommitted;

    /// <summary>The last messages that are shown when all that was applied is durable. Asked in the channel's turn.</summary>
    public (long All, long Committed) Applied => (_ends.All, _ends.Committed);

    /// <summary>Where it starts.</summary>
    public LogStart Start => writer.Manifest.Start;

    /// <summary>Whether <see cref="EndsAsync"/> needs no read.</summary>
    public bool KnowsEnds =>
        KnownEnd(Isolation.All, writer.LastDurableLsn) is not null && KnownEnd(Isolation.Committed, led.Reads.ConfirmedLsn) is not null;

    /// <summary>Begins with what the opening has found.</summary>
    public void Begin(ReadableEnds ends) => (_ends, _lastShown, _lastCommitted) = (ends, ends.All, ends.Committed);

    public void OnApplied(in AppliedRecord applied)
    {
        _ends.Apply(applied.Lsn, applied.Record, applied.Machine);

        // The last message may just have become void. The log is then searched for it, as after an opening.
        if (applied.Record.Type == WalRecordType.Gap && _ends.All == 0)
        {
            Volatile.Write(ref _lastShown, 0);
            Volatile.Write(ref _lastCommitted, 0);
            (_foundAll, _foundCommitted) = (null, null);
        }
    }

    public void OnDurable(in AppliedAppend append)
    {
        DurableProgress.Raise(ref _lastShown, append.KafkaEnds.All);
        DurableProgress.Raise(ref _lastCommitted, append.KafkaEnds.Committed);
    }

    /// <summary>Batches from an LSN on. None where there is nothing yet, or with RangeNotSatisfiable in the result.</summary>
    /// <exception cref="ApiException">NotLeader; CorruptMessage at damage; Unavailable.</exception>
    public Task<KafkaRead> FetchAsync(long from, int maxBytes, Isolation isolation, CancellationToken ct) => ReadAsync(from, async () =>
    {
        var start = Start;
        var ends = await VisibleEndsAsync(start.Lsn, ct);
        if (start.HasMissed(from, isolation) || await IsBeyondEndAsync(from, ct))
        {
            return new KafkaRead(ends with { Error = ApiErrorCode.RangeNotSatisfiable }, from, []);
        }

        var (end, batches) = (isolation == Isolation.All ? ends.EndLsn : ends.StableLsn, new FetchedBatches(maxBytes));
        var last = Math.Min(end - 1, led.Reads.LastLsnNear(Math.Max(from, ends.FirstLsn)));
        var next = from >= end || maxBytes <= 0 ? from : await ReaderOf(isolation).ReadAsync(from, ends.FirstLsn, last, batches, ct);
        var pieces = batches.ToPieces();
        var hasMore = next < end && (pieces.Count > 0 || maxBytes <= 0);
        return new KafkaRead(ends with { Bytes = pieces.Sum(p => p.Length), HasMore = hasMore }, next, pieces);
    });

    /// <summary>What an earlier fetch from the same LSN has read, with the present start and ends.</summary>
    /// <exception cref="ApiException">As <see cref="FetchAsync"/> has it.</exception>
    public async Task<KafkaRead> RefreshAsync(KafkaRead earlier, long from, Isolation isolation, CancellationToken ct)
    {
        var start = Start;
        var ends = await EndsAsync(ct);
        var hasMore = earlier.NextLsn < (isolation == Isolation.All ? ends.EndLsn : ends.StableLsn);
        return start.HasMissed(from, isolation) || (earlier.Found.Error is not null && from > writer.LastDurableLsn + 1)
            ? new KafkaRead(ends with { Error = ApiErrorCode.RangeNotSatisfiable }, from, [])
            : earlier with { Found = ends with { Bytes = earlier.Found.Bytes, HasMore = hasMore } };
    }

    /// <summary>Where it begins and ends for clients.</summary>
    /// <exception cref="ApiException">As <see cref="FetchAsync"/> has it.</exception>
    public Task<FetchedChannel> EndsAsync(CancellationToken ct) =>
        ReadAsync(writer.LastDurableLsn, () => VisibleEndsAsync(writer.FirstWantedLsn, ct).AsTask());

    /// <summary>The same, with the records that clients do not see yet.</summary>
    /// <exception cref="ApiException">As <see cref="FetchAsync"/> has it.</exception>
    public Task<FetchedChannel> DurableEndsAsync(CancellationToken ct) =>
        ReadAsync(writer.LastDurableLsn, () => FindEndsAsync(writer.FirstWantedLsn, ct).AsTask());

    /// <summary>The first message with this timestamp or a later one. It continues <paramref name="earlier"/>.</summary>
    /// <exception cref="ApiException">As <see cref="FetchAsync"/> has it.</exception>
    public Task<TimeLookup> FirstAtAsync(long timestamp, Isolation isolation, TimeLookup? earlier, CancellationToken ct) =>
        ReadAsync(writer.FirstWantedLsn, async () =>
        {
            var (from, end, found) = Remaining(isolation, earlier);
            while (found is null && await led.Index.FindAsync(from, end, timestamp, ct) is { } range)
            {
                found = await ReaderOf(isolation).FirstAtAsync(range.FirstLsn, range.LastLsn, timestamp, ct);
                from = range.LastLsn + 1;
            }

            return new TimeLookup(found, end);
        });

    /// <summary>The first message with the highest timestamp. It continues <paramref name="earlier"/>.</summary>
    /// <exception cref="ApiException">As <see cref="FetchAsync"/> has it.</exception>
    public Task<TimeLookup> LatestAsync(Isolation isolation, TimeLookup? earlier, CancellationToken ct) =>
        ReadAsync(writer.FirstWantedLsn, async () =>
        {
            var (from, end, best) = Remaining(isolation, earlier);

            // A range's maximum may be that of a message which is deleted or not shown.
            await foreach (var range in led.Index.ByMaxTimestampAsync(from, end, (lsn, max) => IsBetter((lsn, max)), ct))
            {
                var found = await ReaderOf(isolation).LatestAsync(range.FirstLsn, range.LastLsn, ct);
                best = found is { } message && IsBetter(message) ? found : best;
            }

            return new TimeLookup(best, end);

            bool IsBetter((long Lsn, long Timestamp) other) =>
                best is not var (lsn, timestamp) || other.Timestamp > timestamp || (other.Timestamp == timestamp && other.Lsn < lsn);
        });

    /// <summary>Projects the records that a committed reader is shown, of a range below the last stable offset.</summary>
    /// <exception cref="ApiException">As <see cref="FetchAsync"/> has it.</exception>
    public Task<List<T>> SelectCommittedAsync<T>(long fromLsn, long lastLsn, Func<WalEntry, T> select, CancellationToken ct) =>
        ReadAsync(fromLsn, async () =>
            await ReaderOf(Isolation.Committed).ShownAsync(fromLsn, lastLsn, ct).Select(select).ToListAsync(ct));

    /// <summary>The last durable message that is not aborted; 0 if there is none.</summary>
    /// <exception cref="ApiException">As <see cref="FetchAsync"/> has it.</exception>
    public Task<long> LastMessageLsnAsync(CancellationToken ct) => ReadAsync(writer.LastDurableLsn, async () =>
    {
        var (confirmed, end) = (led.Reads.ConfirmedLsn, writer.LastDurableLsn);
        return await ReaderOf(Isolation.Committed).LastMessageAsync(writer.FirstWantedLsn, end, confirmed, ct) ?? 0;
    });

    /// <summary>Has the channel begin at an LSN for its readers, unless it begins later already.</summary>
    /// <exception cref="ApiException">RangeNotSatisfiable behind the last message; NotLeader; Unavailable: it is done or not.</exception>
    public async Task<DeletedMessages> DeleteMessagesAsync(long beforeLsn, CancellationToken ct)
    {
        if (led.Mirror.CheckRole() is { } refusal)
        {
            throw refusal.ToException();
        }

        var end = (await EndsAsync(ct)).EndLsn;
        if (beforeLsn > end)
        {
            throw new ApiException(
                ApiErrorCode.RangeNotSatisfiable, $"beforeLsn is {beforeLsn}: channel {led.Name} ends before LSN {end}");
        }

        try
        {
            // An empty partition may end behind a gap that is not written yet.
            await MoveStartAsync(Math.Min(beforeLsn == DeleteMessagesRequest.All ? end : beforeLsn, writer.LastDurableLsn + 1), ct);

            // A switchover that began meanwhile may not have waited for it.
            return led.Mirror.CheckRole() is { } changed
                ? throw changed.ToException()
                : new DeletedMessages(led.Visible.StartLsn(writer.FirstWantedLsn));
        }
        catch (Exception e) when (e is WalFencedException or ObjectDisposedException)
        {
            throw around.NotLeader(led.Name);
        }
        catch (WalFaultedException e)
        {
            throw new ApiException(ApiErrorCode.Unavailable, $"{e.Message} Send it again.") { RetryAfterSeconds = 1 };
        }
    }

    /// <summary>
    /// Moves the start forward. One write to the manifest stores it with the last messages that it deletes, so a crash leaves both or
    /// neither. Those are right for that start whichever other move runs at the same time.
    /// </summary>
    /// <exception cref="WalFencedException">Another leader has the channel.</exception>
    /// <exception cref="WalFaultedException">The storage did not respond: the start has moved or not.</exception>
    public async Task MoveStartAsync(long lsn, CancellationToken ct)
    {
        var (old, start) = (Start, LogStart.At(lsn));
        try
        {
            var all = await LastMessageAsync(Isolation.All, lsn - 1);
            var committed = all is { } last ? await LastMessageAsync(Isolation.Committed, last) : null;
            start = new LogStart(lsn, all ?? old.LastDeletedLsn, committed ?? old.LastDeletedCommittedLsn);
        }
        catch (Exception e) when (e is WalDamagedException or WalTrimmedException or KafkaFormatException)
        {
            // What cannot be read counts as messages, and must still expire.
            ChannelReads.LogReadFailed(around.Log, e, led.Name, old.Lsn);
        }

        // Carried through: what the storage has taken, this leader must know.
        await writer.GiveUpBelowAsync(start, CancellationToken.None);
        led.Progress.Pulse();
        around.Mirror.News.Pulse();

        Task<long?> LastMessageAsync(Isolation isolation, long lastLsn)
        {
            var confirmed = led.Reads.ConfirmedLsn;
            return ReaderOf(isolation).LastMessageAsync(old.Lsn, lastLsn, confirmed, ct);
        }
    }

    // One answer tells of many channels: what is wrong with this one must not hide the others.
    private async Task<T> ReadAsync<T>(long from, Func<Task<T>> readAsync)
    {
        led.ThrowIfEnded();
        try
        {
            return await readAsync();
        }
        catch (WalTrimmedException e)
        {
            // The start has moved under the read. Whether the consumer has missed a message, its next fetch finds out.
            throw new ApiException(ApiErrorCode.Unavailable, $"channel {led.Name} now begins at LSN {e.FirstLsn}");
        }
        catch (Exception e) when (e is not (ApiException or OperationCanceledException))
        {
            ChannelReads.LogReadFailed(around.Log, e, led.Name, from);
            throw e is WalDamagedException or KafkaFormatException or InvalidDataException
                ? new ApiException(ApiErrorCode.CorruptMessage, $"channel {led.Name} is damaged: run `baton repair {led.Name}`")
                : new ApiException(ApiErrorCode.Unavailable, "the log cannot be read") { RetryAfterSeconds = 1 };
        }
    }

    /// <summary>Make it after reading a bound, so that its log has the end of every transaction below that.</summary>
    private KafkaLogReader ReaderOf(Isolation isolation) => new(records, writer.LastDurableLsn, isolation, led.Transactions.Outcomes);

    private async ValueTask<bool> IsBeyondEndAsync(long from, CancellationToken ct)
    {
        if (from <= writer.LastDurableLsn + 1 || led.Mirror.WaitsAt(from))
        {
            return false;
        }

        // A replaced leader that does not know it yet would reset a consumer that has read on at its successor.
        await led.Mirror.ConfirmLeadershipAsync(ct);
        return true;
    }

    /// <summary>The LSNs that a lookup has to search, and what it has found before them.</summary>
    private (long FromLsn, long EndLsn, (long Lsn, long Timestamp)? Found) Remaining(Isolation isolation, TimeLookup? earlier)
    {
        var limits = led.Visible.RequireLimits();
        var (first, end) = (writer.FirstWantedLsn, isolation == Isolation.All ? limits.Lsn : limits.StableLsn);
        return earlier is null || earlier.Found?.Lsn < first
            ? (first, end, null)
            : (Math.Max(first, earlier.ThroughLsn + 1), end, earlier.Found);
    }

    // A limit need not be a message. A control batch then takes the consumer to that end.
    private async ValueTask<FetchedChannel> VisibleEndsAsync(long storedFirst, CancellationToken ct)
    {
        // Also before the search, which could find the end of a tail just before its gap arrives.
        led.Visible.RequireLimits();
        var ends = await FindEndsAsync(storedFirst, ct);
        var (limits, first) = (led.Visible.RequireLimits(), led.Visible.StartLsn(storedFirst));
        return ends with
        {
            FirstLsn = first,
            EndLsn = Math.Max(first, Math.Min(ends.EndLsn, limits.Lsn + 1)),
            StableLsn = Math.Max(first, Math.Min(ends.StableLsn, limits.StableLsn + 1)),
        };
    }

    private async ValueTask<FetchedChannel> FindEndsAsync(long first, CancellationToken ct)
    {
        var committed = Math.Max(first - 1, await EndAsync(Isolation.Committed, first, led.Reads.ConfirmedLsn, ct));
        var all = Math.Max(committed, await EndAsync(Isolation.All, first, writer.LastDurableLsn, ct));
        return new FetchedChannel(led.Name, null, first, all + 1, committed + 1);
    }

    private long? KnownEnd(Isolation isolation, long limit)
    {
        var (known, found) = isolation == Isolation.All
            ? (Volatile.Read(ref _lastShown), _foundAll)
            : (Volatile.Read(ref _lastCommitted), _foundCommitted);
        return known > 0 ? known : found?.Limit == limit ? found.Last : null;
    }

    /// <summary>
    /// The last LSN that consumers pass up to <paramref name="limit"/>; 0 for none. What was written since the channel was opened is
    /// known. What is before that is searched once.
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

    /// <summary>The last message that is shown up to a limit. Readers that come at once find one whole, whoever found it.</summary>
    private sealed record FoundEnd(long Limit, long Last);
}
