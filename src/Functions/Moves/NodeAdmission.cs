using System.Net.Sockets;
using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Functions.Hosting;
using Baton.Functions.Topology;

namespace Baton.Functions.Moves;

/// <summary>
/// Finds out what <see cref="Admission"/> judges by: calls a process that asks to be taken in at the address that it gives out, and, where
/// another has joined under its id and was heard of just now, that one at its own. Both at once, by one attempt each, over the way that
/// orders to nodes take: who can be reached answers in milliseconds, and nobody waits for an applicant who cannot. Changes nothing.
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

    /// <summary>Returns if the process can be taken in.</summary>
    /// <param name="join">What it says of itself.</param>
    /// <param name="nodeId">The node that it says it is.</param>
    /// <param name="before">That node as the state has it.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="ApiException">Why it is not taken in now: see <see cref="Admission.Judge"/>.</exception>
    public async Task CheckAsync(JoinNodeRequest join, string nodeId, NodeState? before, CancellationToken cancellationToken)
    {
        var applicant = new Applicant(cluster.Id, nodeId, join.Endpoint, join.Instance);
        var hasRival = Admission.HasRival(before, join.Instance) && await IsHeardOfAsync(nodeId, cancellationToken);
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
            // Its process ends upon this: one row for each that was started.
            var row = new TimelineEntry($"refused-{nodeId}-{join.Instance}", TimelineKinds.NodeRefused, time.GetUtcNow(), refusal.Detail);
            await timeline.AddAsync(row, cancellationToken);
        }

        throw refusal.ToException();
    }

    // A node that restarts with a certificate keeps its port and changes its scheme.
    private static bool IsSameListener(Uri one, Uri other) =>
        one.IdnHost == other.IdnHost && one.Port == other.Port && one.PathAndQuery == other.PathAndQuery;

    private async Task<bool> IsHeardOfAsync(string nodeId, CancellationToken cancellationToken) =>
        await heartbeats.ReadOnceAsync(nodeId, cancellationToken) + options.HeartbeatTimeout > time.GetUtcNow();

    private async Task<AddressCall> CallAsync(Uri endpoint, CancellationToken cancellationToken)
    {
        try
        {
            var who = await nodes.HealthAsync(endpoint, CallTimeout, cancellationToken);

            // What a stranger says of itself goes into no text unless it has the form of an id.
            return Names.IsValidId(who.NodeId) && Names.IsValidId(who.ClusterId)
                ? new AddressCall(who, $"node '{who.NodeId}' of cluster '{who.ClusterId}' responded")
                : new AddressCall(null, "the response is not from a Baton node");
        }
        catch (NodeCallException e)
        {
            return new AddressCall(null, Saw(e), NobodyListens(e));
        }
    }

    private static bool NobodyListens(NodeCallException failure) =>
        failure.InnerException?.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionRefused };

    private static string Saw(NodeCallException failure) => failure switch
    {
        { Failure: NodeCallFailure.Refused } => "the response is not from a Baton node",
        { InnerException: HttpRequestException e } => e.Message,
        { Failure: NodeCallFailure.Unreachable } => "the connection timed out",
        _ => "the request timed out",
    };
}
