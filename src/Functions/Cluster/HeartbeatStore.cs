using Azure;
using Azure.Data.Tables;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Http.Messages;
using Baton.Functions.Runtime;
using Baton.Storage.Cluster;

namespace Baton.Functions.Cluster;

/// <summary>
/// Table <c>Nodes</c>: each node's last heartbeat, timed by the storage service's clock. A node writes its own row, and its join
/// the first one. Writes are unconditional, since only the newest matters.
/// </summary>
internal sealed class HeartbeatStore(ControlPlaneTables tables, TimeProvider time)
{
    private const string Partition = NodeRow.Partition;
    private static readonly string[] TimeColumns = ["PartitionKey", "RowKey", NodeRow.AtColumn];

    /// <summary>Stores a heartbeat without retries: a late retry could overwrite a newer one, and the node sends another anyway.</summary>
    public Task WriteAsync(string nodeId, IReadOnlyList<HeartbeatChannel> channels, CancellationToken cancellationToken) =>
        NodeRow.WriteAsync(tables.NodesOnce, nodeId, new(time.GetUtcNow(), channels), cancellationToken);

    /// <summary>Deletes a row older than <paramref name="before"/>. A concurrent heartbeat keeps it, so a live node stays known.</summary>
    public async Task ForgetAsync(string nodeId, DateTimeOffset before, CancellationToken cancellationToken)
    {
        var row = await tables.Nodes.GetEntityIfExistsAsync<TableEntity>(Partition, nodeId, TimeColumns, cancellationToken);
        if (!row.HasValue || row.Value!.GetDateTimeOffset(NodeRow.AtColumn)!.Value >= before)
        {
            return;
        }

        try
        {
            await tables.Nodes.DeleteEntityAsync(Partition, nodeId, row.Value.ETag, cancellationToken);
        }
        catch (RequestFailedException e) when (ConditionalWrite.IsLostRace(e))
        {
            // A heartbeat arrived since the read.
        }
    }

    /// <summary>The last heartbeat of every node, by id.</summary>
    public Task<IReadOnlyDictionary<string, NodeBeat>> ReadBeatsAsync(CancellationToken cancellationToken) =>
        NodeRow.ReadAllAsync(tables.Nodes, cancellationToken);

    /// <summary>The last heartbeat of one node, or null.</summary>
    public async Task<NodeBeat?> ReadBeatAsync(string nodeId, CancellationToken cancellationToken)
    {
        var row = await tables.Nodes.GetEntityIfExistsAsync<TableEntity>(Partition, nodeId, cancellationToken: cancellationToken);
        return row.HasValue ? NodeRow.BeatOf(row.Value!) : null;
    }

    /// <summary>The time of one node's last heartbeat, or null. No retries.</summary>
    public async Task<DateTimeOffset?> ReadOnceAsync(string nodeId, CancellationToken cancellationToken)
    {
        var row = await tables.NodesOnce.GetEntityIfExistsAsync<TableEntity>(Partition, nodeId, TimeColumns, cancellationToken);
        return row.HasValue ? row.Value!.GetDateTimeOffset(NodeRow.AtColumn) : null;
    }

    /// <summary>The time of every node's last heartbeat, by id.</summary>
    public async Task<IReadOnlyDictionary<string, DateTimeOffset>> ReadAllAsync(CancellationToken cancellationToken)
    {
        var times = new Dictionary<string, DateTimeOffset>(StringComparer.Ordinal);
        var filter = TableClient.CreateQueryFilter($"PartitionKey eq {Partition}");
        await foreach (var row in tables.Nodes.QueryAsync<TableEntity>(filter, select: TimeColumns, cancellationToken: cancellationToken))
        {
            times[row.RowKey] = row.GetDateTimeOffset(NodeRow.AtColumn)!.Value;
        }

        return times;
    }
}
