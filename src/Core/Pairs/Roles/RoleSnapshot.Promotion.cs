using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Protection;
using Baton.Core.Promotion;

namespace Baton.Core.Pairs.Roles;

// Whether another cluster was promoted in this one's place.
public readonly partial record struct RoleSnapshot
{
    /// <summary>The cluster that was promoted in this one's place, from the first news of that until its metadata is here.</summary>
    public string? SupersededBy => Standing?.Role switch
    {
        null => null,
        PairRole.Replaced replaced => replaced.Successor.ClusterId,
        PairRole.Secondary secondary => MirrorAccess.AwaitedSuccessor(secondary, Metadata.Mirror),
        _ => PromotedUnder(Standing),
    };

    /// <summary>Whether writes wait for the secondaries' roles, the witness or an operator.</summary>
    public bool AwaitsPeer => Check is { IsInconclusive: true } && ReturningPrimary.Waits(Standing?.Role);

    /// <summary>Whether there is a sufficient <see cref="Check"/> that has not expired at the node's <paramref name="uptime"/>.</summary>
    public bool IsChecked(TimeSpan uptime) => Check is { } check && (check.ExpiresAt is null || uptime < check.ExpiresAt) && !AwaitsPeer;

    /// <summary>The secondary that is known to have been promoted, until the control plane has recorded that.</summary>
    public string? PromotedUnder(ReplicateStanding standing)
    {
        ArgumentNullException.ThrowIfNull(standing);
        return standing.Role switch
        {
            PairRole.Replaced { Notice: null } replaced => replaced.Successor.ClusterId,
            PairRole.Replaced => null,
            _ => PromotionUnder(standing)?.ClusterId,
        };
    }

    /// <summary>The response of a cluster that was promoted in this one's place; null if there was none under this configuration.</summary>
    public MirrorRoleView? PromotionUnder(ReplicateStanding standing)
    {
        ArgumentNullException.ThrowIfNull(standing);
        if (ClaimUnder(standing) is not { } claim || standing.Role is not { } mirror)
        {
            return null;
        }

        return claim.HasReplaced(ClusterId, mirror, Metadata.Mirror) ? claim : null;
    }

    /// <summary>
    /// Whether a channel of <paramref name="target"/> that reports a promotion may mean an earlier one. It reports the last until it is a
    /// secondary again, and this cluster may have been promoted since. Only the epochs tell.
    /// </summary>
    public bool DoubtsPromotionOf(string target)
    {
        if (Standing is not { Role: { Topics: not null } mirror and not PairRole.Secondary } standing)
        {
            return false;
        }

        var knownSuccessor = (mirror as PairRole.Replaced)?.Successor.ClusterId ?? PromotedUnder(standing);
        return (mirror.Peer(target) is not null || mirror.Promotion?.From == target) && knownSuccessor != target;
    }

    /// <summary>What the control plane has yet to record of a promotion in this cluster's place; null if nothing.</summary>
    public SupersessionReport? UnrecordedPromotion()
    {
        if (Standing is not { Role: { } role } standing || PromotionUnder(standing) is not { } view)
        {
            return null;
        }

        // Without a broadcast id the promotion is older than 0.5.0, and only the replication tasks record it.
        if ((view.PromotedFrom == ClusterId ? view.PromotionBroadcastId : role.Promotion?.BroadcastId) is not { } broadcastId)
        {
            return null;
        }

        var isRecorded = role is PairRole.Replaced { Notice: not null } && role.Basis.SuccessorEpoch >= view.Epoch;
        var author = view.PromotedFrom == ClusterId ? SupersessionReport.Shorten(view.PromotionAuthor) : null;
        return isRecorded ? null : new SupersessionReport(standing.Version, view.ClusterId, broadcastId, view.Epoch) { Author = author };
    }

    /// <summary>
    /// The state of a secondary whose primary accepts writes without it; else the state that it has. The primary's promise of RPO 0 has
    /// ended, so the secondary does not promote itself, and an operator's promotion counts from the primary's epoch.
    /// </summary>
    public MirrorState? StateAsSecondary()
    {
        var state = Metadata.Mirror;
        if (Standing is not { Role: PairRole.Secondary secondary } standing || state is null
            || ViewsUnder(standing).FirstOrDefault(v => v.ClusterId == secondary.Source.ClusterId) is not { } primary
            || !primary.Disowns(ClusterId, state.Epoch))
        {
            return state;
        }

        return state.Knowing(primary.Epoch) with
        {
            Sync = state is { IsCopy: true, Sync: not null } ? SyncState.Off : state.Sync,
            SyncTopics = state.SyncTopics?.Unconfirmed(),
        };
    }

    /// <summary>The clusters that accept writes beside this one, under its Kafka cluster id or despite a promotion between them.</summary>
    /// <param name="told">What a cluster that this one does not ask has said of itself, if any.</param>
    public IReadOnlyList<MirrorRoleView> Rivals(MirrorRoleView? told)
    {
        if (Standing is not { Role: { } role and not PairRole.Replaced } standing || Metadata.Mirror is not { } state
            || MirrorAccess.CheckWrite(role, state) is not null || PromotionUnder(standing) is not null)
        {
            return [];
        }

        var id = ClusterId;
        var asked = ViewsUnder(standing).Where(view => view.Splits(state.KafkaClusterId, state.Epoch) || Competes(view));
        return [.. told?.Splits(state.KafkaClusterId, state.Epoch) == true ? asked.Append(told) : asked];

        // One that has no secondary and has replaced nobody was detached by its operator.
        bool Competes(MirrorRoleView view) => view.IsOwnPrimary() && view is not { Secondaries: [], PromotedFrom: null }
            && (view.ClusterId == role.Promotion?.From || (view.PromotedFrom == id && view.Epoch != state.Epoch));
    }

    /// <summary>The response of a cluster that opposes this one. It may be old news, or of a lower epoch.</summary>
    private MirrorRoleView? ClaimUnder(ReplicateStanding standing)
    {
        MirrorRoleView? claim = null;
        var views = standing.Role is PairRole.Secondary ? [] : ViewsUnder(standing);
        for (var i = 0; i < views.Count; i++)
        {
            if (views[i].Opposes(ClusterId, standing.Role?.Promotion?.From) && !(claim?.Epoch >= views[i].Epoch))
            {
                claim = views[i];
            }
        }

        return claim;
    }

    private IReadOnlyList<MirrorRoleView> ViewsUnder(ReplicateStanding standing) =>
        Check?.Version == standing.Version ? Check.Views ?? [] : [];
}
