using System.Globalization;
using System.Text.Json;
using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Edge.Connections;
using Baton.Edge.Queues;
using Baton.Functions.Hosting;
using Baton.Functions.Recovery;
using Baton.Functions.Topology;

namespace Baton.Functions.Moves;

/// <summary>
/// <c>PUT /api/nodes/{nodeId}</c>: a node joins, or joins again. It gets a new incarnation and never an old term: what it led before, it leads
/// at the next term or not at all. The first to join a cluster brings the channel of the metadata with it, in the same write. A node that
/// an operator has removed is refused with 409 for as long as it is the same process; who is taken in besides: <see cref="Admission"/>.
/// Until the state is written, a crash leaves nothing but a heartbeat.
/// </summary>
internal sealed class NodeJoin(
    ClusterAccess access,
    ClusterStateStore states,
    HeartbeatStore heartbeats,
    NodeAdmission admission,
    ReplicateConfigurationStore configurations,
    PlacementOptions placement,
    FailoverOptions failover,
    RecoveryOptions recovery,
    DeletedLogOptions deletedLogs,
    ReplicationOptions replication,
    IMessageQueues queues,
    TimeProvider time,
    ILogger<NodeJoin> logger)
{
    private const int MaxBodyBytes = 16 * 1024;
    private const int MaxCapacity = 1_000;

    /// <summary>Takes the node in.</summary>
    [Function("NodeJoin")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "put", Route = "nodes/{nodeId}")] HttpRequest request,
        CancellationToken cancellationToken)
    {
        access.RequireNode(request);
        var nodeId = request.RouteId("nodeId");
        var join = await RequestBody.ReadAsync<JoinNodeRequest>(request, MaxBodyBytes, cancellationToken);
        Check(join);

        // Before anything is written: a join that cannot be answered must not use up an incarnation and the terms of the node's channels each time.
        var standing = await configurations.ReadStandingAsync(cancellationToken);

        var known = (await states.ReadAsync(cancellationToken)).State;
        if (ClusterMembership.RefusalOfRemoved(known, nodeId, join.Instance) is { } removed)
        {
            throw removed.ToException();
        }

        var before = known.Nodes.GetValueOrDefault(nodeId);
        await admission.CheckAsync(join, nodeId, before, cancellationToken);

        var beating = (await heartbeats.ReadAllAsync(cancellationToken))
            .Where(h => time.GetUtcNow() - h.Value < failover.HeartbeatTimeout)
            .Select(h => h.Key)
            .ToHashSet(StringComparer.Ordinal);

        // The beat comes first: whoever watches must not meet, between the two writes, the new incarnation with the old silence.
        await heartbeats.WriteAsync(nodeId, [], cancellationToken);
        var state = await states.UpdateAsync(
            s =>
            {
                var now = s.Nodes.GetValueOrDefault(nodeId);
                if (now is not null && now.Incarnation != before?.Incarnation && !Admission.IsSameProcess(now, join.Instance))
                {
                    throw new ApiException(
                        ApiErrorCode.Unavailable, $"Another process joined as node '{nodeId}' concurrently.");
                }

                var result = ClusterMembership.Join(
                    s,
                    nodeId,
                    join.Endpoint,
                    join.Zone,
                    join.Capacity,
                    join.Instance,
                    placement.LeaderPolicy,
                    join.KnowsJournal,
                    join.KnowsConsumerProtocol,
                    join.Level);
                var joined = result.Error is { } error
                    ? throw error.ToException()
                    : ClusterRestart.Apply(s, result.State, nodeId, beating, time.GetUtcNow(), placement.LeaderPolicy);
                return PartitionInitializer.InitializeMetadata(joined, placement.LeaderPolicy).State with { Version = s.Version + 1 };
            },
            cancellationToken);
        var incarnation = state.Nodes[nodeId].Incarnation;

        await AskForReconciliationAsync(nodeId, incarnation, cancellationToken);
        var assignments = Assignments.For(state, nodeId);
        var answer = new JoinNodeResponse(nodeId, incarnation, assignments, standing)
        {
            Metadata = MetadataChannel.LeaderIn(state),
            UsesJournal = state.UsesJournal,
            ServesConsumerProtocol = state.FeatureLevel >= Feature.ConsumerProtocol.Level,
            Level = (int)state.FeatureLevel,
            TopicNames = state.TopicNames,
            WaitsForPeer = replication.RefuseWritesWhenSuperseded,
            RetainDeletedMs = (long)deletedLogs.Retention.TotalMilliseconds,
            Watch = new WatchRules((int)failover.HeartbeatTimeout.TotalMilliseconds, recovery.ReadyLag, placement.LeaderPolicy)
            {
                PingTimeoutMs = (int)failover.PingTimeout.TotalMilliseconds,
            },
        };
        return Results.Json(answer, BatonJson.Options);
    }

    // With one more live node, channels can have more copies. They can wait; the node, which may lead some, cannot: refused now, it would
    // use up an incarnation and the terms of its channels with each try.
    private async Task AskForReconciliationAsync(string nodeId, long incarnation, CancellationToken cancellationToken)
    {
        var routine = new RoutineReconcileMessage(
            string.Create(CultureInfo.InvariantCulture, $"join-{incarnation}-{nodeId}"),
            $"node {nodeId} has joined",
            time.GetUtcNow(),
            new ReconcileScope(NodeId: nodeId));
        try
        {
            await queues.SendAsync(QueueNames.Routine, JsonSerializer.Serialize(routine, BatonJson.Options), cancellationToken);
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
            throw new ApiException(ApiErrorCode.InvalidArgument, "'zone' must be 1 to 63 of a-z, 0-9, '.', '_' and '-', beginning with a letter or digit.");
        }

        if (join.Instance is not null && !Names.IsValidId(join.Instance))
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, "'instance' must be 1 to 63 of a-z, 0-9, '.', '_' and '-', beginning with a letter or digit.");
        }

        if (join.Capacity is < 1 or > MaxCapacity)
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, $"'capacity' must be from 1 to {MaxCapacity}.");
        }
    }
}
