using Azure;
using Azure.Data.Tables;
using Baton.Core.Log.Broadcasts;
using Baton.Functions.Runtime;

namespace Baton.Functions.Cluster.Operations;

/// <summary>
/// All locks, in one row, so that one conditional write takes all of an owner's locks or none. The owner is an operation: its locks outlive
/// any process, and its next attempt re-enters them. A blocked owner is queued in the row once, until its operation ends.
/// </summary>
internal sealed class LockStore(ControlPlaneTables tables, ConditionalWrite conditional)
{
    private const string Partition = "locks";
    private const string Row = "table";

    /// <summary>Takes all keys or none. With <paramref name="first"/>, the owner goes ahead of all waiters.</summary>
    /// <returns>Null on success, otherwise the blocking owners.</returns>
    public Task<IReadOnlyList<string>?> TryAcquireAsync(
        string owner, IReadOnlyList<ResourceKey> keys, CancellationToken cancellationToken, bool first = false) =>
        conditional.RunAsync<IReadOnlyList<string>?>(
            "the locks",
            async ct =>
            {
                var (locks, etag) = await ReadAsync(ct);
                var attempt = locks.TryAcquire(owner, keys, first);
                if (!attempt.Acquired)
                {
                    if (!ReferenceEquals(attempt.Locks, locks))
                    {
                        await WriteAsync(attempt.Locks, etag, ct);
                    }

                    return attempt.Blockers;
                }

                // Written even on re-entry, when nothing changes: the new ETag defeats a release that was decided earlier.
                await WriteAsync(attempt.Locks, etag, ct);
                return null;
            },
            cancellationToken);

    /// <summary>Releases all of the owner's locks, if it has any.</summary>
    public Task ReleaseAsync(string owner, CancellationToken cancellationToken) =>
        ReleaseAsync(owner, static _ => Task.FromResult(true), cancellationToken);

    /// <summary>Releases them only if the caller still belongs to the owner's current run.</summary>
    public Task ReleaseAsync(string owner, Func<CancellationToken, Task<bool>> isCurrent, CancellationToken cancellationToken) =>
        conditional.RunAsync(
            "the locks",
            async ct =>
            {
                // Read before the check: an owner that is reopened in between re-enters its locks, and this write then conflicts.
                var (locks, etag) = await ReadAsync(ct);
                if (locks.IsOf(owner) && await isCurrent(ct))
                {
                    await WriteAsync(locks.Release(owner), etag, ct);
                }

                return true;
            },
            cancellationToken);

    /// <summary>Releases the locks of finished operations. An abandoned operation cannot do that itself.</summary>
    public Task ReleaseFinishedAsync(Func<string, CancellationToken, Task<bool>> isFinished, CancellationToken cancellationToken) =>
        conditional.RunAsync(
            "the locks",
            async ct =>
            {
                // Read before the check, as in ReleaseAsync.
                var (locks, etag) = await ReadAsync(ct);
                var next = locks;
                foreach (var owner in locks.Owners)
                {
                    next = await isFinished(owner, ct) ? next.Release(owner) : next;
                }

                if (!ReferenceEquals(next, locks))
                {
                    await WriteAsync(next, etag, ct);
                }

                return true;
            },
            cancellationToken);

    public async Task<IReadOnlyList<HeldLock>> ListAsync(CancellationToken cancellationToken) =>
        (await ReadAsync(cancellationToken)).Locks.Held;

    private async Task<(ResourceLocks Locks, ETag ETag)> ReadAsync(CancellationToken cancellationToken)
    {
        var row = await tables.BroadcastTasks.GetEntityIfExistsAsync<TableEntity>(Partition, Row, cancellationToken: cancellationToken);
        return row.HasValue ? (row.Value!.GetRequired<ResourceLocks>(), row.Value!.ETag) : (ResourceLocks.Empty, default);
    }

    private async Task WriteAsync(ResourceLocks locks, ETag etag, CancellationToken cancellationToken)
    {
        var row = new TableEntity(Partition, Row);
        row.SetValue(locks);
        await (etag == default
            ? tables.BroadcastTasks.AddEntityAsync(row, cancellationToken)
            : tables.BroadcastTasks.UpdateEntityAsync(row, etag, TableUpdateMode.Replace, cancellationToken));
    }
}
