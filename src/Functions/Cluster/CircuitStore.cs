using Azure;
using Azure.Data.Tables;
using Baton.Core.Cluster;
using Baton.Functions.Runtime;

namespace Baton.Functions.Cluster;

/// <summary>
/// The circuit breakers that all instances share: table <c>Nodes</c>, partition <c>circuit</c>. Only a node with recent failed calls has a
/// row, so a healthy cluster costs one empty query. Failovers ignore the circuits.
/// </summary>
internal sealed class CircuitStore(ControlPlaneTables tables, ConditionalWrite conditional)
{
    private const string Partition = "circuit";

    /// <summary>The circuits that are open or have failures, by node id.</summary>
    public async Task<IReadOnlyDictionary<string, NodeCircuit>> ReadAllAsync(CancellationToken cancellationToken)
    {
        var circuits = new Dictionary<string, NodeCircuit>(StringComparer.Ordinal);
        var filter = TableClient.CreateQueryFilter($"PartitionKey eq {Partition}");
        await foreach (var row in tables.Nodes.QueryAsync<TableEntity>(filter, cancellationToken: cancellationToken))
        {
            circuits[row.RowKey] = row.GetRequired<NodeCircuit>();
        }

        return circuits;
    }

    /// <summary>Applies a rule, retrying on conflicts, and returns the result. An unchanged circuit is not written.</summary>
    public Task<NodeCircuit> UpdateAsync(string nodeId, Func<NodeCircuit, NodeCircuit> rule, CancellationToken cancellationToken) =>
        conditional.RunAsync(
            $"the circuit of node {nodeId}",
            async ct =>
            {
                var (circuit, etag) = await ReadAsync(nodeId, ct);
                var next = rule(circuit);
                if (!ReferenceEquals(next, circuit))
                {
                    await WriteAsync(nodeId, next, etag, ct);
                }

                return next;
            },
            cancellationToken);

    /// <summary>
    /// The node's circuit if a call may start now, else null. A conditional write gives a half-open circuit's trial call to one caller.
    /// </summary>
    public async Task<NodeCircuit?> TryBeginAsync(string nodeId, DateTimeOffset now, CancellationToken cancellationToken)
    {
        var (circuit, etag) = await ReadAsync(nodeId, cancellationToken);
        if (!circuit.Allows(now))
        {
            return null;
        }

        var tried = circuit.Tried(now);
        if (ReferenceEquals(tried, circuit))
        {
            return circuit;
        }

        try
        {
            await WriteAsync(nodeId, tried, etag, cancellationToken);
            return tried;
        }
        catch (RequestFailedException e) when (ConditionalWrite.IsLostRace(e))
        {
            return null;
        }
    }

    private async Task<(NodeCircuit Circuit, ETag ETag)> ReadAsync(string nodeId, CancellationToken cancellationToken)
    {
        var row = await tables.Nodes.GetEntityIfExistsAsync<TableEntity>(Partition, nodeId, cancellationToken: cancellationToken);
        return row.HasValue ? (row.Value!.GetRequired<NodeCircuit>(), row.Value!.ETag) : (NodeCircuit.Closed, default);
    }

    private Task<Response> WriteAsync(string nodeId, NodeCircuit circuit, ETag etag, CancellationToken cancellationToken)
    {
        if (circuit is { OpenedAt: null, Failures.Count: 0 })
        {
            return tables.Nodes.DeleteEntityAsync(Partition, nodeId, etag, cancellationToken);
        }

        var row = new TableEntity(Partition, nodeId);
        row.SetValue(circuit);
        return etag == default
            ? tables.Nodes.AddEntityAsync(row, cancellationToken)
            : tables.Nodes.UpdateEntityAsync(row, etag, TableUpdateMode.Replace, cancellationToken);
    }
}
