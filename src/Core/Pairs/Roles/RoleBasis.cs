using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Protection;
using Baton.Core.Promotion;

namespace Baton.Core.Pairs.Roles;

/// <summary>What a cluster has in every <see cref="PairRole"/>.</summary>
/// <param name="Topics">
/// The mirrored topics. They stay when the cluster stands alone again, since their epochs go on. Null after a configuration that
/// replicates only its <c>pchannels</c>.
/// </param>
/// <param name="Origin">How it came to its role.</param>
public sealed record RoleBasis(TopicFilter? Topics, RoleOrigin Origin)
{
    /// <summary>The configuration version at which it last stopped being a secondary or a replaced primary; else 0.</summary>
    public long PrimarySince { get; init; }

    /// <summary>The highest epoch in which a successor has replaced this cluster, as that or an operator has said; else 0.</summary>
    public long SuccessorEpoch { get; init; }

    /// <summary>
    /// The configuration version at which an operator let it discard what its source lacks. The consent ends when
    /// <see cref="MirrorState.Version"/> reaches it, with the first metadata of that source.
    /// </summary>
    public long DiscardVersion { get; init; }

    /// <summary>What a promotion has taken out of force; null if nothing. A secondary keeps it for its own promotion.</summary>
    public SuspendedProtection? Suspended { get; init; }

    /// <summary>It came over HTTP, without tokens, and may be older than the node's join. A node waits for the one in the table.</summary>
    public bool IsRedacted { get; init; }
}

/// <summary>How a cluster came to its role. That decides whether it begins an epoch, and whose data its logs hold.</summary>
public closed record RoleOrigin
{
    /// <summary>It is the first primary, or a secondary that is new or was replaced as the primary.</summary>
    public sealed record Attach : RoleOrigin;

    /// <summary>It has changed places with the other cluster. The successor has all that its primary had, and the epoch goes on.</summary>
    public sealed record Switchover : RoleOrigin;

    /// <summary>It has replaced a primary by force.</summary>
    /// <param name="From">That primary.</param>
    /// <param name="BroadcastId">The broadcast that forced it; null before version 0.5.0.</param>
    /// <param name="Mode">The mode that the operator chose; null for the best that is possible.</param>
    public sealed record Promotion(string From, long? BroadcastId, PromotionMode? Mode) : RoleOrigin
    {
        /// <summary>It has won the witness, which proves that RPO 0 held until then. False if a version before 0.8.0 stored it.</summary>
        public bool IsWitnessed { get; init; }

        /// <summary>Who requested it, for the timeline of the replaced primary. Null if a version before 0.11.0 stored it.</summary>
        public string? Author { get; init; }
    }

    /// <summary>It has left its pair without replacing the primary, so its data is its own.</summary>
    /// <param name="From">The primary that detached it; null if it left by itself, or has had a secondary since.</param>
    public sealed record Detach(string? From) : RoleOrigin
    {
        /// <summary>It left after a promotion had replaced it, and has had no secondary since. False if 0.9.0 stored it.</summary>
        public bool WasReplaced { get; init; }
    }
}
