using Baton.Core.Cluster;
using Baton.Simulation.Tests.Runtime;

namespace Baton.Simulation.Tests.Clusters;

/// <summary>A node's failure detection. The metadata leader watches all nodes, and the others watch that leader.</summary>
internal sealed class HeartbeatMonitor(World world, Node node)
{
    private readonly SilenceWatch _watch = new(node.Id, Actor.Ticks(Node.HeartbeatTimeout), Actor.Ticks(Node.HeartbeatInterval));

    public void Observe(Tables tables, bool isMember)
    {
        var leader = tables.State.Channels[MetadataChannel.Name].Leader;
        foreach (var silent in _watch.Look(node.Actor.Uptime, tables.Heartbeats).Select(s => s.NodeId))
        {
            if (isMember && (leader == node.Id || leader == silent) && tables.State.Nodes[silent] is { IsLive: true } state
                && world.Fault != PlantedFault.SilenceIsNotReported)
            {
                node.Report(new FailureEvidence(silent, FailureEvidenceKind.HeartbeatLost, state.Incarnation));
            }
        }
    }
}
