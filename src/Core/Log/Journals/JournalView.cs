using System.Runtime.InteropServices;

namespace Baton.Core.Log.Journals;

/// <summary>The state of one piece of background work.</summary>
public enum WorkState
{
    /// <summary>It may start.</summary>
    Idle,

    /// <summary>It is in flight.</summary>
    Running,

    /// <summary>It has failed less than <see cref="JournalBudget.Backoff"/> ago.</summary>
    BackingOff,
}

/// <summary>Whether some unflushed batches of a channel are in the journals only.</summary>
public enum BacklogState
{
    /// <summary>All are in memory or on the disk.</summary>
    None,

    /// <summary>The takeover has not read some.</summary>
    Inherited,

    /// <summary>The memory or the disk has given some up.</summary>
    Dropped,

    /// <summary>A load has failed to find some. A flush checks that once more, and ends the writer.</summary>
    Lost,
}

/// <summary>What the <see cref="JournalPlanner"/> knows of a channel.</summary>
[StructLayout(LayoutKind.Auto)]
public readonly record struct WriterView
{
    /// <summary>Its writer's state.</summary>
    public WriterState State { get; init; }

    /// <summary>The time since it was opened, or closed.</summary>
    public TimeSpan InState { get; init; }

    /// <summary>Its flush.</summary>
    public WorkState Flush { get; init; }

    /// <summary>Its backlog.</summary>
    public BacklogState Backlog { get; init; }

    /// <summary>Its unflushed batches, wherever they are. An inherited backlog has no known size.</summary>
    public long Bytes { get; init; }

    /// <summary>Those of them that are in memory.</summary>
    public long MemoryBytes { get; init; }

    /// <summary>Where it has a backlog: the bytes before that.</summary>
    public long LoadedBytes { get; init; }

    /// <summary>The age of the oldest unflushed batch of this term; zero if there is none.</summary>
    public TimeSpan Age { get; init; }

    /// <summary>What the journal has written since that batch.</summary>
    public long SpanBytes { get; init; }

    /// <summary>The earlier terms whose journals it still needs.</summary>
    public int EarlierTerms { get; init; }

    /// <summary>The terms that the directory lists for it, which a trim can drop. 0 once another journal holds the channel.</summary>
    public int ListedTerms { get; init; }

    /// <summary>Its own log is open at this term, so a flush is only an append.</summary>
    public bool IsFenced { get; init; }

    /// <summary>Its owner has offered a state, and the journal has not asked for it yet.</summary>
    public bool OffersState { get; init; }

    /// <summary>Checkpoints carry its unflushed batches, in place of a state: see <see cref="JournalBudget.TailBytes"/>.</summary>
    public bool HasTail { get; init; }

    /// <summary>It has a tail, and a burst has left a gap in the incremental checkpoints. A new tail closes it.</summary>
    public bool LacksTail { get; init; }
}

/// <summary>What the <see cref="JournalPlanner"/> knows of a journal.</summary>
/// <param name="Channels">The channels that it holds.</param>
public sealed record JournalView(IReadOnlyList<WriterView> Channels)
{
    /// <summary>The memory in use.</summary>
    public long MemoryBytes { get; init; }

    /// <summary>The disk space by which the journal may grow longer.</summary>
    public long DiskBytes { get; init; }

    /// <summary>The disk can take another file.</summary>
    public bool HasDiskRoom { get; init; }

    /// <summary>Channels are being opened, writes queue for more than one block, or appends are slow.</summary>
    public bool ClientsWait { get; init; }

    /// <summary>The balance of the <see cref="CallMeter"/>.</summary>
    public double Calls { get; init; }

    /// <summary>The spill.</summary>
    public WorkState Spill { get; init; }

    /// <summary>The step of the load.</summary>
    public WorkState Load { get; init; }

    /// <summary>The time since the last step of the load ended.</summary>
    public TimeSpan SinceLoad { get; init; }

    /// <summary>A reader, a snapshot or a rescue waits for the load.</summary>
    public bool IsLoadAwaited { get; init; }

    /// <summary>The checkpoint, trim or rescue. One of them runs at a time.</summary>
    public WorkState Maintenance { get; init; }

    /// <summary>The time since the last of them ended.</summary>
    public TimeSpan SinceMaintenance { get; init; }

    /// <summary>What was written since the last full checkpoint.</summary>
    public CheckpointDebt Debt { get; init; }

    /// <summary>How many journals the directory lists.</summary>
    public int Journals { get; init; }

    /// <summary>The age of the first batch of the open segment; zero if there is none.</summary>
    public TimeSpan SegmentAge { get; init; }

    /// <summary>An append has found its segment missing.</summary>
    public bool HasMissedSegment { get; init; }

    /// <summary>Openings have failed, and the next takeover would keep their tenures.</summary>
    public bool HasUnusedTenures { get; init; }

    /// <summary>The time since the journal left the table for a fault; null if it never has.</summary>
    public TimeSpan? SinceTableFailed { get; init; }

    /// <summary>It has had no full checkpoint since then, so a successor would need that table to open any channel.</summary>
    public bool HasCheckpointInFailedTable { get; init; }
}

/// <summary>The blocks and bytes of batches since a journal's last full checkpoint, and the size of that checkpoint.</summary>
[StructLayout(LayoutKind.Auto)]
public readonly record struct CheckpointDebt(long Blocks, long Bytes, long LastCheckpointBytes)
{
    /// <summary>A full checkpoint writes unchanged states too, so they are kept to a small part of the journal.</summary>
    public bool IsDue(int journals) =>
        (Blocks >= 2_000 || Bytes >= JournalBudget.SegmentBytes(journals)) && Bytes >= 16 * LastCheckpointBytes;
}
