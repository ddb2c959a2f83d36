using System.Diagnostics;
using Baton.Core.Api;
using Baton.Core.Channels;
using Baton.Core.Replication;
using Baton.Core.Topics;
using Baton.Edge.Telemetry;
using Baton.Node.Broadcasts;
using Baton.Node.Cdc;
using Baton.Node.Kafka;
using Baton.Node.Messages;
using Baton.Node.Metadata;
using Baton.Node.Mirror;
using Baton.Node.Replicas.Feed;
using Baton.Node.Retention;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Journals;

namespace Baton.Node.Channels;

/// <summary>How leading a channel ended.</summary>
internal enum LeadershipEnd
{
    /// <summary>By order.</summary>
    Closed,

    /// <summary>Another node has opened the channel at a higher term.</summary>
    Fenced,

    /// <summary>The log failed: nobody knows how far it got until it is opened again.</summary>
    Faulted,
}

/// <summary>
/// A channel that this node leads: the rules (<see cref="ChannelMachine"/>) with a log under them. One request at a time is decided, handed to the
/// log and applied; its answer waits outside for the log to be durable, so that many requests share one write. A change of configuration keeps
/// everybody out until it is durable.
/// </summary>
internal sealed partial class LedChannel : IAsyncDisposable
{
    /// <summary>The role that assignments, heartbeats and statuses call leading.</summary>
    public const string LeaderRole = "leader";

    /// <summary>
    /// Segments behind the newest snapshot from which on an opening asks for a new one, however few the records: each change of leader begins a segment, each segment is a call of the next opening, and a channel that few write
    /// to would take longer to change hands each time.
    /// </summary>
    private const int MaxSegmentsRead = 4;

    /// <summary>For how long the log's last records are kept that the opening read.</summary>
    private static readonly TimeSpan RecoveredFor = TimeSpan.FromSeconds(2);

    private readonly ChannelMachine _machine;
    private readonly IWalWriter _writer;
    private readonly WalStore _store;
    private readonly BroadcastAcks _acks;
    private readonly TransactionSizes _sizes;
    private readonly ChannelSurroundings _around;
    private readonly SemaphoreSlim _exclusive = new(1, 1);
    private readonly DurableProgress _progress = new();
    private readonly LongPoll _readers;
    private readonly RecentBatches _recent;
    private readonly TaskCompletionSource<LeadershipEnd> _end = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _tail = Task.CompletedTask;
    private long _confirmedLsn;

    /// <summary>LSN up to which readers see the log. It trails <see cref="LastDurableLsn"/> by a moment.</summary>
    private long _publishedLsn;
    private int _openTransactions;

    /// <summary>The span of its opening, until something was appended; null where that is not traced.</summary>
    private Activity? _opening = FailoverTrace.Current;

    public LedChannel(
        ChannelMachine machine,
        IWalWriter writer,
        WalStore store,
        BroadcastAcks acks,
        TransactionSizes sizes,
        TimeIndex index,
        ChannelSurroundings around,
        LedMetadata? metadata = null)
    {
        (_machine, _writer, _store, _acks, _sizes, _around, _metadata) = (machine, writer, store, acks, sizes, around, metadata);
        (Name, Term, _confirmedLsn, _openTransactions) = (machine.Channel, writer.Term, machine.LastConfirmedLsn, machine.OpenTransactionCount);
        _publishedLsn = writer.LastDurableLsn;
        _readers = new LongPoll(around.Time);
        _recent = new RecentBatches(around.RecentBytes);
        _feed = new LeaderFeed(writer.Term, writer.LastDurableLsn, _recent);
        _snapshots = new SnapshotWorker(machine.Channel, around.SnapshotEveryRecords, around.SnapshotTurns, TakeSnapshotAsync, around.Time, around.Metrics, around.Log)
        {
            TakesEarly = writer is not JournalledWriter,
        };
        _expiry = new ExpiryWatch(EndExpiredAsync, around.Time);
        Secondaries = new SecondaryProgress(Name, () => LastDurableLsn, around.Mirror, around.Time);
        Copy = new CopyProgress(around.Time);
        Kafka = new KafkaLog(this, writer, RecordsAsync, around);
        Index = new ChannelTimeIndex(index, writer, (from, through, ct) => store.ReadCompactedAsync(Name, from, through, ct));
        Cleanup = new PartitionCleanup(this, writer, store, around);
        Cdc = new ChannelCdc(
            new CdcSource(
                machine.ClusterId,
                Name,
                Term,
                UncompactedRecordsAsync,
                _progress,
                () => LastDurableLsn,
                () => writer.History.FirstLsn,
                () => machine.Configuration,
                () => machine.Taken)
            {
                Acked = (target, lsn) => Secondaries.Acked(target, lsn, version: 0),
            },
            machine.LastLsn);
    }

    /// <summary>The channel.</summary>
    public string Name { get; }

    /// <summary>The term at which this node leads it.</summary>
    public long Term { get; }

    /// <summary>What sends its records to other clusters.</summary>
    public ChannelCdc Cdc { get; }

    /// <summary>What Kafka's clients read of it.</summary>
    public KafkaLog Kafka { get; }

    /// <summary>Completes at the next change of what can be read.</summary>
    public Task Moved => _progress.Moved;

    /// <summary>The cluster's role in replication, as this log has it.</summary>
    public ClusterRole Role => _machine.Role;

    /// <summary>Its appends go to the node's journal.</summary>
    public bool IsJournalled => _writer is JournalledWriter;

    /// <summary>It serves no more.</summary>
    public bool Ended => _end.Task.IsCompleted;

    /// <summary>LSN up to which the log is durable.</summary>
    public long LastDurableLsn => _writer.LastDurableLsn;

    /// <summary>LSN up to which committed readers can read.</summary>
    public long ConfirmedLsn => Volatile.Read(ref _confirmedLsn);

    /// <summary>Acks on their way to the control plane.</summary>
    public int PendingAcks => _acks.Pending;

    /// <summary>Transactions that the log leaves open; one that has expired stays among them until the next record.</summary>
    public int OpenTransactions => Volatile.Read(ref _openTransactions);

    /// <summary>Bytes that wait for the storage.</summary>
    public long QueuedBytes => _writer.QueuedBytes;

    /// <summary>Reads that wait for the channel to grow.</summary>
    public int WaitingReaders => _readers.Waiting;

    /// <summary>The status of a channel that this node does not lead.</summary>
    public static ChannelStatus NotLed(string channel) => new(channel, "none", 0, 0, 0, ClusterRole.Standalone, null, [], 0);

    /// <summary>What a heartbeat says of it. Waits for nothing, not even for a change of configuration that is being written.</summary>
    public HeartbeatChannel Heartbeat()
    {
        var progress = Cdc.Progress();
        MissingRecords[] missing =
        [
            .. _machine.Taken.Where(t => t.Missing is not null)
                .Select(t => new MissingRecords(t.ClusterId, _machine.ClusterId, t.Missing!)),
            .. progress.Where(p => p.Missing is not null).Select(p => new MissingRecords(_machine.ClusterId, p.TargetCluster, p.Missing!)),
        ];
        return new HeartbeatChannel(Name, Term, LeaderRole, LastDurableLsn, Volatile.Read(ref _confirmedLsn))
        {
            Cdc = progress.Count > 0 ? progress : null,
            Missing = missing.Length > 0 ? missing : null,
        };
    }

    /// <summary>Where it stands. Waits for the channel's turn and for nothing else: a log that is full or slow is when somebody looks.</summary>
    public async Task<ChannelStatus> StatusAsync()
    {
        await _exclusive.WaitAsync();
        try
        {
            ThrowIfEnded();
            var durableLsn = LastDurableLsn;

            // The rules are ahead of the log: what they confirm may still be on its way.
            var confirmedLsn = durableLsn == _machine.LastLsn ? _machine.LastConfirmedLsn : Volatile.Read(ref _confirmedLsn);
            return new ChannelStatus(
                Name, LeaderRole, Term, durableLsn, _machine.LastTimeTick, _machine.Role, _machine.Checkpoint, [.. _machine.OpenTransactions.Select(t => t.TxnId)], confirmedLsn, _feed.Replicas());
        }
        finally
        {
            _exclusive.Release();
        }
    }

    /// <summary>Messages outside any transaction.</summary>
    public async Task<AppendResponse> AppendAsync(AppendRequest request) =>
        request.Kafka is { } batch
            ? await AppendKafkaAsync(request, batch)
            : Written(await WriteAsync(now => _machine.PrepareAppend(request, now)));

    /// <summary>Begins a transaction.</summary>
    public Task<BeginTransactionResponse> BeginAsync(BeginTransactionRequest request) => WriteAsync(now => _machine.PrepareBegin(request, now));

    /// <summary>Messages of a transaction.</summary>
    public async Task<AppendResponse> AppendToTransactionAsync(long txnId, AppendRequest request) =>
        Written(await WriteAsync(now => _machine.PrepareTransactionAppend(txnId, request, now), _sizes.Check));

    /// <summary>Makes a transaction's messages visible.</summary>
    public async Task<AppendResponse> CommitAsync(long txnId) => Written(await WriteAsync(now => _machine.PrepareCommit(txnId, now)));

    /// <summary>Drops a transaction.</summary>
    public async Task<AppendResponse> RollbackAsync(long txnId) => Written(await WriteAsync(now => _machine.PrepareRollback(txnId, now)));

    /// <summary>Messages from an LSN on; waits for the first one up to <paramref name="wait"/>.</summary>
    public Task<ReadResponse> ReadAsync(
        long from, int max, TimeSpan wait, Isolation isolation, bool showTokens, bool salvage, CancellationToken ct) => _readers.ReadAsync(
        _progress,
        from,
        wait,
        async next =>
        {
            ThrowIfEnded();
            return await LookAsync(new LogRead(next, LastDurableLsn, max, isolation, showTokens), salvage, ct);
        },
        ct);

    /// <summary>Completes when leading ends, by order or because the log says so.</summary>
    public Task<LeadershipEnd> WaitEndAsync() => _end.Task;

    /// <summary>Stops serving, lets what is under way get its answer, and lets go of the log.</summary>
    public async ValueTask DisposeAsync()
    {
        End(LeadershipEnd.Closed);
        await Cdc.DisposeAsync();
        await _snapshots.DisposeAsync();
        await _expiry.DisposeAsync();
        await _exclusive.WaitAsync();
        try
        {
            await _writer.DisposeAsync();
        }
        finally
        {
            _exclusive.Release();
        }

        await _acks.DisposeAsync();
    }

    /// <summary>Starts the watch over the log and over open transactions, the acks still owed, and a snapshot where the opening had to read so much that the next one should not.</summary>
    public void Start(ChannelRecovery recovery)
    {
        foreach (var ack in recovery.Owed)
        {
            _acks.Add(ack);
        }

        Kafka.Begin(recovery.Ends);
        Index.Begin(_machine.LastLsn, _machine.LastTimeTick);
        _metadata?.Durable(_metadata.Head);
        _recent.Begin(recovery.Last);
        _feed.OpenedAt(recovery.LastRecord);
        _ = ForgetRecoveredAsync();
        _writer.Observe(_feed);
        _ = WatchLogAsync();
        var isLong = _writer.SegmentsBehind(recovery.SnapshotLsn) >= MaxSegmentsRead;
        _snapshots.Grown(isLong ? _around.SnapshotEveryRecords : recovery.Records, recovery.PayloadBytes);
        _ = (_writer as JournalledWriter)?.ProvideState(CaptureStateAsync);
        if (_machine.TimeToExpiry(_around.Now) is not null)
        {
            _expiry.Begun();
        }
    }

    // Where nobody reads, nobody else would let go of it.
    private async Task ForgetRecoveredAsync()
    {
        await Task.Delay(RecoveredFor, _around.Time);
        _recent.ForgetBegin();
    }

    private AppendResponse Written(WriteAnswer answer) => new(answer.FirstLsn, answer.LastLsn, answer.TimeTick, Term);

    private async Task<Look> LookAsync(LogRead read, bool salvage, CancellationToken ct)
    {
        if (!salvage && _around.Mirror.PlaceOf(Name).Kind == ChannelKind.Retired)
        {
            throw MirrorRole.Retired(Name).ToException();
        }

        if ((salvage ? FirstLsn : StartLsn) is var first && read.From < first)
        {
            throw LogReader.BelowHistory(first);
        }

        try
        {
            var (messages, next) = await LogReader.ReadAsync(salvage ? AllRecordsAsync : RecordsAsync, read, ct);
            return new Look(messages, next, read.Through);
        }
        catch (WalFaultedException e)
        {
            LogReadFailed(_around.Log, e, Name, read.From);
            throw new ApiException(ApiErrorCode.Unavailable, "the log cannot be read at the moment") { RetryAfterSeconds = 1 };
        }
    }

    /// <summary>The durable records that are not void.</summary>
    public IAsyncEnumerable<WalEntry> RecordsAsync(long fromLsn, long throughLsn, CancellationToken ct) =>
        WithoutVoids(AllRecordsAsync, fromLsn, throughLsn, ct);

    /// <summary>The durable records, void or not. What was written just now is in memory; all else is in the storage.</summary>
    public IAsyncEnumerable<WalEntry> AllRecordsAsync(long fromLsn, long throughLsn, CancellationToken ct) =>
        fromLsn > _writer.Manifest.CompactedLsn && _recent.Find(fromLsn, throughLsn, Term) is { } recent
            ? recent.ToAsyncEnumerable()
            : _around.Reads.ReadAsync(Name, Term, fromLsn, throughLsn, ct, _writer.Manifest.Compacted?.Segments[^1]);

    /// <summary>For replication by <c>pchannels</c>, which renumbers records and cannot carry holes.</summary>
    private IAsyncEnumerable<WalEntry> UncompactedRecordsAsync(long fromLsn, long throughLsn, CancellationToken ct) =>
        fromLsn > Cleanup.Compaction.ThroughLsn
            ? RecordsAsync(fromLsn, throughLsn, ct)
            : WithoutVoids((from, through, end) => _store.ReadAsync(Name, from, through, end), fromLsn, throughLsn, ct);

    private IAsyncEnumerable<WalEntry> WithoutVoids(ReadLog log, long fromLsn, long throughLsn, CancellationToken ct) =>
        _machine.Voids is [.., var last] voids && last.LastLsn >= fromLsn
            ? VoidFilter.ReadAsync(log, voids, fromLsn, throughLsn, ct)
            : log(fromLsn, throughLsn, ct);

    private void End(LeadershipEnd end)
    {
        if (_end.TrySetResult(end))
        {
            _around.Metrics.LeadershipEnded(end);
            _metadata?.End();
            Cdc.Stop();
            _progress.Pulse();
            _around.Mirror.News.Pulse();
            _feed.End();
        }
    }

    public void ThrowIfEnded()
    {
        if (Ended)
        {
            throw _around.NotLeader(Name);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Channel {Channel} could not be read from LSN {FromLsn}")]
    public static partial void LogReadFailed(ILogger log, Exception exception, string channel, long fromLsn);
}
