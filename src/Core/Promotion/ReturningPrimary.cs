using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion.Witness;
using Baton.Core.Runtime.Errors;

namespace Baton.Core.Promotion;

/// <summary>
/// What tells a primary's node that has started or resumed that no secondary was promoted meanwhile. Silence tells nothing, and neither
/// does the response of a node that has not read its own role yet.
/// <para>
/// Nothing is stored, so the next outage of all nodes needs a new confirmation. <c>baton rpo off</c> is none: it says nothing about a
/// promotion.
/// </para>
/// </summary>
public static class ReturningPrimary
{
    /// <summary>The error for a write until then.</summary>
    public static ApiError Refusal { get; } = new(
        ApiErrorCode.Unavailable,
        "This cluster was down, and has not heard yet whether a secondary was promoted. `baton status` names the commands.");

    /// <summary>Whether the role waits. A promoted cluster does not: its operator has declared the other one lost.</summary>
    public static bool Waits(PairRole? role) => role is PairRole.Primary or PairRole.HandingOver;

    /// <summary>Whether the secondary that responded with <paramref name="view"/> still follows <paramref name="clusterId"/>.</summary>
    public static bool IsFollowed(string clusterId, MirrorRoleView? view) => view?.Primary == clusterId;

    /// <summary>Whether the other node of this cluster that responded with <paramref name="view"/> has stayed up, or has heard.</summary>
    public static bool IsVouchedFor(MirrorRoleView? view) =>
        view is { Topics: not null, IsAttaching: false } && view.Primary == view.ClusterId;

    /// <summary>Whether the witness names it. A secondary that may not know the witness can be promoted without writing that.</summary>
    public static bool IsWitnessed(string clusterId, ReplicateStanding standing, WitnessRecord? record) =>
        standing is { Role.Witness.IsShared: true } && record is not null
        && WitnessRules.OwnedBy(record, clusterId, standing.Version) is not null;

    /// <summary>What the status says while it waits for <paramref name="peer"/>.</summary>
    public static string Problem(string peer, bool hasWitness) =>
        $"This cluster was down, and rejects writes until it hears from cluster {peer}{(hasWitness ? " or the witness" : "")}, "
        + $"since {peer} may have been promoted. If it was, and is running, leave this cluster as it is. {IfLost(peer, hasWitness)} "
        + $"If it was not promoted, run `baton confirm-primary`, or `baton detach {peer} --gone` if it will never return.";

    /// <summary>The advice that must precede any that lets writes go on without <paramref name="peer"/>.</summary>
    internal static string IfLost(string peer, bool hasWitness) =>
        $"If {peer} is lost and may have been promoted, run `baton promote --take-back{(hasWitness ? " --ignore-witness" : "")}`.";
}
