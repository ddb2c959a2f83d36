using Azure;
using Azure.Data.Tables;
using Baton.Core.Hooks;

namespace Baton.Functions.Messaging;

/// <summary>An event on its way, as its row says.</summary>
/// <param name="RowKey">The row: the oldest event comes first.</param>
/// <param name="Id">The webhook's id.</param>
/// <param name="Type">The event's type.</param>
/// <param name="Body">The body: every try sends the same.</param>
/// <param name="Tries">How often it was tried.</param>
/// <param name="TriedAt">When it was last (UTC).</param>
/// <param name="ETag">The row's version.</param>
internal sealed record StoredHook(string RowKey, string Id, string Type, string Body, int Tries, DateTimeOffset? TriedAt, ETag ETag)
{
    /// <summary>When the next try is due (UTC).</summary>
    public DateTimeOffset DueAt => TriedAt is { } at ? at + HookTries.PauseAfter(Tries) : DateTimeOffset.MinValue;

    /// <summary>What <paramref name="row"/> says.</summary>
    public static StoredHook Of(TableEntity row) => new(
        row.RowKey,
        row.GetString(nameof(Id))!,
        row.GetString(nameof(Type))!,
        row.GetString(nameof(Body))!,
        row.GetInt32(nameof(Tries))!.Value,
        row.GetDateTimeOffset(nameof(TriedAt)),
        row.ETag);

    /// <summary>The row that says it.</summary>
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
