using Baton.Core.Api;
using Baton.Core.Channels;
using Baton.Node.Kafka;
using Baton.Storage.Wal;

namespace Baton.Node.Channels;

/// <summary>What a channel has for Kafka's clients.</summary>
/// <param name="FirstLsn">The first LSN that is retained.</param>
/// <param name="EndLsn">Behind the last message.</param>
/// <param name="StableLsn">Behind the last message that readers of what is committed are shown.</param>
/// <param name="Batches">Record batches, in pieces.</param>
internal sealed record KafkaRead(long FirstLsn, long EndLsn, long StableLsn, IReadOnlyList<ReadOnlyMemory<byte>> Batches);

/// <content>The channel as Kafka's clients write and read it.</content>
internal sealed partial class LedChannel
{
    /// <summary>Records among which a time is looked for one by one.</summary>
    private const int FewRecords = 1_000;

    private ReadableEnds _ends = new();
    private long _lastShown;
    private long _lastCommitted;
    private FoundEnd? _foundAll;
    private FoundEnd? _foundCommitted;

    /// <summary>Completes at the next change of what can be read.</summary>
    public Task Moved => _progress.Moved;

    /// <summary>Batches from an LSN on. None where there is nothing yet.</summary>
    /// <exception cref="ApiException">RangeNotSatisfiable outside the log; Unavailable where it cannot be read.</exception>
    public Task<KafkaRead> FetchAsync(long from, int maxBytes, Isolation isolation, CancellationToken ct) => ReadAsync(from, async () =>
    {
        var (through, confirmed, first) = (LastDurableLsn, ConfirmedLsn, _writer.FirstWantedLsn);
        var all = await LastShownAsync(Isolation.All, first, through, through, ct);
        var committed = await LastShownAsync(Isolation.Committed, first, confirmed, through, ct);
        if (from < first || from > through + 1)
        {
            throw new ApiException(
                ApiErrorCode.RangeNotSatisfiable,
                $"channel {Name} has LSN {first} to {through}, not {from}")
            { FirstAvailable = first };
        }

        var end = isolation == Isolation.All ? all : committed;
        var batches = from > end || maxBytes <= 0
            ? []
            : await new KafkaLogReader(RecordsAsync, through, isolation).ReadAsync(
                from, isolation == Isolation.All ? through : confirmed, maxBytes, ct);
        return new KafkaRead(first, all + 1, committed + 1, batches);
    });

    /// <summary>
    /// The first message at or after a time, or null: those before the first record that was appended by then are passed over.
    /// </summary>
    /// <exception cref="ApiException">As <see cref="FetchAsync"/> has it.</exception>
    public Task<(long Lsn, long UnixMs)?> FirstAtAsync(long unixMs, Isolation isolation, CancellationToken ct)
    {
        var (through, first) = (LastDurableLsn, _writer.FirstWantedLsn);
        return ReadAsync(first, async () =>
        {
            var (low, high) = (first, through + 1);
            while (high - low > FewRecords)
            {
                var middle = low + ((high - low) / 2);
                var at = await FirstBehindAsync(middle, through, ct);
                (low, high) = at is null || Core.Time.TimeTicks.ToInstant(at.Value.Record.TimeTick).ToUnixTimeMilliseconds() >= unixMs
                    ? (low, middle)
                    : (middle, high);
            }

            var end = isolation == Isolation.All ? through : ConfirmedLsn;
            return await new KafkaLogReader(RecordsAsync, through, isolation).FirstAtAsync(first, low, end, unixMs, ct);
        });
    }

    /// <summary>Has the channel begin at an LSN for its readers, unless it begins later already.</summary>
    /// <exception cref="ApiException">RangeNotSatisfiable behind the last message; NotLeader; Unavailable: it is done or not.</exception>
    public async Task<DeletedMessages> DeleteMessagesAsync(long beforeLsn, CancellationToken ct)
    {
        var end = (await FetchAsync(LastDurableLsn + 1, maxBytes: 0, Isolation.All, ct)).EndLsn;
        if (beforeLsn > end)
        {
            throw new ApiException(ApiErrorCode.RangeNotSatisfiable, $"beforeLsn is {beforeLsn}: channel {Name} ends before LSN {end}");
        }

        try
        {
            // Carried through: what the storage has taken, this leader must know.
            await _writer.GiveUpBelowAsync(beforeLsn == DeleteMessagesRequest.All ? end : beforeLsn, CancellationToken.None);
            return new DeletedMessages(_writer.FirstWantedLsn);
        }
        catch (Exception e) when (e is WalFencedException or ObjectDisposedException)
        {
            throw _around.NotLeader(Name);
        }
        catch (WalFaultedException e)
        {
            throw new ApiException(ApiErrorCode.Unavailable, $"{e.Message} Send it again.") { RetryAfterSeconds = 1 };
        }
    }

    // One answer tells of many channels: what is wrong with this one must not hide the others.
    private async Task<T> ReadAsync<T>(long from, Func<Task<T>> readAsync)
    {
        ThrowIfEnded();
        try
        {
            return await readAsync();
        }
        catch (WalTrimmedException e)
        {
            throw new ApiException(
                ApiErrorCode.RangeNotSatisfiable, $"channel {Name} begins at LSN {e.FirstLsn}")
            { FirstAvailable = e.FirstLsn };
        }
        catch (Exception e) when (e is WalFaultedException or WalDamagedException)
        {
            LogReadFailed(_around.Log, e, Name, from);
            throw new ApiException(ApiErrorCode.Unavailable, "the log cannot be read") { RetryAfterSeconds = 1 };
        }
    }

    private async Task<WalEntry?> FirstBehindAsync(long lsn, long through, CancellationToken ct)
    {
        // Past the reads that rest: nobody goes on from here, and theirs would be given up for it.
        await foreach (var entry in _store.ReadAsync(Name, lsn, through, ct))
        {
            return entry;
        }

        return null;
    }

    private async Task<AppendResponse> AppendKafkaAsync(AppendRequest request)
    {
        var started = _around.Time.GetTimestamp();
        while (true)
        {
            var moved = _progress.Moved;
            try
            {
                return Written(await WriteAsync(now => _machine.PrepareAppend(request, now)));
            }
            catch (ApiException e) when (
                e.Error.Code == ApiErrorCode.OutOfOrderSequence && KafkaBatch.SequenceWait > _around.Time.GetElapsedTime(started))
            {
                await moved.WaitAsync(
                    KafkaBatch.SequenceWait - _around.Time.GetElapsedTime(started),
                    _around.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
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
            found = new FoundEnd(limit, await new KafkaLogReader(RecordsAsync, through, isolation).LastShownAsync(first, limit, ct));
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
