using System.Runtime.InteropServices;

namespace Baton.Core.Log.Journals;

/// <summary>How much a flush or a load is needed.</summary>
public enum Urgency
{
    /// <summary>Not at all.</summary>
    None,

    /// <summary>It is metered, and yields to clients.</summary>
    Due,

    /// <summary>It is metered, and has yielded long enough.</summary>
    Overdue,

    /// <summary>Somebody waits for it, or writes soon would. Such work follows the bytes written, and is not metered.</summary>
    Required,
}

/// <summary>Work on a journal as a whole.</summary>
public enum JournalMaintenance
{
    /// <summary>Nothing.</summary>
    None,

    /// <summary>Drops what is flushed from the directory, and deletes the segments that nobody needs.</summary>
    Trim,

    /// <summary>Writes every channel's state, and trims.</summary>
    Checkpoint,

    /// <summary>The same in a new segment, so that the present one can be deleted.</summary>
    CheckpointInNewSegment,

    /// <summary>Writes the logs' tails. It never runs beside a checkpoint, whose state it could otherwise pass for.</summary>
    Tail,

    /// <summary>Reads the journal back, and flushes everything if it is damaged.</summary>
    Rescue,
}

/// <summary>One flush.</summary>
/// <param name="Channel">An index into <see cref="JournalView.Channels"/>.</param>
/// <param name="KeepBytes">It stops when less is left, so that it writes only full blocks.</param>
/// <param name="Calls">What the meter is charged when it starts; 0 if it is required.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct PlannedFlush(int Channel, long KeepBytes, int Calls);

/// <summary>The work to start now. It replaces what has not started of the previous plan.</summary>
/// <param name="Spills">One file is written to the disk.</param>
/// <param name="Drops">Batches that cannot be flushed yet become backlog.</param>
/// <param name="States">The channels whose first state is written.</param>
/// <param name="Load">Unless it is none, one step of the backlog is loaded.</param>
/// <param name="Flushes">In order. One starts whenever fewer than <paramref name="FlushesAtOnce"/> are in flight.</param>
/// <param name="FlushesAtOnce">That limit.</param>
/// <param name="Maintenance">The work on the journal as a whole.</param>
/// <param name="SpanBytes">The length of the unflushed part of the journal.</param>
public sealed record JournalPlan(
    bool Spills,
    bool Drops,
    IReadOnlyList<int> States,
    Urgency Load,
    IReadOnlyList<PlannedFlush> Flushes,
    int FlushesAtOnce,
    JournalMaintenance Maintenance,
    long SpanBytes);
