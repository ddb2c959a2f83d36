using System.Text.Json.Serialization;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Pairs.Configuration;

/// <summary>Where a cluster's mirrored topics came from and where they end: the input of <see cref="AttachRules"/>.</summary>
/// <param name="ClusterId">The cluster.</param>
public sealed record ClusterHistory(string ClusterId)
{
    /// <summary>Its stored role, without tokens; null if it never mirrored.</summary>
    public StoredRole? Standing { get; init; }

    /// <summary>That role. A replaced primary has the one that it had before, and <see cref="SupersededBy"/>.</summary>
    [JsonIgnore]
    public PairRole? Role => Standing?.ToRole();

    /// <summary>Its mirror state; null if it never mirrored.</summary>
    public MirrorState? State { get; init; }

    /// <summary>The cluster that was promoted in its place.</summary>
    public string? SupersededBy { get; init; }

    /// <summary>The number of its mirrored partitions.</summary>
    public int PartitionCount { get; init; }

    /// <summary>Those partitions. One node lists only those that it leads.</summary>
    public IReadOnlyList<PartitionHistory> Partitions { get; init; } = [];

    /// <summary>Which of its topics have records, mirrored or not; null if that was not read.</summary>
    public ClusterContents? Contents { get; init; }

    /// <summary>Why the state and the partitions could not be read; null if they were.</summary>
    public string? Problem { get; init; }

    /// <summary>The problem is that it names no version, or one below the previous release.</summary>
    public bool IsOutdated { get; init; }

    /// <summary>This history with the role that <paramref name="standing"/> gives the cluster.</summary>
    public ClusterHistory WithRole(ReplicateStanding standing)
    {
        ArgumentNullException.ThrowIfNull(standing);
        return WithRole(standing.Role) with { SupersededBy = standing.Superseded?.By };
    }

    /// <summary>This history with <paramref name="role"/>.</summary>
    public ClusterHistory WithRole(PairRole? role) => this with { Standing = role is null ? null : StoredRole.Of(role).Redacted() };
}

/// <summary>Where one mirrored partition ends.</summary>
/// <param name="Topic">The topic, as Kafka clients call it.</param>
/// <param name="Origin">The topic's identity.</param>
/// <param name="BaseEpoch">See <see cref="TopicState.BaseEpoch"/>.</param>
/// <param name="Partition">The partition.</param>
/// <param name="End">The end of its log.</param>
/// <param name="LastMessageLsn">Its last message that is not aborted, or 0. The end of the log if that was not searched.</param>
public sealed record PartitionHistory(string Topic, TopicOrigin Origin, long BaseEpoch, int Partition, LogEnd End, long LastMessageLsn)
{
    /// <summary>The cluster epoch in which the last message was written.</summary>
    public long LastMessageEpoch() => BaseEpoch + (End.Epochs.LastOrDefault(e => e.Lsn < LastMessageLsn)?.Epoch ?? 0);
}

/// <summary><c>POST /mirror/cluster-history</c>: has a node collect a <see cref="ClusterHistory"/> from every node of a cluster.</summary>
/// <param name="Peer">The cluster; null for the node's own.</param>
/// <param name="FindsMessages">Searches each log for its last message, which may cost a storage read.</param>
public sealed record ClusterHistoryRequest(MirrorPeer? Peer, bool FindsMessages) : IRequestBody;
