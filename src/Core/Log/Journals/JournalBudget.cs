namespace Baton.Core.Log.Journals;

/// <summary>Every limit on a journal's unflushed batches and on its background work.</summary>
/// <remarks>
/// <code>
/// memory in use    what frees it                                                     and costs
/// 1/2              a spill; without room on the disk, flushes of the largest         nothing; smaller appends
/// 3/4              those flushes in any case, since the disk is too slow             smaller appends
/// 7/8              a drop of the batches whose flush waits for the disk or a load    reading the journal
/// all              nothing more: writes wait
/// </code>
/// </remarks>
/// <param name="MemoryBytes">The memory for unflushed batches.</param>
/// <param name="MaxSpilledBytes">The most disk space that they may take.</param>
/// <param name="BlockBytes">What one call of a flush carries.</param>
/// <param name="FlushAfter">The age at which a batch is due for a flush, and a journal segment for its end.</param>
public sealed record JournalBudget(long MemoryBytes, long MaxSpilledBytes, long BlockBytes, TimeSpan FlushAfter)
{
    /// <summary>The storage calls of work that nobody waits for, whatever the number of channels.</summary>
    public const int CallsPerSecond = 50;

    /// <summary>What a channel's first flush at a term is charged for fencing its own log.</summary>
    public const int FenceCalls = 8;

    /// <summary>What a flush is charged for each term that its batches change to: the roll to a new segment, and an append.</summary>
    public const int RollCalls = 5;

    /// <summary>What one step of a load is charged: a journal segment, or the ends of a few own logs.</summary>
    public const int LoadCalls = 50;

    /// <summary>States share the journal's blocks, but capturing them takes the processor. So many are charged as one call.</summary>
    public const int StatesPerCall = 5;

    /// <summary>A log with a tail is flushed at this size, because checkpoints carry all its unflushed batches.</summary>
    public const int TailBytes = 128 * 1024;

    /// <summary>What a journal segment takes beyond <see cref="SegmentBytes"/>, while no table can list the next one.</summary>
    public const long SegmentReserveBytes = 192L * 1024 * 1024;

    /// <summary>How long due work yields to clients. It is still metered afterwards.</summary>
    public static TimeSpan MaxYield { get; } = TimeSpan.FromSeconds(10);

    /// <summary>The wait after a failure, and the least time between two trims.</summary>
    public static TimeSpan Backoff { get; } = TimeSpan.FromSeconds(5);

    /// <summary>From here on batches leave the memory.</summary>
    public long SpillFromBytes => MemoryBytes / 2;

    /// <summary>From here on the largest channels are flushed, also if the disk has room.</summary>
    public long FlushFromBytes => MemoryBytes / 4 * 3;

    /// <summary>From here on batches that cannot be flushed yet are dropped.</summary>
    public long DropFromBytes => MemoryBytes / 8 * 7;

    /// <summary>What one spill, or one round of flushes, frees.</summary>
    public long StepBytes => Math.Min(16 * 1024 * 1024, MemoryBytes / 16);

    /// <summary>What one channel may have unflushed, so that a log that hangs stops no other.</summary>
    public long ChannelBytes => (MemoryBytes + 3) / 4;

    /// <summary>A channel with so much has a full block.</summary>
    public long FullBlockBytes => Math.Min(BlockBytes, ChannelBytes);

    /// <summary>What takeovers, and the standby, keep of the journals that they read.</summary>
    public long ScannedBytes => MemoryBytes / 4;

    /// <summary>Beyond this length of unflushed journal nothing is dropped: if loads cannot keep up, writes must wait.</summary>
    public long MaxDroppedSpanBytes => MaxSpilledBytes + (4 * MemoryBytes);

    /// <summary>
    /// The length of a journal's segments, and the distance between its full checkpoints. Each changes the directory, one row that all
    /// <paramref name="journals"/> share, so they grow with that number. A load reads a whole segment, so they stay short where one
    /// successor may take over all of it.
    /// </summary>
    public static long SegmentBytes(int journals) => 64L * 1024 * 1024 * Math.Clamp(journals / 3, 1, 4);

    /// <summary>Whether a channel that has <paramref name="channelBytes"/> unflushed may add a batch.</summary>
    public bool Admits(long usedBytes, long channelBytes) => usedBytes < MemoryBytes && channelBytes < ChannelBytes;

    /// <summary>The disk space to use. None where so little would not make flushes larger than the memory alone does.</summary>
    public long DiskBytes(long offeredBytes) =>
        Math.Min(MaxSpilledBytes, offeredBytes) is var bytes && bytes / 4 >= MemoryBytes ? bytes : 0;

    /// <summary>
    /// A quiet channel keeps all that the others have written since, in the journal and on the disk, so it is due after this much. The
    /// other half of the disk is for flushes that fall due together, and for a backlog.
    /// </summary>
    public long SpanBytes(int channels, long diskBytes) => Math.Max(2 * MemoryBytes, Math.Min(channels * FullBlockBytes, diskBytes / 2));
}
