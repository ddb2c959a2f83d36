using Baton.Core.Cluster;
using Baton.Core.Http.Routes;
using Baton.Core.Recovery;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;

namespace Baton.Functions.Recovery;

/// <summary>Validates a request for recovery sessions against the cluster state.</summary>
internal static class AssignmentCheck
{
    // More than a channel has, those on failed nodes included.
    private const int MaxTargets = 16;

    /// <exception cref="ApiException">The request is invalid.</exception>
    public static AssignmentIntent IntentOf(AssignmentsRequest body, ClusterState state)
    {
        Require(Names.IsValidId(body.Channel), "'channel' must name a channel.");
        Require(body.Epoch >= 1, $"'epoch' is {body.Epoch}: terms start at 1.");
        if (!state.Channels.TryGetValue(body.Channel!, out var channel))
        {
            throw new ApiException(ApiErrorCode.NotFound, $"There is no channel '{body.Channel}'.");
        }

        if (body.Epoch > channel.Term)
        {
            throw new ApiException(
                ApiErrorCode.Conflict,
                $"Channel {body.Channel} is at term {channel.Term}, not {body.Epoch}. "
                + "A future epoch would cause requests with earlier epochs to be rejected.");
        }

        // An empty list ends all sessions, so a missing one must not count as empty.
        Require(body.Replicas is not null, "'replicas' is missing: list all of the channel's replicas.");
        var replicas = body.Replicas!.Select(r => Checked(r, body.Channel!, channel, state)).ToList();
        Require(replicas.DistinctBy(r => r.ReplicaId, StringComparer.Ordinal).Count() == replicas.Count, "'replicas' names a node twice.");
        var targets = body.RecoveryTargets ?? new Dictionary<string, SessionKind>(StringComparer.Ordinal);
        Require(targets.Count <= MaxTargets, $"'recoveryTargets' has {targets.Count} entries; the maximum is {MaxTargets}.");
        Require(targets.Keys.All(Names.IsValidId), "'recoveryTargets' must be keyed by node id.");
        return new AssignmentIntent(body.Channel!, body.Epoch, replicas, targets);
    }

    private static AssignedReplica Checked(AssignedReplicaRequest? replica, string name, ChannelState channel, ClusterState state)
    {
        Require(Names.IsValidId(replica?.ReplicaId), "'replicaId' must name a node of the cluster.");
        if (!state.Nodes.TryGetValue(replica!.ReplicaId!, out var node) || channel.Replicas.All(r => r.NodeId != replica.ReplicaId))
        {
            throw new ApiException(
                ApiErrorCode.InvalidArgument,
                $"Node '{replica.ReplicaId}' has no replica of channel {name}: list the replicas that GET /api/topology shows.");
        }

        var known = ReplicaEndpoint.Of(node);
        Require(
            replica.Endpoint is null || replica.Endpoint == known,
            $"Node {replica.ReplicaId} is at {known.ControlAddress}, version {known.Version}: omit 'endpoint', or give these values.");
        return new AssignedReplica(replica.ReplicaId!, known);
    }

    private static void Require(bool holds, string otherwise)
    {
        if (!holds)
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, otherwise);
        }
    }
}
