using System.Collections.Immutable;
using Baton.Core.Restore;

namespace Baton.Core.Metadata;

/// <summary>A topic.</summary>
/// <param name="Name">Its name.</param>
/// <param name="TopicId">LSN of its CreateTopic.</param>
/// <param name="CreatedAt">When.</param>
/// <param name="Generation">1 for the first topic of the name, raised at each one after it, so that no channel's name comes twice.</param>
/// <param name="PartitionCount">How many partitions it has.</param>
/// <param name="ReplicationFactor">Copies of each, the leader's included.</param>
/// <param name="Config">Its stored configs.</param>
/// <param name="Partitions">Those that have a place.</param>
public sealed record TopicState(
    string Name,
    long TopicId,
    DateTimeOffset CreatedAt,
    long Generation,
    int PartitionCount,
    int ReplicationFactor,
    ImmutableSortedDictionary<string, string> Config,
    ImmutableSortedDictionary<int, PartitionState> Partitions)
{
    private readonly DecodedConfig _decoded = new(Config);

    /// <summary>Its configs as they are stored, with the hidden ones. Only <see cref="TopicCodec"/> interprets those.</summary>
    public ImmutableSortedDictionary<string, string> Config
    {
        get;
        init
        {
            field = value;
            _decoded = new(value);
        }
    } = Config;

    /// <summary>What <see cref="Config"/> means.</summary>
    public TopicProperties Properties => _decoded.Properties;

    /// <summary>Its users' configs.</summary>
    public ImmutableSortedDictionary<string, string> Settings => Properties.Settings;

    /// <summary>Where it is in its life.</summary>
    public TopicLifecycle Lifecycle => Properties.Lifecycle;

    /// <summary>What Kafka clients call it.</summary>
    public string KafkaName => KafkaNames.OfAlias(Name, Properties.Alias);

    /// <summary>Where it was created, if it is a mirrored copy.</summary>
    public TopicOrigin? Origin { get; init; }

    /// <summary>The cluster's epoch that its partitions count as their epoch 0: see <see cref="Pairs.Roles.MirrorState.BaseEpoch"/>.</summary>
    public long BaseEpoch { get; init; }

    /// <summary>Null unless it was restored.</summary>
    public TopicRestore? Restored { get; init; }

    /// <summary>What names its channels.</summary>
    public TopicLogs Logs => Restored?.Logs ?? new TopicLogs(Name, Generation);

    /// <summary>
    /// The last restore that gave its logs a new name, or one that another topic had meanwhile. Null if there was none, however often it
    /// was deleted and restored.
    /// </summary>
    public DateTimeOffset? NamedAt
    {
        get
        {
            if (Restored is null)
            {
                return null;
            }

            var before = Restored.Before ?? new NameTenure(Logs.Name, Logs.Generation, NamedAt: null);
            return before.Name == Name && before.Generation == Generation - 1 ? before.NamedAt : Restored.At;
        }
    }

    /// <summary>What it is known by on every cluster.</summary>
    /// <param name="clusterId">The cluster whose metadata this is.</param>
    public TopicOrigin OriginIn(string clusterId) => Origin ?? new TopicOrigin(clusterId, TopicId, CreatedAt);

    /// <summary>The partitions that have no place yet.</summary>
    public IEnumerable<int> Unassigned => Partitions.Count == PartitionCount ? [] : Enumerable.Range(0, PartitionCount).Where(p => !Partitions.ContainsKey(p));

    /// <summary>The channel of <paramref name="partition"/>, whether it is there yet or not.</summary>
    public string ChannelOf(int partition) => Partitions.TryGetValue(partition, out var state) ? state.Channel : Logs.ChannelOf(partition);
}

/// <summary>The identity of a topic across clusters. A topic that is deleted and created again has another.</summary>
/// <param name="ClusterId">The cluster on which it was created.</param>
/// <param name="TopicId">Its id there.</param>
/// <param name="CreatedAt">When; a cluster that is deployed anew under its old id gives out the same topic ids again.</param>
public sealed record TopicOrigin(string ClusterId, long TopicId, DateTimeOffset CreatedAt);

/// <summary>A topic that a secondary has set aside because it differs from the primary's. Its channels stay, to be salvaged.</summary>
/// <param name="Name">The name in its channels.</param>
/// <param name="TopicId">Its id.</param>
/// <param name="Origin">Its identity, if it was a mirrored copy.</param>
/// <param name="CreatedAt">When it was created.</param>
/// <param name="Generation">Its generation, which names its channels.</param>
/// <param name="Partitions">How many partitions it had.</param>
/// <param name="RetiredAt">When it was set aside.</param>
/// <param name="KafkaName">What Kafka clients called it.</param>
public sealed record RetiredTopic(
    string Name,
    long TopicId,
    TopicOrigin? Origin,
    DateTimeOffset CreatedAt,
    long Generation,
    int Partitions,
    DateTimeOffset RetiredAt,
    string KafkaName);

/// <summary>A partition that has a place.</summary>
/// <param name="Channel">Its channel.</param>
/// <param name="Leader">Its leader; null while it is offline.</param>
/// <param name="Term">Of that leadership; never goes back.</param>
/// <param name="Replicas">The nodes that keep a copy, the leader included.</param>
/// <param name="Isr">Those in sync.</param>
/// <param name="HighWatermark">Last LSN that can be read; never falls.</param>
public sealed record PartitionState(string Channel, string? Leader, long Term, ImmutableArray<string> Replicas, ImmutableArray<string> Isr, long HighWatermark);
