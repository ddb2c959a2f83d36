using Baton.Core.Log.Journals;
using Baton.Core.Monitoring.Status;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Journals;
using Microsoft.Extensions.Logging;

namespace Baton.Storage.Wal.Upkeep;

/// <summary>
/// The one loop that carries out what the <see cref="JournalPlanner"/> decides. All its fields belong to that loop. An idle journal whose
/// channels are flushed costs no call.
/// </summary>
/// <remarks>
/// A plan reads every writer. One is made each second, and when work may have become required. The end of a flush only starts the next of
/// the same plan, so flushing all channels takes work that is linear in their number.
/// </remarks>
internal sealed class JournalUpkeep
{
    private const string Fix =
        "Check that the node may write and delete in the container wal and the table WalJournals. The journal grows meanwhile.";

    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);

    private readonly Journal _journal;
    private readonly DirectoryClient _directory;
    private readonly bool _isLowLatency;
    private readonly ClientWaits _waits;
    private readonly Func<bool> _isOpening;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly WorkSlot _spill;
    private readonly WorkSlot _load;
    private readonly WorkSlot _maintenance;
    private readonly Dictionary<JournalledWriter, WorkSlot> _flushes = [];
    private readonly Wakeup _flushEnded = new();
    private Queue<(JournalledWriter Writer, PlannedFlush Flush)> _queued = [];
    private int _flushesAtOnce;
    private CallMeter _meter;

    /// <summary>Starts the loop. <paramref name="isOpening"/> tells whether the node is opening channels.</summary>
    public JournalUpkeep(Journal journal, JournalDependencies shared, Func<bool> isOpening)
    {
        _journal = journal;
        _directory = shared.Directory;
        _isLowLatency = shared.Wal.Options.LowLatency;
        _waits = shared.Waits;
        _isOpening = isOpening;
        _time = shared.Wal.Time;
        _logger = shared.Wal.Logger;
        _spill = new WorkSlot(_time);
        _load = new WorkSlot(_time);
        _maintenance = new WorkSlot(_time);
        Rescue = new JournalRescue(journal, shared.Wal, shared.Directory, shared.Journals);
        Health = new JobHealth("journal-trim", Fix, _time) { HungAfter = TimeSpan.FromMinutes(10) };
        using (ExecutionContext.SuppressFlow())
        {
            Stopped = Task.Run(RunAsync);
        }
    }

    /// <summary>Completes when the journal has ended and nothing is in flight. Never fails.</summary>
    public Task Stopped { get; }

    public JournalRescue Rescue { get; }

    /// <summary>Of the checkpoints and trims.</summary>
    public JobHealth Health { get; }

    /// <summary>How many plans were made.</summary>
    public long Plans { get; private set; }

    private long CheckpointSegment => _directory.Known.Find(_journal.Id)?.Checkpoint?.Segment ?? 0;

    private async Task RunAsync()
    {
        var tick = Task.Delay(Tick, _time, _journal.Stop);
        while (true)
        {
            await Task.WhenAny(tick, _journal.NeedsPlan.Woken, _flushEnded.Woken).ConfigureAwait(false);
            if (_journal.Stop.IsCancellationRequested)
            {
                break;
            }

            _flushEnded.Reset();
            var isTick = tick.IsCompleted;
            if (isTick)
            {
                tick = Task.Delay(Tick, _time, _journal.Stop);
                _meter = _meter.After(Tick);
                if (_isOpening())
                {
                    _waits.Note();
                }
            }

            if (_journal.NeedsPlan.Reset() || isTick)
            {
                Plan();
            }

            StartQueuedFlushes();
        }

        await Task.WhenAll(_flushes.Values.Concat([_spill, _load, _maintenance]).Select(slot => slot.Ended)).ConfigureAwait(false);
    }

    private void Plan()
    {
        _journal.DropHandedOver();
        JournalledWriter[] writers = [.. _journal.Writers];
        Plans++;
        Start(JournalPlanner.Plan(View(writers, _time.GetTimestamp()), _journal.Budget), writers);
    }

    private JournalView View(JournalledWriter[] writers, long now) =>
        new(Array.ConvertAll(writers, writer => writer.View(_flushes.GetValueOrDefault(writer)?.State ?? WorkState.Idle, now)))
        {
            MemoryBytes = _journal.UnflushedBytes,

            // A successor must read the journal, so the disk lengthens it only on a node that is busy or may use the table.
            DiskBytes = _isLowLatency || _journal.Spill.HasSpilled ? _journal.Spill.BudgetBytes : 0,
            HasDiskRoom = _journal.Spill.HasRoom,
            ClientsWait = _waits.AreRecent,
            Calls = _meter.Balance,
            Spill = _spill.State,
            Load = _load.State,
            SinceLoad = _load.SinceEnd,
            IsLoadAwaited = _journal.Backlog.IsAwaited,
            Maintenance = _maintenance.State,
            SinceMaintenance = _maintenance.SinceEnd,
            Debt = _journal.Growth.Debt,
            Journals = _journal.ListedJournals,
            SegmentAge = _journal.Growth.SegmentAge,
            HasMissedSegment = Rescue.IsDue,
            HasUnusedTenures = _journal.Trims.HasUnusedTenures,
            SinceTableFailed = _journal.Appender.Failed is { } failed ? _time.GetElapsedTime(failed.LeftAt, now) : null,
            HasCheckpointInFailedTable = _journal.Appender.Failed?.Number >= CheckpointSegment,
        };

    private void Start(JournalPlan plan, JournalledWriter[] writers)
    {
        _journal.Appender.SpanBytes = plan.SpanBytes;
        if (plan.Spills)
        {
            _spill.Start(SpillAsync, failure => LogFailure(failure, "spill"), _journal.NeedsPlan);
        }

        if (plan.Drops)
        {
            Drop(writers);
        }

        if (plan.States.Count > 0)
        {
            // Their writes never fail, and end with the journal.
            _meter = _meter.Charged((double)plan.States.Count / JournalBudget.StatesPerCall);
            _ = _journal.Together(() => Task.WhenAll(plan.States.Select(index => writers[index].WriteStateAsync())));
        }

        if (plan.Load != Urgency.None)
        {
            var isRequired = plan.Load == Urgency.Required;
            _meter = _meter.Charged(isRequired ? 0 : JournalBudget.LoadCalls);
            _load.Start(
                () => _journal.Backlog.StepAsync(isRequired, busyBytes: 2 * _journal.Budget.FullBlockBytes),
                failure => LogFailure(failure, "load the backlog of"),
                _journal.NeedsPlan);
        }

        if (plan.Maintenance != JournalMaintenance.None)
        {
            _maintenance.Start(() => MaintainAsync(plan.Maintenance), MaintenanceFailed, _journal.NeedsPlan);
        }

        _queued = new(plan.Flushes.Select(flush => (writers[flush.Channel], flush)));
        _flushesAtOnce = plan.FlushesAtOnce;
    }

    private void StartQueuedFlushes()
    {
        foreach (var (writer, _) in _flushes.Where(flush => flush.Value.State == WorkState.Idle))
        {
            _flushes.Remove(writer);
        }

        var running = _flushes.Values.Count(slot => slot.State == WorkState.Running);
        for (; running < _flushesAtOnce && _queued.TryDequeue(out var next); running++)
        {
            var (writer, flush) = next;
            var slot = _flushes[writer] = new WorkSlot(_time);
            _meter = _meter.Charged(flush.Calls);

            // Required work may remain when the plan is used up. Metered work waits for the next second anyway.
            var isAmongLastRequired = flush.Calls == 0 && _queued.Count < _flushesAtOnce;
            slot.Start(
                () => FlushAsync(writer, flush.KeepBytes),
                failure => LogFailure(failure, $"flush channel {writer.Channel} from"),
                isAmongLastRequired ? _journal.NeedsPlan : _flushEnded);
        }
    }

    private Task FlushAsync(JournalledWriter writer, long keepBytes) =>
        _journal.Backlog.StateOf(writer) == BacklogState.Lost ? writer.FlushAsync(_journal.Stop) : writer.FlushLoadedAsync(keepBytes);

    private async Task SpillAsync()
    {
        await _journal.Spill.WriteAsync().ConfigureAwait(false);
        _journal.Unpark();
    }

    private void Drop(JournalledWriter[] writers)
    {
        foreach (var writer in writers)
        {
            if (writer.Unflushed.DropBlocked())
            {
                _journal.Unpark();
                _journal.NeedsPlan.Set();
            }
        }
    }

    private async Task MaintainAsync(JournalMaintenance work)
    {
        Health.Began();
        var running = work switch
        {
            JournalMaintenance.Rescue => Rescue.RunAsync(_journal.Stop),
            JournalMaintenance.Trim => _journal.TrimAsync(checkpoint: null),
            JournalMaintenance.Tail => Task.WhenAll(_journal.Writers.Where(w => w.Profile.HasTail).Select(w => w.WriteStateAsync())),
            _ => _journal.CheckpointAsync(rolls: work == JournalMaintenance.CheckpointInNewSegment),
        };
        await running.ConfigureAwait(false);
        Health.Succeeded();
    }

    private void MaintenanceFailed(Exception failure)
    {
        LogFailure(failure, "checkpoint or trim", isRepeated: Health.IsFailing);
        Health.Failed(failure);
    }

    private void LogFailure(Exception failure, string work, bool isRepeated = false)
    {
        var isExpected = isRepeated || failure is WalFencedException || _journal.Stop.IsCancellationRequested;
        var level = isExpected ? LogLevel.Debug : LogLevel.Warning;
        _logger.Log(level, failure, "Failed to {Work} journal {Journal}; its records stay in the journal", work, _journal.Id);
    }
}
