using Baton.Core.Cluster.Operations;
using Baton.Core.Runtime.Errors;
using Baton.DevHost.Clusters;

namespace Baton.DevHost.Demo;

/// <summary>
/// Moves a channel as an operator does. The control plane rejects a move to a node whose heartbeat is late, at the request or in the
/// operation, and a failover wins over a move. Each is a conflict that passes on a busy machine: print it, wait, and ask again.
/// </summary>
internal sealed class PlannedMove(Narrator narrator, ClusterClient client, TimeSpan timeout)
{
    /// <summary>How often the move is requested at most.</summary>
    public const int MaxAttempts = 5;

    /// <summary>Requests the move until it ends in something other than a conflict, and reports the outcome as an observation.</summary>
    public async Task RunAsync(string channel, string nodeId, CancellationToken cancellationToken)
    {
        var request = $"POST /api/channels/{channel}/move to {nodeId}";
        for (var attempt = 1; ; attempt++)
        {
            await WaitForNextHeartbeatAsync(nodeId, cancellationToken);
            var response = await client.MoveAsync(channel, nodeId, cancellationToken);
            var operation = response.Body is { } accepted
                ? await client.OperationEndedAsync(accepted.OperationId, timeout, cancellationToken)
                : null;
            if ((operation?.Error ?? response.Problem) is { Code: nameof(ApiErrorCode.Conflict) } conflict
                && operation?.Status != OperationStatus.Succeeded
                && attempt < MaxAttempts)
            {
                narrator.Say($"{request}, attempt {attempt} of {MaxAttempts}: {conflict.Detail} Retrying after the node's next heartbeat.");
                continue;
            }

            if (operation is null)
            {
                narrator.Observe(request, seen: false, $"HTTP {response.Status}: {response.Problem?.Detail ?? response.Text}");
            }
            else
            {
                narrator.ObserveSucceeded(request, operation);
            }

            return;
        }
    }

    // A join counts as a heartbeat too. Only a later one shows that the node has finished starting.
    private Task WaitForNextHeartbeatAsync(string nodeId, CancellationToken cancellationToken)
    {
        DateTimeOffset? first = null;
        return ClusterClient.UntilAsync(
            $"node {nodeId} is a live member and sends heartbeats",
            async () => (await client.TopologyAsync(cancellationToken)).Nodes.SingleOrDefault(n => n.NodeId == nodeId)
                is { Failed: false, LastHeartbeat: { } last } && last != (first ??= last),
            timeout,
            cancellationToken);
    }
}
