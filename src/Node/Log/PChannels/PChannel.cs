using System.Diagnostics;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Retention;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Limits;
using Baton.Core.Runtime.Time;
using Baton.Edge.Limits;
using Baton.Node.Log.Broadcasts;
using Baton.Node.Log.Partitions;
using Baton.Node.Pairs.Cdc;
using Baton.Node.Pairs.Protection;

namespace Baton.Node.Log.PChannels;

/// <summary>
/// A channel as the HTTP API has it: messages, HTTP transactions, broadcasts, and replication by <c>pchannels</c>. A partition is one too,
/// because HTTP clients use it and a replicate configuration may name it.
/// </summary>
internal sealed class PChannel : IChannelObserver
{
    private readonly ChannelLog _log;
    private readonly WritePolicy _writes;
    private readonly TimeSpan _ackFlushTimeout;

    /// <param name="partition">The same channel as a partition, whose Kafka batches this one's readers see too.</param>
    /// <param name="sizes">The sizes of the HTTP transactions that the stored records leave open.</param>
    /// <param name="acks">The sender of its broadcast acks.</param>
    /// <param name="ackFlushTimeout">How long a change of configuration waits for those.</param>
    /// <param name="time">The clock.</param>
    public PChannel(Partition partition, TransactionSizes sizes, BroadcastAcks acks, TimeSpan ackFlushTimeout, TimeProvider time)
    {
        (_log, _writes, _ackFlushTimeout) = (partition.Log, partition.Writes, ackFlushTimeout);
        (Partition, Sizes, Acks) = (partition, sizes, acks);
        Reads = new ChannelReads(partition, time);
        var machine = _log.Machine;
        var source = new CdcSource(
            machine.ClusterId,
            _log.Name,
            _log.Term,
            Reads.CommittedRecordsAsync,
            _log.Progress,
            () => _log.LastDurableLsn,
            () => _log.Storage.History.FirstLsn,
            () => machine.Configuration,
            () => machine.Taken)
        {
            Acked = (target, lsn) => partition.Mirror.Secondaries.Acked(target, lsn, version: 0),
        };
        Cdc = new ChannelCdc(source, machine.LastLsn);
    }

    /// <summary>The name of its channel.</summary>
    public string Name => _log.Name;

    /// <summary>The same channel as a partition.</summary>
    public Partition Partition { get; }

    /// <summary>Its messages.</summary>
    public ChannelReads Reads { get; }

    /// <summary>The senders of its records to other clusters.</summary>
    public ChannelCdc Cdc { get; }

    /// <summary>Its broadcast acks that are in flight to the control plane.</summary>
    public BroadcastAcks Acks { get; }

    /// <summary>Use it under the log's lock.</summary>
    public TransactionSizes Sizes { get; }

    /// <summary>The parts that follow the log.</summary>
    public IEnumerable<IChannelObserver> Observers => [Sizes, Cdc, Acks, this];

    /// <summary>Appends messages outside any transaction.</summary>
    public Task<AppendResponse> AppendAsync(AppendRequest request) => WriteMessagesAsync(request, txnId: 0, _log.Machine.PrepareAppend);

    /// <summary>Begins a transaction.</summary>
    public Task<BeginTransactionResponse> BeginAsync(BeginTransactionRequest request, LimitMonitor limits) =>
        _writes.WriteAsync(WriteKind.Client, now =>
        {
            var prepared = _log.Machine.PrepareBegin(request, now);
            if (prepared.Error is null)
            {
                limits.Observe(Caps.HttpTransactions, _log.Machine.HttpTransactionCountAt(prepared.Records[0].TimeTick) + 1);
            }

            return prepared;
        });

    /// <summary>Appends messages to a transaction.</summary>
    public Task<AppendResponse> AppendToTransactionAsync(long txnId, AppendRequest request, LimitMonitor limits) =>
        WriteMessagesAsync(request, txnId, (append, now) =>
        {
            var prepared = _log.Machine.PrepareTransactionAppend(txnId, append, now);
            if (prepared.Error is null && Sizes.Check(prepared.Records, limits) is { } tooLarge)
            {
                throw tooLarge.ToException();
            }

            return prepared;
        });

    /// <summary>Makes a transaction's messages visible.</summary>
    public Task<AppendResponse> CommitAsync(long txnId) => WriteAsync(now => _log.Machine.PrepareCommit(txnId, now));

    /// <summary>Drops a transaction.</summary>
    public Task<AppendResponse> RollbackAsync(long txnId) => WriteAsync(now => _log.Machine.PrepareRollback(txnId, now));

    /// <summary>Appends one vchannel's record of a broadcast.</summary>
    public async Task<ControlResponse> ControlAsync(ControlRequest request)
    {
        var kind = request.Message?.AlterReplicateConfig is null ? WriteKind.Broadcast : WriteKind.Configuration;
        var isRetry = false;
        var result = await _writes.WriteAsync(kind, now =>
        {
            var prepared = _log.Machine.PrepareControl(request, now);
            isRetry = prepared.Records.Count == 0;
            return prepared;
        });
        if (kind == WriteKind.Configuration && !await Acks.FlushedBelowAsync(result.Ack.Lsn, _ackFlushTimeout, CancellationToken.None))
        {
            // The change is in force; its caller counts broadcasts next, and would miss pending acks. A retry gets the same response.
            var why = $"{Acks.Pending} broadcast acks of channel {Name} have not reached the control plane yet";
            throw new ApiException(ApiErrorCode.Unavailable, why) { RetryAfterSeconds = 1 };
        }

        return new ControlResponse(result.Ack, _log.Term, isRetry, result.RolledBackTxnIds, result.LastReplicated)
        {
            Missing = result.LastReplicated is { } last
                ? _log.Machine.Taken.FirstOrDefault(t => t.IsOf(last.ClusterId, last.Channel))?.Missing
                : null,
            IsUnused = _log.Machine.IsUnused ? true : null,
        };
    }

    /// <summary>Appends records of the source cluster. The configuration in this log, not the topics' role, says whether it may.</summary>
    public async Task<ReplicateResponse> ReplicateAsync(ReplicateRequest request)
    {
        var (machine, records) = (_log.Machine, request.Records?.Count ?? 0);
        var (appended, ignored, next) = (0, 0, 0);
        var (checkpoint, taken, durable) = await _log.WriteLockedAsync(async () =>
        {
            if (Acks.Pending >= BroadcastAcks.MaxPending && (request.Records?.Any(r => r?.BroadcastId is > 0) ?? false))
            {
                var why = $"{Acks.Pending} broadcast acks of channel {Name} wait for the control plane";
                throw new ApiException(ApiErrorCode.Overloaded, why) { RetryAfterSeconds = 1 };
            }

            while (true)
            {
                var step = machine.PrepareReplicate(request, next, _log.Now);
                await _log.AwaitClockAsync(step.Records);
                var queued = await _log.QueueAsync(step);
                var done = step.Answer!;
                Debug.Assert(done.Next > next || records == 0, "a step takes a record at least");
                (appended, ignored, next) = (appended + done.Appended, ignored + done.Ignored, done.Next);
                if (next >= records)
                {
                    return (done.Checkpoint, machine.Taken, queued);
                }
            }
        });
        await _log.SettledAsync(durable);
        var response = new ReplicateResponse(appended, ignored, checkpoint, _log.LastDurableLsn);
        if (records > 0)
        {
            return response;
        }

        // A request without records asks what this channel knows of its source.
        var knowledge = new TargetKnowledge(taken, machine.RemembersAll, await Reads.HoldsAsync(request.Followed), machine.ReplicatedTxnId);
        return response with { Knowledge = knowledge };
    }

    /// <summary>Adds its replication to the channel's heartbeat. It does not take the log's lock.</summary>
    public HeartbeatChannel AddTo(HeartbeatChannel heartbeat)
    {
        var (progress, clusterId) = (Cdc.Progress(), _log.Machine.ClusterId);
        MissingRecords[] missing =
        [
            .. _log.Machine.Taken.Where(t => t.Missing is not null).Select(t => new MissingRecords(t.ClusterId, clusterId, t.Missing!)),
            .. progress.Where(p => p.Missing is not null).Select(p => new MissingRecords(clusterId, p.TargetCluster, p.Missing!)),
        ];
        return heartbeat with
        {
            Cdc = progress.Count > 0 ? progress : null,
            Missing = missing.Length > 0 ? missing : null,

            // An empty log needs no flag, which keeps the heartbeat of many new partitions small.
            IsUnused = heartbeat.FlushedLsn > 0 && _log.Machine.IsUnused ? true : null,
        };
    }

    /// <summary>
    /// A broadcast stays until the control plane has its ack, and other clusters need what they lack. A channel that has just become a
    /// secondary keeps everything: its new source sends the first record only after it has read this log up to that change.
    /// </summary>
    IEnumerable<ErasureHold> IChannelObserver.Holds()
    {
        if (_log.Machine is { Role: ClusterRole.Secondary, Checkpoint.TimeTick: 0 }
            || Cdc.NeededFromLsn(_log.Machine.Configuration) is not { } shipped)
        {
            return [ErasureHold.Everything(KeepReason.Secondary)];
        }

        var unackedLsn = Acks.Owed() is [var oldest, ..] ? oldest.Lsn : long.MaxValue;
        return [new(KeepReason.Secondary, Math.Max(1, shipped)), new(KeepReason.Reader, unackedLsn)];
    }

    void IChannelObserver.OnEnded(LeadershipEnd reason) => Cdc.Stop();

    private async Task<AppendResponse> WriteMessagesAsync(
        AppendRequest request, long txnId, Func<AppendRequest, Moment, Prepared<WriteAnswer>> prepare)
    {
        var append = request.WithDigest(txnId);
        var written = await _writes.WriteAsync(WriteKind.Client, now => prepare(append, now));
        await Partition.ThrowIfReusedAsync(append, written, txnId);
        return new AppendResponse(written.FirstLsn, written.LastLsn, written.TimeTick, _log.Term);
    }

    private async Task<AppendResponse> WriteAsync(Func<Moment, Prepared<WriteAnswer>> prepare)
    {
        var written = await _writes.WriteAsync(WriteKind.Client, prepare);
        return new AppendResponse(written.FirstLsn, written.LastLsn, written.TimeTick, _log.Term);
    }
}
