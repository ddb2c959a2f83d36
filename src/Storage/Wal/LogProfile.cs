namespace Baton.Storage.Wal;

/// <summary>
/// How a log differs from a partition's. Nothing of it is stored, so whoever opens, replays or sweeps a log passes the same profile.
/// </summary>
public sealed record LogProfile
{
    /// <summary>A partition's.</summary>
    public static LogProfile Default { get; } = new();

    /// <summary>
    /// For a state that is too large for checkpoints, and that readers keep in memory. Checkpoints carry the log's unflushed batches
    /// instead. So those are flushed early, and never spilled.
    /// </summary>
    public bool HasTail { get; init; }

    /// <summary>A takeover opens it first, and reads it in large ranges. Its writes go on when other logs have filled the memory.</summary>
    public bool HasPriority { get; init; }

    /// <summary>Snapshots that leave the manifest stay, until the owner deletes them through the log's archive.</summary>
    public bool KeepsSnapshots { get; init; }
}
