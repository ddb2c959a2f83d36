using System.Text.Json;
using Baton.Core.Cluster;
using Baton.Core.Failover;
using Baton.Core.Http.Messages;
using Baton.Core.Monitoring.Audit;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Queues;
using Baton.Node.Cluster;
using Baton.Simulation.Tests.Clusters;

namespace Baton.Simulation.Tests.DataPath;

/// <summary>The cluster's tables and its urgent queue, as far as the data path uses them.</summary>
internal sealed class ClusterPorts(World world, SimNode node) : ICluster, IMessageQueues
{
    public ClusterState? Known => node.Known;

    public async Task<IReadOnlyList<Assignment>> AssignmentsAsync(long incarnation, CancellationToken ct) =>
        [.. Assignments.Answer(await StateAsync(ct), node.Id, incarnation).Assignments.Where(node.IsReal)];

    public async Task<ClusterState> StateAsync(CancellationToken ct)
    {
        var state = await TryReadAsync().WaitAsync(ct) ?? throw new ControlPlaneException("no response", null);
        return node.Known = state.Version > node.Known.Version ? state : node.Known;
    }

    public async Task<RouteView> RouteAsync(CancellationToken ct) => Routes.Of(await StateAsync(ct));

    public async Task SendAsync(string queue, string message, TimeSpan delay, CancellationToken cancellationToken)
    {
        var report = JsonSerializer.Deserialize<UrgentFailoverMessage>(message, BatonJson.Options)!;
        _ = await TryReadAsync() ?? throw new ApiException(ApiErrorCode.Unavailable, "the queue is as unreachable as storage");
        world.Scheduler.Start(DeliverAsync(new(report.NodeId, FailureEvidenceKind.CannotLead, report.Incarnation, report.Leaderships)));
    }

    public Task<HeartbeatResponse> BeatAsync(HeartbeatRequest beat, CancellationToken ct) => throw new NotSupportedException();

    public Task<TopologyView> TopologyAsync(CancellationToken ct) => throw new NotSupportedException();

    public Task<ReplicateConfiguration?> ReplicateConfigurationAsync(CancellationToken ct) => throw new NotSupportedException();

    public Task AddToTimelineAsync(ChangeEntry entry, CancellationToken ct) => throw new NotSupportedException();

    /// <summary>A queue delivers a message again if its handler crashes.</summary>
    private async Task DeliverAsync(FailureEvidence evidence)
    {
        var region = node.Region;
        while (evidence.Leaderships!.Any(led => region.State.Channels[led.Channel].Term == led.Term))
        {
            region.ControlPlane.Report(region.Storage, evidence);
            await region.Storage.Sleep(SimNode.HeartbeatInterval);
        }
    }

    private Task<ClusterState?> TryReadAsync() =>
        world.Network.CallAsync(node.Actor, node.Region.Storage, () => Task.FromResult<ClusterState?>(node.Region.State), isStorage: true);
}
