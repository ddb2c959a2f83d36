using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Promotion.Witness;

/// <summary>What a control plane knows besides its configuration and the witness.</summary>
public sealed record WitnessEvidence
{
    /// <summary>The response of the node that reported a loss, if one did.</summary>
    public PeerReport? Peer { get; init; }

    /// <summary>On a primary: the response of its metadata leader, if it was asked.</summary>
    public SyncProof? Proof { get; init; }

    /// <summary>The operation in <see cref="WitnessStanding.HeldBy"/> is running.</summary>
    public bool IsHeld { get; init; }

    /// <summary>The end of this cluster's <c>baton pause</c>; null without one.</summary>
    public DateTimeOffset? PausedUntil { get; init; }

    /// <summary>The time. It is compared only with the end of a pause.</summary>
    public DateTimeOffset Now { get; init; }
}

/// <summary>
/// Who may acknowledge in a pair with a witness. Under RPO 0 a promoted secondary confirms nothing, so a primary that waits for it cannot
/// acknowledge. One invariant therefore suffices: <b>while the witness lists the secondary, every node of the primary waits for it, and it
/// has every acknowledged write.</b>
/// <para>
/// Any number of control plane instances run these rules at once, and may pause anywhere. Each decides on a snapshot: it reads the
/// configuration's row, the blob, and the row again, and starts over if the row has changed. Each step is one conditional write, to the
/// row or to the blob. <see cref="WitnessRecord.Version"/> orders the writes of the two.
/// </para>
/// <code>
/// change      writes, in order                         a crash or a lost response behind it leaves
/// go alone    blob: unlisted at version v              a primary that waits. It goes on, or raises the version and lists again
///             row v: Alone                             nodes that wait until their next heartbeat
/// list        row: Joining, at version v               a primary that waits for an unlisted secondary
///             (proof under v) blob: listed             a listed secondary, as Joining allows. The write fails after an unlisting at v
///             row: Protected                           nothing to do
/// promote     blob: claimed, only while listed         a secondary that still confirms. Its next report or the timer promotes it
///             the promotion; row: Alone                a standalone cluster that remembers the witness. Its nodes ask for the next line
///             the pair's configuration, reversed       an operation, which resumes
/// return      row: Replaced                            a former primary that sends its clients to the other cluster
///             the same configuration                   an operation, which resumes
/// take back   row: Diverged, unless it has lost        a former primary that stays out, whatever the witness says
///  (override) blob: next epoch; the promotion          an operation, which resumes. The successor diverges when it returns
///             blob, if that had failed; row: taken     a secondary that is still listed. The promoted cluster's nodes keep reporting
/// switch      row: paused; blob: successor             a primary that hands over or resumes. The name means nothing to a secondary
///  over       the configuration; blob: next epoch      a new primary that waits until it has taken the witness
/// release     blob: unlisted at v; row v: Unlisted     as "go alone". For `rpo off`, `detach`, other topics, another witness or none
/// </code>
/// </summary>
public static class WitnessRules
{
    /// <summary>The next step of a cluster whose role has a witness; null if there is none.</summary>
    /// <param name="clusterId">The cluster.</param>
    /// <param name="standing">Its configuration's row in the snapshot.</param>
    /// <param name="record">The blob in the snapshot.</param>
    /// <param name="evidence">What else is known. Responses under another configuration version are ignored.</param>
    public static WitnessStep? Next(string clusterId, ReplicateStanding standing, WitnessRecord record, WitnessEvidence evidence)
    {
        ArgumentNullException.ThrowIfNull(standing);
        ArgumentNullException.ThrowIfNull(record);
        ArgumentNullException.ThrowIfNull(evidence);
        evidence = evidence with
        {
            Peer = evidence.Peer?.Version == standing.Version ? evidence.Peer : null,
            Proof = evidence.Proof?.Version == standing.Version ? evidence.Proof : null,
        };
        return standing.Role switch
        {
            PairRole.Promoted { OverriddenWitness: not null } => new WitnessStep.Write(
                record.Primary == clusterId ? record.Unlisted(standing.Version) : record.TakenBy(clusterId, standing.Version),
                Then: new PairEvent.WitnessTaken()),
            not { Witness: not null, Peers.Count: 1, Handover: null } => null,
            PairRole.Secondary secondary => AsSecondary(clusterId, secondary.Source.ClusterId, record, evidence),

            // The successor has told it, so that is reachable and has completed its promotion.
            PairRole.Replaced { Witness.Phase: WitnessPhase.Replaced, Notice: not null } => new WitnessStep.Follow(),
            PairRole.Replaced { Witness.HasLost: true } => null,
            _ when record.Primary != clusterId => WithoutWitness(clusterId, standing, record, evidence),
            PairRole.Primary primary => AsPrimary(primary, standing.Version, record, evidence),
            _ => null,
        };
    }

    /// <summary>The record as <paramref name="clusterId"/> may change it; null if the other cluster is the primary.</summary>
    /// <param name="record">The blob.</param>
    /// <param name="clusterId">A cluster that is the primary by its own configuration.</param>
    /// <param name="version">The version of that configuration.</param>
    public static WitnessRecord? OwnedBy(WitnessRecord record, string clusterId, long version)
    {
        ArgumentNullException.ThrowIfNull(record);
        return record.Primary == clusterId ? record : record.Successor == clusterId ? record.TakenBy(clusterId, version) : null;
    }

    /// <summary>Why <paramref name="secondary"/> would not promote itself by this record; null if it would.</summary>
    public static string? Obstacle(WitnessRecord record, string secondary, string primary, WitnessEvidence evidence)
    {
        ArgumentNullException.ThrowIfNull(record);
        ArgumentNullException.ThrowIfNull(evidence);
        var pausedUntil = new[] { record.PausedUntil, evidence.PausedUntil }.Max();
        return record.ClaimedBy(secondary, primary, 0) is null ? $"the witness does not list {secondary} as in sync"
            : pausedUntil > evidence.Now
                ? $"automatic failover is paused on {(pausedUntil == record.PausedUntil ? primary : secondary)} until "
                    + InWords.Time(pausedUntil.Value)
            : evidence.Peer is { IsLossless: false }
                ? $"{secondary} has no synchronous cut, as while it copies a restored topic, or after {primary} has gone on without it"
            : null;
    }

    private static WitnessStep.Apply Enter(WitnessPhase phase) => new(new PairEvent.PhaseEntered(phase));

    private static WitnessStep? AsSecondary(string clusterId, string primary, WitnessRecord record, WitnessEvidence evidence) =>
        record.IsClaimedBy(clusterId, primary) ? new WitnessStep.Promote()
        : evidence.Peer?.Loss is null ? null
        : Obstacle(record, clusterId, primary, evidence) is { } reason ? new WitnessStep.Refuse(reason)
        : new WitnessStep.Promote();

    private static WitnessStep? WithoutWitness(string clusterId, ReplicateStanding standing, WitnessRecord record, WitnessEvidence evidence)
    {
        if (OwnedBy(record, clusterId, standing.Version) is { } taken)
        {
            return new WitnessStep.Write(taken);
        }

        // A secondary that has claimed the witness and still confirms writes has not been promoted yet, and cannot take the clients.
        return !standing.Role!.Witness!.MayBeListed || record.FormerPrimary != clusterId ? Enter(WitnessPhase.Diverged)
            : evidence.Peer?.Loss is not null || standing.Role is PairRole.Replaced ? Enter(WitnessPhase.Replaced)
            : null;
    }

    private static WitnessStep? AsPrimary(PairRole.Primary mirror, long version, WitnessRecord record, WitnessEvidence evidence)
    {
        var (witness, isListed) = (mirror.Witness!, record.InSync.Count > 0);
        if (evidence.Peer?.Loss is not null && mirror.MaxLagMs == 0 && witness.IsShared)
        {
            return record.IsFencedAt(version) ? Enter(WitnessPhase.Alone) : new WitnessStep.Write(record.Unlisted(version));
        }

        if (record.PausedUntil != evidence.PausedUntil)
        {
            return new WitnessStep.Write(record with { PausedUntil = evidence.PausedUntil });
        }

        if (!witness.MayBeListed)
        {
            // Only an operator's override leaves the secondary listed in these phases.
            return isListed ? new WitnessStep.Write(record.Unlisted(version))
                : mirror.WantsRpoZero && !evidence.IsHeld && evidence.Proof is { IsClose: true }
                    ? Enter(WitnessPhase.Joining)
                : null;
        }

        if (isListed)
        {
            return witness.Phase == WitnessPhase.Joining ? Enter(WitnessPhase.Protected) : null;
        }

        // An unlisting at this version may still be followed by its write of the row. A new version makes that write fail.
        return record.IsFencedAt(version) || witness.Phase == WitnessPhase.Protected ? Enter(WitnessPhase.Joining)
            : evidence.Proof is { IsInSync: true } ? new WitnessStep.Write(record.Listed(mirror.Peers[0].ClusterId, version))
            : null;
    }
}
