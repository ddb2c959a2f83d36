using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Core.Promotion.Witness;
using Baton.Core.Runtime.Errors;
using static Baton.Core.Pairs.Roles.PairRole;

namespace Baton.Core.Pairs.Configuration;

/// <summary>
/// Which requests of <c>PUT /api/replicate-configuration</c> a cluster admits in its role. The control plane reads what these rules ask
/// for. <see cref="WitnessChange"/> then decides what the witness allows, and <see cref="AttachRules"/> what the records allow.
/// </summary>
/// <param name="ClusterId">The cluster.</param>
/// <param name="Meta">Its configuration.</param>
/// <param name="Row">Its role.</param>
public sealed record UpdateAdmission(string ClusterId, ReplicateConfigurationMeta Meta, ReplicateStanding Row)
{
    /// <summary>The largest <see cref="UpdateReplicateConfigurationRequest.AboveEpoch"/>. It leaves room for later promotions.</summary>
    public const long MaxAboveEpoch = 1_000_000;

    /// <summary>What commands see of the cluster. It has no tokens.</summary>
    public ReplicateConfigurationView View() => new(
        ClusterId,
        ReplicateRoles.RoleOf(Meta.Configuration, ClusterId),
        ReplicateTokens.Hidden(Meta.Configuration),
        Meta.Version,
        Meta.ForceUpdated,
        Meta.ForceUpdateTimestamp,
        Row.Superseded)
    {
        ReadOnlyCopyOf = (Row.Role as ReadOnlyCopy)?.Of.ClusterId,
        AwaitsAttach = Row.AwaitsAttach,
        ReplacedBy = AddressOf((Row.Role as Replaced)?.Successor),
        FormerPrimary = AddressOf((Row.Role as Promoted)?.FormerPrimary),
        Suspended = Row.Role?.Basis.Suspended?.Redacted(),
    };

    /// <summary>Null if the flags of <paramref name="update"/> fit each other and the cluster.</summary>
    public ApiError? CheckFlags(UpdateReplicateConfigurationRequest update) => update switch
    {
        { ForceUpdate: true, RotateTokens: true } => ApiError.InvalidArgument("A force update cannot rotate tokens: omit 'rotateTokens'."),
        not ({ PromoteAs: null } or { ForceUpdate: true, PromoteAs: PromotionMode.Cut or PromotionMode.KeepAll }) =>
            ApiError.InvalidArgument("'promoteAs' must be cut or keepAll, and needs 'forceUpdate'."),
        { TakeBack: false, AboveEpoch: null } => null,
        { ForceUpdate: false } => ApiError.InvalidArgument("'takeBack' and 'aboveEpoch' need 'forceUpdate'."),
        { AboveEpoch: < 0 or > MaxAboveEpoch } =>
            ApiError.InvalidArgument($"'aboveEpoch' is {update.AboveEpoch}: give 0 to {MaxAboveEpoch}."),
        _ when Row.Role is Secondary or { Candidates.Count: 1 } => null,
        _ when Row.Role is { Candidates.Count: > 1 } =>
            ApiError.InvalidArgument("A take-back needs a pair: `baton detach` all secondaries but the one that may have been promoted."),
        _ => ApiError.InvalidArgument("'takeBack' and 'aboveEpoch' need a pair that mirrors topics, and this cluster is in none."),
    };

    /// <summary><paramref name="update"/> with what its overrides imply.</summary>
    public UpdateReplicateConfigurationRequest Completed(UpdateReplicateConfigurationRequest update)
    {
        ArgumentNullException.ThrowIfNull(update);
        update = update with
        {
            IgnoreWitness = update.IgnoreWitness && Row.Role?.Witness is not null,
            TakeBack = update.TakeBack || update.AboveEpoch is not null,
            Configuration = update.Configuration is { Witness: { } witness } given && Row.Role?.Basis.Suspended is { } suspended
                ? given with { Witness = suspended.WithToken(witness) }
                : update.Configuration,
        };
        return update switch
        {
            // A secondary that bypasses the witness, or has missed an epoch, cannot know that RPO 0 held.
            { ForceUpdate: true, PromoteAs: null } and ({ IgnoreWitness: true } or { AboveEpoch: not null }) =>
                update with { PromoteAs = PromotionMode.Cut },

            // A successor that bypasses the witness could never take it over.
            { ForceUpdate: false, IgnoreWitness: true, Configuration: { } wanted }
                when MirrorConfiguration.SuccessorIn(Meta.Configuration, wanted, ClusterId) is not null =>
                update with { Configuration = wanted with { Witness = null } },
            _ => update,
        };
    }

    /// <summary>Decides about a force update; null if that depends on a <paramref name="reading"/> of the witness.</summary>
    /// <param name="wanted">The configuration of the <see cref="Completed"/> request.</param>
    /// <param name="takesBack">That request lets a primary be promoted.</param>
    /// <param name="ignoresWitness">That request overrides the witness.</param>
    /// <param name="isEnabled">The setting allows force updates.</param>
    /// <param name="reading">The witness, once it has been read.</param>
    public ForceUpdateDecision? Promotion(
        ReplicateConfiguration? wanted, bool takesBack, bool ignoresWitness, bool isEnabled, WitnessReading? reading)
    {
        if (CountsAsReplaced(takesBack, ignoresWitness, reading) is not { } isReplaced)
        {
            return null;
        }

        var decision = ForceUpdateCheck.Check(wanted, Meta, ClusterId, isEnabled, isReplaced);
        return (decision, Row.Role) switch
        {
            (ForceUpdateDecision.Refused(var error), { Candidates: [var other] } role) when isEnabled && !isReplaced =>
                new ForceUpdateDecision.Refused(error with
                {
                    Fix = CommandRules.TakeBackAdvice(other.ClusterId, role.Witness is not null),
                }),
            (ForceUpdateDecision.Proceed, not (Secondary or Replaced) and { Witness: not null }) when !ignoresWitness =>
                new ForceUpdateDecision.Refused(ApiError.Conflict(
                    "A take-back overrides the witness and removes it: add `--ignore-witness` (\"ignoreWitness\": true).")),
            _ => decision,
        };
    }

    /// <summary>
    /// Null if a request for the configuration in force succeeds as unchanged. Only another configuration ends a supersession, and a
    /// promoted cluster has no secondary to drop.
    /// </summary>
    public ApiError? CheckUnchanged() => Row.Role is Replaced { Was: Promoted, Successor.ClusterId: var successor }
        ? ApiError.Conflict(
            $"Cluster {successor} was promoted in place of this one. Run `baton attach {ClusterId} --cluster {successor}`, "
            + $"or `baton promote` if {successor} is lost.")
        : null;

    /// <summary>The clusters whose records a valid update that is not forced must pass <see cref="AttachRules"/> with.</summary>
    /// <returns>The cluster's new source, or its new secondaries, or neither.</returns>
    public (string? Source, IReadOnlyList<string> Targets) ToCompare(UpdateReplicateConfigurationRequest update)
    {
        ArgumentNullException.ThrowIfNull(update);

        // A secondary only waits for its primary's configuration.
        if (update is not { Discard: false, Configuration: { Topics: not null } wanted }
            || ReplicateRoles.SourceOf(Meta.Configuration, ClusterId) is not null)
        {
            return (null, []);
        }

        if (ReplicateRoles.SourceOf(wanted, ClusterId) is not { } source)
        {
            return (null, [.. ReplicateRoles.TargetsOf(wanted, ClusterId).Where(target => Row.Role?.Peer(target) is null)]);
        }

        // A switchover waits until the successor has everything.
        var isSwitchover = Row.Superseded is null && MirrorConfiguration.SuccessorIn(Meta.Configuration, wanted, ClusterId) is not null;
        return (isSwitchover ? null : source, []);
    }

    private static ReplicateCluster? AddressOf(MirrorPeer? peer) => peer is null ? null : new(peer.ClusterId, peer.Uri, null);

    private bool? CountsAsReplaced(bool takesBack, bool ignoresWitness, WitnessReading? reading) => Row.Role switch
    {
        // Further secondaries would go on following it, or its successor.
        Replaced replaced => replaced.Peers.Count <= 1,
        { Candidates.Count: 1 } when takesBack => true,

        // It has not read the witness yet, or cannot. Its listed secondary may have promoted itself.
        (Primary or HandingOver) and { Witness: { } witness } when ignoresWitness => reading switch
        {
            null => null,
            { Record: { } record } => WitnessRules.OwnedBy(record, ClusterId, Row.Version) is null,
            _ => witness.MayBeListed,
        },
        _ => false,
    };
}
