using System.Text;
using System.Text.Json;
using Azure.Data.Tables;
using Baton.Core.Cluster;
using Baton.Core.Failover;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Json;
using Baton.Edge.Queues;
using Baton.Functions.Cluster;
using Baton.Functions.Runtime;
using Baton.Functions.Runtime.Messaging;

namespace Baton.Functions.Failover;

/// <summary>
/// A dry run of the fast path when the worker starts, so that the first failover does not wait for the JIT compiler, JSON metadata or an
/// access token. It reads the cluster state, sends the urgent queue's trigger a message that changes nothing, and checks one node's health.
/// </summary>
internal sealed class FailoverWarmUp(
    FastPath fastPath,
    NodeClient nodes,
    IMessageQueues queues,
    FailoverOptions options,
    PlacementOptions placement,
    TimeProvider time,
    ILogger<FailoverWarmUp> logger) : BackgroundService
{
    // Not a valid id, so no node has it, and the fast path ends before its write.
    private const string NoNode = "(warm-up)";

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var report = ((UrgentMessage.Failure)UrgentMessage.Parse(Encoding.UTF8.GetBytes(FailureMessages.Example()))).Report;
        var evidence = new FailureEvidence(NoNode, FailureEvidenceKind.HeartbeatLost);
        PlanInMemory(evidence);
        var read = await fastPath.RunAsync(evidence, report.EventId, report.Reason, observedAt: null, cancellationToken);
        await queues.SendProbeAsync(QueueNames.Urgent, QueueBody.NoProbe, cancellationToken);
        if (read.State.Nodes.Values.FirstOrDefault(n => n.IsLive) is { } node)
        {
            await nodes.HealthAsync(node.Endpoint, NodeClient.StatusTimeout, cancellationToken);
        }
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await RunAsync(stoppingToken);
        }
        catch (Exception e) when (!stoppingToken.IsCancellationRequested)
        {
            // An exception that left this method would end the worker. A node that is down is usual after a restart of the cluster.
            logger.Log(
                e is NodeCallException ? LogLevel.Information : LogLevel.Warning,
                "The failover warm-up did not finish, so the first failover may be slower: {Reason}",
                e.Message);
        }
    }

    // On a made-up cluster, because the control plane is deployed before the first node.
    private void PlanInMemory(FailureEvidence evidence)
    {
        string[] ids = [evidence.NodeId, "second", "third"];
        List<ReplicaState> replicas = [.. ids.Skip(1).Select(id => new ReplicaState(id, ReplicaMode.Sync, ReplicaProgress.InSync, 1))];
        var state = new ClusterState(
            "warm-up",
            Version: 1,
            ids.ToDictionary(id => id, _ => new NodeState(new Uri("https://node.invalid"), Incarnation: 1), StringComparer.Ordinal),
            Enumerable.Range(0, 4).ToDictionary(
                i => $"channel-{i}", i => new ChannelState(evidence.NodeId, Term: 1, ids.Length, replicas, i), StringComparer.Ordinal));
        var plan = FailoverPlanner.Plan(state, evidence, options.SuspicionCooldown, time.GetUtcNow(), placement.LeaderPolicy);
        var row = new TableEntity();
        row.SetValue(plan.State);
        _ = row.GetRequired<ClusterState>();
        _ = JsonSerializer.SerializeToUtf8Bytes(
            new OpenChannelsRequest([.. plan.Moves.Select(m => new ChannelAtTerm(m.Channel, m.Term))]), BatonJson.Options);
    }
}
