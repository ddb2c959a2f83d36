using Azure;

namespace Baton.Storage.Wal.Calls;

/// <summary>The <see cref="WalRemovals"/> of all channels. Calls fail as those of <see cref="IWalStorage"/> do.</summary>
internal interface IRemovalRows
{
    /// <summary>The row with its version; null if the channel has none.</summary>
    public Task<VersionedRemovals?> ReadAsync(string channel, CancellationToken ct);

    /// <summary>Writes the row if it is still at that version. After false, a hedged copy of this call may have written it.</summary>
    public Task<bool> WriteAsync(string channel, WalRemovals row, ETag? expected, CancellationToken ct);

    /// <summary>Deletes the row, if there is one.</summary>
    public Task DeleteAsync(string channel, CancellationToken ct);
}

/// <summary>A row as it was read.</summary>
internal sealed record VersionedRemovals(WalRemovals Row, ETag ETag);
