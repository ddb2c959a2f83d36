using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Protection;
using Baton.Core.Promotion;
using Baton.Core.Promotion.Witness;

namespace Baton.Core.Pairs.Roles;

/// <summary>
/// The role of a cluster's topics. It changes in one conditional write with the replicate configuration, whatever the number of partitions,
/// and only by <see cref="PairTransitions.Apply"/>. Nodes read it with every heartbeat. A cluster has none until a configuration first
/// names topics. <c>docs/design/pair.md</c> has the states and the events.
/// </summary>
public closed partial record PairRole
{
    private PairRole(RoleBasis basis) => Basis = basis;

    /// <summary>What every role has.</summary>
    public RoleBasis Basis { get; internal init; }

    /// <summary>See <see cref="RoleBasis.Topics"/>.</summary>
    public TopicFilter? Topics => Basis.Topics;

    /// <summary>The clusters that the configuration makes its secondaries.</summary>
    public IReadOnlyList<MirrorPeer> Secondaries => this is Secondary ? [] : Peers;

    /// <summary>The other clusters of the configuration.</summary>
    public IReadOnlyList<MirrorPeer> Peers => this switch
    {
        Primary primary => primary.Followers,
        Secondary secondary => secondary.Others,
        HandingOver handingOver => handingOver.Paused.Peers,
        Replaced replaced => replaced.Was.Peers,
        Standalone or ReadOnlyCopy or Promoted => [],
    };

    /// <summary>The primary whose topics it has copies of, as a secondary or a read-only copy; else null.</summary>
    public MirrorPeer? CopiedPrimary => (this as Secondary)?.Source ?? (this as ReadOnlyCopy)?.Of;

    /// <summary>The clusters that may be promoted in this one's place.</summary>
    public IReadOnlyList<MirrorPeer> Candidates => this switch
    {
        Promoted { FormerPrimary: { } former } => [former],
        Replaced replaced => replaced.Was.Candidates,
        Standalone or Primary or HandingOver or Secondary or ReadOnlyCopy or Promoted => Secondaries,
    };

    /// <summary>The <see cref="ReplicateConfiguration.MaxLagMs"/> in effect: none while the witness lets the primary go on alone.</summary>
    public long? MaxLagMs => this switch
    {
        Primary primary => primary.LagLimitMs,
        Secondary secondary => secondary.LagLimitMs,
        HandingOver handingOver => handingOver.Paused.MaxLagMs,
        Replaced replaced => replaced.Was.MaxLagMs,
        Standalone or ReadOnlyCopy or Promoted => null,
    };

    /// <summary>The pair's witness; null without one.</summary>
    public WitnessStanding? Witness => this switch
    {
        Primary primary => primary.PairWitness,
        Secondary secondary => secondary.PairWitness,
        Promoted promoted => promoted.WonWitness,
        HandingOver handingOver => handingOver.Paused.Witness,
        Replaced replaced => replaced.Was.Witness,
        Standalone or ReadOnlyCopy => null,
    };

    /// <summary>The witness for which its nodes wake the control plane: the pair's, or one that an override has yet to write.</summary>
    public WitnessStanding? WatchedWitness => Witness ?? (this as Promoted)?.OverriddenWitness;

    /// <summary>Whether the configuration has RPO 0, in effect or not.</summary>
    public bool WantsRpoZero => MaxLagMs == 0 || Witness?.Phase == WitnessPhase.Alone;

    /// <summary>The configuration's limit, in effect or not.</summary>
    public long? WantedMaxLagMs => WantsRpoZero ? 0 : MaxLagMs;

    /// <summary>What its control plane is to put into the configuration again; null if nothing.</summary>
    public SuspendedProtection? Restoring => this is Primary && Basis.Suspended is { IsRestoring: true } due ? due : null;

    /// <summary>The forced promotion by which it came to lead; null if it did otherwise, or is a secondary.</summary>
    public RoleOrigin.Promotion? Promotion => Basis.Origin as RoleOrigin.Promotion;

    /// <summary>Whether the pair goes on without it: a promotion has replaced it, or it was detached from its primary.</summary>
    public bool HasLeftPair => this is Replaced or ReadOnlyCopy
        or Standalone { Basis.Origin: RoleOrigin.Detach { From: not null } or RoleOrigin.Detach { WasReplaced: true } };

    /// <summary>The switchover that has paused the writes, also if the cluster was replaced meanwhile; null without one.</summary>
    public HandingOver? Handover => (this is Replaced replaced ? replaced.Was : this) as HandingOver;

    /// <summary>The other cluster with this id, or null.</summary>
    public MirrorPeer? Peer(string? clusterId) => Peers.FirstOrDefault(p => p.ClusterId == clusterId);

    /// <summary>The one of the <see cref="Candidates"/> with this id, or null.</summary>
    public MirrorPeer? Candidate(string clusterId) => Candidates.FirstOrDefault(p => p.ClusterId == clusterId);

    /// <summary>It accepts writes, and no other cluster follows it or competes with it.</summary>
    public sealed record Standalone(RoleBasis Basis) : PairRole(Basis);

    /// <summary>It accepts writes, and has secondaries.</summary>
    /// <param name="Basis">What every role has.</param>
    /// <param name="Followers">Its secondaries.</param>
    /// <param name="LagLimitMs">See <see cref="MaxLagMs"/>.</param>
    /// <param name="PairWitness">See <see cref="Witness"/>.</param>
    public sealed record Primary(RoleBasis Basis, IReadOnlyList<MirrorPeer> Followers, long? LagLimitMs, WitnessStanding? PairWitness)
        : PairRole(Basis);

    /// <summary>A primary whose writes wait until its successor has everything.</summary>
    /// <param name="Paused">What it is again if the switchover is called off.</param>
    /// <param name="Successor">The secondary that is about to take over.</param>
    /// <param name="OperationId">The operation that has paused the writes, and alone may resume them.</param>
    public sealed record HandingOver(Primary Paused, string Successor, string OperationId) : PairRole(Paused.Basis)
    {
        /// <summary>What it is again if the switchover is called off.</summary>
        public Primary Paused { get; } = Paused;
    }

    /// <summary>It copies a primary, and sends writers there.</summary>
    /// <param name="Basis">What every role has.</param>
    /// <param name="Source">That primary.</param>
    /// <param name="Others">All other clusters, with the primary.</param>
    /// <param name="LagLimitMs">See <see cref="MaxLagMs"/>.</param>
    /// <param name="PairWitness">See <see cref="Witness"/>.</param>
    public sealed record Secondary(
        RoleBasis Basis, MirrorPeer Source, IReadOnlyList<MirrorPeer> Others, long? LagLimitMs, WitnessStanding? PairWitness)
        : PairRole(Basis);

    /// <summary>A secondary that was detached. It takes no writes, and its topics stay copies, in the primary's epoch.</summary>
    /// <param name="Basis">What every role has.</param>
    /// <param name="Of">The primary that detached it. Versions before 0.8.0 have dropped its token.</param>
    public sealed record ReadOnlyCopy(RoleBasis Basis, MirrorPeer Of) : PairRole(Basis);

    /// <summary>It has replaced a primary by force, and has no secondary yet.</summary>
    /// <param name="Basis">What every role has.</param>
    /// <param name="FormerPrimary">That primary, which may be promoted in turn. Null if its address is unknown, as before 0.5.0.</param>
    /// <param name="WonWitness">The witness, if it was promoted through it. The former primary then becomes its secondary.</param>
    /// <param name="OverriddenWitness">The witness that an override could not write, until it has. It may list the other cluster.</param>
    public sealed record Promoted(
        RoleBasis Basis, MirrorPeer? FormerPrimary, WitnessStanding? WonWitness, WitnessStanding? OverriddenWitness) : PairRole(Basis);

    /// <summary>Another cluster was promoted in its place. It sends clients there.</summary>
    /// <param name="Was">Its role until then: primary, handing over or promoted.</param>
    /// <param name="Successor">That cluster.</param>
    /// <param name="Notice">What the successor has told it; null while only the witness says so.</param>
    public sealed record Replaced(PairRole Was, MirrorPeer Successor, Supersession? Notice) : PairRole(Was.Basis)
    {
        /// <summary>Its role until then.</summary>
        public PairRole Was { get; } = Was;
    }
}
