using Baton.Core.Cluster;
using Baton.Core.Monitoring.Status;
using Baton.Edge.Status;
using Baton.Node.Cluster;
using Baton.Node.Cluster.Leadership;
using Baton.Node.Log.Channels;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Monitoring.Status;

/// <summary>
/// What waits for the control plane, and does not show in the cluster's tables: the last heartbeat of a node that is rejoining still lists
/// its channels, and a partition without a channel is only in the metadata.
/// </summary>
internal sealed class PendingProblems(Membership membership, ChannelTable channels, MetadataCopy copy, IOptions<NodeSettings> node)
    : IProblemSource
{
    public IEnumerable<ServiceProblem> Problems()
    {
        if (membership.Incarnation == 0)
        {
            yield return new ServiceProblem(
                ServiceProblem.Pending,
                node.Value.Id,
                $"Node {node.Value.Id} serves no channel until it has joined the cluster.",
                "If this stays, its log says why the join fails.");
        }

        var unplaced = channels.Find(MetadataChannel.Name) is null ? [] : copy.State.Unassigned;
        foreach (var topic in unplaced.Select(t => t.KafkaName))
        {
            yield return new ServiceProblem(
                ServiceProblem.Pending,
                topic,
                $"Topic {topic} has partitions that cannot be written or read: the control plane has not created their channels.",
                $"If this stays, the log of node {node.Value.Id} has the control plane's response.");
        }
    }
}
