using Azure;
using Azure.Data.Tables;
using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Detection;
using Baton.Functions.Hosting;
using Baton.Storage.Cluster;

namespace Baton.Functions.Topology;

/// <summary>
/// Table <c>Nodes</c>: when each node was last heard of, by the storage service's date. One row a node, written without condition by the
/// node itself, or here for one that beats over HTTP: only the newest beat matters.
/// </summary>
internal sealed class HeartbeatStore(ControlPlaneTables tables, TimeProvider time)
{
    private const string Partition = NodeRow.Partition;
    private static readonly string[] AtAlone = ["PartitionKey", "RowKey", NodeRow.AtColumn];

    /// <summary>
    /// Keeps a beat, by a single attempt: one that is carried out late would stand over a newer one, and while the storage is slow its node gives up and beats again.
    /// </summary>
    public Task WriteAsync(string nodeId, IReadOnlyList<HeartbeatChannel> channels, CancellationToken cancellationToken) =>
        NodeRow.WriteAsync(tables.NodesOnce, nodeId, new(time.GetUtcNow(), channels), cancellationToken);

    /// <summary>
    /// Forgets a node that has not beaten since <paramref name="before"/>. One that beats just now stays, or nobody would know of it until
    /// its next beat.
    /// </summary>
    public async Task ForgetAsync(string nodeId, DateTimeOffset before, CancellationToken cancellationToken)
    {
        var row = await tables.Nodes.GetEntityIfExistsAsync<TableEntity>(Partition, nodeId, AtAlone, cancellationToken);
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
            // It has beaten since.
        }
    }

    /// <summary>The last beat of every node, by id.</summary>
    public Task<IReadOnlyDictionary<string, NodeBeat>> ReadBeatsAsync(CancellationToken cancellationToken) =>
        NodeRow.ReadAllAsync(tables.Nodes, cancellationToken);

    /// <summary>The last beat of one node; null where there is none.</summary>
    public async Task<NodeBeat?> ReadBeatAsync(string nodeId, CancellationToken cancellationToken)
    {
        var row = await tables.Nodes.GetEntityIfExistsAsync<TableEntity>(Partition, nodeId, cancellationToken: cancellationToken);
        return row.HasValue ? NodeRow.BeatOf(row.Value!) : null;
    }

    /// <summary>When one node was last heard of (UTC), by a single attempt; null where it never was.</summary>
    public async Task<DateTimeOffset?> ReadOnceAsync(string nodeId, CancellationToken cancellationToken)
    {
        var row = await tables.NodesOnce.GetEntityIfExistsAsync<TableEntity>(Partition, nodeId, AtAlone, cancellationToken);
        return row.HasValue ? row.Value!.GetDateTimeOffset(NodeRow.AtColumn) : null;
    }

    /// <summary>When every node was last heard of (UTC), by id.</summary>
    public async Task<IReadOnlyDictionary<string, DateTimeOffset>> ReadAllAsync(CancellationToken cancellationToken)
    {
        var beats = new Dictionary<string, DateTimeOffset>(StringComparer.Ordinal);
        var filter = TableClient.CreateQueryFilter($"PartitionKey eq {Partition}");
        await foreach (var row in tables.Nodes.QueryAsync<TableEntity>(filter, select: AtAlone, cancellationToken: cancellationToken))
        {
            beats[row.RowKey] = row.GetDateTimeOffset(NodeRow.AtColumn)!.Value;
        }

        return beats;
    }

    /// <summary>What tells each node's last beat from its next, by a single attempt: for one who comes again soon.</summary>
    public Task<IReadOnlyList<SeenBeat>> ReadMarksOnceAsync(CancellationToken cancellationToken) =>
        NodeRow.ReadMarksAsync(tables.NodesOnce, cancellationToken);
}
