using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Protection;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Pairs.Mirroring;

/// <summary><c>POST /mirror/barrier</c>: a node of the primary waits a while until a secondary has channels that the node leads.</summary>
/// <param name="ClusterId">The secondary.</param>
/// <param name="Channels">For each channel, the LSN to wait for; null for all that is durable now.</param>
/// <param name="MetadataLsn">The node first waits until its own metadata has this LSN.</param>
/// <param name="NeedsNewAcks">Earlier acknowledgements do not count: they may be of a log that the secondary has given up.</param>
public sealed record BarrierRequest(
    string ClusterId, IReadOnlyDictionary<string, long?> Channels, long MetadataLsn = 0, bool NeedsNewAcks = false) : IRequestBody;

/// <summary>The response: the channels that the node leads.</summary>
public sealed record BarrierResponse(IReadOnlyList<BarrierPart> Parts);

/// <summary>One channel, its leader's term, the LSN that was waited for, and whether the secondary has that.</summary>
public sealed record BarrierPart(string Channel, long Term, long Lsn, bool IsReached);

/// <summary>The wait until a secondary has all that was durable in some channels when the wait began.</summary>
/// <param name="channels">The channels.</param>
/// <param name="unplaced">Those that may not have been created yet, and then have no records.</param>
public sealed class CutBarrier(IEnumerable<string> channels, IReadOnlyCollection<string> unplaced)
{
    private readonly Dictionary<string, long?> _left = channels.ToDictionary(c => c, _ => (long?)null, StringComparer.Ordinal);

    /// <summary>What to ask next. A channel's LSN is fixed by its first response, so that a secondary with a steady lag passes.</summary>
    public IReadOnlyDictionary<string, long?> Left => _left;

    /// <summary>The barrier that makes <paramref name="state"/> a cut, except for <see cref="AddedTopics.Copying"/>.</summary>
    /// <remarks>
    /// Nothing rests on the records of an importing topic, and its cutover waits for them by itself. Only RPO 0 promises them earlier.
    /// </remarks>
    public static CutBarrier OfCut(MetadataState state) => Of(state, topic => !state.Mirror!.IsCopying(topic)
        && (!topic.Lifecycle.IsFilling || topic.Lifecycle.HasBegunToEnd || state.Mirror.Sync is { Phase: SyncPhase.On }));

    /// <summary>The wait for the mirrored topics of <paramref name="state"/>. It must begin after that state is durable.</summary>
    /// <param name="state">The state.</param>
    /// <param name="includes">Chooses among the topics; null for all.</param>
    public static CutBarrier Of(MetadataState state, Func<TopicState, bool>? includes = null)
    {
        var partitions = MirroredTopics(state).Where(t => includes?.Invoke(t) != false)
            .SelectMany(t => Enumerable.Range(0, t.PartitionCount)
                .Select(p => (Channel: t.ChannelOf(p), IsNew: t.Restored is null && !t.Partitions.ContainsKey(p)))).ToList();
        return new(partitions.Select(p => p.Channel), [.. partitions.Where(p => p.IsNew).Select(p => p.Channel)]);
    }

    /// <summary>The wait for all that RPO 0 covers, with the metadata and the channels without a topic.</summary>
    public static CutBarrier OfAll(MetadataState state, ClusterState cluster)
    {
        var barrier = Of(state, topic => !state.Mirror!.IsCopying(topic));
        foreach (var channel in cluster.PChannels.Where(c => c.Value.TopicId is null).Select(c => c.Key).Append(MetadataChannel.Name))
        {
            barrier._left[channel] = null;
        }

        return barrier;
    }

    /// <summary>Whether <paramref name="state"/> can still become a cut. The records of a deleted topic will never arrive.</summary>
    public static bool CanPass(MetadataState state, MetadataState now) => state.Mirror == now.Mirror
        && (ReferenceEquals(state.Topics, now.Topics)
            || MirroredTopics(state).All(t => now.Topics.GetValueOrDefault(t.Name)?.TopicId == t.TopicId));

    /// <summary>Takes responses. That of a replaced leader does not count: its successor may have acknowledged more.</summary>
    /// <param name="parts">The responses.</param>
    /// <param name="cluster">The cluster's state, read after them.</param>
    public void Take(IEnumerable<BarrierPart> parts, ClusterState cluster)
    {
        var current = parts.Where(p => cluster.Channels.GetValueOrDefault(p.Channel)?.Term == p.Term);
        foreach (var part in current.Where(p => _left.ContainsKey(p.Channel)))
        {
            if (part.IsReached)
            {
                _left.Remove(part.Channel);
            }
            else
            {
                _left[part.Channel] = part.Lsn;
            }
        }

        foreach (var channel in unplaced.Where(c => !cluster.Channels.ContainsKey(c)))
        {
            _left.Remove(channel);
        }
    }

    /// <summary>Whether a partition of <paramref name="topic"/> is left.</summary>
    public bool WaitsFor(TopicState topic) => Enumerable.Range(0, topic.PartitionCount).Select(topic.ChannelOf).Any(_left.ContainsKey);

    private static IEnumerable<TopicState> MirroredTopics(MetadataState state) => state.Topics.Values.Where(state.Mirror!.Topics.Matches);
}
