using Baton.Core.Api;
using Baton.Core.Channels;
using Baton.Core.Wal;
using Baton.Node.Channels;
using Baton.Node.Messages;
using Baton.Storage.Wal;

namespace Baton.Node.Kafka;

/// <summary>What a channel has for Kafka's clients.</summary>
/// <param name="Found">Its ends, and how much was read.</param>
/// <param name="NextLsn">Where to go on behind that.</param>
/// <param name="Batches">Record batches, in pieces.</param>
internal sealed record KafkaRead(FetchedChannel Found, long NextLsn, IReadOnlyList<ReadOnlyMemory<byte>> Batches);

/// <summary>A led channel as Kafka's clients read it. It sees each record that is applied, and so knows where their logs end.</summary>
internal sealed class KafkaLog(LedChannel led, WalWriter writer, WalStore store, ReadLog records, ChannelSurroundings around)
{
    /// <summary>Records among which a time is looked for one by one.</summary>
    private const int FewRecords = 1_000;

    /// <summary>LSNs at the end of the log among which the highest time is looked for.</summary>
    private const int LatestRecords = 100_000;

    private ReadableEnds _ends = new();
    private long _lastShown;
    private long _lastCommitted;
    private FoundEnd? _foundAll;
    private FoundEnd? _foundCommitted;

    /// <summary>The last messages that are shown when all that was applied is durable. Asked in the channel's turn.</summary>
    public (long All, long Committed) Applied => (_ends.All, _ends.Committed);

    /// <summary>Begins with what the opening has found.</summary>
    public void Begin(ReadableEnds ends) => (_ends, _lastShown, _lastCommitted) = (ends, ends.All, ends.Committed);

    /// <summary>The rules have applied a record, in the channel's turn.</summary>
    public void Apply(long lsn, WalRecord record, ChannelMachine machine)
    {
        _ends.Apply(lsn, record, machine);

        // The last message may just have become void. The log is then searched for it, as after an opening.
        if (record.Type == WalRecordType.Gap && _ends.All == 0)
        {
            Volatile.Write(ref _lastShown, 0);
            Volatile.Write(ref _lastCommitted, 0);
            (_foundAll, _foundCommitted) = (null, null);
        }
    }

    /// <summary>What <see cref="Applied"/> once was is durable.</summary>
    public void Durable((long All, long Committed) ends)
    {
        DurableProgress.Raise(ref _lastShown, ends.All);
        DurableProgress.Raise(ref _lastCommitted, ends.Committed);
    }

    /// <summary>Batches from an LSN on. None where there is nothing yet.</summary>
    /// <exception cref="ApiException">RangeNotSatisfiable outside the log; Unavailable where it cannot be read.</exception>
    public Task<KafkaRead> FetchAsync(long from, int maxBytes, Isolation isolation, CancellationToken ct) => ReadAsync(from, async () =>
    {
        var (through, confirmed, first) = (writer.LastDurableLsn, led.ConfirmedLsn, writer.FirstWantedLsn);
        var all = await LastShownAsync(Isolation.All, first, through, through, ct);
        var committed = await LastShownAsync(Isolation.Committed, first, confirmed, through, ct);
        if (from < first || (from > through + 1 && !led.WaitsAt(from)))
        {
            throw new ApiException(
                ApiErrorCode.RangeNotSatisfiable,
                $"channel {led.Name} has LSN {first} to {through}, not {from}")
            { FirstAvailable = first };
        }

        var (last, limit) = isolation == Isolation.All ? (all, through) : (committed, confirmed);
        var batches = new FetchedBatches(maxBytes);
        var next = from > last || maxBytes <= 0
            ? from
            : await new KafkaLogReader(records, through, isolation).ReadAsync(from, Math.Min(last, limit), batches, ct);
        var pieces = batches.ToPieces();
        var hasMore = next <= last && (batches.IsFull || maxBytes <= 0);
        var found = new FetchedChannel(led.Name, null, first, all + 1, committed + 1, pieces.Sum(p => p.Length), hasMore);
        return new KafkaRead(found, next, pieces);
    });

    /// <summary>Where it begins and ends.</summary>
    /// <exception cref="ApiException">As <see cref="FetchAsync"/> has it.</exception>
    public async Task<FetchedChannel> EndsAsync(CancellationToken ct) =>
        (await FetchAsync(writer.LastDurableLsn + 1, maxBytes: 0, Isolation.All, ct)).Found;

    /// <summary>
    /// The first message at or after a time, or null. Records that were appended and are dated before it are passed over by halving.
    /// </summary>
    /// <exception cref="ApiException">As <see cref="FetchAsync"/> has it.</exception>
    public Task<(long Lsn, long UnixMs)?> FirstAtAsync(long unixMs, Isolation isolation, CancellationToken ct)
    {
        var (through, first) = (writer.LastDurableLsn, writer.FirstWantedLsn);
        return ReadAsync(first, async () =>
        {
            var (low, high) = (first, through + 1);
            while (high - low > FewRecords)
            {
                var middle = low + ((high - low) / 2);
                var at = await FirstBehindAsync(middle, through, ct);
                var isLate = at is not { } entry || Math.Max(KafkaLogReader.TimeOf(entry), KafkaLogReader.HighestTimeOf(entry)) >= unixMs;
                (low, high) = isLate ? (low, middle) : (middle, high);
            }

            var end = isolation == Isolation.All ? through : led.ConfirmedLsn;
            return await new KafkaLogReader(records, through, isolation).FirstAtAsync(first, low, end, unixMs, ct);
        });
    }

    /// <summary>The first of the last messages that has the highest time among them, or null.</summary>
    /// <exception cref="ApiException">As <see cref="FetchAsync"/> has it.</exception>
    public Task<(long Lsn, long UnixMs)?> LatestAsync(Isolation isolation, CancellationToken ct)
    {
        var end = isolation == Isolation.All ? writer.LastDurableLsn : led.ConfirmedLsn;
        var from = Math.Max(writer.FirstWantedLsn, end - LatestRecords + 1);
        return ReadAsync(from, () => new KafkaLogReader(records, writer.LastDurableLsn, isolation).LatestAsync(from, end, ct));
    }

    /// <summary>Has the channel begin at an LSN for its readers, unless it begins later already.</summary>
    /// <exception cref="ApiException">RangeNotSatisfiable behind the last message; NotLeader; Unavailable: it is done or not.</exception>
    public async Task<DeletedMessages> DeleteMessagesAsync(long beforeLsn, CancellationToken ct)
    {
        if (led.CheckRole() is { } refusal)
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
            // Carried through: what the storage has taken, this leader must know.
            await writer.GiveUpBelowAsync(beforeLsn == DeleteMessagesRequest.All ? end : beforeLsn, CancellationToken.None);
            around.Mirror.News.Pulse();

            // A switchover that began meanwhile may not have waited for it.
            return led.CheckRole() is { } changed ? throw changed.ToException() : new DeletedMessages(writer.FirstWantedLsn);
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
            throw new ApiException(
                ApiErrorCode.RangeNotSatisfiable, $"channel {led.Name} begins at LSN {e.FirstLsn}")
            { FirstAvailable = e.FirstLsn };
        }
        catch (Exception e) when (e is WalFaultedException or WalDamagedException)
        {
            LedChannel.LogReadFailed(around.Log, e, led.Name, from);
            throw new ApiException(ApiErrorCode.Unavailable, "the log cannot be read") { RetryAfterSeconds = 1 };
        }
    }

    private async Task<WalEntry?> FirstBehindAsync(long lsn, long through, CancellationToken ct)
    {
        // Past the reads that rest: nobody goes on from here, and theirs would be given up for it.
        await foreach (var entry in store.ReadAsync(led.Name, lsn, through, ct))
        {
            return entry;
        }

        return null;
    }

    /// <summary>
    /// The last message that is shown up to <paramref name="limit"/>. What was written since the channel was opened is known; before, the
    /// log is looked at once.
    /// </summary>
    private async Task<long> LastShownAsync(Isolation isolation, long first, long limit, long through, CancellationToken ct)
    {
        var isAll = isolation == Isolation.All;
        if ((isAll ? Volatile.Read(ref _lastShown) : Volatile.Read(ref _lastCommitted)) is > 0 and var known)
        {
            return Math.Max(known, first - 1);
        }

        var found = isAll ? _foundAll : _foundCommitted;
        if (found is null || found.Limit != limit || found.Last < first - 1)
        {
            found = new FoundEnd(limit, await new KafkaLogReader(records, through, isolation).LastShownAsync(first, limit, ct));
            if (isAll)
            {
                _foundAll = found;
            }
            else
            {
                _foundCommitted = found;
            }
        }

        return found.Last;
    }

    /// <summary>The last message that is shown up to a limit. Readers that come at once find one whole, whoever found it.</summary>
    private sealed record FoundEnd(long Limit, long Last);
}
