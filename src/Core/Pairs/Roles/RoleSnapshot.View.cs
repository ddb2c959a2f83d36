using Baton.Core.Pairs.Mirroring;
using Baton.Core.Promotion.Witness;

namespace Baton.Core.Pairs.Roles;

// What gateways and other clusters are told.
public readonly partial record struct RoleSnapshot
{
    /// <summary>Where Kafka clients belong.</summary>
    /// <param name="uptime">The node's uptime.</param>
    /// <param name="isPaced">See <see cref="MirrorRoleView.IsPaced"/>.</param>
    public MirrorRoleView View(TimeSpan uptime, bool isPaced)
    {
        var awaitsAttach = Standing is { AwaitsAttach: true };
        if (Mirror is not { } mirror || awaitsAttach)
        {
            return new MirrorRoleView(ClusterId, ClusterId, 1, ClusterId, [])
            {
                IsAttaching = awaitsAttach,
                AwaitsAttach = awaitsAttach,
                IsPaced = isPaced,
            };
        }

        var (state, promoted, promotion) = (Metadata.Mirror, SupersededBy, mirror.Promotion);
        var advertised = AdvertisedPeers(mirror, isSuperseded: promoted is not null);
        return new MirrorRoleView(
            ClusterId,
            state?.KafkaClusterId ?? ClusterId,
            state?.BrokerIdOf(ClusterId) ?? 1,
            promoted ?? mirror.CopiedPrimary?.ClusterId ?? ClusterId,
            [.. BrokersOf(advertised, state)])
        {
            Topics = mirror.Topics,
            IsSuperseded = promoted is not null,
            IsReadOnlyCopy = mirror is PairRole.ReadOnlyCopy,
            HasLeftPair = mirror.HasLeftPair,
            LostBrokers = [.. BrokersOf(mirror.Candidates.Except(advertised), state)],
            IsAttaching = !KnowsPrimary(mirror, promoted, uptime),
            PromotedFrom = promotion?.From,
            PromotionBroadcastId = promotion?.BroadcastId,
            PromotionAuthor = promotion?.Author,
            Epoch = state?.Epoch ?? 0,
            KnownEpoch = Math.Max(state?.HighestEpoch ?? 0, mirror.Basis.SuccessorEpoch),
            Secondaries = [.. mirror.Secondaries.Select(s => s.ClusterId)],
            Lineage = state?.Lineage,
            SyncPatterns = mirror is PairRole.Primary { MaxLagMs: null } ? SyncPatterns : null,
            IsPaced = isPaced,
        };
    }

    private static IEnumerable<MirrorBroker> BrokersOf(IEnumerable<MirrorPeer> peers, MirrorState? state) =>
        from peer in peers
        let id = state?.BrokerIdOf(peer.ClusterId)
        let address = KafkaAddress.Parse(peer.Kafka)
        where id is not null && address is not null
        select new MirrorBroker(peer.ClusterId, id.Value, address);

    private static IReadOnlyList<MirrorPeer> AdvertisedPeers(PairRole role, bool isSuperseded) => role switch
    {
        PairRole.ReadOnlyCopy copy => [copy.Of],
        PairRole.Secondary => role.Peers,
        _ when isSuperseded => role.Candidates,

        // Clients try every listed broker, and kafkajs spends its retries on one that is gone.
        { Witness.Phase: WitnessPhase.Alone } => [],
        _ => role.Peers,
    };

    /// <summary>Whether this node can tell which broker accepts writes. A returning primary would otherwise name itself.</summary>
    private bool KnowsPrimary(PairRole mirror, string? promoted, TimeSpan uptime)
    {
        var state = Metadata.Mirror;
        if ((promoted ?? (mirror as PairRole.Secondary)?.Source.ClusterId) is { } primary)
        {
            return state?.BrokerIdOf(primary) is not null;
        }

        // Another cluster says that it has replaced this one. Only this cluster's present epoch tells whether that is old news.
        var isDisputed = ClaimUnder(Standing!) is not null && (state?.Version ?? 0) < mirror.Basis.PrimarySince;
        return Metadata.LastLsn > 0 && IsChecked(uptime) && !isDisputed;
    }
}
