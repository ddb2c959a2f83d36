namespace Baton.Cluster.Tests.Harness.Clusters;

/// <summary>What a crashed region leaves, for other clusters to start from. Its queues and its task hub are not part of it.</summary>
/// <param name="Account">Its storage.</param>
/// <param name="Disks">The nodes' replicas, by host. A node that is not listed starts with an empty disk.</param>
/// <param name="TakenAt">The virtual time of the crash.</param>
internal sealed record RegionImage(ModelAccount Account, IReadOnlyDictionary<string, ModelReplicaDisk> Disks, TimeSpan TakenAt)
{
    /// <summary>The secret that its peers have stored for it, unless that is the test cluster's own.</summary>
    public string? ReplicationSecret { get; init; }
}
