using Baton.Core.Mirror;
using Baton.Node.Cluster;

namespace Baton.Node.Mirror;

/// <summary>What the status of a promoted cluster says while its former primary may accept writes too.</summary>
internal static class PromotionProblems
{
    public static IEnumerable<string> Of(MirrorRole role, PeerClusters peers)
    {
        var id = role.ClusterId;
        foreach (var rival in role.Rivals())
        {
            yield return $"Cluster {rival} accepts writes too, although {id} has replaced it. If this lasts, stop its gateways, "
                + $"and run `baton attach {rival} --cluster {id}`.";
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
}
