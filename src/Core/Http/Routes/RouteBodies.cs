using System.Text.Json.Serialization;
using Baton.Core.Cluster;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Recovery;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Http.Routes;

/// <summary>Body of <c>POST /api/recovery/assignments</c>.</summary>
/// <param name="Channel">The channel.</param>
/// <param name="Epoch">The channel's term. A request with a term below the known one has no effect.</param>
/// <param name="Replicas">All replicas of the channel. Recovery of any other replica is abandoned.</param>
/// <param name="RecoveryTargets">The replicas that should get a session, as node id and kind of recovery.</param>
/// <schema name="epoch">minimum: 1</schema>
/// <schema name="recoveryTargets">maxProperties: 16</schema>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record AssignmentsRequest(string? Channel, long Epoch, IReadOnlyList<AssignedReplicaRequest?>? Replicas,
    IReadOnlyDictionary<string, SessionKind>? RecoveryTargets) : IRequestBody;

/// <summary>A replica in a recovery assignment.</summary>
/// <param name="ReplicaId">The id of its node.</param>
/// <param name="Endpoint">
/// The replica's address; by default, the address that its node joined with. Any other address is rejected, because the cluster's secret
/// would be sent there.
/// </param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record AssignedReplicaRequest(string? ReplicaId, ReplicaEndpoint? Endpoint = null);

/// <summary>A replica as <c>GET /api/recovery/replicas</c> shows it, with its last session unless that completed.</summary>
/// <schema name="epoch">description: The channel's term against which the replica is evaluated.</schema>
/// <schema name="session">description: 'Its last session that did not complete, if any.'</schema>
public sealed record RecoveryView(
    string Channel, string ReplicaId, ReplicaEndpoint Endpoint, long Epoch, ReplicaProgress State, RecoverySession? Session);

/// <summary>The response to a health probe.</summary>
public sealed record HealthView(string Status, string ClusterId, ClusterRole Role);

/// <summary>A queued failure report.</summary>
/// <param name="EventId">The id of the queued event. A report with the same id changes nothing.</param>
public sealed record NodeFailedAccepted(string EventId);

/// <summary>A node's health.</summary>
/// <param name="Status">ok while the process serves.</param>
/// <param name="NodeId">Who it is.</param>
/// <param name="ClusterId">Its cluster.</param>
/// <param name="Incarnation">
/// The incarnation assigned by the control plane; 0 until the node has joined. A node serves without the control plane, so 0 is not
/// unhealthy.
/// </param>
/// <param name="ChannelsLed">How many channels it leads.</param>
/// <param name="Instance">
/// A random id chosen at process start. It tells the caller which of two processes with the same node id responded.
/// </param>
public sealed record NodeHealth(string Status, string NodeId, string ClusterId, long Incarnation, int ChannelsLed, string Instance)
{
    /// <summary>Its version. Absent before 0.11.0.</summary>
    public string? ProgramVersion { get; init; }
}

/// <summary>The body of <c>POST /mirror/commit</c> and of its response.</summary>
/// <param name="Kafka">Kafka's OffsetCommit request or response.</param>
public sealed record RelayedCommit(byte[] Kafka) : IRequestBody;
