using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json;
using Azure.Data.Tables;
using Baton.Core.Recovery;
using Baton.Core.Runtime.Json;
using Baton.Functions.Runtime;
using Baton.Storage.Tables;

namespace Baton.Functions.Recovery;

/// <summary>A logged <see cref="RecoveryEvent"/>, as <c>GET /api/recovery/log</c> shows it. Its number is part of its key.</summary>
/// <schema name="number">description: 'With the session id, the entry''s unique key. Writing the entry twice keeps one row.'</schema>
/// <schema name="sessionId">description: The session that the entry is about; 0 if there is none.</schema>
/// <schema name="event">description: 'What happened: see [the events](design/replicas.md#reading-the-log).'</schema>
/// <schema name="detail">description: The reason or the figures; may be empty.</schema>
internal sealed record RecoveryEntry(
    DateTimeOffset At, long Number, string Channel, string Replica, long SessionId, string Event, string Detail)
{
    /// <summary>Numbers consecutive events.</summary>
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
    /// <summary>The most entries in a response.</summary>
    public const int MaxEntries = 1_000;

    public const string Partition = "recovery";

    private const int EntriesPerRow = 2_000;
    private const int RowsPerPage = 100;

    /// <summary>Idempotent.</summary>
    public async Task WriteAsync(IReadOnlyList<RecoveryEntry> entries, CancellationToken cancellationToken)
    {
        foreach (var some in entries.OrderBy(e => e.Channel, StringComparer.Ordinal).Chunk(EntriesPerRow))
        {
            await tables.Timeline.UpsertEntityAsync(ToRow(some), TableUpdateMode.Replace, cancellationToken);
        }
    }

    /// <summary>The newest entries, newest first. A null channel or replica matches all.</summary>
    public async Task<IReadOnlyList<RecoveryEntry>> ReadAsync(
        string? channel, string? replica, int last, CancellationToken cancellationToken)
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

    // Newest first: by time, then by number.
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
