using Baton.Core.Pairs.Protection;
using Baton.Core.Promotion;
using Baton.Core.Promotion.Witness;
using Baton.Core.Runtime.Errors;
using static Baton.Core.Pairs.Roles.PairEvent;
using static Baton.Core.Pairs.Roles.PairRole;

namespace Baton.Core.Pairs.Roles;

/// <summary>
/// The state machine of a <see cref="PairRole"/>. A configuration is in the cluster's logs before it is applied here, so every role accepts
/// every <see cref="Configured"/> event; an update is validated before it is broadcast. The other events are legal only in some roles.
/// </summary>
public static class PairTransitions
{
    /// <summary>The role after <paramref name="happened"/>.</summary>
    /// <param name="role">The role so far; null for a cluster that has never mirrored topics.</param>
    /// <param name="happened">The event.</param>
    /// <param name="version">The configuration version that stores the result.</param>
    /// <exception cref="ApiException">Conflict: the event is illegal in this role.</exception>
    public static PairRole? Apply(PairRole? role, PairEvent happened, long version) => (role, happened) switch
    {
        (null, Attached or MadeSource or Detached { Topics: not null } or Forced { Topics: not null }) =>
            Apply(new Standalone(new RoleBasis(null, new RoleOrigin.Attach())), happened, version),
        (null, Configured or Superseded) => null,
        (null, _) => throw Illegal(role, happened),

        (_, Attached attached) => Follow(role, attached),
        (_, MadeSource made) => Lead(role, made, version),
        (_, Detached detached) => Detach(role, detached, version),
        (_, ChannelsPaired paired) => PairChannels(role, paired, version),
        (_, Forced forced) => Promote(role, forced, version),
        (_, DiscardAllowed) => Change(role, inner => inner with { Basis = inner.Basis with { DiscardVersion = version } }),
        (_, SuspensionChanged(var wanted)) => Change(role, inner => Suspend(inner, wanted)),

        // A pair that lists its partitions is superseded channel by channel.
        (Standalone { Topics: null }, Superseded) => role,
        (_, Superseded told) when role is Replaced || role.Candidate(told.Notice.By) is not null => Supersede(role, told),
        (Promoted { OverriddenWitness: not null } promoted, WitnessTaken) => promoted with { OverriddenWitness = null },

        (Replaced replaced, WritesPaused or WritesResumed) =>
            new Replaced(Apply(replaced.Was, happened, version)!, replaced.Successor, replaced.Notice),
        (Primary primary, WritesPaused(var successor, var id)) when role.Peer(successor) is not null =>
            new HandingOver(primary, successor, id),
        (HandingOver abandoned, WritesPaused) => Apply(abandoned.Paused, happened, version),
        (HandingOver handingOver, WritesResumed(var id)) when id == handingOver.OperationId => handingOver.Paused,

        ({ Witness: { } witness, Secondaries: [var other] }, PhaseEntered(var phase)) when MayEnter(role, witness, phase) =>
            Enter(role, other, phase),
        (Primary or HandingOver, WitnessReleased released) when role.Witness is not null =>
            Change(role, primary => Release((Primary)primary, released)),
        (Primary or HandingOver, RpoWithdrawn) => Change(role, primary => (Primary)primary with { LagLimitMs = null }),
        _ => throw Illegal(role, happened),
    };

    private static Secondary Follow(PairRole role, Attached attached)
    {
        var (source, terms) = attached;
        var origin = role switch
        {
            Secondary => role.Basis.Origin,
            HandingOver handingOver when handingOver.Successor == source => new RoleOrigin.Switchover(),
            _ => role.Basis.Origin is RoleOrigin.Detach { From: not null } detach ? detach : (RoleOrigin)new RoleOrigin.Attach(),
        };

        // A former primary may be promoted again before the failback has restored anything.
        var suspended = role is Replaced ? SuspendedProtection.Of(role) : role.Basis.Suspended;
        return new Secondary(
            role.Basis with { Topics = terms.Topics, Origin = origin, Suspended = suspended?.Beside(terms.MaxLagMs, terms.Witness) },
            terms.Peers.First(p => p.ClusterId == source),
            terms.Peers,
            terms.MaxLagMs,
            terms.Witness is null ? null : terms.Witness with { IsShared = true });
    }

    private static PairRole Lead(PairRole role, MadeSource made, long version)
    {
        var terms = made.Terms;
        var basis = role switch
        {
            Secondary secondary when !Keeps(secondary.Source) => Since(role, version, new RoleOrigin.Detach(null)),
            Secondary secondary when made.IsFailback =>
                Since(role, version, new RoleOrigin.Promotion(secondary.Source.ClusterId, made.BroadcastId, PromotionMode.Cut)),
            Secondary => Since(role, version, new RoleOrigin.Switchover()),
            Replaced replaced when !Keeps(replaced.Successor) => Leave(replaced, made.BroadcastId, version, hasSecondary: true),
            _ when role.Basis.Origin is RoleOrigin.Detach => role.Basis with { Origin = new RoleOrigin.Detach(null) },
            _ => role.Basis,
        };
        basis = basis with { Suspended = basis.Suspended?.Beside(terms.MaxLagMs, terms.Witness) };
        var witness = terms.Witness?.Continuing(role.Witness, terms.MaxLagMs);
        var lagLimitMs = witness?.Phase == WitnessPhase.Alone ? null : terms.MaxLagMs;
        var primary = new Primary(basis with { Topics = terms.Topics, DiscardVersion = 0 }, terms.Peers, lagLimitMs, witness);
        if (role is not Replaced still || !Keeps(still.Successor))
        {
            return primary;
        }

        // The update was accepted before the cluster learnt of its successor. It must not end the wait of a write that is in flight.
        var kept = primary with
        {
            LagLimitMs = role.MaxLagMs,
            PairWitness = role.Witness is { } present ? present with { HeldBy = null, PromotionId = null } : null,
        };
        return new Replaced(kept, terms.Peers.First(p => p.ClusterId == still.Successor.ClusterId), still.Notice);

        bool Keeps(MirrorPeer peer) => terms.Peers.Any(p => p.ClusterId == peer.ClusterId);
    }

    private static PairRole Detach(PairRole role, Detached detached, long version)
    {
        var basis = role switch
        {
            Secondary secondary => Since(role, version, new RoleOrigin.Detach(secondary.Source.ClusterId)),
            Replaced replaced => Leave(replaced, detached.BroadcastId, version, hasSecondary: false),
            Standalone or Primary or HandingOver or ReadOnlyCopy or Promoted => role.Basis,
        };
        basis = basis with
        {
            Topics = detached.Topics ?? role.Topics,
            DiscardVersion = 0,
            Suspended = role.Peers.Count == 0 ? basis.Suspended : null,
        };
        return role switch
        {
            Secondary secondary => new ReadOnlyCopy(basis, secondary.Source),
            Replaced { Witness: { } witness } replaced => new Promoted(basis, replaced.Successor, WonWitness: null, witness),
            _ => new Standalone(basis),
        };
    }

    // No role follows such a pair, so a secondary notes at once that it will need an epoch.
    private static Standalone PairChannels(PairRole role, ChannelsPaired paired, long version)
    {
        var basis = paired.Source is null ? role.Basis : Since(role, version, new RoleOrigin.Detach(paired.Source));
        return new Standalone(basis with { Topics = null, DiscardVersion = 0, Suspended = null });
    }

    private static PairRole Promote(PairRole role, Forced forced, long version)
    {
        // Any other role is that of a take-back, or a switchover or a detach has arrived since the promotion was decided.
        var former = role switch
        {
            Secondary secondary => secondary.Source,
            Replaced replaced => replaced.Successor,
            Standalone or Primary or HandingOver or ReadOnlyCopy or Promoted => role.Candidates is [var other] ? other : null,
        };
        var basis = former is null
            ? role.Basis
            : Since(role, version, new RoleOrigin.Promotion(former.ClusterId, forced.BroadcastId, forced.Mode)
            {
                IsWitnessed = forced.WonBy is not null && role.Witness is not null,
                Author = forced.Author,
            });
        basis = basis with
        {
            Topics = forced.Topics ?? role.Topics,
            DiscardVersion = 0,
            SuccessorEpoch = Math.Max(basis.SuccessorEpoch, forced.AboveEpoch),
            Suspended = SuspendedProtection.Of(role),
        };
        var won = forced.WonBy is not null && role.Witness is { } witness
            ? witness with { Phase = WitnessPhase.Alone, PromotionId = forced.WonBy }
            : null;
        var unwritten = forced.SkippedWitness ? role.Witness : (role as Promoted)?.OverriddenWitness;
        return former is null ? new Standalone(basis) : new Promoted(basis, former, won, unwritten);
    }

    private static PairRole Suspend(PairRole role, SuspendedProtection wanted)
    {
        wanted = wanted with { Witness = role.Basis.Suspended?.WithToken(wanted.Witness) ?? wanted.Witness };
        var suspended = role.Peers.Count == 0 ? wanted.Beside(null, null) : wanted.Beside(role.WantedMaxLagMs, role.Witness);
        return role with { Basis = role.Basis with { Suspended = suspended } };
    }

    // Of several successors the first stays.
    private static Replaced Supersede(PairRole role, Superseded told)
    {
        var known = role as Replaced ?? new Replaced(role, role.Candidate(told.Notice.By)!, Notice: null);
        var basis = role.Basis with { SuccessorEpoch = Math.Max(role.Basis.SuccessorEpoch, told.Epoch) };
        return new Replaced(Change(known.Was, was => was with { Basis = basis }), known.Successor, known.Notice ?? told.Notice);
    }

    /// <summary>
    /// A replaced primary accepts writes again. It begins an epoch, since clients may hold the offsets that its successor has used. With a
    /// witness it gets here only by the override, and so takes its place back.
    /// </summary>
    private static RoleBasis Leave(Replaced replaced, long broadcastId, long version, bool hasSecondary) => Since(
        replaced,
        version,
        replaced.Witness is null
            ? new RoleOrigin.Detach(null) { WasReplaced = !hasSecondary }
            : new RoleOrigin.Promotion(replaced.Successor.ClusterId, broadcastId, null));

    private static RoleBasis Since(PairRole role, long version, RoleOrigin origin) =>
        role.Basis with { PrimarySince = version, Origin = origin };

    private static bool MayEnter(PairRole role, WitnessStanding witness, WitnessPhase phase) => !witness.HasLost && phase switch
    {
        WitnessPhase.Joining => role is Primary { WantsRpoZero: true },
        WitnessPhase.Protected => role is Primary && witness.Phase == WitnessPhase.Joining,
        WitnessPhase.Alone => role is Primary { MaxLagMs: 0 } && witness.IsShared,
        WitnessPhase.Replaced => witness.MayBeListed,
        WitnessPhase.Diverged => true,
        _ => false,
    };

    private static PairRole Enter(PairRole role, MirrorPeer other, WitnessPhase phase)
    {
        var next = Change(role, primary => InPhase((Primary)primary, phase));
        return next is not Replaced && next.Witness!.HasLost ? new Replaced(next, other, Notice: null) : next;
    }

    private static Primary InPhase(Primary primary, WitnessPhase phase) => primary with
    {
        PairWitness = primary.PairWitness! with { Phase = phase, IsShared = primary.PairWitness.IsShared || phase == WitnessPhase.Joining },
        LagLimitMs = phase == WitnessPhase.Alone ? null : primary.WantsRpoZero ? 0 : primary.LagLimitMs,
    };

    // The secondary may drop the witness before the primary does, and can then be promoted without a claim.
    private static Primary Release(Primary primary, WitnessReleased released)
    {
        var unlisted = primary.PairWitness!.MayBeListed ? InPhase(primary, WitnessPhase.Unlisted) : primary;
        var witness = unlisted.PairWitness!;
        return unlisted with
        {
            PairWitness = witness with { HeldBy = released.OperationId, IsShared = witness.IsShared && released.KeepsWitness },
        };
    }

    /// <summary>Changes the role itself, or the one that it has interrupted.</summary>
    private static PairRole Change(PairRole role, Func<PairRole, PairRole> change) => role switch
    {
        Replaced replaced => new Replaced(Change(replaced.Was, change), replaced.Successor, replaced.Notice),
        HandingOver paused => new HandingOver((Primary)change(paused.Paused), paused.Successor, paused.OperationId),
        Standalone or Primary or Secondary or ReadOnlyCopy or Promoted => change(role),
    };

    private static ApiException Illegal(PairRole? role, PairEvent happened) => ApiError.Conflict(
        $"The event {happened.GetType().Name} is illegal in the role {role?.GetType().Name ?? "of a cluster without mirrored topics"}. "
        + "Nothing was changed: see `baton status`.").ToException();
}
