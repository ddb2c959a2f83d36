using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;

namespace Baton.Core.Promotion;

/// <summary>
/// How a secondary, or a primary that was replaced, becomes the primary of a new epoch.
/// <code>
/// step                                 written by             a crash behind it leaves
/// groups lose their members, if lossy  the metadata leader    a secondary with the same cut; the next leader repeats it
/// lost first commits are replaced      the metadata leader    the same
/// swapped restores reset their groups  the metadata leader    the same
/// the mirror state, with the mode      the metadata leader    transactions that wait; the cut's decisions do not change
/// each partition's gap                 its leader             partitions that will void by the same decisions
/// TransactionRecovery                  the metadata leader    see there
/// </code>
/// </summary>
public static class EpochChange
{
    /// <summary>The best mode in which the secondary that has <paramref name="state"/> can be promoted.</summary>
    public static PromotionMode BestMode(this MetadataState state) =>
        state.Cut is null ? PromotionMode.KeepAll
        : state.Cut.IsSynchronous && state.IsRecovered() ? PromotionMode.Lossless
        : PromotionMode.Cut;

    /// <summary>Whether partitions that lack the epoch's gap void the commits that <paramref name="state"/> has not decided.</summary>
    public static bool IsCutting(this MetadataState state) =>
        state.Mirror is { IsCopy: false, Promotion: not null } && !state.IsRecovered();

    /// <summary>Whether the gap is small in a partition of <paramref name="topic"/> that is in <paramref name="logEpoch"/>.</summary>
    public static bool HasSmallGap(MirrorState? mirror, TopicState? topic, long logEpoch) =>
        mirror?.Promotion?.SmallGapAfter is { } previous && topic is not null && topic.BaseEpoch + logEpoch == previous
        && mirror.Promotion.Added?.Contains(topic) != true;

    /// <summary>The commands that write a result of <see cref="PairRole.StateToLead"/>, in order.</summary>
    /// <param name="state">The metadata.</param>
    /// <param name="next">The result.</param>
    /// <param name="clusterId">The cluster.</param>
    /// <param name="origin">How the cluster became the primary.</param>
    /// <param name="cutAt">When the cut was last known to be current, if that is known.</param>
    public static IReadOnlyList<MetadataCommand> Commands(
        MetadataState state, MirrorState next, string clusterId, RoleOrigin origin, DateTimeOffset? cutAt = null)
    {
        if (state.Mirror is not { } mirror || next.Epoch == mirror.Epoch)
        {
            return [new SetMirrorState(next)];
        }

        // The primary of a detached cluster goes on, and its promise ends.
        var asked = origin is RoleOrigin.Promotion forced ? forced.Mode ?? PromotionMode.Lossless : PromotionMode.Cut;
        var best = IsOwnCut(state) ? PromotionMode.Cut : state.BestMode();
        var mode = asked > best ? asked : best;
        var promotion = mode == PromotionMode.KeepAll ? null : new EpochPromotion(
            mode,
            state.Cut?.CurrentAt(cutAt),
            mode == PromotionMode.Lossless && state.Cut!.IsOnlySecondary ? mirror.Epoch : null)
        {
            Added = mirror.IsCopy ? mirror.Added : null,
            KeepsAcknowledged = asked == PromotionMode.Lossless && state.KeepsAcknowledged(),
        };
        var begin = new SetMirrorState(next with { Promotion = promotion, Sync = next.Sync is null ? null : SyncState.Off });

        // The commits follow the members: a group that loses those is dated by writing one of its offsets again.
        return
        [
            .. mode == PromotionMode.Lossless ? [] : EndMembers(state),
            .. GroupPositions.OfPromotion(state),
            .. mirror.IsCopy ? RestoreSync.AtPromotion(state, clusterId) : [],
            begin,
        ];
    }

    /// <summary>The commands that make the members of all groups join again.</summary>
    internal static IReadOnlyList<MetadataCommand> EndMembers(MetadataState state) =>
        [.. EndMemberships(state), .. FenceModernGroups(state)];

    // A former primary has every record of its own state. Its clients have been at its successor since, and must return to that state.
    private static bool IsOwnCut(MetadataState state) => state.Mirror is { IsCopy: false } && (state.IsRecovered() || state.IsCutting());

    private static IEnumerable<MetadataCommand> FenceModernGroups(MetadataState state) =>
        state.Groups.Values.Where(g => g.Modern is not null)
            .SelectMany(g => IdleState.Dated(state, g.GroupId, g.Name!, g.Modern!.AfterLossyPromotion()));

    // A member that kept its position would commit past the output that was lost.
    private static IEnumerable<MetadataCommand> EndMemberships(MetadataState state) =>
        from known in state.Groups.Values
        where known is { Name: not null, Membership.Members.Count: > 0 }
        let empty = new Coordination.Groups.GroupMembership(known.Membership!.Generation + 1, known.Membership.ProtocolType, null, null, [])
        from command in IdleState.Dated(state, new SetGroupMembership(known.GroupId, known.Name!, empty))
        select command;
}
