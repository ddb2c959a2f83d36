using System.Globalization;
using Azure.Data.Tables;
using Baton.Core.Log.Broadcasts;
using Baton.Functions.Runtime;

namespace Baton.Functions.Log.Broadcasts;

/// <summary>
/// A task has its own row and, while it has a place in the order of callbacks, a second one that is only a key. Both are in one partition,
/// so one transaction changes both. A range query lists the earlier places without reading any task.
/// </summary>
internal static class BroadcastRows
{
    public const string Partition = "task";

    /// <summary>Sorts after the keys of tasks, which are digits.</summary>
    public const string PlacePrefix = "place-";

    public const string EndedAt = "EndedAt";

    private const string PlaceProperty = "Place";

    public static string Key(long broadcastId) => broadcastId.ToString("D20", CultureInfo.InvariantCulture);

    public static long ToId(string rowKey) => long.Parse(rowKey, CultureInfo.InvariantCulture);

    public static string Key(CallbackPlace place) =>
        string.Create(CultureInfo.InvariantCulture, $"{PlacePrefix}{place.ControlTick:D20}-{place.BroadcastId:D20}");

    public static CallbackPlace ToPlace(string rowKey)
    {
        var tick = rowKey.AsSpan(PlacePrefix.Length, 20);
        return new CallbackPlace(
            long.Parse(tick, CultureInfo.InvariantCulture),
            long.Parse(rowKey.AsSpan(PlacePrefix.Length + 21), CultureInfo.InvariantCulture));
    }

    /// <summary>Writes <paramref name="next"/> if <paramref name="before"/> is still stored; inserts it if that is null.</summary>
    public static IReadOnlyList<TableTransactionAction> Change(StoredBroadcast? before, StoredBroadcast next) =>
        Change(before, next, CallbackOrder.PlaceOf(next.Task) is { } place ? Key(place) : null);

    public static IReadOnlyList<TableTransactionAction> WithoutPlace(StoredBroadcast broadcast) =>
        Change(broadcast, broadcast, place: null);

    /// <summary>The approximate size in a transaction's body, in bytes.</summary>
    public static long SizeOf(IEnumerable<TableTransactionAction> actions) =>
        actions.Sum(a => 1_024L + ((TableEntity)a.Entity).Sum(p => p.Value is byte[] bytes ? bytes.Length * 4L / 3 : 64L));

    public static StoredBroadcast ToStored(TableEntity row) =>
        new(
            row.GetRequired<BroadcastTask>(),
            row.GetString("SourceClusterId"),
            row.GetInt64("SourceTimeTick"),
            row.ETag,
            row.GetString(PlaceProperty));

    private static List<TableTransactionAction> Change(StoredBroadcast? before, StoredBroadcast next, string? place)
    {
        var row = ToRow(next, place);
        List<TableTransactionAction> actions =
        [
            before is null
                ? new TableTransactionAction(TableTransactionActionType.Add, row)
                : new TableTransactionAction(TableTransactionActionType.UpdateReplace, row, before.ETag),
        ];
        if (!string.Equals(before?.Place, place, StringComparison.Ordinal))
        {
            if (before?.Place is { } left)
            {
                actions.Add(new TableTransactionAction(TableTransactionActionType.Delete, new TableEntity(Partition, left)));
            }

            if (place is not null)
            {
                actions.Add(new TableTransactionAction(TableTransactionActionType.Add, new TableEntity(Partition, place)));
            }
        }

        return actions;
    }

    private static TableEntity ToRow(StoredBroadcast broadcast, string? place)
    {
        var row = new TableEntity(Partition, Key(broadcast.Task.BroadcastId)) { ["State"] = broadcast.Task.State.ToString() };
        if (broadcast.SourceClusterId is { } source)
        {
            row["SourceClusterId"] = source;
        }

        if (broadcast.SourceTimeTick is { } tick)
        {
            row["SourceTimeTick"] = tick;
        }

        if (place is not null)
        {
            row[PlaceProperty] = place;
        }

        if (broadcast.Task.TombstonedAt is { } endedAt)
        {
            row[EndedAt] = endedAt;
        }

        row.SetValue(broadcast.Task);
        return row;
    }
}
