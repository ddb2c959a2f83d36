using System.Text.Json.Serialization;
using Baton.Core.Replication;
using Baton.Core.Witness;

namespace Baton.Core.Mirror;

/// <summary>Another cluster of the configuration.</summary>
/// <param name="ClusterId">Its id.</param>
/// <param name="Uri">Its control plane.</param>
/// <param name="Token">Its replication secret.</param>
/// <param name="Kafka">Its Kafka listener.</param>
public sealed record MirrorPeer(string ClusterId, string Uri, string? Token, string? Kafka);

/// <summary>
/// The role of a cluster's topics. It is stored beside the replicate configuration and changes in the same conditional write, whatever the
/// number of partitions. Nodes read it with every heartbeat. A cluster has none until a configuration first names topics.
/// </summary>
/// <param name="Topics">
/// The mirrored topics. It stays when the cluster stands alone again, since their epochs go on; null under a configuration that lists
/// partitions in <c>pchannels</c>.
/// </param>
/// <param name="Source">The primary, where this cluster is a secondary.</param>
/// <param name="Peers">The other clusters.</param>
public sealed record MirrorStanding(TopicFilter? Topics, string? Source, IReadOnlyList<MirrorPeer> Peers)
{
    /// <summary>The <see cref="ReplicateConfiguration.MaxLagMs"/> in effect: none while the witness lets the primary go on alone.</summary>
    public long? MaxLagMs { get; init; }

    /// <summary>The pair's witness; null without one.</summary>
    public WitnessStanding? Witness { get; init; }

    /// <summary>Whether the configuration has RPO 0, in effect or not.</summary>
    [JsonIgnore]
    public bool WantsRpoZero => MaxLagMs == 0 || Witness?.Phase == WitnessPhase.Alone;

    /// <summary>The configuration version at which the cluster last stopped being a secondary or a replaced primary; else 0.</summary>
    public long PrimarySince { get; init; }

    /// <summary>That was by a switchover, so the cluster has everything that its source had, and the epoch goes on.</summary>
    public bool TookOver { get; init; }

    /// <summary>This secondary stopped being the primary by a switchover, so its successor has everything that it had.</summary>
    public bool HandedOver { get; init; }

    /// <summary>The primary that this cluster replaced by force, until it is a secondary again.</summary>
    public string? PromotedFrom { get; init; }

    /// <summary>The broadcast that forced that promotion; null for one before version 0.5.0.</summary>
    public long? PromotionBroadcastId { get; init; }

    /// <summary>That primary, while the forced configuration is in force. It may be promoted in this cluster's place in turn.</summary>
    public MirrorPeer? FormerPrimary { get; init; }

    /// <summary>The mode that the operator chose for that promotion; null for the best that is possible.</summary>
    public PromotionMode? PromoteAs { get; init; }

    /// <summary>The primary that detached this cluster, until this one is promoted or has a secondary.</summary>
    public string? DetachedFrom { get; init; }

    /// <summary>
    /// That primary, without its token, while this cluster is read-only. Its topics stay copies, in the primary's epoch, until its next
    /// configuration.
    /// </summary>
    public MirrorPeer? ReadOnlyCopyOf { get; init; }

    /// <summary>
    /// The configuration version at which an operator let this cluster discard what its source lacks. The consent ends when
    /// <see cref="MirrorState.Version"/> reaches it, with the first metadata of that source.
    /// </summary>
    public long DiscardVersion { get; init; }

    /// <summary>The secondary that is about to take over. Writes wait meanwhile.</summary>
    public string? HandingOverTo { get; init; }

    /// <summary>The operation that has paused the writes, and alone may resume them.</summary>
    public string? HandoverId { get; init; }

    /// <summary>It came over HTTP, without tokens, and may be older than the node's join. A node waits for the one in the table.</summary>
    public bool IsRedacted { get; init; }

    /// <summary>The secondaries, where this cluster is their primary.</summary>
    [JsonIgnore]
    public IReadOnlyList<MirrorPeer> Secondaries => Source is null ? Peers : [];

    /// <summary>The clusters that may be promoted in this one's place.</summary>
    [JsonIgnore]
    public IReadOnlyList<MirrorPeer> Candidates => FormerPrimary is { } former ? [former] : Secondaries;

    /// <summary>The standing once <paramref name="after"/> replaces <paramref name="before"/>.</summary>
    /// <param name="standing">The standing under <paramref name="before"/>.</param>
    /// <param name="before">The configuration that was in force.</param>
    /// <param name="after">The next one, with its version.</param>
    /// <param name="clusterId">This cluster.</param>
    /// <param name="wasSuperseded">Another cluster had been promoted, so a switchover that was running has handed nothing over.</param>
    public static MirrorStanding? After(
        MirrorStanding? standing,
        ReplicateConfiguration? before,
        ReplicateConfigurationMeta after,
        string clusterId,
        bool wasSuperseded = false)
    {
        ArgumentNullException.ThrowIfNull(after);
        var configuration = after.Configuration;
        if (ReplicateEquality.Same(before, configuration) || (standing is null && configuration?.Topics is null))
        {
            return standing;
        }

        var replicates = ReplicateAdmission.Replicates(configuration, clusterId);
        var mirrors = replicates && configuration!.Topics is not null;
        var source = ReplicateRoles.SourceOf(configuration, clusterId);
        var left = source is null ? ReplicateRoles.SourceOf(before, clusterId) : null;
        var peers = mirrors ? configuration!.Clusters!.Where(c => c!.ClusterId != clusterId) : [];
        var witness = WitnessStanding.After(standing?.Witness, after, isSecondary: source is not null);
        return new MirrorStanding(
            replicates ? configuration!.Topics : configuration?.Topics ?? standing?.Topics,
            mirrors ? source : null,
            [.. peers.Select(c => new MirrorPeer(c!.ClusterId!, c.Uri!, c.Token, c.Kafka))])
        {
            DetachedFrom = after.ForceUpdated || (replicates && source is null) ? null : left ?? standing?.DetachedFrom,
            ReadOnlyCopyOf = left is null || replicates ? null : standing?.ReadOnlyCopyOf,
            DiscardVersion = source is null ? 0 : standing?.DiscardVersion ?? 0,
            MaxLagMs = mirrors && witness?.Phase != WitnessPhase.Alone ? configuration!.MaxLagMs : null,
            Witness = witness,
            PrimarySince = left is null ? standing?.PrimarySince ?? 0 : after.Version,
            TookOver = left is null
                ? standing?.TookOver == true
                : !after.ForceUpdated && mirrors && MirrorConfiguration.SuccessorIn(before, configuration!, left) == clusterId,
            HandedOver = source is not null && (standing?.HandedOver == true || (standing?.HandingOverTo == source && !wasSuperseded)),
            PromotedFrom = source is not null ? null : left is not null && after.ForceUpdated ? left : standing?.PromotedFrom,
            PromotionBroadcastId = source is null ? standing?.PromotionBroadcastId : null,
            FormerPrimary = after.ForceUpdated ? standing?.FormerPrimary : null,
            PromoteAs = source is null ? standing?.PromoteAs : null,
        };
    }

    /// <summary>The other cluster with this id, or null.</summary>
    public MirrorPeer? Peer(string? clusterId) => Peers.FirstOrDefault(p => p.ClusterId == clusterId);

    /// <summary>The one of the <see cref="Candidates"/> with this id, or null.</summary>
    public MirrorPeer? Candidate(string clusterId) => Candidates.FirstOrDefault(p => p.ClusterId == clusterId);

    /// <summary>The cluster that was promoted in this primary's place, by its own word or the witness's; null if none was.</summary>
    public MirrorPeer? ReplacedBy(Supersession? superseded)
    {
        if (Source is not null)
        {
            return null;
        }

        return superseded is not null ? Candidate(superseded.By) : Witness is { HasLost: true } ? Peers.ElementAtOrDefault(0) : null;
    }

    /// <summary>
    /// A replaced primary's standing as the input of <see cref="After"/>, when it accepts writes again. It begins an epoch, since its
    /// successor has used the offsets that would follow, and clients may hold them.
    /// </summary>
    /// <param name="version">The next configuration's version.</param>
    /// <param name="successor">The cluster whose place it takes back; null if it leaves the pair to that one.</param>
    public MirrorStanding InNewEpoch(long version, string? successor) =>
        this with { PrimarySince = version, TookOver = false, PromotedFrom = successor, PromoteAs = null };

    /// <summary>A secondary's standing as the input of <see cref="After"/>, which then leaves it read-only if it is detached.</summary>
    public MirrorStanding ReadOnlyIfDetached() => Peer(Source) is { } primary
        ? this with { ReadOnlyCopyOf = primary with { Token = null } }
        : this;

    /// <summary>A primary's standing in another phase of its witness.</summary>
    public MirrorStanding InPhase(WitnessPhase phase) => this with
    {
        Witness = Witness! with { Phase = phase, IsShared = Witness.IsShared || phase == WitnessPhase.Joining },
        MaxLagMs = phase == WitnessPhase.Alone ? null : WantsRpoZero ? 0 : MaxLagMs,
    };

    /// <summary>As it may be sent over HTTP. It may be stale, so it never lets a node go on alone.</summary>
    public MirrorStanding Redacted() => this with
    {
        Peers = [.. Peers.Select(p => p with { Token = null })],
        FormerPrimary = FormerPrimary is null ? null : FormerPrimary with { Token = null },
        Witness = Witness is null ? null : Witness with { Token = null },
        MaxLagMs = WantsRpoZero && Peers.Count > 0 ? 0 : MaxLagMs,
        IsRedacted = true,
    };

    /// <summary>Whether both say the same.</summary>
    public bool Equals(MirrorStanding? other) => other is not null
        && Peers.SequenceEqual(other.Peers)
        && HandedOver == other.HandedOver
        && (Topics, Source, MaxLagMs, PrimarySince) == (other.Topics, other.Source, other.MaxLagMs, other.PrimarySince)
        && (DetachedFrom, ReadOnlyCopyOf, DiscardVersion) == (other.DetachedFrom, other.ReadOnlyCopyOf, other.DiscardVersion)
        && (PromotedFrom, HandoverId, IsRedacted) == (other.PromotedFrom, other.HandoverId, other.IsRedacted)
        && (PromotionBroadcastId, FormerPrimary) == (other.PromotionBroadcastId, other.FormerPrimary)
        && (HandingOverTo, TookOver, PromoteAs, Witness) == (other.HandingOverTo, other.TookOver, other.PromoteAs, other.Witness);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Source, PrimarySince);
}
