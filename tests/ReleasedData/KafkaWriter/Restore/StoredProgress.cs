using System.Text.Json.Nodes;
using Azure.Data.Tables;
using Baton.Storage.Tables;

namespace Baton.ReleasedData;

/// <summary>The progress row of a restore, as 0.8.0 and 0.9.0 store it.</summary>
internal sealed class StoredProgress(TableEntity row)
{
    private readonly JsonNode _progress = LargeValue.Read<JsonNode>(row)!;

    /// <summary>The step to run next.</summary>
    public string Step => (string)_progress["step"]!;

    /// <summary>Reads the row of an operation that has had one run.</summary>
    public static async Task<StoredProgress> ReadAsync(string connectionString, string operationId) =>
        (await ReadAllAsync(connectionString, operationId)).Single();

    /// <summary>Reads an operation's rows: one for each run of each topic.</summary>
    public static async Task<IReadOnlyList<StoredProgress>> ReadAllAsync(string connectionString, string operationId)
    {
        var table = new TableClient(connectionString, "Operations");
        var rows = await table.QueryAsync<TableEntity>(row => row.PartitionKey == operationId).ToListAsync();
        return [.. rows.Where(r => r.RowKey.StartsWith("note-progress-", StringComparison.Ordinal)).Select(r => new StoredProgress(r))];
    }
}
