using Baton.Storage.Replicas;
using Baton.Storage.Wal;

namespace Baton.Node.Replicas;

/// <content>Its files, for an opening that need not fetch what is in them.</content>
internal sealed partial class Follower
{
    // In turn: files are there of a time when this node followed.
    private bool _left;

    /// <summary>Has <paramref name="read"/> read the copy, beside the activity. Nobody lets go of the files meanwhile.</summary>
    /// <returns>Null where there is no copy.</returns>
    /// <exception cref="ReplicaFaultedException">The disk refused.</exception>
    public async Task<T?> ReadCopyAsync<T>(Func<WalCopy, Task<T?>> read, CancellationToken ct)
        where T : class
    {
        await _turn.WaitAsync(ct);
        try
        {
            if (_log is { } log)
            {
                return await read(log.ReadBatchesAsync);
            }

            if (!_left || Assigned)
            {
                return null;
            }

            // Whoever is to lead follows no more, and may have heard of the one before the other.
            await using var left = await around.Disk.OpenAsync(Channel, ct);
            return await read(left.ReadBatchesAsync);
        }
        finally
        {
            _turn.Release();
        }
    }
}
