using Azure;
using Azure.Data.Tables;
using Baton.Core.Cluster.Hooks;

namespace Baton.Functions.Runtime.Messaging;

/// <summary>The row of an undelivered event. Row keys sort by age, and the properties' names are the columns.</summary>
internal sealed record StoredHook(string RowKey, string Id, string Type, string Body, int Tries, DateTimeOffset? TriedAt, ETag ETag)
{
    /// <summary>When the next attempt is due.</summary>
    public DateTimeOffset DueAt => TriedAt is { } at ? at + HookTries.PauseAfter(Tries) : DateTimeOffset.MinValue;

    public static StoredHook Of(TableEntity row) => new(
        row.RowKey,
        row.GetString(nameof(Id))!,
        row.GetString(nameof(Type))!,
        row.GetString(nameof(Body))!,
        row.GetInt32(nameof(Tries))!.Value,
        row.GetDateTimeOffset(nameof(TriedAt)),
        row.ETag);

    public TableEntity ToRow(string partition)
    {
        var row = new TableEntity(partition, RowKey)
        {
            [nameof(Id)] = Id,
            [nameof(Type)] = Type,
            [nameof(Body)] = Body,
            [nameof(Tries)] = Tries,
        };
        if (TriedAt is { } at)
        {
            row[nameof(TriedAt)] = at;
        }

        return row;
    }
}
