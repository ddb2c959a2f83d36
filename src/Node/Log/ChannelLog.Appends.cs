using System.Collections.Concurrent;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Wal;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Time;
using Baton.Node.Runtime;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Writers;

namespace Baton.Node.Log;

/// <content>The lock, and an append from the queue to its publication.</content>
internal sealed partial class ChannelLog
{
    /// <summary>When each append that is not durable yet was queued.</summary>
    private readonly ConcurrentQueue<long> _queuedAt = new();

    /// <summary>The LSN through which observers know the log to be durable. It trails <see cref="LastDurableLsn"/> by a moment.</summary>
    private long _publishedLsn;

    /// <summary>Completes when everything queued so far is durable. Read it under the lock.</summary>
    public Task Tail { get; private set; } = Task.CompletedTask;

    /// <summary>How long the oldest queued append has waited for storage.</summary>
    public TimeSpan Backlog => _queuedAt.TryPeek(out var at) ? _dependencies.Time.GetElapsedTime(at) : TimeSpan.Zero;

    /// <summary>The time for the <see cref="Machine"/>'s decisions.</summary>
    public Moment Now => new(_dependencies.Time.GetUtcNow(), _dependencies.Time.GetElapsedTime(0));

    /// <summary>Reads state under the lock. It does not wait for room in the queue.</summary>
    /// <exception cref="ApiException">NotLeader, unless <paramref name="ifEnded"/> is given.</exception>
    public async Task<T> LockedAsync<T>(Func<T> read, Func<T>? ifEnded = null, CancellationToken ct = default)
    {
        await _lock.WaitAsync(ct);
        try
        {
            if (Ended && ifEnded is not null)
            {
                return ifEnded();
            }

            ThrowIfEnded();
            return read();
        }
        finally
        {
            _lock.Release();
        }
    }

    /// <summary>Runs <paramref name="write"/> under the lock, once the queue has room. It may call <see cref="QueueAsync"/>.</summary>
    /// <exception cref="ApiException">NotLeader; Overloaded; or what <paramref name="write"/> throws.</exception>
    public async Task<T> WriteLockedAsync<T>(Func<Task<T>> write, CancellationToken ct = default)
    {
        try
        {
            await Storage.WaitForRoomAsync(ct);
        }
        catch (WalOverloadedException)
        {
            throw Overloaded();
        }

        await _lock.WaitAsync(ct);
        try
        {
            try
            {
                ThrowIfEnded();
                return await write();
            }
            finally
            {
                _lock.Release();
            }
        }
        catch (ApiException e) when (e.Error.Code is ApiErrorCode.Conflict or ApiErrorCode.NotFound or ApiErrorCode.DuplicateSequence)
        {
            // A client that retries takes these for the success of its first attempt, whose records may only be queued.
            await SettledAsync(Tail);
            throw;
        }
    }

    /// <summary>Call it under the lock, before the records are queued: see <see cref="RecordTimes.WaitFor"/>.</summary>
    public Task AwaitClockAsync(IReadOnlyList<WalRecord> records) =>
        Task.Delay(RecordTimes.WaitFor(Machine.LastTimeTick, records, _dependencies.Time.GetUtcNow()), _dependencies.Time);

    /// <summary>Queues the records of a decision, and applies them. Call it under the lock.</summary>
    /// <returns>What the response must wait for: pass it to <see cref="SettledAsync"/>, outside the lock.</returns>
    /// <exception cref="ApiException">The decision's error; NotLeader; Overloaded; Unavailable.</exception>
    public async Task<Task> QueueAsync<TAnswer>(Prepared<TAnswer> prepared)
        where TAnswer : class
    {
        if (_lock.CurrentCount > 0)
        {
            throw Violated("an append does not hold the lock");
        }

        if (prepared.Error is { } error)
        {
            throw new ApiException(error) { RetryAfterSeconds = error.Code == ApiErrorCode.Overloaded ? 1 : null };
        }

        if (prepared.Records.Count == 0)
        {
            // A retry. Appends become durable in order, so the tail covers the first attempt.
            return prepared.DurableLsn <= Volatile.Read(ref _publishedLsn) ? Task.CompletedTask : Tail;
        }

        var append = Enqueue(prepared.Records);
        var durable = new DurableAppend(append.FirstLsn, append.LastLsn, CountOf(prepared.Records), _dependencies.Time.GetTimestamp());
        if (prepared.Exclusive)
        {
            await SettledAsync(append.Durable);
        }

        Apply(append, prepared.Records);
        var confirmedLsn = Machine.LastConfirmedLsn;
        _queuedAt.Enqueue(durable.StartedAt);
        append.OnDurable(() => Publish(durable, confirmedLsn));
        Tail = append.Durable;
        return append.Durable;
    }

    /// <summary>Waits for a write to storage, and reports its failure as an API error.</summary>
    public async Task SettledAsync(Task durable)
    {
        try
        {
            await durable;
        }
        catch (Exception e) when (e is WalFencedException or WalFaultedException)
        {
            throw Translate(e);
        }
    }

    private static int CountOf(IReadOnlyList<WalRecord> records) =>
        (int)records.Sum(r => r.Type is WalRecordType.Gap or WalRecordType.Hole ? 0 : r.Positions);

    private WalAppend Enqueue(IReadOnlyList<WalRecord> records)
    {
        try
        {
            return Storage.Append(records);
        }
        catch (WalOverloadedException)
        {
            throw Overloaded();
        }
        catch (Exception e) when (e is WalFencedException or WalFaultedException)
        {
            throw Translate(e);
        }
    }

    private void Apply(WalAppend append, IReadOnlyList<WalRecord> records)
    {
        if (append.FirstLsn != Machine.LastLsn + 1)
        {
            throw Violated($"storage has queued LSN {append.FirstLsn}, and the state is at LSN {Machine.LastLsn}");
        }

        try
        {
            foreach (var record in records)
            {
                Apply(Machine.LastLsn + record.Positions, record, append.Durable);
            }

            Volatile.Write(ref _openTransactions, Machine.OpenTransactionCount);
            foreach (var observer in _observers)
            {
                observer.OnAppended(records);
            }
        }
        catch (InvalidDataException e)
        {
            throw Violated($"a queued record cannot be applied: {e.Message}", e);
        }
    }

    private void Apply(long lsn, WalRecord record, Task durable)
    {
        var applied = new AppliedRecord(lsn, record, Machine.Apply(lsn, record), durable, Machine);

        // A gap may reopen transactions. It is applied only when all before it is durable, so no publication raises the LSN again.
        if (record.Type == WalRecordType.Gap && Machine.LastConfirmedLsn < ConfirmedLsn)
        {
            Volatile.Write(ref _confirmedLsn, Machine.LastConfirmedLsn);
        }

        foreach (var observer in _observers)
        {
            observer.OnApplied(applied);
        }
    }

    private void Publish(in DurableAppend append, long confirmedLsn)
    {
        _queuedAt.TryDequeue(out _);
        Watermark.Raise(ref _confirmedLsn, confirmedLsn);
        foreach (var observer in _observers)
        {
            observer.OnDurable(append);
        }

        Watermark.Raise(ref _publishedLsn, append.LastLsn);
        Progress.Pulse();
    }

    private ApiException Overloaded() =>
        new(ApiErrorCode.Overloaded, $"channel {Name} has too many writes waiting for storage") { RetryAfterSeconds = 1 };

    private ApiException Translate(Exception e)
    {
        // A fenced write is not in the log and never will be, so the caller may ask another leader.
        if (e is WalFencedException)
        {
            return NotLeader();
        }

        var why = $"the log of channel {Name} failed; the write may or may not have happened";
        return new ApiException(ApiErrorCode.Unavailable, why) { RetryAfterSeconds = 1 };
    }
}
