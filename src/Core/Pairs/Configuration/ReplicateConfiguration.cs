using System.Text.Json.Serialization;
using Baton.Core.Promotion;

namespace Baton.Core.Pairs.Configuration;

/// <summary>Which clusters there are and who replicates to whom. An input is kept as it came: nulls inside are for the validator to name.</summary>
/// <param name="Clusters">The clusters, in any order.</param>
/// <param name="Topology">The edges; none means no replication.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ReplicateConfiguration(IReadOnlyList<ReplicateCluster?>? Clusters, ReplicateTopology? Topology = null)
{
    /// <summary>The topics that are mirrored; null where none are.</summary>
    public TopicFilter? Topics { get; init; }

    /// <summary>
    /// How far a secondary may fall behind before writes wait for it, in milliseconds. With 0 a write is acknowledged only when every
    /// secondary has it. Null for no bound.
    /// </summary>
    public long? MaxLagMs { get; init; }

    /// <summary>The witness by which a pair under RPO 0 survives the loss of either region. Null for none.</summary>
    public Promotion.Witness.WitnessConfiguration? Witness { get; init; }

    /// <summary>The edges, never null.</summary>
    [JsonIgnore]
    public IReadOnlyList<ReplicateEdge?> Edges => Topology?.Edges ?? [];

    /// <summary>The <see cref="ReplicateEdge.Since"/> of the edge to a cluster.</summary>
    public DateTimeOffset? SinceOf(string? target) => Edges.FirstOrDefault(e => e?.Target == target)?.Since;

    /// <summary>The cluster with this id, or null.</summary>
    public ReplicateCluster? Find(string? clusterId) => Clusters?.FirstOrDefault(c => c is not null && string.Equals(c.ClusterId, clusterId, StringComparison.Ordinal));
}

/// <summary>One cluster of a configuration.</summary>
/// <param name="ClusterId">Its id.</param>
/// <param name="Uri">Its address: an absolute URI or host:port.</param>
/// <param name="PChannels">Its channels without a topic. Position i corresponds to position i of every other cluster.</param>
/// <param name="Token">Opaque credential for its endpoint; may be empty.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ReplicateCluster(
    string? ClusterId,
    string? Uri,
    [property: JsonPropertyName("pchannels")] IReadOnlyList<string?>? PChannels,
    string? Token = null)
{
    /// <summary>
    /// The <c>host:port</c> of its Kafka listener, to which the other clusters send Kafka clients. It may change at any time.
    /// </summary>
    public string? Kafka { get; init; }
}

/// <summary>The edges of a configuration.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ReplicateTopology(IReadOnlyList<ReplicateEdge?>? Edges);

/// <summary>One direction of replication.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ReplicateEdge(string? Source, string? Target)
{
    /// <summary>
    /// An empty partition of the target does without records that were appended earlier, unless it is compacted. It needs <c>topics</c>.
    /// </summary>
    public DateTimeOffset? Since { get; init; }
}

/// <summary>What a cluster is in its replicate topology.</summary>
public enum ClusterRole
{
    /// <summary>Primary with nobody replicating from it: no configuration, or one cluster without edges.</summary>
    Standalone,

    /// <summary>Others replicate from it.</summary>
    Primary,

    /// <summary>It has an incoming edge and accepts only replicated records.</summary>
    Secondary,
}

/// <summary>The stored configuration of a cluster.</summary>
/// <param name="Configuration">The configuration, or null before the first.</param>
/// <param name="Version">Raised by one at every change, and when an operator gives CDC tasks up; 0 before the first.</param>
/// <param name="ForceUpdated">The last change was a force update.</param>
/// <param name="ForceUpdateTimestamp">When (UTC), if it was.</param>
/// <param name="Left">The source that the last force update left.</param>
public sealed record ReplicateConfigurationMeta(
    ReplicateConfiguration? Configuration,
    long Version,
    bool ForceUpdated,
    DateTimeOffset? ForceUpdateTimestamp,
    LeftSource? Left = null)
{
    /// <summary>The meta of a cluster that was never configured.</summary>
    public static ReplicateConfigurationMeta Empty { get; } = new(null, 0, false, null);
}

/// <summary>How far a secondary channel has replicated its source channel.</summary>
/// <param name="ClusterId">Source cluster.</param>
/// <param name="Channel">Source channel.</param>
/// <param name="Lsn">Source LSN of the last replicated record; 0 = none.</param>
/// <param name="TimeTick">Its time tick; 0 = none.</param>
public sealed record ReplicateCheckpoint(string ClusterId, string Channel, long Lsn, long TimeTick)
{
    /// <summary>
    /// LSN and time tick of a configuration that is sent before everything else, so that it makes the target a secondary without covering
    /// what was written before it. No record has such a tick, and both must be positive.
    /// </summary>
    public const long Nothing = 1;

    /// <summary>Whether anything was taken over.</summary>
    [JsonIgnore]
    public bool HasAny => TimeTick > Nothing;

    /// <summary>The same, or the position before everything where nothing was taken over.</summary>
    public ReplicateCheckpoint OrNone() => HasAny ? this : this with { Lsn = 0, TimeTick = 0 };
}
