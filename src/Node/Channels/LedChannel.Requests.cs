using System.Diagnostics;
using System.Runtime.InteropServices;
using Baton.Core.Api;
using Baton.Core.Channels;
using Baton.Core.Metadata;
using Baton.Core.Producers;
using Baton.Core.Replication;
using Baton.Core.Time;
using Baton.Core.Transactions;
using Baton.Core.Wal;
using Baton.Edge.Limits;
using Baton.Kafka.Records;
using Baton.Node.Broadcasts;
using Baton.Node.Metadata;
using Baton.Storage.Wal.Journals;

namespace Baton.Node.Channels;

/// <content>The requests that append to the channel, and how each is decided.</content>
internal sealed partial class LedChannel
{
    /// <summary>Messages outside any transaction.</summary>
    public async Task<AppendResponse> AppendAsync(AppendRequest request) =>
        request.Kafka is { } batch
            ? await AppendKafkaAsync(request, batch)
            : Written(await WriteAsync(now => _machine.PrepareAppend(request, now)));

    /// <summary>Begins a transaction.</summary>
    public Task<BeginTransactionResponse> BeginAsync(BeginTransactionRequest request) =>
        WriteAsync(now => _machine.PrepareBegin(request, now));

    /// <summary>Messages of a transaction.</summary>
    public async Task<AppendResponse> AppendToTransactionAsync(long txnId, AppendRequest request, LimitMonitor limits) =>
        Written(await WriteAsync(now => _machine.PrepareTransactionAppend(txnId, request, now), bodies => _sizes.Check(bodies, limits)));

    /// <summary>Makes a transaction's messages visible.</summary>
    public async Task<AppendResponse> CommitAsync(long txnId) => Written(await WriteAsync(now => _machine.PrepareCommit(txnId, now)));

    /// <summary>Drops a transaction.</summary>
    public async Task<AppendResponse> RollbackAsync(long txnId) =>
        Written(await WriteAsync(now => _machine.PrepareRollback(txnId, now)));

    /// <summary>Appends a batch, and completes when it is durable.</summary>
    /// <param name="request">The append.</param>
    /// <param name="batch">Its batch.</param>
    /// <param name="deciding">Is called under the channel's lock: an append that starts after it is decided after this one.</param>
    public async Task<AppendResponse> AppendKafkaAsync(AppendRequest request, KafkaBatch batch, Action? deciding = null)
    {
        var mirror = _around.Mirror.Mirror;
        WriteAnswer written;
        try
        {
            written = await WriteAsync(now =>
            {
                deciding?.Invoke();
                return PrepareKafka(request, batch, now);
            });
        }
        catch (ApiException e) when (e.Error.Code == ApiErrorCode.OutOfOrderSequence && !batch.IsPipelined)
        {
            // A replaced leader or primary lacks the batches that its successor has acknowledged, and the error is fatal to some clients.
            await SettledAsync(Mirror.ConfirmLeadershipAsync(CancellationToken.None));
            if (mirror is not null && !IsExcluded)
            {
                await Secondaries.ConfirmPrimaryAsync(mirror);
            }

            throw;
        }

        ThrowIfFenced(batch.TxnId, written.LastLsn);
        return Written(written) with { StartLsn = StartLsn, AppendTimeMs = batch.UsesAppendTime ? AppendTimeOf(written) : null };
    }

    /// <summary>Ends a Kafka transaction here. A repeat writes nothing.</summary>
    /// <remarks>Replication by <c>pchannels</c> may keep clients out, but not this: the transaction would never complete.</remarks>
    public Task WriteMarkerAsync(TransactionMarker marker) => _around.Mirror.Mirror is null
        ? ChangeAsync(Writer.Broadcast, now => _machine.PrepareMarker(marker, now))
        : WriteAsync(now => _machine.PrepareMarker(marker, now), ignoresLag: true);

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
            && !await Acks.FlushedBelowAsync(result.Ack.Lsn, _around.AckFlushTimeout, CancellationToken.None))
        {
            // The change is in force; its caller counts broadcasts next, and would miss pending acks. A retry gets the same response.
            var why = $"{Acks.Pending} broadcast acks of channel {Name} have not reached the control plane yet";
            throw new ApiException(ApiErrorCode.Unavailable, why) { RetryAfterSeconds = 1 };
        }

        return new ControlResponse(result.Ack, Term, repeat, result.RolledBackTxnIds, result.LastReplicated)
        {
            Missing = result.LastReplicated is { } last
                ? _machine.Taken.FirstOrDefault(t => t.IsOf(last.ClusterId, last.Channel))?.Missing
                : null,
        };
    }

    /// <summary>Appends metadata commands, all or none, and completes when they are published. A retry gets the first response.</summary>
    /// <exception cref="ApiException">One is refused; or what any append may be refused for.</exception>
    public Task<AppendResponse> CommandAsync(IReadOnlyList<MetadataCommand> commands, ProducerStamp? producer) =>
        CommandAsync(commands, producer, head => _around.Mirror.CheckCommands(commands, head));

    /// <summary>The same, with the metadata that the commands were applied to. That is null for a retry, which applies nothing.</summary>
    public async Task<(AppendResponse Written, MetadataState? Before)> CommandWithStateAsync(
        IReadOnlyList<MetadataCommand> commands, ProducerStamp? producer)
    {
        var before = MetadataState.Empty;
        var written = await CommandAsync(commands, producer, head => _around.Mirror.CheckCommands(commands, before = head));
        return (written, written.FirstLsn > before.LastLsn ? before : null);
    }

    /// <summary>
    /// Appends commands that may be repeated, in several appends if one block does not hold them. All are checked first, and nothing comes
    /// between them. Only the last append has the producer's sequence, so after a crash between two the retry writes all again.
    /// </summary>
    /// <exception cref="ApiException">As above.</exception>
    public async Task<AppendResponse> RepeatableCommandsAsync(
        IReadOnlyList<MetadataCommand> commands, ProducerStamp? producer, Func<MetadataState, ApiError?>? check = null)
    {
        var parts = MetadataBatches.Split(Encode(commands, producer).Messages, LedMetadata.SizeOf, MetadataBatches.WriteBytes.Max).ToList();
        var last = new AppendRequest(parts[^1], producer);
        Prepared<WriteAnswer> prepared = null!;
        await SettledAsync(await WriteLockedAsync(async () =>
        {
            var refusal = _around.Mirror.CheckCommands(commands, Metadata!.Head) ?? check?.Invoke(Metadata.Head);
            prepared = PrepareCommands(commands, last, refusal, _around.Now);
            if (prepared.Records.Count > 0 && parts.Count > 1)
            {
                foreach (var part in parts.SkipLast(1))
                {
                    _ = await PutAsync(_machine.PrepareAppend(new AppendRequest(part), _around.Now));
                }

                prepared = _machine.PrepareAppend(last, _around.Now);
            }

            return await PutAsync(prepared);
        }));
        return Written(prepared.Answer!);
    }

    /// <summary>
    /// Commands that copy the primary's metadata, which clients could not write here. Many are split into appends, of which none waits for
    /// the write of the one before it. A failure leaves the first appends.
    /// </summary>
    /// <param name="commands">The commands.</param>
    /// <param name="version">The configuration version under which they were made.</param>
    /// <param name="written">Gets each append that is durable, with the metadata that it was applied to.</param>
    /// <exception cref="ApiException">As above; or the configuration is no longer of <paramref name="version"/>.</exception>
    public async Task MirrorCommandsAsync(
        IEnumerable<MetadataCommand> commands, long version, Action<MetadataState, IReadOnlyList<MetadataCommand>>? written = null)
    {
        var queued = new List<(MetadataState Before, IReadOnlyList<MetadataCommand> Batch, Task Durable)>();
        try
        {
            foreach (var batch in MetadataBatches.Of(commands))
            {
                var (encoded, before) = (Encode(batch, producer: null), MetadataState.Empty);
                var durable = await WriteLockedAsync(() =>
                {
                    before = Metadata!.Head;
                    var refusal = _around.Heard.Now?.Version == version ? null : Core.Mirror.MirrorAccess.Changing;
                    return PutAsync(PrepareCommands(batch, encoded, refusal, _around.Now));
                }).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
                queued.Add((before, batch, durable));
            }
        }
        finally
        {
            foreach (var (before, batch, durable) in queued)
            {
                await SettledAsync(durable);
                written?.Invoke(before, batch);
            }
        }
    }

    /// <summary>
    /// Appends the commands that <paramref name="decide"/> makes of the metadata, with nothing in between. Returns the last LSN when that
    /// state is published, even if there were no commands.
    /// </summary>
    /// <exception cref="ApiException">As <see cref="CommandAsync(IReadOnlyList{MetadataCommand}, ProducerStamp?)"/>.</exception>
    public async Task<long> DecideAsync(Func<MetadataState, IReadOnlyList<MetadataCommand>> decide)
    {
        var (lsn, durable) = await QueueAsync(decide);
        await SettledAsync(durable);
        return lsn;
    }

    /// <summary>EndTxn does not wait for its completion. A read of transactions does, so that it never contradicts that response.</summary>
    public Task AwaitCompletionsAsync() => Metadata!.HasQueuedCompletion ? DecideAsync(_ => []) : Task.CompletedTask;

    /// <summary>As <see cref="DecideAsync"/>, but returns when the commands are queued. If their write fails, the channel ends.</summary>
    public async Task<(long Lsn, Task Durable)> QueueAsync(Func<MetadataState, IReadOnlyList<MetadataCommand>> decide)
    {
        var lsn = 0L;
        var durable = await WriteLockedAsync(async () =>
        {
            if (decide(Metadata!.Head) is { Count: > 0 } commands)
            {
                _ = await PutAsync(PrepareCommands(
                    commands, Encode(commands, producer: null), _around.Mirror.CheckCommands(commands, Metadata.Head), _around.Now));
            }

            lsn = _machine.LastLsn;
            return Tail;
        });
        return (lsn, durable);
    }

    /// <summary>Queues the record of a new producer id. The id may be given out when that record, or a later one, is durable.</summary>
    public async Task<(long ProducerId, Task Durable)> QueueProducerIdAsync()
    {
        var producerId = 0L;
        var durable = await WriteLockedAsync(() =>
        {
            var hasPeers = _around.Heard.Now is { Replicates: true };
            (producerId, var record) = Metadata!.ProducerIds.Prepare(_machine, Metadata.Head, hasPeers, _around.Now);
            return PutAsync(record);
        });
        return (producerId, durable);
    }

    /// <summary>Records of the source cluster.</summary>
    public async Task<ReplicateResponse> ReplicateAsync(ReplicateRequest request)
    {
        var records = request.Records?.Count ?? 0;
        var (appended, ignored, next) = (0, 0, 0);
        IReadOnlyList<TakenHistory>? taken = null;
        ReplicateAnswer answer = null!;
        await SettledAsync(await WriteLockedAsync(async () =>
        {
            if (Acks.Pending >= BroadcastAcks.MaxPending && (request.Records?.Any(r => r?.BroadcastId is > 0) ?? false))
            {
                var why = $"{Acks.Pending} broadcast acks of channel {Name} wait for the control plane";
                throw new ApiException(ApiErrorCode.Overloaded, why) { RetryAfterSeconds = 1 };
            }

            Task durable;
            do
            {
                var step = _machine.PrepareReplicate(request, next, _around.Now);
                durable = await PutAsync(step);
                answer = step.Answer!;
                Debug.Assert(answer.Next > next || records == 0, "a step takes a record at least");
                (appended, ignored, next) = (appended + answer.Appended, ignored + answer.Ignored, answer.Next);
            }
            while (next < records);
            taken = records == 0 ? _machine.Taken : null;
            return durable;
        }));
        return new ReplicateResponse(appended, ignored, answer.Checkpoint, LastDurableLsn)
        {
            Knowledge = taken is null
                ? null
                : new TargetKnowledge(taken, _machine.RemembersAll, await Reads.HoldsAsync(request.Followed), _machine.ReplicatedTxnId),
        };
    }

    /// <summary>Writes the gap of the cluster's epoch, where the log lacks it.</summary>
    /// <exception cref="ApiException">The partition takes no writes now.</exception>
    public async Task BeginEpochAsync() => await SettledAsync(await WriteLockedAsync(async () =>
    {
        await AdmitAsync();
        return Tail;
    }));

    /// <summary>Appends a batch of the primary. Returns when it is queued, with the task that completes when it is durable.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="version">The configuration version under which it was fetched.</param>
    /// <exception cref="ApiException">It does not continue the log, or the configuration has changed since.</exception>
    public Task<Task> AppendMirroredAsync(WalBatch batch, long version) => WriteLockedAsync(async () =>
    {
        Mirror.ThrowUnlessSecondary(version);
        Secondaries.Forget();
        return SettledAsync(await PutAsync(_machine.PrepareMirrored(batch)));
    });

    /// <summary>Ends transactions that have expired or lost their coordinator. <c>Next</c> is when to check again, if ever.</summary>
    public async Task<(Task Durable, TimeSpan? Next)> TickIfDueAsync(CancellationToken ct)
    {
        await _exclusive.WaitAsync(ct);
        try
        {
            if (Ended)
            {
                return (Task.CompletedTask, null);
            }

            // A secondary gets the ends of its transactions from the primary. Promoted, it rolls them back with its gap.
            if (Mirror.CheckRole() is not null)
            {
                return (Task.CompletedTask, _machine.OpenTransactionCount > 0 ? ExpiryWatch.Backoff : null);
            }

            if (_machine.OpenTransactionCount > 0)
            {
                await AdmitAsync();
                await JumpIfDueAsync(_machine.LastLsn + _machine.OpenTransactionCount);
            }

            var now = _around.Now;
            var durable = _machine.PrepareTimeTick(now) is { } tick ? await PutAsync(tick) : Task.CompletedTask;
            foreach (var open in _machine.OpenKafkaTransactions)
            {
                if (_around.Mirror.OutcomeOfOrphan(Name, open.TxnId) is { } commit)
                {
                    durable = await PutAsync(_machine.PrepareMarker(new(open.TxnId, open.ProducerId, commit), now));
                }
            }

            return (durable, _machine.TimeToExpiry(now) ?? (_machine.OpenKafkaTransactions.Count > 0 ? ExpiryWatch.Backoff : null));
        }
        finally
        {
            _exclusive.Release();
        }
    }

    private async Task<AppendResponse> CommandAsync(
        IReadOnlyList<MetadataCommand> commands, ProducerStamp? producer, Func<MetadataState, ApiError?> checkRole)
    {
        var metadata = Metadata ?? throw new InvalidOperationException($"Channel {Name} is not the metadata channel.");

        // Encoded outside the lock, so that other requests do not wait for it.
        var encoded = Encode(commands, producer);
        return Written(await ChangeAsync(Writer.Cluster, now => PrepareCommands(commands, encoded, checkRole(metadata.Head), now)));
    }

    private static AppendRequest Encode(IReadOnlyList<MetadataCommand> commands, ProducerStamp? producer) =>
        new([.. commands.Select(c => new MessageBody(MetadataCodec.Encode(c)))], producer);

    private Prepared<WriteAnswer> PrepareCommands(
        IReadOnlyList<MetadataCommand> commands, AppendRequest encoded, ApiError? refusal, Moment now) => refusal is null
        ? Metadata!.Prepare(_machine, commands, encoded, now)
        : throw refusal.ToExceptionWithRetryAfter();

    private AppendResponse Written(WriteAnswer answer) => new(answer.FirstLsn, answer.LastLsn, answer.TimeTick, Term);

    // From the time tick, so that it never goes back within a partition and a repeat gets the time that was written.
    private static long AppendTimeOf(WriteAnswer written) =>
        (written.TimeTick - (written.LastLsn - written.FirstLsn)) / TimeTicks.PerMillisecond;

    private Prepared<WriteAnswer> PrepareKafka(AppendRequest request, KafkaBatch batch, Moment now)
    {
        // Under the lock, so that the metadata is no older than the gap of a promotion.
        var metadata = _around.Mirror.Metadata;
        now = _machine.ForgetProducersBeforeRestore(metadata, now);
        if (batch.Stamp is { FirstSequence: > 0 } stamp && _machine.IsNewProducer(metadata, stamp))
        {
            batch = batch with { IsOfNewProducer = true };
            request = request with { Kafka = batch };
        }

        var prepared = _machine.PrepareAppend(batch.TxnId == 0 ? request : request with { Kafka = Transactions.Check(batch) }, now);
        ThrowIfFenced(batch.TxnId, prepared.DurableLsn);
        if (batch.UsesAppendTime && prepared.Records is [var record])
        {
            // In the request's own buffer, which the log has not copied yet.
            RecordBatch.SetMaxTimestamp(MemoryMarshal.AsMemory(record.Payload).Span, AppendTimeOf(prepared.Answer!), isAppendTime: true);
        }

        if (_writer is JournalledWriter journalled && FillsWindow(batch))
        {
            journalled.Hurry();
        }

        return prepared;
    }

    // An idempotent client has five batches in flight, and Java's have 16 KB at most: at a pace of 100 ms that is under 800 KB/s. Small
    // batches are no reason to hurry, since the client's next ones grow while it waits.
    private bool FillsWindow(KafkaBatch batch)
    {
        const int Window = 5, WorthBytes = 40 * 1024;
        return batch.Stamp is { ProducerId: < KafkaStamp.FirstGatewayId } producer && QueuedBytes + batch.Bytes.Length >= WorthBytes
            && _machine.BatchesAfter(producer, LastDurableLsn) >= Window - 1;
    }
}
