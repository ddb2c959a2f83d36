using System.Runtime.InteropServices;
using Baton.Storage.Wal.JournalFormats;

namespace Baton.Storage.Wal.Unflushed;

/// <summary>A range of a channel's unflushed LSNs: a batch in memory, a run on the disk, or backlog.</summary>
/// <param name="FirstLsn">Its first LSN.</param>
/// <param name="LastLsn">Its last.</param>
/// <param name="Bytes">Its size; 0 for an inherited backlog.</param>
/// <param name="Mark">It was written there or later. Null for earlier terms.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct UnflushedPart(long FirstLsn, long LastLsn, long Bytes, JournalMark? Mark)
{
    public WalRawBatch? Batch { get; init; }

    public SpilledRun? Run { get; init; }

    /// <summary>The number of the drop that made it backlog; 0 if it was inherited.</summary>
    public long Drop { get; init; }

    /// <summary>Only a journal has it.</summary>
    public bool IsBacklog => Term is null;

    public long? Term => Batch?.Term ?? Run?.Term;

    public static UnflushedPart Of(WalRawBatch batch, JournalMark? mark) =>
        new(batch.FirstLsn, batch.LastLsn, batch.Bytes.Length, mark) { Batch = batch };
}

/// <summary>Where and when a block was written.</summary>
/// <param name="Segment">Its segment.</param>
/// <param name="Position">The bytes of batches that the journal had written before it.</param>
/// <param name="Timestamp">The time, on the monotonic clock.</param>
/// <param name="Window">From where a reader finds it.</param>
internal sealed record JournalMark(long Segment, long Position, long Timestamp, JournalWindow? Window);
