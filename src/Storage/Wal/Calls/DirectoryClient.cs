using System.Diagnostics.CodeAnalysis;
using Baton.Storage.Wal.JournalFormats;

namespace Baton.Storage.Wal.Calls;

/// <summary>Reads and changes the <see cref="JournalDirectory"/>, and keeps the newest revision that this process has seen.</summary>
[SuppressMessage("Design", "CA1001", Justification = "A semaphore whose wait handle is never asked for holds nothing to dispose.")]
internal sealed class DirectoryClient(IWalStorage storage, WalRetry retry)
{
    private const int MaxConflicts = 20;

    /// <summary>The first means that the copy here was old, and the second that another node wrote too. More mean that many do.</summary>
    private const int ConflictsWithoutBackoff = 2;

    private readonly SemaphoreSlim _changing = new(1, 1);
    private readonly Lock _gate = new();
    private volatile VersionedDirectory _known = new(JournalDirectory.Empty, null);

    public JournalDirectory Known => _known.Directory;

    /// <summary>The cluster may write journals to the table, and then has no journal blob.</summary>
    public bool IsLowLatency { get; init; }

    /// <summary>The directory as it is stored now, or later.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public Task<JournalDirectory> ReadAsync(CancellationToken ct) => retry.RunAsync("read the journal directory", ReadOnceAsync, ct);

    /// <summary>As <see cref="ReadAsync"/>, but asks for the version first. While that is unchanged, the size does not matter.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task<JournalDirectory> RefreshAsync(CancellationToken ct)
    {
        var stored = await retry.RunAsync("read the journal directory", storage.ReadDirectoryVersionAsync, ct).ConfigureAwait(false);
        var known = _known;
        return stored == known.ETag ? known.Directory : await ReadAsync(ct).ConfigureAwait(false);
    }

    /// <summary>Applies a change by a conditional write, and returns a revision that has it.</summary>
    /// <param name="change">Pure and idempotent. Returns its argument where that needs no change.</param>
    /// <param name="ct">Gives up, as a crash would.</param>
    /// <exception cref="WalFaultedException">The storage did not respond: the change is in or not.</exception>
    public async Task<JournalDirectory> ChangeAsync(Func<JournalDirectory, JournalDirectory> change, CancellationToken ct)
    {
        await _changing.WaitAsync(ct).ConfigureAwait(false);
        try
        {
            // After a lost response the same write is sent again. If the first landed, it conflicts, and the change is found to be in.
            return await retry.RunAsync("write the journal directory", token => ChangeOnceAsync(change, token), ct).ConfigureAwait(false);
        }
        finally
        {
            _changing.Release();
        }
    }

    /// <summary>Null unless the row is lost, or cannot be decoded.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public Task<WalDamagedException?> FindDamageAsync(CancellationToken ct) =>
        WalDamagedException.OfAsync(retry.RunAsync("read the journal directory", ThrowIfLostAsync, ct));

    /// <summary>Replaces a lost directory, unless another process does so first.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task ReplaceIfLostAsync(Func<CancellationToken, Task<JournalDirectory>> rebuild, CancellationToken ct)
    {
        await _changing.WaitAsync(ct).ConfigureAwait(false);
        try
        {
            if (await FindDamageAsync(ct).ConfigureAwait(false) is { RowVersion: var version })
            {
                var rebuilt = await rebuild(ct).ConfigureAwait(false);
                await retry.RunAsync("write the journal directory", token => storage.WriteDirectoryAsync(rebuilt, version, token), ct)
                    .ConfigureAwait(false);
            }
        }
        finally
        {
            _changing.Release();
        }
    }

    /// <summary>Deletes the segments that no tenure needs. Any process may do so at any time.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task SweepAsync(CancellationToken ct)
    {
        await SweepAsync(storage.Segments, ct).ConfigureAwait(false);
        await (Known.UsesTable ? SweepAsync(storage.TableSegments, ct) : Task.CompletedTask).ConfigureAwait(false);
    }

    private async Task SweepAsync(IAppendBlobs segments, CancellationToken ct)
    {
        var blobs = await retry.RunAsync("list the journals' segments", token => segments.ListAsync(JournalFormat.Folder, token), ct)
            .ConfigureAwait(false);
        foreach (var journal in blobs.Select(b => JournalFormat.ParseBlobName(b)?.Journal).OfType<long>().Distinct())
        {
            // Before the segments, by which the next sweep would find it again.
            if (Known.IsObsolete(journal, long.MaxValue))
            {
                await retry.RunAsync("delete a checkpoint", token => storage.Checkpoints.WriteAsync(journal, null, token), ct)
                    .ConfigureAwait(false);
            }
        }

        foreach (var blob in blobs.Where(b => JournalFormat.ParseBlobName(b) is var (id, segment) && Known.IsObsolete(id, segment)))
        {
            await retry.RunAsync("delete a blob", token => segments.DeleteAsync(blob, token), ct).ConfigureAwait(false);
        }
    }

    private async Task<JournalDirectory> ChangeOnceAsync(Func<JournalDirectory, JournalDirectory> change, CancellationToken ct)
    {
        for (var conflicts = 0; conflicts < MaxConflicts; conflicts++)
        {
            var (from, etag) = _known;
            var next = change(from);
            if (ReferenceEquals(next, from))
            {
                return from;
            }

            // A new directory would leave out every unflushed batch, and have the journals swept.
            if (etag is null)
            {
                await ThrowIfLostAsync(ct).ConfigureAwait(false);
            }

            next = next with { Revision = from.Revision + 1 };
            if (await storage.WriteDirectoryAsync(next, etag, ct).ConfigureAwait(false) is { } written)
            {
                Note(new VersionedDirectory(next, written));
                return next;
            }

            // The random wait, by default of up to 0.4 s, also orders the successors of a dead node, which all write at once.
            if (conflicts >= ConflictsWithoutBackoff)
            {
                await retry.AfterConflictAsync(conflicts - ConflictsWithoutBackoff, ct).ConfigureAwait(false);
            }

            await ReadOnceAsync(ct).ConfigureAwait(false);
        }

        throw new WalStorageUncertainException("write the journal directory");
    }

    // A journal is listed before it gets a segment, so a segment without a directory shows that the row is lost.
    private async Task ThrowIfLostAsync(CancellationToken ct)
    {
        // The second read finds the row of a first journal that has begun meanwhile.
        if (await IsAbsentAsync().ConfigureAwait(false)
            && (await HasJournalAsync(storage.Segments).ConfigureAwait(false)
                || (IsLowLatency && await HasJournalAsync(storage.TableSegments).ConfigureAwait(false)))
            && await IsAbsentAsync().ConfigureAwait(false))
        {
            throw new WalDamagedException(AzureWalStorage.DirectoryPartition, AzureWalStorage.DirectoryRow, "it is missing");
        }

        async Task<bool> IsAbsentAsync() => await storage.ReadDirectoryAsync(ct).ConfigureAwait(false) is null;

        async Task<bool> HasJournalAsync(IAppendBlobs segments) =>
            (await segments.ListAsync(JournalFormat.Folder, ct).ConfigureAwait(false)).Count > 0;
    }

    private async Task<JournalDirectory> ReadOnceAsync(CancellationToken ct)
    {
        if (await storage.ReadDirectoryAsync(ct).ConfigureAwait(false) is { } read)
        {
            Note(read);
        }

        return Known;
    }

    private void Note(VersionedDirectory seen)
    {
        lock (_gate)
        {
            _known = seen.Directory.Revision > Known.Revision ? seen : _known;
        }
    }
}
