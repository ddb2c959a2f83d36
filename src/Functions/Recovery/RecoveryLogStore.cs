using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json;
using Azure.Data.Tables;
using Baton.Core.Api;
using Baton.Core.Recovery;
using Baton.Functions.Hosting;
using Baton.Storage.Tables;

namespace Baton.Functions.Recovery;

/// <summary>An event of the log: <c>GET /api/recovery/log</c>.</summary>
/// <param name="At">When (UTC).</param>
/// <param name="Number">With the session, what makes it one of its kind: writing it twice keeps one row.</param>
/// <param name="Channel">The channel.</param>
/// <param name="Replica">The replica's id.</param>
/// <param name="SessionId">The session that it is about; 0 where it is about none.</param>
/// <param name="Event">What happened: a name of <see cref="RecoveryEvents"/>.</param>
/// <param name="Detail">Why, or with which numbers; may be empty.</param>
internal sealed record RecoveryEntry(DateTimeOffset At, long Number, string Channel, string Replica, long SessionId, string Event, string Detail)
{
    /// <summary>Events that happened one after the other.</summary>
    public static IReadOnlyList<RecoveryEntry> Of(IEnumerable<RecoveryEvent> events, DateTimeOffset at, long afterNumber) =>
        [.. events.Select((e, i) => new RecoveryEntry(at, afterNumber + 1 + i, e.Channel, e.Replica, e.SessionId, e.Event, e.Detail))];
}

/// <summary>
/// Table <c>Timeline</c>, partition <c>recovery</c>: append-only; row keys run backwards in time, so that the newest come first. A row has
/// the entries of one write. The newest gives the row its key and is in column <c>Entry</c>, the only one that earlier versions read. The
/// others are the row's large value. An entry that was written twice may be in two rows, and is read once.
/// </summary>
internal sealed class RecoveryLogStore(ControlPlaneTables tables)
{
    /// <summary>The most entries an answer holds.</summary>
    public const int MaxEntries = 1_000;

    /// <summary>The partition.</summary>
    public const string Partition = "recovery";

    private const int EntriesPerRow = 2_000;
    private const int RowsPerPage = 100;

    /// <summary>Writes entries; the same again changes nothing.</summary>
    public async Task WriteAsync(IReadOnlyList<RecoveryEntry> entries, CancellationToken cancellationToken)
    {
        foreach (var some in entries.OrderBy(e => e.Channel, StringComparer.Ordinal).Chunk(EntriesPerRow))
        {
            await tables.Timeline.UpsertEntityAsync(ToRow(some), TableUpdateMode.Replace, cancellationToken);
        }
    }

    /// <summary>The newest entries, newest first.</summary>
    /// <param name="channel">Only this channel's; null for all.</param>
    /// <param name="replica">Only this replica's; null for all.</param>
    /// <param name="last">How many at most.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task<IReadOnlyList<RecoveryEntry>> ReadAsync(string? channel, string? replica, int last, CancellationToken cancellationToken)
    {
        var filter = TableClient.CreateQueryFilter($"PartitionKey eq {Partition}")
            + (channel is null ? string.Empty : TableClient.CreateQueryFilter(
                $" and (Channel eq {channel} or (FirstChannel le {channel} and LastChannel ge {channel}))"))
            + (replica is null ? string.Empty : TableClient.CreateQueryFilter(
                $" and (Replica eq {replica} or (FirstReplica le {replica} and LastReplica ge {replica}))"));
        var found = new SortedList<string, RecoveryEntry>(StringComparer.Ordinal);
        await foreach (var row in tables.Timeline.QueryAsync<TableEntity>(filter, RowsPerPage, cancellationToken: cancellationToken))
        {
            var newest = JsonSerializer.Deserialize<RecoveryEntry>(row.GetString("Entry") ?? "null", BatonJson.Options)
                ?? throw new InvalidDataException($"Recovery row {row.RowKey} holds no entry.");
            if (found.Count >= last && string.CompareOrdinal(KeyOf(newest), found.Keys[last - 1]) > 0)
            {
                break;
            }

            foreach (var entry in (LargeValue.Read<RecoveryEntry[]>(row) ?? []).Prepend(newest)
                .Where(e => (channel is null || e.Channel == channel) && (replica is null || e.Replica == replica)))
            {
                found[KeyOf(entry)] = entry;
            }
        }

        return [.. found.Values.Take(last)];
    }

    // Of entries of one moment the later number comes first, as the later moment does.
    private static string KeyOf(RecoveryEntry e) => string.Create(
        CultureInfo.InvariantCulture,
        $"{DateTime.MaxValue.Ticks - e.At.UtcTicks:D19}-{long.MaxValue - e.Number:D19}-{e.SessionId}-{e.Channel}-{e.Replica}");

    private static TableEntity ToRow(RecoveryEntry[] entries)
    {
        RecoveryEntry[] sorted = [.. entries.OrderBy(KeyOf, StringComparer.Ordinal)];
        var newest = sorted[0];
        var row = new TableEntity(Partition, KeyOf(newest))
        {
            ["Channel"] = newest.Channel,
            ["Replica"] = newest.Replica,
            ["Entry"] = JsonSerializer.Serialize(newest, BatonJson.Options),
        };
        if (sorted.Length > 1)
        {
            // Another write may have the same newest entry and other older ones.
            var older = JsonSerializer.SerializeToUtf8Bytes(sorted[1..], BatonJson.Options);
            row.RowKey += $"-{Convert.ToHexStringLower(SHA256.HashData(older))[..16]}";
            LargeValue.WriteUtf8(row, older);
            row["FirstChannel"] = entries.Select(e => e.Channel).Min(StringComparer.Ordinal);
            row["LastChannel"] = entries.Select(e => e.Channel).Max(StringComparer.Ordinal);
            row["FirstReplica"] = entries.Select(e => e.Replica).Min(StringComparer.Ordinal);
            row["LastReplica"] = entries.Select(e => e.Replica).Max(StringComparer.Ordinal);
        }

        return row;
    }
}
