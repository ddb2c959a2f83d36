using Azure;
using Azure.Data.Tables;
using Baton.Storage.Tables;

namespace Baton.Storage.Wal.Calls;

/// <content>A channel's removals are a second row in the partition of its manifest.</content>
internal sealed partial class AzureWalStorage : IRemovalRows
{
    private const string RemovalsRow = "removals";

    public IRemovalRows Removals => this;

    Task<VersionedRemovals?> IRemovalRows.ReadAsync(string channel, CancellationToken ct) => CallAsync(
        "read removals",
        async () => await ReadRowAsync(channel, RemovalsRow, ct).ConfigureAwait(false) is { } row
            ? new VersionedRemovals(Decode(row, () => LargeValue.Read<WalRemovals>(row)), row.ETag)
            : null,
        ct);

    async Task<bool> IRemovalRows.WriteAsync(string channel, WalRemovals row, ETag? expected, CancellationToken ct)
    {
        var entity = new TableEntity(channel, RemovalsRow);
        LargeValue.Write(entity, row);
        return await WriteAsync("write removals", entity, expected, ct).ConfigureAwait(false) is not null;
    }

    Task IRemovalRows.DeleteAsync(string channel, CancellationToken ct) =>
        CallAsync("delete removals", () => _manifests.DeleteEntityAsync(channel, RemovalsRow, cancellationToken: ct), ct);
}
