using System.Runtime.CompilerServices;
using Baton.Core.Api;
using Baton.Node.Replicas.Feed;
using Baton.Storage;
using Baton.Storage.Wal;

namespace Baton.Node.Replicas.Sources;

/// <summary>A channel's log in storage, for a replica whose leader cannot serve it.</summary>
/// <param name="assignment">The channel, its leader and the term.</param>
/// <param name="store">The logs.</param>
/// <param name="slots">Limits how many replicas of this node read storage at once.</param>
/// <param name="subscribe">Opens the leader's feed for this channel alone.</param>
internal sealed class StorageSource(
    Assignment assignment, WalStore store, SemaphoreSlim slots, Func<CancellationToken, Task<IFeed>> subscribe) : ILogSource
{
    /// <inheritdoc/>
    public Assignment Assignment { get; } = assignment;

    /// <inheritdoc/>
    public Task<LogPosition?> PositionAsync(long lsn, CancellationToken ct) =>
        LimitedAsync(() => store.ReadPositionAsync(Assignment.Channel, lsn, ct), ct);

    /// <inheritdoc/>
    public async Task<(long FirstLsn, long LastLsn)> BoundsAsync(CancellationToken ct) =>
        await LimitedAsync(() => store.ReadHistoryAsync(Assignment.Channel, ct), ct) is { } history
            ? (history.FirstLsn, history.CommittedLsn)
            : (1, 0);

    /// <inheritdoc/>
    public Task<long?> SnapshotAsync(CancellationToken ct) => LimitedAsync(() => store.FindSnapshotAsync(Assignment.Channel, ct), ct);

    /// <inheritdoc/>
    public async IAsyncEnumerable<WalRawBatch> ReadAsync(long fromLsn, long throughLsn, [EnumeratorCancellation] CancellationToken ct)
    {
        await slots.WaitAsync(ct);
        try
        {
            await foreach (var batch in store.ReadBatchesAsync(Assignment.Channel, fromLsn, throughLsn, ct))
            {
                yield return batch;
            }
        }
        finally
        {
            slots.Release();
        }
    }

    /// <inheritdoc/>
    public Task<IFeed> SubscribeAsync(CancellationToken ct) => subscribe(ct);

    private async Task<T> LimitedAsync<T>(Func<Task<T>> read, CancellationToken ct)
    {
        await slots.WaitAsync(ct);
        try
        {
            return await read();
        }
        finally
        {
            slots.Release();
        }
    }
}
