using System.Runtime.InteropServices;

namespace Baton.Core.Log.Journals;

/// <summary>
/// Decides all background work of a journal. None of it is needed for durability, so a crash at any point only leaves it to the next
/// leader. Metered work gets the meter in this order: first states, the load, flushes.
/// <para>
/// A first flush after a takeover is charged 14 calls, since it also fences the log and begins a segment. So a successor needs half a
/// minute to flush 100 quiet partitions, five minutes for 1,000, and 25 minutes for 5,000. Clients do not wait for that.
/// </para>
/// <para>
/// A journal segment ends at the latest when its first batch is <c>Wal:FlushAfterMs</c> old. It is deleted when all its batches are
/// flushed, and a later segment has a full checkpoint. So a deleted record can stay in the journal and in spill files for twice that
/// setting, plus any wait of the flush. In a dead node's journal, a deleted topic's records stay as long as that topic's log does.
/// </para>
/// <code>
/// a channel is flushed when                                           urgency
/// it has a full block, memory is short, or batches were dropped       required
/// a snapshot or cleanup needs the flush                               required
/// its oldest unflushed batch is Wal:FlushAfterMs old                  due
/// that batch is in a table that has failed since                      due
/// it was taken over, or closed                                        due; more urgent after many takeovers without a flush
/// the journal is SpanBytes beyond its oldest unflushed batch          overdue, and required at 1.5 times that
/// </code>
/// </summary>
public sealed class JournalPlanner
{
    private const int FlushesAtOnce = 4;
    private const int FlushesAtOnceWhenShort = 16;

    /// <summary>Each takeover without a flush adds a term to the directory. From here on a flush does not yield.</summary>
    private const int ManyTerms = 4;

    /// <summary>From here on it is required, which bounds the directory.</summary>
    private const int MaxTerms = 8;

    /// <summary>A trim writes the whole directory, so it waits this long while metered flushes would soon need another.</summary>
    private static readonly TimeSpan BusyTrimInterval = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan MinTailInterval = TimeSpan.FromSeconds(1);

    private readonly JournalView _journal;
    private readonly JournalBudget _budget;
    private readonly long _dueSpanBytes;
    private double _calls;

    private JournalPlanner(JournalView journal, JournalBudget budget)
    {
        _journal = journal;
        _budget = budget;
        _dueSpanBytes = budget.SpanBytes(journal.Channels.Count, journal.DiskBytes);
        _calls = journal.Calls;
    }

    private bool IsHalfFull => _journal.MemoryBytes >= _budget.SpillFromBytes;

    /// <summary>The memory above the level from which only flushes can free it; negative below that level.</summary>
    private long ExcessBytes => _journal.MemoryBytes - (_journal.HasDiskRoom ? _budget.FlushFromBytes : _budget.SpillFromBytes);

    private bool CanSpill => _journal.HasDiskRoom && _journal.Channels.Any(channel => channel is { MemoryBytes: > 0, HasTail: false });

    private bool IsShort => ExcessBytes >= 0;

    /// <summary>The work to start now. A pure function.</summary>
    public static JournalPlan Plan(JournalView journal, JournalBudget budget)
    {
        ArgumentNullException.ThrowIfNull(journal);
        ArgumentNullException.ThrowIfNull(budget);
        return new JournalPlanner(journal, budget).Plan();
    }

    private JournalPlan Plan()
    {
        var spanBytes = _journal.Channels.Select(channel => channel.SpanBytes).DefaultIfEmpty().Max();
        var candidates = _journal.Channels.Select((channel, index) => new Candidate(index, channel, UrgencyOf(channel)))
            .Where(c => c.Channel.Flush == WorkState.Idle && (c.Urgency != Urgency.None || IsRequiredBySize(c.Channel)))
            .ToList();
        var flushes = RequiredFlushes(candidates);
        var states = FirstStates();
        var load = Load(candidates, isFlushing: flushes.Count > 0 || _journal.Channels.Any(c => c.Flush == WorkState.Running));
        AddMeteredFlushes(candidates, flushes);
        return new JournalPlan(
            Spills: IsHalfFull && CanSpill && _journal.Spill == WorkState.Idle,
            Drops: _journal.MemoryBytes >= _budget.DropFromBytes && spanBytes < _budget.MaxDroppedSpanBytes,
            states,
            load,
            flushes,
            IsShort ? FlushesAtOnceWhenShort : FlushesAtOnce,
            Maintenance(hasMeteredWork: candidates.Exists(c => c.Urgency is Urgency.Due or Urgency.Overdue)),
            spanBytes);
    }

    /// <summary>How much a flush of everything that a channel has is needed.</summary>
    private Urgency UrgencyOf(WriterView channel)
    {
        if (channel.State is not (WriterState.Open or WriterState.Closed))
        {
            return Urgency.None;
        }

        if (channel.Backlog == BacklogState.Dropped || channel.EarlierTerms >= MaxTerms || channel.SpanBytes >= _dueSpanBytes / 2 * 3
            || channel is { HasTail: true, Bytes: >= JournalBudget.TailBytes })
        {
            return Urgency.Required;
        }

        var dueFor = DueFor(channel);
        if (dueFor >= JournalBudget.MaxYield || channel.EarlierTerms >= ManyTerms || channel.SpanBytes >= _dueSpanBytes)
        {
            return Urgency.Overdue;
        }

        return dueFor >= TimeSpan.Zero ? Urgency.Due : Urgency.None;
    }

    /// <summary>Negative if it is not due. Inherited and closed channels are due at once.</summary>
    private TimeSpan DueFor(WriterView channel)
    {
        if (channel.EarlierTerms > 0 || channel.State == WriterState.Closed)
        {
            return channel.InState;
        }

        var byAge = channel.Age - _budget.FlushAfter;
        return _journal.SinceTableFailed is { } since && channel.Age > since && since > byAge ? since : byAge;
    }

    private bool HasFullBlock(WriterView channel) => channel.Bytes >= _budget.FullBlockBytes;

    private bool IsRequiredBySize(WriterView channel) => HasFullBlock(channel) || (IsShort && channel.MemoryBytes > 0);

    private bool MayStart(Urgency urgency) =>
        urgency == Urgency.Required || (_calls > 0 && (urgency == Urgency.Overdue || (urgency == Urgency.Due && !_journal.ClientsWait)));

    // Less than half a block is not worth a call. After a drop it is, or what is loaded behind it could be dropped again and again.
    private bool CanFlush(WriterView channel) => channel.Backlog switch
    {
        BacklogState.None or BacklogState.Lost => true,
        BacklogState.Inherited when !IsShort => channel.LoadedBytes > 0 && channel.LoadedBytes >= _budget.FullBlockBytes / 2,
        _ => channel.LoadedBytes > 0,
    };

    // What lies before dropped batches is flushed first. If that hangs, a load would only be dropped again.
    private static bool NeedsLoad(WriterView channel) =>
        channel is { Backlog: BacklogState.Inherited } or { Backlog: BacklogState.Dropped, LoadedBytes: 0 };

    // The flush comes first, so that the tail is small.
    private static bool NeedsTail(WriterView channel) =>
        channel is { LacksTail: true, State: WriterState.Open, Backlog: BacklogState.None, Bytes: < JournalBudget.TailBytes };

    private List<PlannedFlush> RequiredFlushes(List<Candidate> candidates)
    {
        List<PlannedFlush> flushes = [];
        var toFreeBytes = IsShort ? ExcessBytes + _budget.StepBytes : 0;
        var largestFirst = candidates.Where(c => (c.Urgency == Urgency.Required || IsRequiredBySize(c.Channel)) && CanFlush(c.Channel))
            .OrderByDescending(c => IsShort ? c.Channel.MemoryBytes : c.Channel.Bytes);
        foreach (var (index, channel, urgency) in largestFirst)
        {
            var isWhole = toFreeBytes > 0 || urgency == Urgency.Required;
            if (isWhole || HasFullBlock(channel))
            {
                flushes.Add(new PlannedFlush(index, KeepBytes: isWhole ? 0 : _budget.FullBlockBytes, Calls: 0));
                toFreeBytes -= channel.MemoryBytes;
            }
        }

        return flushes;
    }

    private List<int> FirstStates()
    {
        List<int> states = [];
        foreach (var (index, channel) in _journal.Channels.Index())
        {
            if (channel is { OffersState: true, State: WriterState.Open }
                && MayStart(channel.InState >= JournalBudget.MaxYield ? Urgency.Overdue : Urgency.Due))
            {
                states.Add(index);
                _calls -= 1.0 / JournalBudget.StatesPerCall;
            }
        }

        return states;
    }

    private Urgency Load(List<Candidate> candidates, bool isFlushing)
    {
        var urgency = _journal switch
        {
            { Load: WorkState.Running } => Urgency.None,
            { IsLoadAwaited: true } => Urgency.Required,
            { Load: WorkState.BackingOff } => Urgency.None,
            _ => candidates.Where(c => NeedsLoad(c.Channel))
                .Select(c => IsRequiredBySize(c.Channel) ? Urgency.Required : c.Urgency).DefaultIfEmpty().Max(),
        };

        // A step adds up to a segment, so it waits while memory is being freed. Writes may fill that as fast, so the wait has a deadline.
        var awaitsRoom = IsHalfFull && (CanSpill || isFlushing)
            && (_journal.SinceLoad < JournalBudget.Backoff || _journal.MemoryBytes >= _budget.MemoryBytes);
        if (awaitsRoom || !MayStart(urgency))
        {
            return Urgency.None;
        }

        _calls -= urgency == Urgency.Required ? 0 : JournalBudget.LoadCalls;
        return urgency;
    }

    private void AddMeteredFlushes(List<Candidate> candidates, List<PlannedFlush> flushes)
    {
        var required = flushes.Select(flush => flush.Channel).ToHashSet();
        var byDeadline = candidates.Where(c => MayStart(c.Urgency) && CanFlush(c.Channel) && !required.Contains(c.Index))
            .OrderByDescending(c => (c.Urgency, c.Channel.EarlierTerms >= ManyTerms, DueFor(c.Channel)))
            .Take(JournalBudget.CallsPerSecond);
        foreach (var (index, channel, _) in byDeadline.TakeWhile(_ => _calls > 0))
        {
            var calls = 1 + (channel.IsFenced ? 0 : JournalBudget.FenceCalls) + (channel.EarlierTerms * JournalBudget.RollCalls);
            flushes.Add(new PlannedFlush(index, KeepBytes: 0, calls));
            _calls -= calls;
        }
    }

    private JournalMaintenance Maintenance(bool hasMeteredWork) => _journal switch
    {
        { Maintenance: not WorkState.Idle } => JournalMaintenance.None,
        { HasMissedSegment: true } => JournalMaintenance.Rescue,

        // Deleted records must not stay in a quiet journal for ever.
        _ when _journal.SegmentAge >= _budget.FlushAfter => JournalMaintenance.CheckpointInNewSegment,
        { HasCheckpointInFailedTable: true } => JournalMaintenance.Checkpoint,
        _ when _journal.Debt.IsDue(_journal.Journals) => JournalMaintenance.Checkpoint,
        _ when _journal.SinceMaintenance >= MinTailInterval && _journal.Channels.Any(NeedsTail) => JournalMaintenance.Tail,
        { HasUnusedTenures: true } => JournalMaintenance.Trim,
        _ when _journal.Channels.Any(c => c is { ListedTerms: > MaxTerms, EarlierTerms: 0, IsFenced: true }) => JournalMaintenance.Trim,
        _ when _journal.SinceMaintenance >= (hasMeteredWork ? BusyTrimInterval : JournalBudget.Backoff) => JournalMaintenance.Trim,
        _ => JournalMaintenance.None,
    };

    [StructLayout(LayoutKind.Auto)]
    private readonly record struct Candidate(int Index, WriterView Channel, Urgency Urgency);
}
