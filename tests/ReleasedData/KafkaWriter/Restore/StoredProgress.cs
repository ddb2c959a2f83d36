using System.Text.Json.Nodes;
using Azure.Data.Tables;
using Baton.Storage.Tables;

namespace Baton.ReleasedData;

/// <summary>The progress row of a restore, as 0.8.0 stores it.</summary>
internal sealed class StoredProgress(TableClient table, TableEntity row)
{
    private readonly JsonNode _progress = LargeValue.Read<JsonNode>(row)!;

    /// <summary>The step to run next.</summary>
    public string Step => (string)_progress["step"]!;

    /// <summary>Reads the row of an operation that has had one run.</summary>
    public static async Task<StoredProgress> ReadAsync(string connectionString, string operationId)
    {
        var table = new TableClient(connectionString, "Operations");
        var rows = await table.QueryAsync<TableEntity>(row => row.PartitionKey == operationId).ToListAsync();
        return new(table, rows.Single(row => row.RowKey.StartsWith("note-progress-", StringComparison.Ordinal)));
    }

    /// <summary>Changes the time of the last progress, and nothing else.</summary>
    public async Task SetAdvancedAtAsync(DateTimeOffset at)
    {
        _progress["advancedAt"] = at;
        LargeValue.Write(row, _progress);
        await table.UpdateEntityAsync(row, row.ETag);
    }
}
