using Baton.Core.Api;
using Baton.Core.Channels;
using Baton.Core.Metadata;
using Baton.Core.Replication;
using Baton.Node.Broadcasts;
using Baton.Node.Cdc;
using Baton.Node.Kafka;
using Baton.Node.Messages;
using Baton.Node.Metadata;
using Baton.Node.Mirror;
using Baton.Node.Replicas;
using Baton.Node.Replicas.Feed;
using Baton.Node.Retention;
using Baton.Node.Salvage;
using Baton.Node.Transactions;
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
/// everybody out until it is durable. Everything else follows the records as an <see cref="IChannelObserver"/>.
/// </summary>
internal sealed partial class LedChannel : IAsyncDisposable
{
    /// <summary>The role that assignments, heartbeats and statuses call leading.</summary>
    public const string LeaderRole = "leader";

    private readonly ChannelMachine _machine;
    private readonly IWalWriter _writer;
    private readonly TransactionSizes _sizes;
    private readonly ChannelSurroundings _around;
    private readonly ExpiryWatch _expiry;
    private readonly IChannelObserver[] _applyObservers;
    private readonly IChannelObserver[] _durableObservers;
    private readonly SemaphoreSlim _exclusive = new(1, 1);
    private readonly DurableProgress _progress = new();
    private readonly TaskCompletionSource<LeadershipEnd> _end = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>LSN up to which readers see the log. It trails <see cref="LastDurableLsn"/> by a moment.</summary>
    private long _publishedLsn;
    private int _openTransactions;

    public LedChannel(
        ChannelRecovery recovery, IWalWriter writer, WalStore store, BroadcastAcks acks, ChannelSurroundings around, LedMetadata? metadata)
    {
        var (machine, sizes) = (recovery.Machine, recovery.Sizes);
        (_machine, _writer, _sizes, _around, Acks, Metadata) = (machine, writer, sizes, around, acks, metadata);
        (Name, Term) = (machine.Channel, writer.Term);
        (_publishedLsn, _openTransactions) = (writer.LastDurableLsn, machine.OpenTransactionCount);
        Reads = new ChannelReads(this, writer, store, _progress, around);
        Replicas = new LeaderFeed(this, around);
        History = new LeaderHistory(this, writer, store, around);
        Snapshots = new ChannelSnapshots(this, machine, sizes, writer, store, around);
        _expiry = new ExpiryWatch(this, around.Time);
        Mirror = new ChannelMirror(this, machine, writer, store, around);
        Cut = new PartitionCut(this, recovery.Pending, around.Mirror);
        Transactions = new PartitionTransactionLog(this, machine, recovery.Aborts, around);
        Secondaries = new SecondaryProgress(this, around.Mirror, around.Peers, around.Time);
        Visible = new VisibleLog(this, machine, _progress, around.Mirror);
        Copy = new CopyProgress(around.Time);
        Kafka = new KafkaLog(this, writer, Reads.RecordsAsync, around);
        Index = new ChannelTimeIndex(recovery.Index, writer, (from, through, ct) => store.ReadCompactedAsync(Name, from, through, ct));
        Cleanup = new PartitionCleanup(this, machine, writer, store, around);
        Salvage = new PartitionSalvage(this, machine, around);
        Cdc = new ChannelCdc(
            new CdcSource(
                machine.ClusterId,
                Name,
                Term,
                Transactions.CommittedRecordsAsync,
                _progress,
                () => LastDurableLsn,
                () => writer.History.FirstLsn,
                () => machine.Configuration,
                () => machine.Taken)
            {
                Acked = (target, lsn) => Secondaries.Acked(target, lsn, version: 0),
            },
            machine.LastLsn);

        var telemetry = new ChannelTelemetry(Name, Term, around);
        IChannelObserver[] ofMetadata = metadata is null ? [] : [metadata];
        _applyObservers =
            [sizes, .. ofMetadata, Cdc, _expiry, Transactions, Kafka, Cut, Visible, Index, acks, telemetry, Snapshots, Cleanup];
        _durableObservers = [.. ofMetadata, telemetry, Reads, Kafka, Visible, Mirror];
    }

    /// <summary>The channel.</summary>
    public string Name { get; }

    /// <summary>The term at which this node leads it.</summary>
    public long Term { get; }

    /// <summary>What sends its records to other clusters.</summary>
    public ChannelCdc Cdc { get; }

    /// <summary>What Kafka's clients read of it.</summary>
    public KafkaLog Kafka { get; }

    /// <summary>Its durable records.</summary>
    public ChannelReads Reads { get; }

    /// <summary>The replicas that follow it.</summary>
    public LeaderFeed Replicas { get; }

    /// <summary>What replicas and recovery sessions read of its log.</summary>
    public LeaderHistory History { get; }

    /// <summary>Its snapshots.</summary>
    public ChannelSnapshots Snapshots { get; }

    /// <summary>Its part in mirroring.</summary>
    public ChannelMirror Mirror { get; }

    /// <summary>What a promotion would void of it.</summary>
    public PartitionCut Cut { get; }

    /// <summary>Its part in Kafka transactions.</summary>
    public PartitionTransactionLog Transactions { get; }

    /// <summary>How far the secondaries have it.</summary>
    public SecondaryProgress Secondaries { get; }

    /// <summary>What clients may read of it.</summary>
    public VisibleLog Visible { get; }

    /// <summary>How far it has its primary.</summary>
    public CopyProgress Copy { get; }

    /// <summary>Its records by time.</summary>
    public ChannelTimeIndex Index { get; }

    /// <summary>Its retention and compaction, where it is a partition.</summary>
    public PartitionCleanup Cleanup { get; }

    /// <summary>What forced promotions have taken from its readers.</summary>
    public PartitionSalvage Salvage { get; }

    /// <summary>Its broadcast acks that are in flight to the control plane.</summary>
    public BroadcastAcks Acks { get; }

    /// <summary>The metadata, if this channel is its log.</summary>
    public LedMetadata? Metadata { get; }

    /// <summary>Completes when everything applied so far is durable. Read it under the lock.</summary>
    public Task Tail { get; private set; } = Task.CompletedTask;

    /// <summary>Transactions that this leader's gap rolled back. Read it under the lock.</summary>
    public int RolledBackByGap { get; private set; }

    /// <summary>Completes at the next change of what can be read.</summary>
    public Task Moved => _progress.Moved;

    /// <summary>Is pulsed at each change of what can be read. Gateways keep the channel's ends until then.</summary>
    public DurableProgress Progress => _progress;

    /// <summary>The cluster's role in replication, as this log has it.</summary>
    public ClusterRole Role => _machine.Role;

    /// <summary>Its appends go to the node's journal.</summary>
    public bool IsJournalled => _writer is JournalledWriter;

    /// <summary>Its journal has not written a block yet.</summary>
    public bool IsInUnwrittenJournal => _writer is JournalledWriter { HasJournalWritten: false };

    /// <summary>It serves no more.</summary>
    public bool Ended => _end.Task.IsCompleted;

    /// <summary>LSN up to which the log is durable.</summary>
    public long LastDurableLsn => _writer.LastDurableLsn;

    /// <summary>The first LSN that the storage still has.</summary>
    public long FirstLsn => _writer.Manifest.FirstStoredLsn;

    /// <summary>Where it begins for readers.</summary>
    public long StartLsn => _writer.FirstWantedLsn;

    /// <summary>Its last compacted segment, which every pass of compaction replaces.</summary>
    public WalSegment? LastCompacted => _writer.Manifest.Compacted?.Segments[^1];

    /// <summary>See <see cref="WalManifest.RepairGaps"/>.</summary>
    public IReadOnlyList<LsnRange> RepairGaps => _writer.Manifest.RepairGaps ?? [];

    /// <summary>Its void tails.</summary>
    public IReadOnlyList<LsnRange> Voids => _machine.Voids;

    /// <summary>Transactions that the log leaves open; one that has expired stays among them until the next record.</summary>
    public int OpenTransactions => Volatile.Read(ref _openTransactions);

    /// <summary>Bytes that wait for the storage.</summary>
    public long QueuedBytes => _writer.QueuedBytes;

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
        return new HeartbeatChannel(Name, Term, LeaderRole, LastDurableLsn, Reads.ConfirmedLsn)
        {
            Cdc = progress.Count > 0 ? progress : null,
            Missing = missing.Length > 0 ? missing : null,
        };
    }

    /// <summary>Where it stands. Waits for the channel's turn and for nothing else: a log that is full or slow is when somebody looks.</summary>
    public Task<ChannelStatus> StatusAsync(Func<ChannelStatus>? ifEnded = null) => LockedAsync(() =>
    {
        var durableLsn = LastDurableLsn;

        // The rules are ahead of the log: what they confirm may still be on its way.
        var confirmedLsn = durableLsn == _machine.LastLsn ? _machine.LastConfirmedLsn : Reads.ConfirmedLsn;
        return new ChannelStatus(
            Name, LeaderRole, Term, durableLsn, _machine.LastTimeTick, _machine.Role, _machine.Checkpoint,
            [.. _machine.OpenTransactions.Select(t => t.TxnId)], confirmedLsn, Replicas.Status());
    }, ifEnded);

    /// <summary>The metadata with every command that was accepted so far.</summary>
    public Task<MetadataState> MetadataHeadAsync() => LockedAsync(() => Metadata!.Head);

    /// <summary>Completes when leading ends, by order or because the log says so.</summary>
    public Task<LeadershipEnd> WaitEndAsync() => _end.Task;

    /// <summary>Why leading has ended, if not by order.</summary>
    public async Task<Exception> EndCauseAsync() => (_writer.Ended.IsCompleted ? (await _writer.Ended).Cause : null)
        ?? new InvalidDataException("A record does not follow the one before it.");

    /// <summary>Stops serving, lets what is under way get its answer, and lets go of the log.</summary>
    public async ValueTask DisposeAsync()
    {
        End(LeadershipEnd.Closed);
        await Cdc.DisposeAsync();
        await Snapshots.DisposeAsync();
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

        await Acks.DisposeAsync();
    }

    /// <summary>Starts the watch over the log and over open transactions, the acks still owed, and a snapshot where the opening had to read so much that the next one should not.</summary>
    public void Start(ChannelRecovery recovery)
    {
        foreach (var ack in recovery.Owed)
        {
            Acks.Add(ack);
        }

        Kafka.Begin(recovery.Ends);
        Index.Begin(_machine.LastLsn, _machine.LastTimeTick);
        Metadata?.Begin(_machine);
        Reads.Begin(recovery);
        Replicas.OpenedAt(recovery.LastRecord);
        _writer.Observe(Replicas);
        _ = WatchLogAsync();
        Snapshots.Begin(recovery);
        if (_machine.TimeToExpiry(_around.Now) is not null || _machine.OpenKafkaTransactions.Count > 0)
        {
            _expiry.Begun();
        }
    }

    private void End(LeadershipEnd end)
    {
        if (_end.TrySetResult(end))
        {
            _around.Metrics.LeadershipEnded(end);
            Metadata?.End();
            Cdc.Stop();
            _progress.Pulse();
            _around.Mirror.News.Pulse();
            Replicas.End();
        }
    }

    public void ThrowIfEnded()
    {
        if (Ended)
        {
            throw _around.NotLeader(Name);
        }
    }
}
