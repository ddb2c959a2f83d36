using Baton.Cli.Metadata;
using Baton.Cli.Runtime.Connections;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;

namespace Baton.Cli.Coordination.Groups;

/// <summary>Reads a partition's committed messages through the gateway, or from the leader if the profile has no gateway.</summary>
internal static class PartitionPages
{
    public static async Task<MessagePage> ReadAsync(ClusterApi cluster, SelectedPartition partition, string query, CancellationToken ct)
    {
        if (cluster.Cluster.Profile.Gateway is { } gateway)
        {
            var route = MessageRoutes.ConsumeMessages.At(partition.TopicName).At(partition.Number).WithQuery(query);
            return await cluster.NodeAsync(gateway, route, ct);
        }

        var leader = await MetadataClient.AskAsync(cluster, MetadataRoutes.ReadNode.At(partition.Partition.Leader!), ct);
        var records = MessageRoutes.ReadRecords.At(partition.Partition.Channel).WithQuery(query);
        return await cluster.NodeAsync(leader.Node!.Endpoint, records, ct);
    }
}
