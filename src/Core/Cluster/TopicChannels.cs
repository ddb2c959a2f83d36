using System.Globalization;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Failover;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;

namespace Baton.Core.Cluster;

/// <summary>What a request for the channels of topics comes to.</summary>
/// <param name="State">The new state, one version higher; the old where nothing is to be written.</param>
/// <param name="Changed">The channels that it created, or took out.</param>
/// <param name="Error">Why it cannot be done; nothing is changed then.</param>
public sealed record TopicChannelsResult(ClusterState State, IReadOnlyList<string> Changed, ApiError? Error = null);

/// <summary>
/// Channels of topics come and go as the leader of the metadata asks for it. It asks at its term, and that term is compared with the state that the answer is made from and written on: a leader
/// that has lost the metadata, and does not know it yet, changes nothing any more once the state says so.
/// </summary>
public static class TopicChannels
{
    /// <summary>The state with all channels that are asked for (<see cref="PartitionInitializer.Initialize"/>), at their factors.</summary>
    /// <returns>The state; with a 409 where the metadata is at another term, or a name belongs to another topic or to none.</returns>
    public static TopicChannelsResult Create(
        ClusterState state, CreateTopicChannelsRequest request, LeaderPolicy policy, Suspicions suspicions = default)
    {
        ArgumentNullException.ThrowIfNull(request);
        if (CheckTerm(state, request.MetadataTerm) is { } stale)
        {
            return new TopicChannelsResult(state, [], stale);
        }

        // A restored topic takes over the channels that its deleted predecessor still has.
        var restored = request.Channels
            .Where(c => c.LastTerm is not null && (!state.Channels.TryGetValue(c.Name, out var known) || known.TopicId < c.TopicId))
            .ToDictionary(c => c.Name, StringComparer.Ordinal);
        var wanted = request.Channels.Where(c => !restored.ContainsKey(c.Name) || !state.Channels.ContainsKey(c.Name)).ToList();
        var (after, created, error) = PartitionInitializer.Initialize(
            state, [.. wanted.Select(c => new WantedChannel(c.Name, c.ReplicationFactor, c.TopicId))], policy, suspicions);
        if (error is not null)
        {
            return new TopicChannelsResult(state, [], error);
        }

        after = WithFactors(after, wanted);
        after = StateTopicNames.Update(restored.Count > 0 ? Reopened(after, restored.Values, state.Version) : after, request.Channels);
        return new TopicChannelsResult(ReferenceEquals(after, state) ? state : after with { Version = state.Version + 1 }, created);
    }

    /// <summary>The state without those of the channels that still belong to the topic that is said to own them, and that no cluster replicates. Who had them finds them missing among what it should own, and closes them.</summary>
    /// <param name="state">The state as read.</param>
    /// <param name="request">The request.</param>
    /// <param name="replicated">The channels that the replicate configuration names for this cluster.</param>
    /// <returns>The state; with a 409 where the metadata is at another term.</returns>
    public static TopicChannelsResult Delete(ClusterState state, DeleteTopicChannelsRequest request, IReadOnlySet<string> replicated)
    {
        ArgumentNullException.ThrowIfNull(request);
        ArgumentNullException.ThrowIfNull(replicated);
        if (CheckTerm(state, request.MetadataTerm) is { } stale)
        {
            return new TopicChannelsResult(state, [], stale);
        }

        // What clusters replicate stays until a configuration is in force that does not name it; the others need not wait for that.
        var gone = request.Channels
            .Where(c => state.Channels.TryGetValue(c.Name, out var known) && known.TopicId == c.TopicId
                && (c.Term is null || c.Term == known.Term) && !replicated.Contains(c.Name))
            .Select(c => c.Name)
            .ToList();
        if (gone.Count == 0)
        {
            return new TopicChannelsResult(state, []);
        }

        var channels = state.Channels.ExceptBy(gone, c => c.Key, StringComparer.Ordinal).ToDictionary(StringComparer.Ordinal);
        return new TopicChannelsResult(StateTopicNames.Update(state with { Version = state.Version + 1, Channels = channels }), gone);
    }

    // The next repair adds or drops the replicas.
    private static ClusterState WithFactors(ClusterState state, List<TopicChannel> wanted)
    {
        var changed = wanted.FindAll(c => state.Channels[c.Name].ReplicationFactor != c.ReplicationFactor);
        if (changed.Count == 0)
        {
            return state;
        }

        var channels = new Dictionary<string, ChannelState>(state.Channels, StringComparer.Ordinal);
        changed.ForEach(c => channels[c.Name] = channels[c.Name] with { ReplicationFactor = c.ReplicationFactor });
        return state with { Channels = channels };
    }

    // Nodes also refuse terms that were assigned and never reached the log. Each of those took a write of the state, so its version
    // bounds them.
    private static ClusterState Reopened(ClusterState state, IEnumerable<TopicChannel> restored, long version)
    {
        var channels = new Dictionary<string, ChannelState>(state.Channels, StringComparer.Ordinal);
        foreach (var wanted in restored)
        {
            var channel = channels[wanted.Name];
            var lastTerm = Math.Max(Math.Max(channel.Term, version), wanted.LastTerm ?? 0);
            channels[wanted.Name] = channel with { TopicId = wanted.TopicId, Term = lastTerm + 1 };
        }

        return state with { Channels = channels };
    }

    private static ApiError? CheckTerm(ClusterState state, long term)
    {
        ArgumentNullException.ThrowIfNull(state);
        var known = state.Channels.GetValueOrDefault(MetadataChannel.Name);
        return known?.Term == term ? null
            : known is null ? ApiError.Conflict("The cluster has no metadata yet: no node has joined.")
            : ApiError.Conflict(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"The metadata is at term {known.Term}, not {term}: only its current leader may request channels."));
    }
}
