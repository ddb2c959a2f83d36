namespace Baton.Core.Pairs.Roles;

/// <summary>Another cluster of the configuration.</summary>
/// <param name="ClusterId">Its id.</param>
/// <param name="Uri">Its control plane.</param>
/// <param name="Token">Its replication secret.</param>
/// <param name="Kafka">Its Kafka listener.</param>
public sealed record MirrorPeer(string ClusterId, string Uri, string? Token, string? Kafka)
{
    /// <summary>See <see cref="Pairs.Configuration.ReplicateEdge.Since"/>.</summary>
    public DateTimeOffset? Since { get; init; }
}
