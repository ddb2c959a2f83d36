using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Promotion;

namespace Baton.Core.Pairs.Roles;

/// <summary>
/// What one node knows of its cluster's role, and the decisions that follow. The configuration says what the role should be. The metadata
/// says whether the cluster has taken it. The promotion check finds a promotion that neither has recorded yet. Any of them may lag, so
/// clients write only while all three agree. The first row that matches applies:
/// <code>
/// situation                     recognised by                                 writes to topics            clients belong
/// not joined                    no HasJoined, no Standing                     wait                        (not told)
/// metadata ahead                Metadata.Mirror, but no role                  wait                        here
/// not attached                  the Standing's AwaitsAttach                   are rejected                (not told)
/// never mirrored                no Mirror                                     are accepted                here
/// replaced, secondary,          the role                                      go to the primary (1)       there
/// read-only copy
/// handing over                  the role                                      wait                        here
/// metadata behind               Metadata.Mirror is a copy, or of another      wait                        here
///                               version than the role's PrimarySince
/// replaced, not yet recorded    the Check names a successor                   go to the promoted cluster  there
/// not checked, check expired    no Check, or the uptime is past its expiry    wait                        (not told)
/// returned, has heard nothing   a primary whose Check is inconclusive         wait                        (not told)
/// primary, promoted, standalone none of these                                 are accepted                here
/// </code>
/// (1) After a switchover they wait until the metadata is a copy.
/// A node takes several snapshots for each produce and fetch, which is why this is a struct of references.
/// </summary>
/// <param name="ClusterId">This cluster.</param>
/// <param name="HasJoined">The control plane has responded to the node, so a missing configuration means that there is none.</param>
/// <param name="Standing">The configuration in the last heartbeat response that had one.</param>
/// <param name="Check">The last promotion check; null before the first.</param>
/// <param name="Metadata">The node's metadata.</param>
/// <param name="Cluster">The cluster state; null until the node has read it. It tells a partition from a channel named like one.</param>
public readonly partial record struct RoleSnapshot(
    string ClusterId,
    bool HasJoined,
    ReplicateStanding? Standing,
    PromotionCheck? Check,
    MetadataState Metadata,
    ClusterState? Cluster)
{
    /// <summary>The node has joined again, and its metadata may lack what was written while it was out of the cluster.</summary>
    public bool MayHaveMissedMetadata { get; init; }

    /// <summary>The role of the topics; null where none are mirrored.</summary>
    public PairRole? Mirror => MirrorOf(Standing);

    /// <summary>Whether the topics and groups here are copies, or were until a moment ago.</summary>
    public bool IsCopy => Mirror is { } mirror && (mirror is PairRole.Secondary || Metadata.Mirror?.IsCopy == true);

    /// <summary>The <see cref="Mirror"/> under <paramref name="standing"/>, which needs no other input.</summary>
    public static PairRole? MirrorOf(ReplicateStanding? standing) => standing?.Role is { Topics: not null } mirror ? mirror : null;

    /// <summary>The metadata leader has heard of the first attach, and this node has not: the topics may be copies already.</summary>
    private bool IsAhead(MetadataState metadata) => metadata.Mirror is not null && Standing?.Role is null;
}
