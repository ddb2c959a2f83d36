using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using static Baton.Core.Pairs.Roles.PairRole;

namespace Baton.Core.Promotion.Witness;

/// <summary>
/// What an update or a promotion owes the witness before it changes the configuration, as stages that run in order. A stage may run twice.
/// <see cref="WitnessRules"/> has the crash table.
/// </summary>
/// <param name="ClusterId">The cluster that makes the change.</param>
/// <param name="Wanted">The next configuration.</param>
/// <param name="IgnoresWitness">The operator's override.</param>
/// <param name="OperationId">The operation; null while the request is only being checked.</param>
public sealed record WitnessChange(string ClusterId, ReplicateConfiguration Wanted, bool IgnoresWitness, string? OperationId)
{
    private const string Flag = "`--ignore-witness` (\"ignoreWitness\": true)";

    /// <summary>The stages of an update that is not forced.</summary>
    public IReadOnlyList<WitnessStage> UpdateStages => [TakeBack, Create, Release, HandOver];

    /// <summary>The stages of a forced promotion.</summary>
    public IReadOnlyList<WitnessStage> PromotionStages => [Diverge, Claim];

    /// <summary>Whether <paramref name="wanted"/> cannot be stored yet, because the secondary may be listed.</summary>
    public static bool MustRelease(PairRole? role, ReplicateConfiguration wanted) =>
        role is Primary or HandingOver && role.Witness is { MayBeListed: true } && NeedsRelease(role, wanted);

    /// <summary>The error for an update that removes the witness of a secondary that has missed writes, and may not know it.</summary>
    public static ApiError WentOnAlone(string secondary) => ApiError.Conflict(
        $"This cluster has gone on without {secondary}, which may know that only from the witness. Wait until it is back, or "
        + $"`baton detach` it. After {Flag}, promote it only with `--rpo-was-off`.");

    /// <summary>The secondary that the update keeps, although it removes the witness that has not listed it; else null.</summary>
    public string? UnlistedSecondary(PairRole? role) =>
        !IgnoresWitness && role is (Primary or HandingOver) and { Witness: { MayBeListed: false } witness, Secondaries: [var secondary] }
        && witness.Uri != Wanted.Witness?.Uri && CdcTaskRules.HasEdge(Wanted, ClusterId, secondary.ClusterId)
            ? secondary.ClusterId
            : null;

    /// <summary>Unlists the secondary if the next configuration requires that, and keeps it so while the operation runs.</summary>
    public WitnessStep? Release(ReplicateStanding row, WitnessReading? reading)
    {
        ArgumentNullException.ThrowIfNull(row);
        if (KeepsSuccessor(row.Role) is { } refusal)
        {
            return refusal;
        }

        if (row.Role is not ((Primary or HandingOver) and { Witness: { } witness } role) || !NeedsRelease(role, Wanted)
            || (OperationId is not null && witness.HeldBy == OperationId && !witness.MayBeListed))
        {
            return null;
        }

        if (witness.Phase == WitnessPhase.Alone && UnlistedSecondary(role) is { } secondary)
        {
            return new WitnessStep.Reject(WentOnAlone(secondary));
        }

        var released = new PairEvent.WitnessReleased(OperationId ?? "", KeepsWitness: witness.Uri == Wanted.Witness?.Uri);
        return reading switch
        {
            _ when !witness.MayBeListed => new WitnessStep.Apply(released),
            null => new WitnessStep.Read(witness),
            { Record: { } record } when record.Primary == ClusterId => new WitnessStep.Write(record.Unlisted(row.Version), released),
            { Record: { } record } => PromotedInstead(record.Primary),
            _ => IgnoresWitness ? new WitnessStep.Apply(released) : Unavailable(reading),
        };
    }

    private static bool NeedsRelease(PairRole role, ReplicateConfiguration wanted) =>
        (role.Witness!.Uri, role.WantedMaxLagMs, role.Topics) != (wanted.Witness?.Uri, wanted.MaxLagMs, wanted.Topics);

    private static WitnessStep.Reject PromotedInstead(string primary) => new(ApiError.Conflict(
        $"Cluster {primary} was promoted in place of this one: send the request there. If {primary} is lost too, "
        + $"`baton promote --ignore-witness` makes this cluster the primary, without what {primary} has acknowledged."));

    private static WitnessStep.Reject Unavailable(WitnessReading reading) => new(reading.Failure! with
    {
        Detail = $"{reading.Failure.Detail} If it is gone, and the other cluster cannot go on by itself, {Flag} skips it.",
    });

    // Once the witness names it again, a primary that has not noted its loss would go on alone in its old epoch.
    private WitnessStep? Diverge(ReplicateStanding row, WitnessReading? reading) => row.Role switch
    {
        not ((Primary or HandingOver) and { Witness: not null }) => null,
        _ when IgnoresWitness => new WitnessStep.Apply(new PairEvent.PhaseEntered(WitnessPhase.Diverged)),
        _ => new WitnessStep.Reject(ApiError.Conflict("The configuration changed as the promotion began: see `baton status`.")),
    };

    private WitnessStep? Claim(ReplicateStanding row, WitnessReading? reading) => (row.Role, reading) switch
    {
        (not { Witness: not null }, _) => null,
        (Replaced replaced, _) when !IgnoresWitness => PromotedInstead(replaced.Successor.ClusterId),
        ({ Witness: { } witness }, null) => new WitnessStep.Read(witness),
        (_, { Record: { } record }) when IgnoresWitness => new WitnessStep.Write(record.TakenBy(ClusterId, row.Version)),
        _ when IgnoresWitness => null,
        (Secondary secondary, { Record: { } record }) => ClaimFrom(secondary.Source.ClusterId, record, row.Version),
        (Secondary, { } failed) => Unavailable(failed),
        _ => new WitnessStep.Reject(ApiError.Conflict("The configuration changed as the promotion began: see `baton status`.")),
    };

    private WitnessStep ClaimFrom(string primary, WitnessRecord record, long version) =>
        record.ClaimedBy(ClusterId, primary, version) is { } claimed
            ? new WitnessStep.Write(claimed)
            : new WitnessStep.Reject(ApiError.Conflict(
                $"The witness does not list {ClusterId} as in sync, so {primary} may have acknowledged writes alone, and may still do so. "
                + $"If {primary} is gone for good, {Flag} promotes {ClusterId} at its consistent cut and loses those writes."));

    // A configuration that keeps the successor as the secondary would end the witness or RPO 0, and with them what stops this cluster.
    private WitnessStep.Reject? KeepsSuccessor(PairRole? role) =>
        role is Replaced { Witness: not null, Successor.ClusterId: var successor } && CdcTaskRules.HasEdge(Wanted, ClusterId, successor)
            ? PromotedInstead(successor)
            : null;

    private WitnessStep? TakeBack(ReplicateStanding row, WitnessReading? reading) =>
        row.Role is Replaced && ReplicateRoles.SourceOf(Wanted, ClusterId) is null ? KeepsSuccessor(row.Role) ?? Claim(row, reading) : null;

    private WitnessStep? Create(ReplicateStanding row, WitnessReading? reading)
    {
        if (row.Role is null or Secondary or Replaced || Wanted.Witness is not { Uri: var uri } || uri == row.Role.Witness?.Uri
            || ReplicateRoles.SourceOf(Wanted, ClusterId) is not null)
        {
            return null;
        }

        return reading switch
        {
            null => new WitnessStep.Read(WitnessStanding.Of(Wanted)!, MayBeMissing: true),
            { Record: { } record } => new WitnessStep.Write(record.TakenBy(ClusterId, row.Version)),
            _ => new WitnessStep.Reject(reading.Failure!),
        };
    }

    private WitnessStep? HandOver(ReplicateStanding row, WitnessReading? reading)
    {
        var successor = row.Role switch
        {
            Replaced { Notice: not null } => null,
            { Handover: { } paused } when paused.OperationId == OperationId => paused.Successor,
            Primary or HandingOver when OperationId is null => row.Role.Peer(ReplicateRoles.SourceOf(Wanted, ClusterId))?.ClusterId,
            _ => null,
        };
        if (successor is null || row.Role!.Witness is not { } witness || witness.Uri != Wanted.Witness?.Uri)
        {
            return null;
        }

        return reading switch
        {
            null => new WitnessStep.Read(witness),
            { Record: null } => Unavailable(reading),
            _ when WitnessRules.OwnedBy(reading.Record, ClusterId, row.Version) is { } owned =>
                new WitnessStep.Write(owned.HandedOver(successor, row.Version)),

            // The operation may yet find that this cluster was replaced, and then fails back instead.
            _ => OperationId is null ? null : PromotedInstead(reading.Record.Primary),
        };
    }
}
