using System.Globalization;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Functions.Cluster;
using Baton.Functions.Runtime;

namespace Baton.Functions.Recovery;

internal enum NodeOutcome
{
    /// <summary>It responded, and was sent the assignments that it lacked.</summary>
    Answered,

    /// <summary>No connection, or a timeout.</summary>
    Unreachable,

    /// <summary>It returned an error, or another node is at its address.</summary>
    Refused,

    /// <summary>Another caller was probing it.</summary>
    Skipped,
}

/// <summary>What a pass did on one node. <paramref name="Told"/> counts the channels that it was asked to open.</summary>
internal sealed record NodeReconciled(
    string NodeId, NodeOutcome Outcome, int Told, int Calls, DateTimeOffset DoneAt, string? Problem = null);

/// <summary>
/// Probes one node, reads its heartbeat, and sends the assignments that it lacks in one request. An unresponsive node is probed until its
/// circuit breaker opens: one lost packet does not open it, and a dead node delays only one pass.
/// </summary>
internal sealed class NodeReconciler(
    NodeClient nodes,
    HeartbeatStore heartbeats,
    CircuitStore circuits,
    ClusterOptions cluster,
    ReconcileOptions options,
    TimeProvider time,
    ILogger<NodeReconciler> logger)
{
    /// <summary>Without it, three refused connections would be one observation.</summary>
    private static readonly TimeSpan ProbeBackoff = TimeSpan.FromMilliseconds(100);

    /// <summary>A stale <paramref name="state"/> is harmless: the node or its log then knows a higher term.</summary>
    public async Task<NodeReconciled> RunAsync(ClusterState state, string nodeId, CancellationToken cancellationToken)
    {
        if (await circuits.TryBeginAsync(nodeId, time.GetUtcNow(), cancellationToken) is not { } circuit)
        {
            return new NodeReconciled(nodeId, NodeOutcome.Skipped, 0, 0, time.GetUtcNow());
        }

        var visit = new Visit(circuit);
        using var timeout = new CancellationTokenSource(options.NodeTimeout, time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        var (outcome, told, problem) = (NodeOutcome.Answered, 0, default(string));
        try
        {
            (told, problem) = await VisitAsync(state, nodeId, visit, limit.Token);
            outcome = problem is null ? NodeOutcome.Answered : NodeOutcome.Refused;
        }
        catch (NodeCallException e)
        {
            (outcome, problem) = (e.Failure == NodeCallFailure.Refused ? NodeOutcome.Refused : NodeOutcome.Unreachable, e.Message);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            visit.Fail(time.GetUtcNow());
            (outcome, problem) = (
                NodeOutcome.Unreachable,
                string.Create(CultureInfo.InvariantCulture, $"timed out after {options.NodeTimeout.TotalMilliseconds:0} ms"));
        }

        if (problem is not null)
        {
            logger.LogWarning("Failed to reconcile node {NodeId}: {Problem}", nodeId, problem);
        }

        // A response closes the circuit breaker. Failures count one by one, in order.
        await circuits.UpdateAsync(
            nodeId,
            c => visit.FailedAt.Count == 0 ? c.Succeeded() : visit.FailedAt.Aggregate(c, (next, at) => next.Failed(at)),
            cancellationToken);
        return new NodeReconciled(nodeId, outcome, told, visit.Calls, time.GetUtcNow(), problem);
    }

    private async Task<(int Told, string? Problem)> VisitAsync(
        ClusterState state, string nodeId, Visit visit, CancellationToken cancellationToken)
    {
        var endpoint = state.Nodes[nodeId].Endpoint;
        var identity = await ProbeAsync(endpoint, visit, cancellationToken);
        if (identity.NodeId != nodeId || identity.ClusterId != cluster.Id)
        {
            // If another node opened the channels, it would fence their leader.
            return (0, $"{endpoint} is node '{identity.NodeId}' of cluster '{identity.ClusterId}'");
        }

        // Without a heartbeat that lists channels, all are sent: opening is idempotent.
        var held = await heartbeats.ReadBeatAsync(nodeId, cancellationToken);
        var lacking = Assignments.Lacking(state, nodeId, held?.Channels ?? []);
        if (lacking.Count > 0)
        {
            await CallAsync(
                visit,
                async () =>
                {
                    var request = new OpenChannelsRequest([.. lacking.Select(a => new ChannelAtTerm(a.Channel, a.Term))]);
                    await nodes.OpenManyAsync(endpoint, request, options.CallTimeout, cancellationToken);
                    return true;
                });
        }

        return (lacking.Count, null);
    }

    private async Task<ProcessIdentity> ProbeAsync(Uri endpoint, Visit visit, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                return await CallAsync(visit, () => nodes.HealthAsync(endpoint, options.ProbeTimeout, cancellationToken));
            }
            catch (NodeCallException e) when (e.Failure != NodeCallFailure.Refused && visit.MayTryAgain)
            {
                await Task.Delay(ProbeBackoff, time, cancellationToken);
            }
        }
    }

    private async Task<T> CallAsync<T>(Visit visit, Func<Task<T>> call)
    {
        visit.Calls++;
        try
        {
            return await call();
        }
        catch (NodeCallException e)
        {
            // An error response shows that the node is alive, unless something else sent it.
            if (e.Failure != NodeCallFailure.Refused || e.Problem is null)
            {
                visit.Fail(time.GetUtcNow());
            }

            throw;
        }
    }

    /// <summary>The calls to one node, and its circuit breaker after them.</summary>
    private sealed class Visit(NodeCircuit circuit)
    {
        private NodeCircuit _circuit = circuit;

        public int Calls { get; set; }

        public List<DateTimeOffset> FailedAt { get; } = [];

        public bool MayTryAgain => _circuit.OpenedAt is null;

        public void Fail(DateTimeOffset at)
        {
            FailedAt.Add(at);
            _circuit = _circuit.Failed(at);
        }
    }
}
