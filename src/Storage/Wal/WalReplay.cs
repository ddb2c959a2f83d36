namespace Baton.Storage.Wal;

/// <summary>How the state that a log stands for is rebuilt when its channel is opened.</summary>
/// <param name="OnRecord">Gets every record behind the snapshot, or of the whole log, in order.</param>
/// <param name="OnSnapshot">Is offered snapshots, newest first, until it returns true for one that it could take, in place of whatever
/// the state had; null to rebuild from records alone.</param>
public sealed record WalReplay(Func<WalEntry, ValueTask> OnRecord, Func<WalSnapshot, ValueTask<bool>>? OnSnapshot = null)
{
    /// <summary>The kind of log.</summary>
    public LogProfile Profile { get; init; } = LogProfile.Default;

    /// <summary>What it rebuilds, for <c>JournalledWriter.Restored</c>.</summary>
    public object? Target { get; init; }

    /// <summary>Gives the <c>JournalledWriter.CaptureSeekIndex</c> that the accepted snapshot carried.</summary>
    public Func<WalSeekIndex?>? SeekIndex { get; init; }

    /// <summary>Reduces an appended batch to what the state needs of it, for a journal's incremental checkpoints.</summary>
    public Func<ReadOnlyMemory<byte>, byte[]>? Outline { get; init; }

    /// <summary>Gets a term and an <see cref="Outline"/> in place of a batch's records. The snapshot may cover the first of them.</summary>
    public Action<long, ReadOnlyMemory<byte>>? OnOutline { get; init; }

    /// <summary>
    /// For a state that the caller has in part already: gives the first LSN that it lacks, which the manifest must
    /// retain. Null starts from a snapshot instead. It is called once, before anything is replayed.
    /// </summary>
    public Func<WalManifest, long?>? Resume { get; init; }
}

/// <summary>What a state was at one LSN, its checksums verified.</summary>
/// <param name="Lsn">The last LSN that it covers.</param>
/// <param name="Content">The state, as its owner wrote it.</param>
public sealed record WalSnapshot(long Lsn, ReadOnlyMemory<byte> Content);
