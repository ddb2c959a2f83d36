using System.Globalization;
using System.Text.Json;
using Azure;
using Azure.Data.Tables;
using Azure.Data.Tables.Models;
using Baton.Core.Runtime.Json;

namespace Baton.Storage.Status;

/// <summary>Table <c>Timeline</c>: row keys run backwards in time, so that the newest come first.</summary>
public static class TimelineRow
{
    /// <summary>The table.</summary>
    public const string Table = "Timeline";

    /// <summary>The partition.</summary>
    public const string Partition = "timeline";

    /// <summary>The column that holds what happened, as JSON.</summary>
    public const string EntryColumn = "Entry";

    /// <summary>Adds an entry. The same time and key again change nothing.</summary>
    public static async Task AddAsync<T>(TableClient table, DateTimeOffset at, string key, T entry, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(table);
        var rowKey = string.Create(CultureInfo.InvariantCulture, $"{DateTime.MaxValue.Ticks - at.UtcTicks:D19}-{key}");
        var row = new TableEntity(Partition, rowKey) { [EntryColumn] = JsonSerializer.Serialize(entry, BatonJson.Options) };
        try
        {
            await table.AddEntityAsync(row, cancellationToken).ConfigureAwait(false);
        }
        catch (RequestFailedException e) when (e.ErrorCode == TableErrorCode.EntityAlreadyExists)
        {
            // An earlier attempt has written it.
        }
    }

    /// <summary>The newest entries.</summary>
    /// <param name="table">The table.</param>
    /// <param name="last">How many at most.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public static async Task<IReadOnlyList<T>> ReadAsync<T>(TableClient table, int last, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(table);
        var filter = TableClient.CreateQueryFilter($"PartitionKey eq {Partition}");
        return await table.QueryAsync<TableEntity>(filter, maxPerPage: last, cancellationToken: cancellationToken)
            .Take(last)
            .Select(row => JsonSerializer.Deserialize<T>(row.GetString(EntryColumn) ?? "null", BatonJson.Options)
                ?? throw new InvalidDataException($"Timeline row {row.RowKey} holds no entry."))
            .ToListAsync(cancellationToken).ConfigureAwait(false);
    }
}
