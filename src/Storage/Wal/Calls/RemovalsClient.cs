namespace Baton.Storage.Wal.Calls;

/// <summary>Reads and changes <see cref="WalRemovals"/>, with retries. Each method may throw <see cref="WalFaultedException"/>.</summary>
internal sealed class RemovalsClient(IRemovalRows rows, WalRetry retry)
{
    /// <summary>The row is written before the manifest. So read it after the manifest, and it has every removal that this shows.</summary>
    public async Task<WalRemovals> ReadAsync(string channel, CancellationToken ct) =>
        (await retry.RunAsync("read the removals", token => rows.ReadAsync(channel, token), ct).ConfigureAwait(false))?.Row
        ?? WalRemovals.None;

    /// <summary>Applies a pure change, which must be safe to apply twice.</summary>
    /// <returns>The row that the first attempt found, and the changed one.</returns>
    public Task<(WalRemovals Before, WalRemovals Now)> ChangeAsync(
        string channel, Func<WalRemovals, WalRemovals> change, CancellationToken ct)
    {
        WalRemovals? before = null;
        return retry.RunAsync("write the removals", AttemptAsync, ct);

        async Task<(WalRemovals Before, WalRemovals Now)> AttemptAsync(CancellationToken token)
        {
            var read = await rows.ReadAsync(channel, token).ConfigureAwait(false);
            var row = read?.Row ?? WalRemovals.None;
            before ??= row;
            var next = change(row);
            return ReferenceEquals(next, row) || await rows.WriteAsync(channel, next, read?.ETag, token).ConfigureAwait(false)
                ? (before, next)
                : throw new WalStorageUncertainException("write removals");
        }
    }
}
