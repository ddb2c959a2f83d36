using Baton.Core.Pairs.Mirroring;

namespace Baton.Core.Pairs.Status;

/// <summary><c>GET /mirror/health</c>: what a gateway needs from each node to decide if Kafka clients belong at another cluster.</summary>
/// <param name="Role">The cluster's role.</param>
/// <param name="LeadsAny">The node has a channel open.</param>
/// <param name="LeadsMetadata">It has the metadata open.</param>
/// <param name="Lag">On a secondary, what the node fails to keep current; null if it keeps up.</param>
public sealed record MirrorHealth(MirrorRoleView Role, bool LeadsAny, bool LeadsMetadata, SecondaryLag? Lag = null)
{
    /// <summary>The longest time between a gateway's polls, which it takes while it has no clients.</summary>
    public static TimeSpan IdlePollInterval { get; } = TimeSpan.FromSeconds(10);

    /// <summary>This primary still waits for a silent secondary that may promote itself.</summary>
    public bool MayBeReplaced { get; init; }

    /// <summary>Partitions whose older records the secondary lacks.</summary>
    public IReadOnlyList<string>? PartialChannels { get; init; }

    /// <summary>On a primary, its secondaries. Null if it has none.</summary>
    public IReadOnlyList<ReadReplica>? ReadReplicas { get; init; }
}

/// <summary>A secondary at which consumers can read the mirrored partitions of a primary's node.</summary>
/// <param name="ClusterId">A secondary.</param>
/// <param name="Except">The node's partitions that consumers cannot read there.</param>
public sealed record ReadReplica(string ClusterId, IReadOnlyList<string> Except);

/// <summary>What a node of a secondary has failed to keep current for some seconds.</summary>
/// <param name="Channels">Partitions, and the metadata, that lag although the primary serves.</param>
/// <param name="IsCutStalled">The cut stands still although the primary serves, so <c>read_committed</c> readers may wait.</param>
/// <param name="IsPrimaryUnreachable">The primary is down, or the link to it is.</param>
public sealed record SecondaryLag(IReadOnlyList<string> Channels, bool IsCutStalled = false, bool IsPrimaryUnreachable = false);
