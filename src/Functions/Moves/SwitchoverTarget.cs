using System.Globalization;
using Baton.Core.Api;
using Baton.Functions.Topology;

namespace Baton.Functions.Moves;

/// <summary>Whether a node that is to lead is there. Not the state's business: it would move a channel to a silent node, to move it away again as soon as the silence counts.</summary>
internal sealed class SwitchoverTarget(HeartbeatStore heartbeats, FailoverOptions options, TimeProvider time)
{
    /// <summary>Why <paramref name="nodeId"/> cannot be given a channel; null where it can.</summary>
    public async Task<ApiError?> CheckAsync(string nodeId, CancellationToken cancellationToken)
    {
        // Before the read: the time that a slow read takes is not the node's silence.
        var now = time.GetUtcNow();
        var lastHeard = await heartbeats.ReadAllAsync(cancellationToken);
        var silence = now - lastHeard.GetValueOrDefault(nodeId);
        return silence < options.HeartbeatTimeout
            ? null
            : ApiError.Conflict(lastHeard.ContainsKey(nodeId)
                ? string.Create(
                    CultureInfo.InvariantCulture,
                    $"Node '{nodeId}' has sent no heartbeat for {(long)silence.TotalMilliseconds} ms: choose another node.")
                : $"Node '{nodeId}' has sent no heartbeat: choose another node.");
    }
}
