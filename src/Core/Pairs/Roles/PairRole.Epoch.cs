namespace Baton.Core.Pairs.Roles;

// The choice of an epoch.
public closed partial record PairRole
{
    /// <summary>The state that the metadata must have for clients to write. Equal to <paramref name="state"/> if none is due.</summary>
    /// <param name="state">The state that it has.</param>
    /// <param name="clusterId">The cluster.</param>
    /// <param name="lineage">A new id, for a cluster that has no state yet.</param>
    public MirrorState? StateToLead(MirrorState? state, string clusterId, Guid lineage)
    {
        // A state of a later version was written by a leader that had heard more than this one.
        if (this is Secondary or ReadOnlyCopy || Topics is not { } topics || state?.Version > Basis.PrimarySince)
        {
            return state;
        }

        var next = (state ?? new MirrorState(lineage, clusterId, [], topics)).WithSlots([clusterId, .. Peers.Select(p => p.ClusterId)]);
        if (Basis.PrimarySince > next.Version)
        {
            var epoch = ChooseEpoch(next, clusterId);
            next = next with { Source = null, Version = Basis.PrimarySince, Epoch = epoch, HighestEpoch = epoch };
            next = next with { SyncTopics = next.SyncTopics?.Unconfirmed() };
            if (state is not null && Basis.Origin is RoleOrigin.Detach)
            {
                // Its own id may be the one that the pair goes on with.
                next = next with { KafkaClusterId = $"{clusterId}-{epoch}" };
            }
        }

        return next with { Topics = topics, BaseEpoch = Peers.Count > 0 ? next.Epoch : next.BaseEpoch };
    }

    private long ChooseEpoch(MirrorState state, string clusterId)
    {
        if (Basis.Origin is RoleOrigin.Switchover && state.IsCopy && state.Epoch == state.HighestEpoch)
        {
            return state.Epoch;
        }

        // A copy has its primary's epoch. Metadata of its own does not tell whether another cluster has been promoted from it since.
        var others = state.IsCopy ? [] : state.Slots.Where(slot => slot != clusterId);
        var possible = others.Select(other => state.NextEpoch(other, state.HighestEpoch)).Append(state.HighestEpoch).Max();
        return state.NextEpoch(clusterId, Math.Max(possible, Basis.SuccessorEpoch));
    }
}
