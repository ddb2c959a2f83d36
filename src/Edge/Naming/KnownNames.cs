using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Text;

namespace Baton.Edge.Naming;

/// <summary>
/// The Kafka names that this process knows, for its logs, errors, problems and metrics. It keeps what the process reads anyway, and makes
/// no call. It depends on no service, so that loggers can use it.
/// </summary>
public sealed class KnownNames
{
    /// <summary>Deleted topics that are remembered, for the lines that tell of their channels being closed and removed.</summary>
    private const int MaxDeleted = 1_024;

    private readonly Lock _gate = new();
    private volatile Known _known = new(-1, null, new Dictionary<string, string>(StringComparer.Ordinal), [with(StringComparer.Ordinal)]);
    private volatile Func<MetadataState>? _metadata;

    /// <summary>Knows no name yet.</summary>
    public KnownNames() => Text = new KafkaText(FindPartition, FindName);

    /// <summary>Rewrites sentences with the names that are known at the time.</summary>
    public KafkaText Text { get; }

    /// <summary>A node's replica of the metadata, which also has groups. It comes before the cluster state.</summary>
    public void Follow(Func<MetadataState> metadata) => _metadata = metadata;

    /// <summary>Takes the names of a state, unless those of a later one are known.</summary>
    public void Learn(ClusterState state)
    {
        ArgumentNullException.ThrowIfNull(state);
        Learn(state.Version, state, state.TopicNames);
    }

    /// <summary>The same for a route, which does not tell a plainly named partition from a channel without a topic.</summary>
    public void Learn(RouteView route)
    {
        ArgumentNullException.ThrowIfNull(route);
        Learn(route.Version, state: null, route.TopicNames);
    }

    /// <summary>The same for a node's first join. Any state replaces them.</summary>
    public void Learn(JoinNodeResponse joined)
    {
        ArgumentNullException.ThrowIfNull(joined);
        Learn(version: 0, state: null, joined.TopicNames);
    }

    /// <summary>The partition on a channel; null if it has no topic, or the topic is not known.</summary>
    public PartitionName? FindPartition(string channel)
    {
        var metadata = _metadata?.Invoke();
        if (metadata?.FindPartition(channel) is var (topic, partition))
        {
            return new PartitionName(topic.KafkaName, partition);
        }

        var known = _known;
        return known.State?.FindPartition(channel)
            ?? TopicNameIndex.FindListed(known.Names, channel)
            ?? TopicNameIndex.FindListed(known.Deleted, channel);
    }

    /// <summary>What people call a channel: <c>Orders-0</c>, or its own name if it has no topic.</summary>
    public string NameOf(string channel) => FindPartition(channel)?.ToString() ?? channel;

    /// <summary>What people call a place in a channel: its offset, or its LSN if the channel has no topic.</summary>
    public ShownPosition PositionOf(string channel, long lsn) => new(lsn, InOffsets: FindPartition(channel) is not null);

    private string? FindName(string hashed)
    {
        var metadata = _metadata?.Invoke();
        if (metadata?.Topics.GetValueOrDefault(hashed) is { } topic && KafkaNames.Of(hashed, topic.Config) is var name && name != hashed)
        {
            return name;
        }

        // A group's name is any text that a client chose.
        if (metadata?.Groups.GetValueOrDefault(hashed)?.Name is { } group)
        {
            return Names.Shown(group);
        }

        var known = _known;
        return known.Names.Values.Concat(known.Deleted.Values).FirstOrDefault(n => KafkaNames.TopicOf(n) == hashed);
    }

    private void Learn(long version, ClusterState? state, IReadOnlyDictionary<string, string>? topicNames)
    {
        lock (_gate)
        {
            var before = _known;
            if (version <= before.Version)
            {
                return;
            }

            // Only hashed names: a plain channel may return without an entry, when its topic is restored under its first name.
            var names = topicNames ?? new Dictionary<string, string>(StringComparer.Ordinal);
            var gone = before.Names.Where(n => TopicNameIndex.IsHashed(n.Key) && !names.ContainsKey(n.Key)).ToList();
            var deleted = gone.Count == 0
                ? before.Deleted
                : new(gone.UnionBy(before.Deleted, n => n.Key, StringComparer.Ordinal).Take(MaxDeleted), StringComparer.Ordinal);
            _known = new Known(version, state, names, deleted);
        }
    }

    // Deleted has the latest first, and never changes.
    private sealed record Known(
        long Version, ClusterState? State, IReadOnlyDictionary<string, string> Names, OrderedDictionary<string, string> Deleted);
}
