using System.Text.Json;
using Azure.Data.Tables;
using Baton.Storage.Retries;
using Baton.Storage.Tables;
using Baton.Storage.Wal.JournalFormats;

namespace Baton.Storage.Wal.Calls;

/// <summary>The checkpoint rows in Azure Table Storage, beside the directory.</summary>
internal sealed class AzureCheckpointRows(TableClient table, string partition, Hedge hedge) : ICheckpointRows
{
    public async Task<CheckpointRow?> ReadAsync(long journal, CancellationToken cancellationToken)
    {
        var read = await CallAsync(
            "read checkpoint",
            ct => table.GetEntityIfExistsAsync<TableEntity>(partition, KeyOf(journal), cancellationToken: ct),
            cancellationToken).ConfigureAwait(false);
        try
        {
            return read.HasValue ? LargeValue.Read<CheckpointRow>(read.Value!) : null;
        }
        catch (Exception failure) when (failure is InvalidDataException or JsonException)
        {
            // The full checkpoint gives the same states.
            return null;
        }
    }

    public Task WriteAsync(long journal, CheckpointRow? row, CancellationToken cancellationToken)
    {
        if (row is null)
        {
            return CallAsync(
                "delete checkpoint", ct => table.DeleteEntityAsync(partition, KeyOf(journal), cancellationToken: ct), cancellationToken);
        }

        var entity = new TableEntity(partition, KeyOf(journal));
        LargeValue.Write(entity, row);
        return CallAsync("write checkpoint", ct => table.UpsertEntityAsync(entity, TableUpdateMode.Replace, ct), cancellationToken);
    }

    private static string KeyOf(long journal) => FormattableString.Invariant($"checkpoint-{journal}");

    private Task<T> CallAsync<T>(string call, Func<CancellationToken, Task<T>> send, CancellationToken ct) =>
        AzureWalStorage.CallAsync(call, () => hedge.RunAsync(send, transferTime: TimeSpan.Zero, ct), ct);
}
