using System.Text.Json.Serialization;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Protection;
using Baton.Core.Promotion;

namespace Baton.Core.Pairs.Roles;

/// <summary>
/// What the metadata log holds about mirroring. The metadata leader is its only writer, and makes it follow the
/// <see cref="PairRole"/>. Clients may write only while the two agree (<see cref="MirrorAccess"/>).
/// <code>
/// role                          state              the metadata leader writes            a crash before that leaves
/// secondary of S                any                S's state, with Source = S            partitions that fetch nothing yet
/// primary after a switchover    Source = S         Source = null, the same epoch         writes that wait; the next leader does it
/// primary by force, or dropped  Source = S or old  Source = null, the next epoch         the same
/// replaced, and primary again   old                an epoch above the successor's        the same
/// </code>
/// </summary>
/// <param name="Lineage">
/// Drawn by the first primary. A cluster that is deployed anew under an old id draws another, so its empty metadata deletes nothing.
/// </param>
/// <param name="KafkaClusterId">The cluster id for Kafka clients: that of the first primary. A detached cluster takes a new one.</param>
/// <param name="Slots">
/// The clusters that have taken part. A cluster's index is its Kafka broker id minus 1, and the remainder of every epoch that it begins. So
/// two secondaries that are promoted without knowing of each other begin different epochs.
/// </param>
/// <param name="Topics">The filter under which the state was last written.</param>
public sealed record MirrorState(Guid Lineage, string KafkaClusterId, IReadOnlyList<string> Slots, TopicFilter Topics)
{
    /// <summary>Clusters that mirror each other's topics.</summary>
    public const int MaxClusters = 8;

    /// <summary>The offsets of a higher epoch would exceed what JSON numbers hold exactly.</summary>
    public const long MaxEpoch = (1L << 53) / LogGap.LsnsPerEpoch;

    /// <summary>Rises whenever a cluster becomes primary without a switchover.</summary>
    public long Epoch { get; init; }

    /// <summary>
    /// The highest epoch that this cluster has known. It is above <see cref="Epoch"/> in both clusters once one that was detached follows
    /// its primary again, and in a secondary whose primary has begun an epoch without it.
    /// </summary>
    public long HighestEpoch { get; init; }

    /// <summary>
    /// The epoch that new topics count from, and so begin without a gap. It catches up once the promoted cluster has a secondary again.
    /// Until then a new topic may be one that was lost with the old primary, and consumers may hold offsets of that.
    /// </summary>
    public long BaseEpoch { get; init; }

    /// <summary>The cluster that the topics are copies from; null where they are this cluster's to write.</summary>
    public string? Source { get; init; }

    /// <summary>With a source, the configuration version when it was written. Else <see cref="RoleBasis.PrimarySince"/>.</summary>
    public long Version { get; init; }

    /// <summary>The state of RPO 0. Null until a primary has a secondary, and in a state that 0.3.0 has stored.</summary>
    public SyncState? Sync { get; init; }

    /// <summary>The topics that have RPO 0 by themselves; null for none.</summary>
    public SyncTopics? SyncTopics { get; init; }

    /// <summary>The topics that do not have the pair's guarantees yet; null for none.</summary>
    public AddedTopics? Added { get; init; }

    /// <summary>How the epoch began. Null in epoch 0, and after a promotion without a cut.</summary>
    public EpochPromotion? Promotion { get; init; }

    /// <summary>This cluster's <see cref="UnmarkedCommits"/>; null for none. They change only with the epoch.</summary>
    public IReadOnlyList<long>? UnmarkedTxnIds { get; init; }

    /// <summary>Whether the topics are copies.</summary>
    [JsonIgnore]
    public bool IsCopy => Source is not null;

    /// <summary>Whether <paramref name="topic"/> is in <see cref="AddedTopics.Copying"/>.</summary>
    public bool IsCopying(TopicState topic) => Added?.IsCopying(topic) == true;

    /// <summary>The state of a secondary that has <paramref name="own"/>, once it follows this one.</summary>
    /// <param name="own">The secondary's state so far.</param>
    /// <param name="source">The cluster that this state is of.</param>
    /// <param name="version">The secondary's configuration version.</param>
    public MirrorState FollowedBy(MirrorState? own, string source, long version) =>
        this with { Source = source, Version = version, HighestEpoch = Math.Max(HighestEpoch, own?.HighestEpoch ?? 0) };

    /// <summary>This state, once it has heard that another cluster has known <paramref name="epoch"/>.</summary>
    public MirrorState Knowing(long epoch) => epoch > HighestEpoch ? this with { HighestEpoch = epoch } : this;

    /// <summary>The Kafka broker id of a cluster; null where it has no slot.</summary>
    public int? BrokerIdOf(string clusterId) =>
        Slots.Index().Where(s => s.Item == clusterId).Select(s => (int?)s.Index + 1).FirstOrDefault();

    /// <summary>Whether both say the same.</summary>
    public bool Equals(MirrorState? other) => other is not null
        && Slots.SequenceEqual(other.Slots, StringComparer.Ordinal)
        && (UnmarkedTxnIds ?? []).SequenceEqual(other.UnmarkedTxnIds ?? [])
        && (Lineage, Topics, Source, Version) == (other.Lineage, other.Topics, other.Source, other.Version)
        && (Sync, SyncTopics, Promotion, KafkaClusterId) == (other.Sync, other.SyncTopics, other.Promotion, other.KafkaClusterId)
        && (Epoch, HighestEpoch, BaseEpoch) == (other.Epoch, other.HighestEpoch, other.BaseEpoch)
        && Added == other.Added;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Epoch, Version);

    /// <summary>The first epoch above <paramref name="after"/> that <paramref name="clusterId"/> may begin.</summary>
    internal long NextEpoch(string clusterId, long after)
    {
        var epoch = after - (after % MaxClusters) + BrokerIdOf(clusterId)!.Value - 1;
        return epoch > after ? epoch : epoch + MaxClusters;
    }

    // A slot is given again only when all are taken, and then that of a cluster which has left.
    internal MirrorState WithSlots(IReadOnlyList<string> clusters)
    {
        List<string> slots = [.. Slots];
        foreach (var cluster in clusters.Except(Slots, StringComparer.Ordinal))
        {
            if (slots.Count < MaxClusters)
            {
                slots.Add(cluster);
            }
            else
            {
                slots[slots.FindIndex(s => !clusters.Contains(s, StringComparer.Ordinal))] = cluster;
            }
        }

        return this with { Slots = slots };
    }
}
