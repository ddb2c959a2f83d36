using Baton.Core.Replication;

namespace Baton.Core.Mirror;

// Whether another cluster was promoted in this one's place.
public readonly partial record struct RoleSnapshot
{
    /// <summary>The cluster that was promoted in this one's place, from the first news of that until its metadata is here.</summary>
    public string? SupersededBy
    {
        get
        {
            if (Standing is not { } standing)
            {
                return null;
            }

            if (standing.Superseded is { RefusesWrites: true } superseded)
            {
                return superseded.By;
            }

            return PromotedUnder(standing) ?? MirrorAccess.AwaitedSuccessor(standing.Mirror, Metadata.Mirror);
        }
    }

    /// <summary>Whether there is a <see cref="Check"/> that has not expired at the node's <paramref name="uptime"/>.</summary>
    public bool IsChecked(TimeSpan uptime) => Check is { } check && (check.ExpiresAt is null || uptime < check.ExpiresAt);

    /// <summary>The secondary that is known to have been promoted, until the control plane has recorded that.</summary>
    public string? PromotedUnder(ReplicateStanding standing)
    {
        ArgumentNullException.ThrowIfNull(standing);
        if (standing.Superseded is not null)
        {
            return null;
        }

        if (standing.Mirror is { Witness.HasLost: true, Peers: [var winner] })
        {
            return winner.ClusterId;
        }

        return PromotionUnder(standing)?.ClusterId;
    }

    /// <summary>The response of a cluster that was promoted in this one's place; null if there was none under this configuration.</summary>
    public MirrorRoleView? PromotionUnder(ReplicateStanding standing)
    {
        ArgumentNullException.ThrowIfNull(standing);
        if (ClaimUnder(standing) is not { } claim || standing.Mirror is not { } mirror)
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
        if (Standing is not { Mirror: { Topics: not null, Source: null } mirror } standing)
        {
            return false;
        }

        var knownSuccessor = standing.Superseded?.By ?? PromotedUnder(standing);
        return (mirror.Peer(target) is not null || mirror.PromotedFrom == target) && knownSuccessor != target;
    }

    /// <summary>The response of a cluster that says it has replaced this one. That may be old news.</summary>
    private MirrorRoleView? ClaimUnder(ReplicateStanding standing) => Check?.Version == standing.Version ? Check.Promoted : null;
}
