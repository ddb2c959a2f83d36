using Baton.Core.Log.Channels;
using Baton.Core.Log.Retention;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Jobs;
using Baton.Node.Runtime;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Journals;

namespace Baton.Node.Log;

/// <summary>
/// The log of one channel for one term of this node's leadership: a lock, appends and their durability. It knows no feature. A partition, a
/// pchannel and the metadata log decide what to append, and follow the records as <see cref="IChannelObserver"/>s.
/// </summary>
/// <remarks>
/// One writer at a time decides, queues its records and applies them to the <see cref="Machine"/>. It waits for storage outside the lock,
/// so many appends share one write. The machine is therefore ahead of what is durable.
/// <code>
/// invariant                                                  checked
/// no record of the log has a later term than this one        when it opens
/// only the holder of the lock appends                        at each append
/// storage and the machine give a record the same LSN         at each append
/// durable batches have this term, and leave no LSN out       before replicas get them
/// </code>
/// A broken invariant ends the leadership as <see cref="LeadershipEnd.Faulted"/>. The next term starts from what storage has.
/// </remarks>
internal sealed partial class ChannelLog : IWalBatchObserver, IAsyncDisposable
{
    private readonly LogDependencies _dependencies;
    private readonly SharedRead<bool> _termChecks;
    private readonly Func<Task<bool>> _checkTermAsync;
    private readonly SemaphoreSlim _lock = new(1, 1);
    private readonly TaskCompletionSource<LeadershipEnd> _end = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private IChannelObserver[] _observers = [];
    private IWalBatchObserver? _replicas;
    private volatile InvalidDataException? _violation;
    private long _confirmedLsn;
    private long _lastBatchLsn;
    private int _openTransactions;

    /// <param name="machine">The state that the stored records lead to.</param>
    /// <param name="lastTerm">The term of the last stored record; 0 if that is unknown.</param>
    /// <param name="index">The time index of the stored records.</param>
    /// <param name="storage">The stored log, fenced at this leader's term.</param>
    /// <param name="dependencies">What all logs share.</param>
    /// <exception cref="InvalidDataException">The log has a record of a later term.</exception>
    public ChannelLog(ChannelMachine machine, long lastTerm, TimeIndex index, JournalledWriter storage, LogDependencies dependencies)
    {
        if (lastTerm > storage.Term)
        {
            throw new InvalidDataException($"Channel {machine.Channel} has a record of term {lastTerm}, above term {storage.Term}.");
        }

        Name = machine.Channel;
        Term = storage.Term;
        Machine = machine;
        Storage = storage;
        var store = dependencies.Store;
        Index = new ChannelTimeIndex(index, storage, store.Pages, (from, through, ct) => store.ReadCompactedAsync(Name, from, through, ct));
        Removals = new ChannelRemovals(storage, Index, store, dependencies.Time);
        _dependencies = dependencies;
        OpenedAt = dependencies.Time.GetTimestamp();
        var check = new TermCheck(dependencies.Time);
        _termChecks = new(dependencies.Time) { MaxGathering = TimeSpan.FromMilliseconds(100) };
        _checkTermAsync = () => check.RunAsync(HasStoredTermAsync, HasOpenSegmentAsync);
        _publishedLsn = _lastBatchLsn = storage.LastDurableLsn;
        _confirmedLsn = machine.LastConfirmedLsn;
        _openTransactions = machine.OpenTransactionCount;
    }

    public string Name { get; }

    /// <summary>The term at which this node leads the channel.</summary>
    public long Term { get; }

    /// <summary>When this term began here, as a timestamp of the node's clock.</summary>
    public long OpenedAt { get; }

    /// <summary>The state with every record that was queued. It changes under the lock only.</summary>
    public ChannelMachine Machine { get; }

    /// <summary>The manifest and the segments, for snapshots and cleanup. Only this class appends to it.</summary>
    public JournalledWriter Storage { get; }

    /// <summary>The records by time.</summary>
    public ChannelTimeIndex Index { get; }

    /// <summary>Moves the start, and keeps removed records restorable.</summary>
    public ChannelRemovals Removals { get; }

    /// <summary>Is pulsed at each change of what can be read, and at the end of the leadership.</summary>
    public Signal Progress { get; } = new();

    /// <summary>The leadership has ended.</summary>
    public bool Ended => _end.Task.IsCompleted;

    public long LastDurableLsn => Storage.LastDurableLsn;

    /// <summary>The last LSN before the first open transaction of the durable log.</summary>
    public long ConfirmedLsn => Volatile.Read(ref _confirmedLsn);

    /// <summary>The first LSN that storage still has.</summary>
    public long FirstLsn => Storage.Manifest.FirstStoredLsn;

    /// <summary>The first LSN for readers.</summary>
    public long StartLsn => Storage.FirstWantedLsn;

    /// <summary>Transactions that the log leaves open. One that has expired counts until the next record.</summary>
    public int OpenTransactions => Volatile.Read(ref _openTransactions);

    /// <summary>Call it once, before the first append.</summary>
    /// <param name="observers">They are called in this order.</param>
    /// <param name="replicas">Gets each durable batch.</param>
    public void Start(IEnumerable<IChannelObserver> observers, IWalBatchObserver replicas)
    {
        _observers = [Index, .. observers];
        _replicas = replicas;
        Index.Begin(Machine.LastLsn, Machine.LastTimeTick);
        Storage.Observe(this);
        _ = WatchStorageAsync();
    }

    /// <summary>
    /// Asks storage whether this node still leads. A replaced leader finds out by its next write, so only a response without a write, which
    /// must not rest on old state, needs this.
    /// </summary>
    /// <exception cref="ApiException">NotLeader.</exception>
    public async Task ConfirmTermAsync(CancellationToken ct)
    {
        if (!await _termChecks.NextAsync(_checkTermAsync, ct))
        {
            throw NotLeader();
        }
    }

    /// <summary>The lowest LSN that a reader or an observer needs; null if nothing may be deleted. Call it under the lock.</summary>
    public long? NeededFromLsn() => ErasureRule.NeededFromLsn(Holds());

    /// <summary>What readers and observers need, and why. Call it under the lock.</summary>
    public IReadOnlyList<ErasureHold> Holds() =>
    [
        // Committed readers read an open transaction from its first record.
        new(KeepReason.Transaction, Math.Min(Machine.LastConfirmedLsn, Math.Min(ConfirmedLsn, LastDurableLsn)) + 1),
        .. _observers.SelectMany(observer => observer.Holds()),
    ];

    public ApiException NotLeader() => _dependencies.NotLeader(Name);

    /// <exception cref="ApiException">NotLeader.</exception>
    public void ThrowIfEnded()
    {
        if (Ended)
        {
            throw NotLeader();
        }
    }

    /// <summary>Completes when the leadership ends.</summary>
    public Task<LeadershipEnd> WaitEndAsync() => _end.Task;

    /// <summary>Why the leadership was fenced or has faulted.</summary>
    public async Task<Exception> EndCauseAsync()
    {
        if (Storage.Ended.IsCompleted && (await Storage.Ended).Cause is { } cause)
        {
            return cause;
        }

        return _violation ?? new InvalidDataException($"The log of channel {Name} has ended without a cause.");
    }

    /// <summary>Ends the leadership: no further append is accepted.</summary>
    public void Close() => End(LeadershipEnd.Closed);

    /// <summary>Closes the log, and waits for the appends in flight.</summary>
    public async ValueTask DisposeAsync()
    {
        Close();
        await _lock.WaitAsync();
        try
        {
            await Storage.DisposeAsync();
        }
        finally
        {
            _lock.Release();
        }
    }

    void IWalBatchObserver.Durable(WalRawBatch batch)
    {
        if (batch.Term != Term || batch.FirstLsn != _lastBatchLsn + 1)
        {
            Violated($"a durable batch of term {batch.Term} begins at LSN {batch.FirstLsn}, after LSN {_lastBatchLsn}");
            return;
        }

        _lastBatchLsn = batch.LastLsn;
        _replicas!.Durable(batch);
    }

    void IWalBatchObserver.BlockDurable() => _replicas!.BlockDurable();

    private async Task<bool> HasStoredTermAsync() => await _dependencies.Store.ReadTermAsync(Name, CancellationToken.None) == Term;

    private async Task<bool> HasOpenSegmentAsync() =>
        Storage.AppendBlob is { } blob && await _dependencies.Store.IsOpenAsync(blob, CancellationToken.None);

    private InvalidDataException Violated(string what, Exception? cause = null)
    {
        var violation = new InvalidDataException($"Channel {Name} at term {Term}: {what}", cause);
        _violation ??= violation;
        End(LeadershipEnd.Faulted);
        return violation;
    }

    private async Task WatchStorageAsync()
    {
        var end = await Storage.Ended;
        End(end.Reason switch
        {
            WalEndReason.Closed => LeadershipEnd.Closed,
            WalEndReason.Fenced => LeadershipEnd.Fenced,
            _ => LeadershipEnd.Faulted,
        });
    }

    private void End(LeadershipEnd end)
    {
        if (!_end.TrySetResult(end))
        {
            return;
        }

        foreach (var observer in _observers)
        {
            observer.OnEnded(end);
        }

        Progress.Pulse();
    }
}
