using Baton.Core.Cluster;
using Baton.Core.Coordination.Groups;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Limits;
using Baton.Edge.Bodies;
using Baton.Edge.Limits;
using Baton.Node.Cluster;
using Baton.Node.Runtime;

namespace Baton.Node.Http.Requests;

/// <summary>Measures a node's tables and requests for its <see cref="LimitMonitor"/>. All of it is read from memory.</summary>
internal static class LimitUsage
{
    public static void TrackLimits(this IServiceProvider services)
    {
        var limits = services.GetRequiredService<LimitMonitor>();
        var (cluster, metadata) = (services.GetRequiredService<ICluster>(), services.GetRequiredService<MetadataCopy>());
        limits.Track(Caps.Channels, () => cluster.Known?.Channels.Count ?? 0);
        limits.Track(Caps.ClusterStateBytes, () => cluster.Known is { } state ? StateSize.ReservedBytes(state) : 0);
        limits.Track(Caps.Topics, () => metadata.State.Topics.Count);
        limits.Track(Caps.Partitions, () => metadata.State.PartitionCount);
        limits.Track(Caps.Nodes, () => metadata.State.Nodes.Count);
        limits.Track(GroupCaps.Configured, () => metadata.State.GroupConfigs.Count);
        limits.Track(Caps.Users, () => metadata.State.Users.Users.Count);
        limits.Track(Caps.Acls, () => metadata.State.Users.Acls.Count());

        var (bodies, readers) = (services.GetRequiredService<BodyBudget>(), services.GetRequiredService<WaitingReaders>());
        limits.Track(bodies.Limit, () => bodies.UsedBytes);
        limits.Track(readers.Limit, () => readers.Count);
    }

    /// <summary>Measures an append that has not been validated yet.</summary>
    public static void ObserveMessages(this LimitMonitor limits, AppendRequest append)
    {
        if (append.Messages is { Count: > 0 } messages)
        {
            limits.Observe(Caps.MessageBytes, messages.Max(m => m?.Payload?.Length ?? 0));
            limits.Observe(Caps.MessageKeyLength, messages.Max(m => m?.Key?.Length ?? 0));
        }
    }

    public static void ObserveCommands(this LimitMonitor limits, IEnumerable<MetadataCommand> commands)
    {
        foreach (var (limit, used) in commands.SelectMany(CommandSizes.Of))
        {
            limits.Observe(limit, used);
        }
    }
}
