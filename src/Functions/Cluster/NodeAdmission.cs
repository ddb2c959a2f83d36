using System.Net.Sockets;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Functions.Runtime;

namespace Baton.Functions.Cluster;

/// <summary>
/// Gathers the facts for <see cref="Admission"/>. It calls a joining process at its advertised address, and also any other process with a
/// recent heartbeat under the same id. The calls run in parallel, as control calls without retries: a reachable node responds in
/// milliseconds. It does not change the cluster state.
/// </summary>
internal sealed class NodeAdmission(
    NodeClient nodes,
    HeartbeatStore heartbeats,
    TimelineStore timeline,
    ClusterOptions cluster,
    FailoverOptions options,
    TimeProvider time,
    ILogger<NodeAdmission> logger)
{
    /// <summary>The most that a join may be held up.</summary>
    public static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Returns if the process may join. <paramref name="before"/> is the node's entry in the current state.</summary>
    /// <exception cref="ApiException">The join is refused: see <see cref="Admission.Judge"/>.</exception>
    public async Task CheckAsync(JoinNodeRequest join, string nodeId, NodeState? before, CancellationToken cancellationToken)
    {
        var applicant = new Applicant(cluster.Id, nodeId, join.Endpoint, join.Instance);
        var hasRival = Admission.HasRival(before, join.Instance) && await HasRecentHeartbeatAsync(nodeId, cancellationToken);
        var own = CallAsync(join.Endpoint, cancellationToken);
        var rivals = !hasRival ? null
            : IsSameListener(before!.Endpoint, join.Endpoint) ? own : CallAsync(before.Endpoint, cancellationToken);
        var refusal = Admission.Judge(applicant, before, await own, rivals is null ? null : await rivals);
        if (refusal is null)
        {
            return;
        }

        logger.LogWarning("Rejected the join of node {NodeId}: {Reason}", nodeId, refusal.Detail);
        if (refusal.HeldBy is not null)
        {
            // The refused process exits, so there is one entry for each start.
            var row = new TimelineEntry($"refused-{nodeId}-{join.Instance}", TimelineKinds.NodeRefused, time.GetUtcNow(), refusal.Detail);
            await timeline.AddAsync(row, cancellationToken);
        }

        throw refusal.ToException();
    }

    /// <summary>Returns if <see cref="Releases"/> lets the process join. It calls the old members that must have stopped.</summary>
    /// <exception cref="ApiException">The join is refused.</exception>
    public async Task CheckReleaseAsync(JoinNodeRequest join, string nodeId, ClusterState state, CancellationToken cancellationToken)
    {
        var refusal = Releases.CheckJoin(state, nodeId, join.Level);
        if (refusal is null)
        {
            var blockers = await Task.WhenAll(Releases.FindOldMembers(state).Select(CheckStoppedAsync));
            refusal = blockers.OfType<ApiError>().FirstOrDefault();
        }

        if (refusal is not null)
        {
            logger.LogWarning("Rejected the join of node {NodeId}: {Reason}", nodeId, refusal.Detail);
            throw refusal.ToException();
        }

        async Task<ApiError?> CheckStoppedAsync(string oldId)
        {
            var call = await CallAsync(state.Nodes[oldId].Endpoint, cancellationToken);
            return Releases.CheckStopped(state, oldId, call, await HasRecentHeartbeatAsync(oldId, cancellationToken));
        }
    }

    // A node that restarts with a certificate keeps its port and changes its scheme.
    private static bool IsSameListener(Uri one, Uri other) =>
        one.IdnHost == other.IdnHost && one.Port == other.Port && one.PathAndQuery == other.PathAndQuery;

    private async Task<bool> HasRecentHeartbeatAsync(string nodeId, CancellationToken cancellationToken) =>
        await heartbeats.ReadOnceAsync(nodeId, cancellationToken) + options.HeartbeatTimeout > time.GetUtcNow();

    private async Task<AddressCall> CallAsync(Uri endpoint, CancellationToken cancellationToken)
    {
        try
        {
            var who = await nodes.HealthAsync(endpoint, CallTimeout, cancellationToken);

            // The response is untrusted: only well-formed ids may appear in a message.
            return Names.IsValidId(who.NodeId) && Names.IsValidId(who.ClusterId)
                ? new AddressCall(who, $"node '{who.NodeId}' of cluster '{who.ClusterId}' responded")
                : new AddressCall(null, "the response is not from a Baton node");
        }
        catch (NodeCallException e)
        {
            return new AddressCall(null, Describe(e), IsConnectionRefused(e));
        }
    }

    private static bool IsConnectionRefused(NodeCallException failure) =>
        failure.InnerException?.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionRefused };

    private static string Describe(NodeCallException failure) => failure switch
    {
        { Failure: NodeCallFailure.Refused } => "the response is not from a Baton node",
        { InnerException: HttpRequestException e } => e.Message,
        { Failure: NodeCallFailure.Unreachable } => "the connection timed out",
        _ => "the request timed out",
    };
}
