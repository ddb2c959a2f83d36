using Baton.Core.Failover;
using Baton.Core.Failover.Detection;
using Baton.Simulation.Tests.Runtime;

namespace Baton.Simulation.Tests.Clusters;

/// <summary>Feeds a node's detector with heartbeats, like its PeerMonitor.</summary>
internal sealed class HeartbeatMonitor(World world, SimNode node)
{
    private readonly FailureDetector _detector = new(node.Id);

    public void Observe(Tables tables, bool isMember)
    {
        var (timeout, interval) = (Actor.Ticks(SimNode.HeartbeatTimeout), Actor.Ticks(SimNode.HeartbeatInterval));
        var check = _detector.Polled(tables.State, tables.Heartbeats, timeout, interval, node.Actor.Uptime, node.Actor.GetUtcNow());
        foreach (var (nodeId, request) in check.Reports.Where(_ => isMember && world.Fault != PlantedFault.SilenceIsNotReported))
        {
            node.Report(new FailureEvidence(nodeId, FailureEvidenceKind.HeartbeatLost, request.Incarnation));
        }
    }
}
