namespace Baton.Storage.Wal.Writers;

/// <summary>An append that has its place in the log's order and waits to become durable.</summary>
/// <param name="FirstLsn">LSN of its first record.</param>
/// <param name="LastLsn">LSN of its last record.</param>
/// <param name="Durable">
/// Completes when the storage has it. Fails with <see cref="WalFencedException"/>: it is not in the log; or
/// <see cref="WalFaultedException"/>: unknown.
/// </param>
public readonly record struct WalAppend(long FirstLsn, long LastLsn, Task Durable)
{
    internal WalBatchBuffer Batch { get; init; } = null!;

    /// <summary>
    /// Has the writer's loop run <paramref name="publish"/> just before <see cref="Durable"/> completes, or runs it now if that has passed.
    /// It must not block. So readers find a whole block when the first of them wakes up.
    /// </summary>
    public void OnDurable(Action publish) => Batch.OnDurable(publish);
}
