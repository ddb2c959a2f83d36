using System.Globalization;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Text;
using Baton.Edge.Connections;
using Baton.Edge.Queues;
using Baton.Functions.Runtime;
using Baton.Functions.Runtime.Messaging;

namespace Baton.Functions.Cluster;

/// <summary>
/// <c>PUT /api/nodes/{nodeId}</c>: a node joins or rejoins with a new incarnation. It leads its former channels at the next term or not at
/// all. The first join of a cluster creates the metadata channel in the same write. A removed node gets 409 until its process restarts;
/// <see cref="Admission"/> and <see cref="Releases"/> have the other rules. A crash before the state is written leaves only a heartbeat.
/// </summary>
internal sealed class NodeJoin(
    ClusterAccess access,
    ClusterStateStore states,
    HeartbeatStore heartbeats,
    NodeAdmission admission,
    ReplicateConfigurationStore configurations,
    PlacementOptions placement,
    FailoverOptions failover,
    WatchRules watch,
    DeletedLogOptions deletedLogs,
    ClusterOptions cluster,
    ConditionalWrite conditional,
    IMessageQueues queues,
    TimeProvider time,
    ILogger<NodeJoin> logger)
{
    private const int MaxBodyBytes = 16 * 1024;
    private const int MaxCapacity = 1_000;

    [Function("NodeJoin")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "put", Route = TopologyRoutes.JoinNodePath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        access.RequireNode(request);
        var nodeId = request.RouteId("nodeId");
        var join = await RequestBody.ReadAsync<JoinNodeRequest>(request, MaxBodyBytes, cancellationToken);
        Check(join);

        // Read before any write, so that a failing join does not use up an incarnation and its channels' terms on each retry.
        var known = (await states.ReadAsync(cancellationToken)).State;
        var replicationStatus = await ReadStandingAsync(known, cancellationToken);
        if (ClusterMembership.RefusalOfRemoved(known, nodeId, join.Instance) is { } removed)
        {
            throw removed.ToException();
        }

        await admission.CheckReleaseAsync(join, nodeId, known, cancellationToken);
        await admission.CheckAsync(join, nodeId, known.Nodes.GetValueOrDefault(nodeId), cancellationToken);

        var live = (await heartbeats.ReadAllAsync(cancellationToken))
            .Where(h => time.GetUtcNow() - h.Value < failover.HeartbeatTimeout)
            .Select(h => h.Key)
            .ToHashSet(StringComparer.Ordinal);

        // The heartbeat comes first, so that no monitor sees the new incarnation with a stale heartbeat.
        await heartbeats.WriteAsync(nodeId, [], cancellationToken);
        var state = await states.UpdateAsync(s => Join(s, known, nodeId, join, live), cancellationToken);
        var incarnation = state.Nodes[nodeId].Incarnation;

        await AskForReconciliationAsync(nodeId, incarnation, cancellationToken);
        var assignments = Assignments.For(state, nodeId);
        var response = new JoinNodeResponse(nodeId, incarnation, assignments, replicationStatus)
        {
            Metadata = MetadataChannel.LeaderIn(state),
            TopicNames = state.TopicNames,
            RetainDeletedMs = (long)deletedLogs.Retention.TotalMilliseconds,
            Watch = watch,
        };
        return Results.Json(response, BatonJson.Options);
    }

    // A new or rebuilt cluster of a pair cannot know whether the other one is the primary. It is marked before any node of it serves.
    // One that has topics is a single cluster that is about to get a secondary, and goes on serving.
    private async Task<ReplicateStanding> ReadStandingAsync(ClusterState state, CancellationToken cancellationToken)
    {
        var standing = await configurations.ReadStandingAsync(cancellationToken);
        var isEmpty = state.Channels.Values.All(channel => channel.TopicId is null);
        if (!cluster.IsPaired || !isEmpty || standing is not { Version: 0, AwaitsAttach: false })
        {
            return standing;
        }

        return await conditional.RunAsync("the replicate configuration", configurations.AwaitAttachAsync, cancellationToken);
    }

    // The calls of the admission hold only for the incarnations in the state that was known then.
    private ClusterState Join(ClusterState state, ClusterState known, string nodeId, JoinNodeRequest join, IReadOnlySet<string> live)
    {
        if (HasJoinedSince(nodeId) && !Admission.IsSameProcess(state.Nodes[nodeId], join.Instance))
        {
            throw new ApiException(ApiErrorCode.Unavailable, $"Another process joined as node '{nodeId}' concurrently.");
        }

        // An instance of an older control plane may still be admitting them.
        if (Releases.FindOldMembers(state).FirstOrDefault(HasJoinedSince) is { } oldId)
        {
            throw new ApiException(ApiErrorCode.Unavailable, $"Node '{oldId}' joined concurrently, with an older version.");
        }

        var raised = Releases.FailOldMembers(state);
        var result = ClusterMembership.Join(
            raised,
            nodeId,
            join.Endpoint,
            join.Zone,
            join.Capacity,
            join.Instance,
            placement.LeaderPolicy,
            join.Level);
        var joined = result.Error is { } error
            ? throw error.ToException()
            : ClusterRestart.Apply(raised, result.State, nodeId, live, time.GetUtcNow(), placement.LeaderPolicy);
        var initialized = PartitionInitializer.InitializeMetadata(joined, placement.LeaderPolicy).State;
        return Releases.RequirePrevious(initialized) with { Version = state.Version + 1 };

        bool HasJoinedSince(string id) =>
            state.Nodes.TryGetValue(id, out var node) && node.Incarnation != known.Nodes.GetValueOrDefault(id)?.Incarnation;
    }

    // A new live node allows more replicas. They can wait, but the node may lead channels, so a failed send must not fail the join: each
    // retry would use up an incarnation and its channels' terms.
    private async Task AskForReconciliationAsync(string nodeId, long incarnation, CancellationToken cancellationToken)
    {
        var routine = new RoutineMessage.Reconcile(
            string.Create(CultureInfo.InvariantCulture, $"join-{incarnation}-{nodeId}"),
            $"node {nodeId} has joined",
            time.GetUtcNow(),
            new ReconcileScope(NodeId: nodeId));
        try
        {
            await queues.SendAsync(routine, TimeSpan.Zero, cancellationToken);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            logger.LogWarning(
                "Node {NodeId} joined, but no reconciliation was scheduled: the Service Bus send failed: {Reason}", nodeId, e.Message);
        }
    }

    private static void Check(JoinNodeRequest join)
    {
        if (join.Endpoint is not { IsAbsoluteUri: true, Scheme: "http" or "https" })
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, "'endpoint' must be an absolute http or https address.");
        }

        if (join.Endpoint.IsUnspecified())
        {
            throw new ApiException(
                ApiErrorCode.InvalidArgument,
                $"'endpoint' is {join.Endpoint}, which is a wildcard address: "
                + "set Node:Endpoint to an address at which others can reach this node.");
        }

        if (join.Zone is not null && !Names.IsValidId(join.Zone))
        {
            throw new ApiException(
                ApiErrorCode.InvalidArgument, "'zone' must be 1 to 63 of a-z, 0-9, '.', '_' and '-', beginning with a letter or digit.");
        }

        if (join.Instance is not null && !Names.IsValidId(join.Instance))
        {
            throw new ApiException(
                ApiErrorCode.InvalidArgument,
                "'instance' must be 1 to 63 of a-z, 0-9, '.', '_' and '-', beginning with a letter or digit.");
        }

        if (join.Capacity is < 1 or > MaxCapacity)
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, $"'capacity' must be from 1 to {MaxCapacity}.");
        }
    }
}
