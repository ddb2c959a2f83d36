using Baton.Core.Api;
using Baton.Core.Channels;
using Baton.Core.Metadata;
using Baton.Core.Time;
using Baton.Core.Wal;
using Baton.Edge.Telemetry;
using Baton.Node.Broadcasts;
using Baton.Node.Mirror;
using Baton.Storage.Wal;

namespace Baton.Node.Channels;

/// <content>From a decision to the log and back: the duties that <see cref="ChannelMachine"/> gives to the owner of the log.</content>
internal sealed partial class LedChannel
{
    /// <summary>Sizes of transactions kept before those that ended are looked for; above what can be open at once.</summary>
    private const int MaxSizesKept = 1_024;

    private static readonly TimeSpan FirstAppendWithin = TimeSpan.FromSeconds(30);

    /// <summary>One vchannel's record of a broadcast.</summary>
    public async Task<ControlResponse> ControlAsync(ControlRequest request)
    {
        var repeat = false;
        var result = await ChangeAsync(request.Message?.AlterReplicateConfig is null ? Writer.Broadcast : Writer.Cluster, now =>
        {
            var prepared = _machine.PrepareControl(request, now);
            repeat = prepared.Records.Count == 0;
            return prepared;
        });
        if (request.Message?.AlterReplicateConfig is not null
            && !await _acks.FlushedBelowAsync(result.Ack.Lsn, _around.AckFlushTimeout, CancellationToken.None))
        {
            // The change is in force; its caller counts broadcasts next, and would miss what is not acked yet. Asked again, it gets the same answer.
            throw new ApiException(ApiErrorCode.Unavailable, $"{_acks.Pending} broadcast acks of channel {Name} have not reached the control plane yet") { RetryAfterSeconds = 1 };
        }

        return new ControlResponse(result.Ack, Term, repeat, result.RolledBackTxnIds, result.LastReplicated)
        {
            Missing = result.LastReplicated is { } last
                ? _machine.Taken.FirstOrDefault(t => t.IsOf(last.ClusterId, last.Channel))?.Missing
                : null,
        };
    }

    /// <summary>
    /// What a client asks for, unless the cluster's standing keeps clients out; then repeats too, so that none is told that its write is safe. What is heard later counts
    /// from the next change on: one that is decided already goes on.
    /// </summary>
    private Task<TAnswer> WriteAsync<TAnswer>(
        Func<Moment, Prepared<TAnswer>> prepare, Func<IReadOnlyList<WalRecord>, ApiError?>? check = null)
        where TAnswer : class =>
        _around.Mirror.Mirror is { MaxLagMs: not null } mirror && _around.Mirror.PlaceOf(Name).Kind != ChannelKind.Excluded
            ? WriteBoundedAsync(mirror, prepare, check)
            : ChangeAsync(Writer.Client, prepare, check);

    /// <summary>Decides, appends and applies in turn; the answer comes when what it rests on is durable.</summary>
    private async Task<TAnswer> ChangeAsync<TAnswer>(
        Writer writer, Func<Moment, Prepared<TAnswer>> prepare, Func<IReadOnlyList<WalRecord>, ApiError?>? check = null)
        where TAnswer : class
    {
        Prepared<TAnswer> prepared;
        Task durable;
        await EnterAsync();
        try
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

            durable = await PutAsync(prepared);
        }
        finally
        {
            _exclusive.Release();
        }

        await SettledAsync(durable);
        return prepared.Answer!;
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
            return prepared.DurableLsn <= Volatile.Read(ref _publishedLsn) ? Task.CompletedTask : _tail;
        }

        var append = Enqueue(prepared.Records);
        var started = _around.Time.GetTimestamp();
        if (prepared.Exclusive)
        {
            await SettledAsync(append.Durable);
        }

        Apply(append, prepared.Records);
        _tail = WhenDurableAsync(append, CountOf(prepared.Records), _machine.LastConfirmedLsn, Kafka.Applied, _metadata?.Head, started);
        return _tail;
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
                var applied = _machine.Apply(lsn, record);
                _sizes.Apply(record);
                _metadata?.Apply(lsn, record);
                Cdc.Applied(lsn, record);
                WatchExpiry(record);
                Kafka.Apply(lsn, record, _machine);
                Index.Apply(lsn, record);
                if (_sizes.Count > MaxSizesKept)
                {
                    _sizes.Keep([.. _machine.OpenTransactions.Select(t => t.TxnId)]);
                }

                if (applied.Ack is { Source: not null } ack)
                {
                    _acks.Add(new PendingAck(lsn, record.BroadcastId, ack, append.Durable));
                }

                Report(record, applied);
            }

            Volatile.Write(ref _openTransactions, _machine.OpenTransactionCount);
            _snapshots.Grown(records.Count, records.Sum(r => (long)r.Payload.Length));
        }
        catch (InvalidDataException)
        {
            // The log has a record that the rules cannot follow: what is in memory is worth nothing any more.
            End(LeadershipEnd.Faulted);
            throw;
        }
    }

    private void Report(WalRecord record, Applied applied)
    {
        if (record.Type != WalRecordType.AlterReplicateConfig || applied.Ack?.Message.AlterReplicateConfig is not { } change)
        {
            return;
        }

        LogConfiguration(_around.Log, Name, Term, record.BroadcastId, change.Forced, change.Ignored, _machine.Role, applied.RolledBackTxnIds.Count);
        foreach (var txnId in applied.RolledBackTxnIds)
        {
            LogRolledBack(_around.Log, Name, txnId, record.BroadcastId, change.Forced);
        }

        if (change.Forced && applied.RolledBackTxnIds.Count > 0)
        {
            _around.Metrics.TransactionsRolledBack(Name, applied.RolledBackTxnIds.Count);
        }
    }

    private async Task WhenDurableAsync(
        WalAppend append, int count, long confirmedLsn, (long All, long Committed) kafkaEnds, MetadataState? metadata, long started)
    {
        await append.Durable;
        if (metadata is not null)
        {
            // Before the answer: who has it, reads it here.
            _metadata!.Durable(metadata);
        }

        _around.Metrics.Appended(Name, count, _around.Time.GetElapsedTime(started));
        if (_opening is not null)
        {
            TraceFirst(_around.Time.GetElapsedTime(started));
        }

        DurableProgress.Raise(ref _confirmedLsn, confirmedLsn);
        Kafka.Durable(kafkaEnds);
        DurableProgress.Raise(ref _publishedLsn, append.LastLsn);
        Secondaries.Written(append.FirstLsn);
        if (_around.Mirror.Mirror is { Secondaries.Count: > 0 })
        {
            _around.Mirror.News.Pulse();
        }

        _progress.Pulse();
    }

    // An append that comes much later is nobody's wait for the failover.
    private void TraceFirst(TimeSpan took)
    {
        if (Interlocked.Exchange(ref _opening, null) is { } opening && DateTime.UtcNow - opening.StartTimeUtc < FirstAppendWithin)
        {
            FailoverTrace.Add("FirstAppend", opening.Id, DateTimeOffset.UtcNow, took);
        }
    }

    private async Task SettledAsync(Task durable)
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

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Channel {Channel} (term {Term}) received a replicate configuration in broadcast {BroadcastId}: "
            + "forceUpdate={forceUpdate} ignored={Ignored}; role {Role}, {RolledBack} transactions rolled back")]
    private static partial void LogConfiguration(ILogger log, string channel, long term, long broadcastId, bool forceUpdate, bool ignored, Core.Replication.ClusterRole role, int rolledBack);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Channel {Channel} rolled back transaction {TxnId} by broadcast {BroadcastId}: forceUpdate={forceUpdate}")]
    private static partial void LogRolledBack(ILogger log, string channel, long txnId, long broadcastId, bool forceUpdate);
}
