using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;

namespace Baton.Core.Promotion.Witness;

/// <summary>The witness in <c>GET /api/mirror</c>. Each request reads the blob, and checks the right to write it.</summary>
/// <param name="Uri">The blob.</param>
/// <param name="DelayMs">See <see cref="WitnessConfiguration.DelayMs"/>.</param>
/// <param name="IsProtected">The secondary would promote itself if the primary were lost now, as far as this cluster can tell.</param>
public sealed record WitnessStatus(string Uri, long DelayMs, bool IsProtected)
{
    private const string Unprotected = "The pair is unprotected";

    /// <summary>The primary's phase; null on a secondary.</summary>
    public WitnessPhase? Phase { get; init; }

    /// <summary>The blob's content; null if it could not be read.</summary>
    public WitnessRecord? Record { get; init; }

    /// <summary>Why the pair is unprotected. Its whole sentences also say what to do. Null if it is protected.</summary>
    public string? Problem { get; init; }

    /// <summary>The automatic failback waits for an operator. The problem says why.</summary>
    public bool IsFailbackStuck { get; init; }

    /// <summary>This status for a cluster whose part of the failback cannot go on. <paramref name="why"/> is whole sentences.</summary>
    public WitnessStatus Stuck(string why) => this with { IsProtected = false, IsFailbackStuck = true, Problem = $"{Unprotected}. {why}" };

    /// <summary>The status of a cluster that has a witness.</summary>
    /// <param name="clusterId">The cluster.</param>
    /// <param name="standing">Its configuration.</param>
    /// <param name="record">The blob; null if it could not be read.</param>
    /// <param name="failure">Why the blob could not be read or written, or the cluster not be promoted, as a sentence.</param>
    /// <param name="evidence">On a secondary: its pause, and whether it has everything.</param>
    public static WitnessStatus Of(
        string clusterId, ReplicateStanding standing, WitnessRecord? record, string? failure, WitnessEvidence evidence)
    {
        ArgumentNullException.ThrowIfNull(standing);
        var (mirror, witness) = (standing.Role!, standing.Role!.Witness!);
        var primary = mirror is PairRole.Secondary secondary ? secondary.Source.ClusterId : clusterId;
        var problem = ProblemOf(standing) ?? (failure is not null ? $"{Unprotected}."
            : record!.Primary != primary ? $"{Unprotected}: the witness names {record.Primary} as the primary."
            : WitnessRules.Obstacle(record, primary == clusterId ? mirror.Peers[0].ClusterId : clusterId, primary, evidence) is { } why
                ? $"{Unprotected}: {why}."
            : null);
        return new WitnessStatus(witness.Uri, witness.DelayMs, problem is null)
        {
            Phase = mirror is PairRole.Secondary ? null : witness.Phase,
            Record = record,
            Problem = failure is null ? problem : $"{problem} {failure}",
        };
    }

    /// <summary>What a cluster's configuration alone says against protection; null if nothing, or if there is no witness.</summary>
    public static string? ProblemOf(ReplicateStanding standing)
    {
        ArgumentNullException.ThrowIfNull(standing);
        var other = ((standing.Role as PairRole.Replaced)?.Successor ?? standing.Role?.Peers.ElementAtOrDefault(0))?.ClusterId;
        var reason = standing.Role switch
        {
            not { Witness: not null } => null,
            PairRole.Promoted => "this cluster is adding its former primary as the secondary. If this lasts, run `baton attach`",
            { Witness.Phase: WitnessPhase.Replaced } =>
                $"{other} has promoted itself. This cluster follows it once it can reach it. {IfLostToo(other)}",
            PairRole.Replaced =>
                $"{other} was promoted, and may lack writes of this cluster. If this lasts, run `baton salvage`, then `baton attach`. "
                + IfLostToo(other),
            { WantsRpoZero: false } => "the witness needs RPO 0. Run `baton rpo 0`",
            { Witness.Phase: WitnessPhase.Alone } =>
                $"this cluster acknowledges writes without {other}, which is listed again when it has caught up",
            not PairRole.Secondary and { Witness.Phase: not WitnessPhase.Protected } => $"{other} is not listed as in sync yet",
            _ => null,
        };
        return reason is null ? null : $"{Unprotected}: {reason}.";
    }

    private static string IfLostToo(string? successor) => $"If {successor} is lost too, run `baton promote --ignore-witness` here";
}
