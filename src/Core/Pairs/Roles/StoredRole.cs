using System.Text.Json.Serialization;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Protection;
using Baton.Core.Promotion;
using Baton.Core.Promotion.Witness;
using static Baton.Core.Pairs.Roles.PairRole;

namespace Baton.Core.Pairs.Roles;

/// <summary>
/// A <see cref="PairRole"/> as the column <c>Mirror</c> and the HTTP bodies have it. Released versions read and write these fields, so they
/// keep their names and meanings. Only this type reads them: see <see cref="ToRole"/> and <see cref="Of"/>.
/// </summary>
/// <param name="Topics">See <see cref="RoleBasis.Topics"/>.</param>
/// <param name="Source">See <see cref="Secondary.Source"/>.</param>
/// <param name="Peers">See <see cref="PairRole.Peers"/>.</param>
public sealed record StoredRole(TopicFilter? Topics, string? Source, IReadOnlyList<MirrorPeer> Peers)
{
    /// <summary>See <see cref="PairRole.MaxLagMs"/>.</summary>
    public long? MaxLagMs { get; init; }

    /// <summary>See <see cref="PairRole.Witness"/>.</summary>
    public WitnessStanding? Witness { get; init; }

    /// <summary>See <see cref="RoleBasis.PrimarySince"/>.</summary>
    public long PrimarySince { get; init; }

    /// <summary><see cref="RoleOrigin.Switchover"/>, without a source.</summary>
    public bool TookOver { get; init; }

    /// <summary><see cref="RoleOrigin.Switchover"/>, with a source.</summary>
    public bool HandedOver { get; init; }

    /// <summary>See <see cref="RoleOrigin.Promotion.From"/>.</summary>
    public string? PromotedFrom { get; init; }

    /// <summary>See <see cref="RoleOrigin.Promotion.BroadcastId"/>.</summary>
    public long? PromotionBroadcastId { get; init; }

    /// <summary>See <see cref="RoleOrigin.Promotion.Author"/>.</summary>
    public string? PromotionAuthor { get; init; }

    /// <summary>See <see cref="Promoted.FormerPrimary"/>.</summary>
    public MirrorPeer? FormerPrimary { get; init; }

    /// <summary>See <see cref="RoleOrigin.Promotion.Mode"/>.</summary>
    public PromotionMode? PromoteAs { get; init; }

    /// <summary>The promotion has won the witness.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool PromotionWitnessed { get; init; }

    /// <summary>See <see cref="RoleOrigin.Detach.From"/>.</summary>
    public string? DetachedFrom { get; init; }

    /// <summary>See <see cref="RoleOrigin.Detach.WasReplaced"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool DetachedWhenReplaced { get; init; }

    /// <summary>See <see cref="ReadOnlyCopy.Of"/>.</summary>
    public MirrorPeer? ReadOnlyCopyOf { get; init; }

    /// <summary>Only stored. No response has it.</summary>
    public string? ReadOnlyCopyToken { get; init; }

    /// <summary>See <see cref="RoleBasis.DiscardVersion"/>.</summary>
    public long DiscardVersion { get; init; }

    /// <summary>See <see cref="HandingOver.Successor"/>.</summary>
    public string? HandingOverTo { get; init; }

    /// <summary>See <see cref="HandingOver.OperationId"/>.</summary>
    public string? HandoverId { get; init; }

    /// <summary>See <see cref="RoleBasis.IsRedacted"/>.</summary>
    public bool IsRedacted { get; init; }

    /// <summary>See <see cref="RoleBasis.SuccessorEpoch"/>.</summary>
    public long SuccessorEpoch { get; init; }

    /// <summary>See <see cref="Promoted.OverriddenWitness"/>.</summary>
    public WitnessStanding? OverriddenWitness { get; init; }

    /// <summary>See <see cref="RoleBasis.Suspended"/>.</summary>
    public SuspendedProtection? Suspended { get; init; }

    /// <summary>The stored form of <paramref name="role"/>. A <see cref="Replaced.Notice"/> has a column of its own.</summary>
    public static StoredRole Of(PairRole role)
    {
        ArgumentNullException.ThrowIfNull(role);
        var (basis, promotion) = (role.Basis, role.Promotion);
        var promoted = (role is Replaced replaced ? replaced.Was : role) as Promoted;
        return new StoredRole(basis.Topics, (role as Secondary)?.Source.ClusterId, role.Peers)
        {
            MaxLagMs = role.MaxLagMs,
            Witness = role.Witness,
            PrimarySince = basis.PrimarySince,
            TookOver = basis.Origin is RoleOrigin.Switchover && role is not Secondary,
            HandedOver = basis.Origin is RoleOrigin.Switchover && role is Secondary,
            PromotedFrom = promotion?.From,
            PromotionBroadcastId = promotion?.BroadcastId,
            PromotionAuthor = promotion?.Author,
            FormerPrimary = promoted?.FormerPrimary,
            PromoteAs = promotion?.Mode,
            PromotionWitnessed = promotion is { IsWitnessed: true },
            DetachedFrom = (basis.Origin as RoleOrigin.Detach)?.From,
            DetachedWhenReplaced = basis.Origin is RoleOrigin.Detach { WasReplaced: true },
            ReadOnlyCopyOf = role is ReadOnlyCopy copy ? copy.Of with { Token = null } : null,
            ReadOnlyCopyToken = (role as ReadOnlyCopy)?.Of.Token,
            DiscardVersion = basis.DiscardVersion,
            HandingOverTo = role.Handover?.Successor,
            HandoverId = role.Handover?.OperationId,
            IsRedacted = basis.IsRedacted,
            SuccessorEpoch = basis.SuccessorEpoch,
            OverriddenWitness = promoted?.OverriddenWitness,
            Suspended = basis.Suspended,
        };
    }

    /// <summary>The role that this stands for, whichever version has written it.</summary>
    /// <param name="superseded">The column <c>Superseded</c> of the same row.</param>
    public PairRole ToRole(Supersession? superseded = null)
    {
        var basis = new RoleBasis(Topics, Origin())
        {
            PrimarySince = PrimarySince,
            SuccessorEpoch = SuccessorEpoch,
            DiscardVersion = DiscardVersion,
            IsRedacted = IsRedacted,
            Suspended = Suspended,
        };
        if (Topics is null)
        {
            return new Standalone(basis);
        }

        if (Source is not null)
        {
            return new Secondary(basis, Find(Peers, Source), Peers, MaxLagMs, Witness);
        }

        if (ReadOnlyCopyOf is not null)
        {
            return new ReadOnlyCopy(basis, ReadOnlyCopyOf with { Token = ReadOnlyCopyToken });
        }

        var role = Leading(basis);
        var successor = superseded?.By ?? (Witness is { HasLost: true } ? Peers.ElementAtOrDefault(0)?.ClusterId : null);
        return successor is null ? role : new Replaced(role, Find(role.Candidates, successor), superseded);
    }

    /// <summary>As it may be sent over HTTP. It may be stale, so it never lets a node go on alone.</summary>
    public StoredRole Redacted() => this with
    {
        Peers = [.. Peers.Select(p => p with { Token = null })],
        FormerPrimary = FormerPrimary is null ? null : FormerPrimary with { Token = null },
        ReadOnlyCopyToken = null,
        Suspended = Suspended?.Redacted(),
        Witness = Witness is null ? null : Witness with { Token = null },
        OverriddenWitness = OverriddenWitness is null ? null : OverriddenWitness with { Token = null },
        MaxLagMs = Witness?.Phase == WitnessPhase.Alone && Peers.Count > 0 ? 0 : MaxLagMs,
        IsRedacted = true,
    };

    /// <summary>Whether both say the same.</summary>
    public bool Equals(StoredRole? other) => other is not null
        && Peers.SequenceEqual(other.Peers)
        && Suspended == other.Suspended
        && (HandedOver, SuccessorEpoch, OverriddenWitness) == (other.HandedOver, other.SuccessorEpoch, other.OverriddenWitness)
        && (Topics, Source, MaxLagMs, PrimarySince) == (other.Topics, other.Source, other.MaxLagMs, other.PrimarySince)
        && (DetachedFrom, ReadOnlyCopyOf, DiscardVersion) == (other.DetachedFrom, other.ReadOnlyCopyOf, other.DiscardVersion)
        && (PromotedFrom, HandoverId, IsRedacted) == (other.PromotedFrom, other.HandoverId, other.IsRedacted)
        && (PromotionBroadcastId, FormerPrimary, ReadOnlyCopyToken)
            == (other.PromotionBroadcastId, other.FormerPrimary, other.ReadOnlyCopyToken)
        && (PromotionWitnessed, PromotionAuthor) == (other.PromotionWitnessed, other.PromotionAuthor)
        && DetachedWhenReplaced == other.DetachedWhenReplaced
        && (HandingOverTo, TookOver, PromoteAs, Witness) == (other.HandingOverTo, other.TookOver, other.PromoteAs, other.Witness);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Source, PrimarySince, Witness, PromotedFrom, MaxLagMs, Peers.Count);

    // A cluster that the row names without an address cannot be called, but still takes the clients.
    private static MirrorPeer Find(IReadOnlyList<MirrorPeer> peers, string clusterId) =>
        peers.FirstOrDefault(p => p.ClusterId == clusterId) ?? new MirrorPeer(clusterId, "", null, null);

    // Released versions leave TookOver set on a secondary.
    private RoleOrigin Origin() => this switch
    {
        { Source: not null, HandedOver: true } or { Source: null, TookOver: true } => new RoleOrigin.Switchover(),
        { Source: null, PromotedFrom: { } from } =>
            new RoleOrigin.Promotion(from, PromotionBroadcastId, PromoteAs) { IsWitnessed = PromotionWitnessed, Author = PromotionAuthor },
        { DetachedFrom: not null } or { Source: null, PrimarySince: > 0 } =>
            new RoleOrigin.Detach(DetachedFrom) { WasReplaced = DetachedWhenReplaced },
        _ => new RoleOrigin.Attach(),
    };

    private PairRole Leading(RoleBasis basis)
    {
        if (Peers.Count == 0)
        {
            return FormerPrimary is null && Witness is null
                ? new Standalone(basis)
                : new Promoted(basis, FormerPrimary, Witness, OverriddenWitness);
        }

        var primary = new Primary(basis, Peers, MaxLagMs, Witness);
        return HandingOverTo is null ? primary : new HandingOver(primary, HandingOverTo, HandoverId ?? "");
    }
}
