using Baton.Core.Api;
using Baton.Core.Channels;
using Baton.Core.Mirror;
using Baton.Core.Time;
using Baton.Core.Wal;
using Baton.Storage.Wal;

namespace Baton.Node.Channels;

/// <content>From a decision to the log and back: the duties that <see cref="ChannelMachine"/> gives to the owner of the log.</content>
internal sealed partial class LedChannel
{
    /// <summary>Reads state under the channel's lock. If the channel has ended: <paramref name="ifEnded"/>, or else NotLeader.</summary>
    public async Task<T> LockedAsync<T>(Func<T> read, Func<T>? ifEnded = null, CancellationToken ct = default)
    {
        await _exclusive.WaitAsync(ct);
        try
        {
            return !Ended ? read() : ifEnded is not null ? ifEnded() : throw _around.NotLeader(Name);
        }
        finally
        {
            _exclusive.Release();
        }
    }

    /// <summary>
    /// What a client asks for, unless the cluster's standing keeps clients out; then repeats too, so that none is told that its write is safe. What is heard later counts
    /// from the next change on: one that is decided already goes on.
    /// </summary>
    private async Task<TAnswer> WriteAsync<TAnswer>(
        Func<Moment, Prepared<TAnswer>> prepare, Func<IReadOnlyList<WalRecord>, ApiError?>? check = null, bool ignoresLag = false)
        where TAnswer : class
    {
        // A client that belongs elsewhere is told so, not kept waiting.
        var before = _around.Mirror.Mirror;
        if (before is { MaxLagMs: not null } && !ignoresLag && !IsExcluded
            && Mirror.CheckRole() is null && _around.Heard.Now?.Superseded is null)
        {
            await Secondaries.AdmitAsync();
        }

        var lsn = 0L;
        var answer = await ChangeAsync(Writer.Client, Prepare, check);
        if ((before ?? _around.Mirror.Mirror) is { } mirror && !IsExcluded)
        {
            await Secondaries.ConfirmAsync(lsn, mirror);
        }

        return answer;

        Prepared<TAnswer> Prepare(Moment now)
        {
            var prepared = prepare(now);
            lsn = prepared.DurableLsn;
            return prepared;
        }
    }

    /// <summary>Decides, appends and applies in turn; the answer comes when what it rests on is durable.</summary>
    private async Task<TAnswer> ChangeAsync<TAnswer>(
        Writer writer, Func<Moment, Prepared<TAnswer>> prepare, Func<IReadOnlyList<WalRecord>, ApiError?>? check = null)
        where TAnswer : class
    {
        Prepared<TAnswer> prepared = null!;
        await SettledAsync(await WriteLockedAsync(async () =>
        {
            if (writer != Writer.Cluster && await AdmitAsync() == ChannelKind.Plain && writer == Writer.Client
                && _machine.CheckClient(_around.Heard.Now) is { } violation)
            {
                throw violation.ToException();
            }

            prepared = prepare(_around.Now);
            if (prepared.Error is null && check?.Invoke(prepared.Records) is { } refusal)
            {
                throw refusal.ToException();
            }

            if (prepared.Records.Count > 0 && await JumpIfDueAsync(prepared.DurableLsn))
            {
                prepared = prepare(_around.Now);
            }

            return await PutAsync(prepared);
        }));
        return prepared.Answer!;
    }

    /// <summary>Runs <paramref name="write"/> under the lock. It returns the task that completes when its records are durable.</summary>
    private async Task<Task> WriteLockedAsync(Func<Task<Task>> write)
    {
        await EnterAsync();
        try
        {
            try
            {
                return await write();
            }
            finally
            {
                _exclusive.Release();
            }
        }
        catch (ApiException e) when (e.Error.Code is ApiErrorCode.Conflict or ApiErrorCode.NotFound or ApiErrorCode.DuplicateSequence)
        {
            // A client that retries takes these for the success of its first attempt, whose records may only be queued.
            await SettledAsync(Tail);
            throw;
        }
    }

    private async Task EnterAsync()
    {
        try
        {
            // Outside, so that those who only ask are not kept waiting.
            await _writer.WaitForRoomAsync(CancellationToken.None);
        }
        catch (WalOverloadedException)
        {
            throw Overloaded();
        }

        await _exclusive.WaitAsync();
        if (Ended)
        {
            _exclusive.Release();
            throw _around.NotLeader(Name);
        }
    }

    /// <summary>Under the lock, before a record of this cluster's own: checks the role, and writes the epoch's gap if it is due.</summary>
    private async ValueTask<ChannelKind> AdmitAsync()
    {
        var place = _around.Mirror.PlaceOf(Name);
        if (_around.Mirror.CheckWrite(Name, place, _machine.Epoch) is { } refusal)
        {
            throw refusal.ToExceptionWithRetryAfter();
        }

        if (place.Epoch > _machine.Epoch)
        {
            var isSmall = EpochChange.HasSmallGap(place.State, place.Topic, _machine.Epoch);
            var gap = _machine.PrepareEpoch(place.Epoch, await Cut.FindAsync(), isSmall)!;
            RolledBackByGap = _machine.OpenTransactionCount - _machine.OpenKafkaTransactions.Count;
            _ = await PutAsync(gap);
        }

        return place.Kind;
    }

    /// <summary>Hands the records to the log and applies them. Returns what the answer has to wait for.</summary>
    private async Task<Task> PutAsync<TAnswer>(Prepared<TAnswer> prepared)
        where TAnswer : class
    {
        if (prepared.Error is { } error)
        {
            throw new ApiException(error) { RetryAfterSeconds = error.Code == ApiErrorCode.Overloaded ? 1 : null };
        }

        if (prepared.Records.Count == 0)
        {
            // Writes settle in order: when the last one has, so has the one that this request repeats.
            return prepared.DurableLsn <= Volatile.Read(ref _publishedLsn) ? Task.CompletedTask : Tail;
        }

        var append = Enqueue(prepared.Records);
        var started = _around.Time.GetTimestamp();
        if (prepared.Exclusive)
        {
            await SettledAsync(append.Durable);
        }

        Apply(append, prepared.Records);
        var applied = new AppliedAppend(
            append.FirstLsn, CountOf(prepared.Records), started, _machine.LastConfirmedLsn, Kafka.Applied, Metadata?.Head);
        append.OnDurable(() => Publish(append.LastLsn, applied));
        return Tail = append.Durable;
    }

    private static int CountOf(IReadOnlyList<WalRecord> records) =>
        (int)records.Sum(r => r.Type is WalRecordType.Gap or WalRecordType.Hole ? 0 : r.Positions);

    private WalAppend Enqueue(IReadOnlyList<WalRecord> records)
    {
        try
        {
            return _writer.Append(records);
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

    private ApiException Overloaded() => new(ApiErrorCode.Overloaded, $"channel {Name} has too many writes waiting for storage")
    {
        RetryAfterSeconds = 1,
    };

    private void Apply(WalAppend append, IReadOnlyList<WalRecord> records)
    {
        try
        {
            var lsn = append.FirstLsn - 1;
            foreach (var record in records)
            {
                lsn += record.Positions;
                var applied = new AppliedRecord(lsn, record, _machine.Apply(lsn, record), append.Durable, _machine);
                foreach (var observer in _applyObservers)
                {
                    observer.OnApplied(applied);
                }
            }

            Volatile.Write(ref _openTransactions, _machine.OpenTransactionCount);
            foreach (var observer in _applyObservers)
            {
                observer.OnAppended(records);
            }
        }
        catch (InvalidDataException)
        {
            // The log has a record that the rules cannot follow: what is in memory is worth nothing any more.
            End(LeadershipEnd.Faulted);
            throw;
        }
    }

    private void Publish(long lastLsn, in AppliedAppend applied)
    {
        foreach (var observer in _durableObservers)
        {
            observer.OnDurable(applied);
        }

        DurableProgress.Raise(ref _publishedLsn, lastLsn);
        _progress.Pulse();
    }

    /// <summary>Waits for a write to the log, and reports its failure as an API error.</summary>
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

    /// <summary>Fenced: not in the log and never will be, so another leader may be asked. Faulted: nobody knows, so the caller must not think that nothing happened.</summary>
    private ApiException Translate(Exception e) => e is WalFencedException
        ? _around.NotLeader(Name)
        : new ApiException(ApiErrorCode.Unavailable, $"the log of channel {Name} failed; the write may or may not have happened") { RetryAfterSeconds = 1 };

    private async Task WatchLogAsync()
    {
        var end = await _writer.Ended;
        End(end.Reason switch
        {
            WalEndReason.Closed => LeadershipEnd.Closed,
            WalEndReason.Fenced => LeadershipEnd.Fenced,
            _ => LeadershipEnd.Faulted,
        });
    }

    /// <summary>Who asks for a change, which decides what it is checked against.</summary>
    private enum Writer
    {
        /// <summary>The role of the channel, whatever its kind.</summary>
        Client,

        /// <summary>The role of a mirrored partition.</summary>
        Broadcast,

        /// <summary>Nothing: a configuration, or metadata, which has its own check.</summary>
        Cluster,
    }
}
