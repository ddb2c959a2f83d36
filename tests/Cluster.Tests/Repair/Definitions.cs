using System.Text.Json;
using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Json;
using Baton.Node.Cluster;

namespace Baton.Cluster.Tests.Repair;

/// <summary>The part of the metadata that the loss of one blob must not change.</summary>
internal static class Definitions
{
    /// <summary>The newest metadata that a node of the region has.</summary>
    public static MetadataState MetadataOf(Region region) =>
        region.Nodes.Select(node => node.Service<MetadataCopy>().State).MaxBy(state => state.LastLsn)!;

    /// <summary>A line for each topic, each deleted topic, the users with their verifiers, the ACLs, and the quotas.</summary>
    public static List<string> Of(Region region)
    {
        var state = MetadataOf(region);
        var users = MetadataViews.Users(state);
        return
        [
            .. state.Topics.Values.Select(t => $"{t.Name} {Json(t.OriginIn(region.Id))} {t.PartitionCount} {Json(t.Config)}"),
            .. state.Restorable.All.Select(t => $"deleted {t.Name} {Json(t.Origin)} {Json(t.Config)}"),
            Json(users.Users),
            Json(users.Acls),
            Json(StoredQuotas.ViewOf(state).Quotas),
        ];
    }

    private static string Json(object value) => JsonSerializer.Serialize(value, BatonJson.Options);
}
