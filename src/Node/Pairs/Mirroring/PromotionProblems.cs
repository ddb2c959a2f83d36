using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Node.Cluster;

namespace Baton.Node.Pairs.Mirroring;

/// <summary>What the status says while another cluster may accept writes too.</summary>
internal sealed class PromotionProblems(MirrorRole role, PeerClusters peers, TimeProvider time)
{
    /// <summary>The other cluster repeats its role with every check, and a check may take several seconds.</summary>
    private static readonly TimeSpan ToldFor = TimeSpan.FromSeconds(15);

    private volatile ToldRole? _told;

    /// <summary>Keeps the role of a cluster that this one has detached, and so no longer asks. False for any other cluster.</summary>
    public bool TryNoteDetached(MirrorRoleView view)
    {
        if (role.Standing is not { Role: { } own } standing || (own.Peer(view.ClusterId) ?? own.Candidate(view.ClusterId)) is not null)
        {
            return false;
        }

        _told = new ToldRole(view, standing.Version, time.GetTimestamp());
        return true;
    }

    public IEnumerable<string> Find()
    {
        var id = role.ClusterId;
        var told = _told is { } last && last.Version == role.Standing?.Version && time.GetElapsedTime(last.At) < ToldFor ? last.View : null;
        foreach (var view in role.Rivals(told))
        {
            var rival = view.ClusterId;
            var willYield = view.Opposes(id, role.Mirror?.Promotion?.From) && role.Mirror?.Candidate(rival) is not null;
            yield return willYield
                ? $"Cluster {rival} accepts writes too, although {id} has replaced it. If this lasts, stop its gateways, "
                    + $"and run `baton attach {rival} --cluster {id}`, with --discard if {rival} has detached {id}."
                : SplitBrain(view);
        }

        if (role.Mirror is not PairRole.Promoted { FormerPrimary: { ClusterId: var former } peer } promoted)
        {
            yield break;
        }

        if (peers.RejectsToken(peer))
        {
            yield return $"Cluster {former} rejects its token, so {id} cannot check whether it accepts writes too. "
                + $"Run `baton attach {former} --cluster {id} --rotate-tokens`. If {former} does not know of the promotion, "
                + $"first run `baton detach {id} --gone --cluster {former}`, and add --discard.";
        }

        if (promoted.OverriddenWitness is { } witness)
        {
            yield return $"The override has not written the witness {witness.Uri} yet, so {former} may still use it to go on. "
                + $"That is retried until it succeeds, or until `baton attach {former} --cluster {id}`.";
        }
    }

    // Both clusters advise the same: the one in the higher epoch has the higher offsets.
    private string SplitBrain(MirrorRoleView rival)
    {
        var isAhead = role.Metadata.Mirror?.Epoch > rival.Epoch;
        var kept = isAhead ? role.ClusterId : rival.ClusterId;
        var other = isAhead ? rival.ClusterId : role.ClusterId;
        return $"Split brain: cluster {rival.ClusterId} accepts writes too, and a Kafka client with both addresses may write to either. "
            + $"To keep {kept}, run `baton attach {other} --cluster {kept} --discard`; `baton salvage` then lists what only {other} had. "
            + $"To keep {other}, swap the names. Offsets then fall back for clients of {kept}.";
    }

    private sealed record ToldRole(MirrorRoleView View, long Version, long At);
}
