using Azure.Data.Tables;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Failover.Detection;
using Baton.Core.Http.Messages;
using Baton.Storage.Tables;

namespace Baton.Storage.Cluster;

/// <summary>
/// Partition <c>node</c> of table <c>Nodes</c>: a row a node, written without condition by the node itself, or for it, with every
/// heartbeat. Only the newest matters.
/// </summary>
public static class NodeRow
{
    /// <summary>The partition.</summary>
    public const string Partition = "node";

    /// <summary>
    /// When the node was last heard of (UTC), by the clock of whoever wrote it: for people, and for those who need no exact answer.
    /// </summary>
    public const string AtColumn = "At";

    private const string VersionColumn = "ProgramVersion";
    private const string BytesPerSecondColumn = "BytesPerSecond";
    private const string CoresColumn = "Cores";
    private const string WritesPerSecondColumn = "WritesPerSecond";
    private const string ClientsWaitColumn = "ClientsWait";

    private static readonly string[] Marks = ["PartitionKey", "RowKey", AtColumn, "Timestamp", WritesPerSecondColumn, ClientsWaitColumn];

    /// <summary>Keeps a beat.</summary>
    public static Task WriteAsync(TableClient table, string nodeId, NodeBeat beat, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(table);
        ArgumentNullException.ThrowIfNull(beat);
        var row = new TableEntity(Partition, nodeId) { [AtColumn] = beat.At };
        if (beat.ProgramVersion is not null)
        {
            row[VersionColumn] = beat.ProgramVersion;
        }

        if (beat.ClientsWait)
        {
            row[ClientsWaitColumn] = true;
        }

        if (beat.Load is { } load)
        {
            (row[BytesPerSecondColumn], row[CoresColumn]) = (load.BytesPerSecond, load.Cores);
            row[WritesPerSecondColumn] = load.WritesPerSecond;
        }

        try
        {
            LargeValue.Write(row, beat.Channels);
        }
        catch (LargeValueTooLongException)
        {
            // A node whose channels do not fit, even compressed, goes without this detail; its beat counts all the same.
        }

        return table.UpsertEntityAsync(row, TableUpdateMode.Replace, cancellationToken);
    }

    /// <summary>The last beat of every node, by id.</summary>
    public static async Task<IReadOnlyDictionary<string, NodeBeat>> ReadAllAsync(TableClient table, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(table);
        var beats = new Dictionary<string, NodeBeat>(StringComparer.Ordinal);
        var filter = TableClient.CreateQueryFilter($"PartitionKey eq {Partition}");
        await foreach (var row in table.QueryAsync<TableEntity>(filter, cancellationToken: cancellationToken).ConfigureAwait(false))
        {
            beats[row.RowKey] = BeatOf(row);
        }

        return beats;
    }

    /// <summary>The beat that a row holds.</summary>
    public static NodeBeat BeatOf(TableEntity row)
    {
        ArgumentNullException.ThrowIfNull(row);
        var channels = LargeValue.Read<IReadOnlyList<HeartbeatChannel>>(row) ?? [];
        return new NodeBeat(row.GetDateTimeOffset(AtColumn)!.Value, channels, row.GetString(VersionColumn))
        {
            ClientsWait = row.GetBoolean(ClientsWaitColumn) == true,
            Load = row.GetInt64(BytesPerSecondColumn) is { } bytes && row.GetInt32(CoresColumn) is { } cores
                ? new(bytes, cores, row.GetDouble(WritesPerSecondColumn) ?? 0)
                : null,
        };
    }

    /// <summary>What tells one beat of a node from the next, for every node.</summary>
    public static async Task<IReadOnlyList<SeenBeat>> ReadMarksAsync(TableClient table, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(table);
        var seen = new List<SeenBeat>();
        var filter = TableClient.CreateQueryFilter($"PartitionKey eq {Partition}");
        var rows = table.QueryAsync<TableEntity>(filter, select: Marks, cancellationToken: cancellationToken);
        await foreach (var row in rows.ConfigureAwait(false))
        {
            seen.Add(MarkOf(row));
        }

        return seen;
    }

    /// <summary>
    /// The same for <paramref name="nodes"/>, a call each: a query for two rows reads the whole partition, and would do so for every node.
    /// </summary>
    public static async Task<IReadOnlyList<SeenBeat>> ReadMarksAsync(
        TableClient table, IEnumerable<string> nodes, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(table);
        ArgumentNullException.ThrowIfNull(nodes);
        var rows = await Task.WhenAll(nodes.Select(n => table.GetEntityIfExistsAsync<TableEntity>(Partition, n, Marks, cancellationToken)))
            .ConfigureAwait(false);
        return [.. rows.Where(r => r.HasValue).Select(r => MarkOf(r.Value!))];
    }

    private static SeenBeat MarkOf(TableEntity row) => new(
        row.RowKey,
        row.Timestamp ?? default,
        $"{row.ETag} {row.GetDateTimeOffset(AtColumn)?.UtcTicks}",
        row.GetDouble(WritesPerSecondColumn),
        row.GetBoolean(ClientsWaitColumn) == true);
}
