using System.Runtime.InteropServices;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Producers;
using Baton.Core.Log.Retention;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Time;
using Baton.Kafka.Records;
using Baton.Node.Cluster;
using Baton.Node.Pairs.Protection;

namespace Baton.Node.Log.Partitions;

/// <summary>A channel as a Kafka partition: produce, fetch, transaction markers, retention and compaction.</summary>
internal sealed class Partition
{
    private readonly MirrorRole _role;

    /// <param name="log">Its log.</param>
    /// <param name="mirror">Its role in mirroring.</param>
    /// <param name="writes">The policy of its writes.</param>
    /// <param name="recovered">What the stored records lead to.</param>
    /// <param name="writeSnapshotAsync">Stores the channel's state, which lets cleanup delete the records before it.</param>
    /// <param name="dependencies">What the cleanup of all partitions shares.</param>
    public Partition(
        ChannelLog log,
        ChannelMirror mirror,
        WritePolicy writes,
        (ReadableEnds Ends, AbortIndex Aborts) recovered,
        Func<CancellationToken, Task> writeSnapshotAsync,
        CleanupDependencies dependencies)
    {
        (Log, Mirror, Writes, _role) = (log, mirror, writes, dependencies.Role);
        Visible = new VisibleLog(log, mirror, _role);
        Transactions = new PartitionTransactionLog(log, mirror, writes, recovered.Aborts, _role);
        Kafka = new KafkaLog(log, mirror, Visible, Transactions, recovered.Ends, _role);
        Gaps = new PartitionGaps(log, mirror, Kafka);
        Salvage = new PartitionSalvage(log, mirror, Transactions, _role, dependencies.Limits.SalvageScans);
        var hold = new SalvageHold(log, Salvage, dependencies);
        var compaction = new PartitionCompaction(log, mirror, Kafka, Transactions, dependencies);
        Cleanup = new PartitionCleanup(log, mirror, Kafka, compaction, hold, writeSnapshotAsync, dependencies);
        Erasure = new PartitionErasure(log, Cleanup, hold, dependencies);
        Import = new PartitionImport(log, writes, Kafka, dependencies.Time);
        OpenTransactions = new OpenTransactionTracker(log, dependencies.Time);
        RecentWrites = new PartitionWrites(log, dependencies.Time);
        PartialHistory = new PartialHistory(log, mirror, Kafka);
    }

    /// <summary>The name of its channel.</summary>
    public string Name => Log.Name;

    public ChannelLog Log { get; }

    /// <summary>Its role in mirroring.</summary>
    public ChannelMirror Mirror { get; }

    /// <summary>The older records that a secondary does without.</summary>
    public PartialHistory PartialHistory { get; }

    /// <summary>Every append passes this, also the batches that a secondary has fetched.</summary>
    public WritePolicy Writes { get; }

    /// <summary>How far clients may read it.</summary>
    public VisibleLog Visible { get; }

    /// <summary>Fetches and offset lookups.</summary>
    public KafkaLog Kafka { get; }

    /// <summary>The offsets that it has skipped.</summary>
    public PartitionGaps Gaps { get; }

    /// <summary>Its part in Kafka transactions.</summary>
    public PartitionTransactionLog Transactions { get; }

    /// <summary>What forced promotions have taken from its readers.</summary>
    public PartitionSalvage Salvage { get; }

    /// <summary>Its retention and compaction.</summary>
    public PartitionCleanup Cleanup { get; }

    /// <summary>Erasure at an operator's request.</summary>
    public PartitionErasure Erasure { get; }

    /// <summary>The writes of <c>baton import</c>.</summary>
    public PartitionImport Import { get; }

    /// <summary>How much was appended in the last minutes.</summary>
    public PartitionWrites RecentWrites { get; }

    /// <summary>Which of its transactions keep consumers waiting.</summary>
    public OpenTransactionTracker OpenTransactions { get; }

    /// <summary>This leader's last DeleteRecords that was no routine purge.</summary>
    public DeletionNote? LastDeletion { get; set; }

    /// <summary>The parts that follow the log.</summary>
    public IEnumerable<IChannelObserver> Observers => [Transactions, Kafka, Visible, Salvage, Cleanup, RecentWrites, OpenTransactions];

    /// <summary>Appends a batch, and completes when the producer may be acknowledged.</summary>
    /// <param name="request">The append, with its <see cref="AppendRequest.Kafka"/> batch.</param>
    /// <param name="deciding">Is called under the log's lock: an append that starts after it is decided after this one.</param>
    /// <param name="deadline">See <see cref="WritePolicy.WriteAsync"/>.</param>
    /// <param name="sender">See <see cref="MirrorLoad"/>. Without it, a topic's batches count as one producer's.</param>
    public async Task<AppendResponse> AppendAsync(
        AppendRequest request, Action? deciding = null, CancellationToken? deadline = null, (long Producer, TimeSpan? DueAt)? sender = null)
    {
        request = request.WithDigest();
        var (batch, before) = (request.Kafka!, _role.Snapshot());
        WriteAnswer written;
        try
        {
            var (producer, dueAt) = sender ?? (-before.PlaceOf(Name).Topic?.TopicId ?? 0, null);
            var load = new MirrorLoad(producer, batch.Bytes.Length, dueAt, IsRepeat);
            written = await Writes.WriteAsync(WriteKind.Client, Decide, deadline, load);
        }
        catch (ApiException e) when (e.Error.Code == ApiErrorCode.OutOfOrderSequence && !batch.IsPipelined)
        {
            // A replaced leader or primary lacks the batches that its successor has acknowledged, and the error is fatal to some clients.
            await Writes.ConfirmCurrentAsync(before);
            throw;
        }

        await ThrowIfReusedAsync(request, written);
        Writes.ThrowIfFenced(batch.TxnId, written.LastLsn);
        return new AppendResponse(written.FirstLsn, written.LastLsn, written.TimeTick, Log.Term)
        {
            StartLsn = Log.StartLsn,
            AppendTimeMs = batch.UsesAppendTime ? KafkaAppends.AppendTimeMs(written) : null,
        };

        Prepared<WriteAnswer> Decide(Moment now)
        {
            deciding?.Invoke();
            return Prepare(request, now);
        }

        bool IsRepeat(Moment now) => Log.Machine.PrepareAppend(request, now) is { Error: null, Records.Count: 0 };
    }

    /// <summary>Compares an append with the log, if it has the sequence of a write that was stored without a digest.</summary>
    /// <exception cref="ApiException">It is no retry of that write; or the log cannot be read.</exception>
    public async ValueTask ThrowIfReusedAsync(AppendRequest request, WriteAnswer written, long txnId = 0)
    {
        if (!written.NeedsComparison)
        {
            return;
        }

        // If the records are gone, an HTTP request counts as a retry, as it did for the version that stored them.
        var (stored, kafka) = (await Kafka.RecordsOfAsync(written, CancellationToken.None), request.Kafka?.Stamp);
        var isRetry = stored is null ? kafka is null : request.Repeats(stored, txnId);
        if (!isRetry)
        {
            throw (kafka is null ? request.Producer!.Reused() : KafkaAppends.ReusedSequence(kafka)).ToException();
        }
    }

    /// <summary>Writes nothing, and completes or fails as <see cref="AppendAsync"/> would for a valid batch.</summary>
    public async Task<AppendResponse> ProbeAsync(Action deciding, CancellationToken deadline)
    {
        var end = await Writes.WriteAsync(WriteKind.Client, Decide, deadline);
        return new AppendResponse(end.FirstLsn, end.LastLsn, end.TimeTick, Log.Term);

        Prepared<WriteAnswer> Decide(Moment now)
        {
            deciding();
            return Log.Machine.PrepareProbe();
        }
    }

    /// <summary>Where it is, for a request to another cluster.</summary>
    public Task<PartitionPosition> PositionAsync(int index) => Log.LockedAsync(() => new PartitionPosition(
        index, Log.Machine.End, Log.LastDurableLsn, Log.Storage.WantedFromLsn, Cleanup.Compaction.ThroughLsn, Mirror.RemovedTombstoneLsn)
    {
        Cut = Mirror.Cut.Bounds(),
        IsPartial = Kafka.Start.IsPartial,
    });

    /// <summary>The same for what is durable, without the log's lock and the partition's number.</summary>
    public PartitionPosition DurablePosition() =>
        new(0, Mirror.DurableEnd, Log.LastDurableLsn, Log.StartLsn, Cleanup.Compaction.ThroughLsn, Mirror.RemovedTombstoneLsn);

    private Prepared<WriteAnswer> Prepare(AppendRequest request, Moment now)
    {
        // Under the lock, so that the metadata is no older than the gap of a promotion.
        var (metadata, machine, batch) = (_role.Metadata, Log.Machine, request.Kafka!);
        now = machine.ForgetProducersBeforeRestore(metadata, now);
        if (_role.Mirror?.Promotion is { IsWitnessed: true })
        {
            batch = batch with { IsEpochWitnessed = true };
            request = request with { Kafka = batch };
        }

        if (batch.Stamp is { FirstSequence: > 0 } stamp && machine.IsNewProducer(metadata, stamp, batch.IsEpochWitnessed))
        {
            batch = batch with { IsOfNewProducer = true };
            request = request with { Kafka = batch };
        }

        if (batch.TxnId != 0)
        {
            request = request with { Kafka = Transactions.Check(batch) };
        }

        var prepared = machine.PrepareAppend(request, now);
        if (prepared.Error?.Code == ApiErrorCode.OutOfOrderSequence && machine.MayFollowFormerTopic(metadata, batch.Stamp!))
        {
            prepared = machine.PrepareAppend(request with { Kafka = request.Kafka! with { MayFollowFormerTopic = true } }, now);
        }

        Writes.ThrowIfFenced(batch.TxnId, prepared.DurableLsn);
        if (batch.UsesAppendTime && prepared.Records is [var record])
        {
            // In the request's own buffer, which the log has not copied yet.
            var payload = MemoryMarshal.AsMemory(record.Payload).Span;
            RecordBatch.SetMaxTimestamp(payload, KafkaAppends.AppendTimeMs(prepared.Answer!), isAppendTime: true);
        }

        if (machine.FillsWindow(batch, Log.Storage.QueuedBytes, Log.LastDurableLsn))
        {
            Log.Storage.Hurry();
        }

        return prepared;
    }
}
