using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;

namespace Baton.Node.Metadata.Topics;

/// <summary>
/// Rejects a topic whose channels cannot be created. Such a topic would stay in the metadata and never have leaders.
/// <para>
/// If a topic and a channel with a partition's name are created concurrently, the topic stays leaderless until the conflict is resolved. To
/// use such a name anyway, first send CreateTopic and DeleteTopic in one request. The next topic of that name then gets channels with
/// <c>-g2</c>.
/// </para>
/// </summary>
internal sealed class NewChannelCheck(MetadataCopy copy, LeaderHints hints, ICluster cluster)
{
    private readonly Lock _gate = new();
    private Task<IReadOnlySet<string>?>? _channels;

    /// <summary>
    /// Skips commands that the metadata rejects or has already applied. The initializer handles a channel that appears after this check.
    /// </summary>
    /// <exception cref="ApiException">Conflict: a channel's name is taken. Or the cluster state has no room.</exception>
    public async Task ThrowIfImpossibleAsync(IReadOnlyList<MetadataCommand> commands, CancellationToken ct)
    {
        var state = copy.State;
        var wanted = NewChannels(state, commands).Take(PartitionInitializer.MaxChannels).ToList();
        if (wanted.Count == 0 || await ChannelsAsync().WaitAsync(ct) is not { } there)
        {
            return;
        }

        // A concurrent request may have created the topic first. The current state has that topic by now.
        var (topic, taken, _) = wanted.Find(w => there.Contains(w.Channel) && !state.IsOfFormerTopic(w.Channel));
        if (taken is not null && copy.State.FindPartition(taken) is null)
        {
            throw new ApiException(ApiErrorCode.Conflict, NameTaken(topic, taken, exists: state.Topics.ContainsKey(topic)));
        }

        // Reading the route has refreshed the known state.
        var channels = wanted.Select(w => new WantedChannel(w.Channel, w.ReplicationFactor));
        var full = PartitionInitializer.CheckRoom(there.Count, wanted.Count(w => !there.Contains(w.Channel)))
            ?? (cluster.Known is { } known ? StateSize.CheckRoom(known, channels) : null);
        if (full is not null)
        {
            throw full.ToException();
        }
    }

    // Topics that are created together share one read of the route.
    private Task<IReadOnlySet<string>?> ChannelsAsync()
    {
        lock (_gate)
        {
            if (_channels is not { IsCompleted: false })
            {
                _channels = hints.AllThereAsync(CancellationToken.None);
            }

            return _channels;
        }
    }

    // A channel cannot be deleted. Each deletion of a topic raises its generation, which is part of its channels' names.
    private static string NameTaken(string topic, string channel, bool exists) =>
        $"topic {topic} cannot {(exists ? "grow" : "be created")}: channel {channel} exists and belongs to no topic. " + (exists
            ? "Use another topic, or delete this one with its messages and create it again: its channels then get other names"
            : "Choose another name, or send "
                + $$"""{"commands":[{"type":"CreateTopic","name":"{{topic}}"},{"type":"DeleteTopic","name":"{{topic}}"}]}"""
                + " to POST /metadata/commands and create the topic again: its channels then get other names");

    // The state after all commands decides: a topic that the same request deletes again needs no channels.
    private static IEnumerable<(string Topic, string Channel, int ReplicationFactor)> NewChannels(
        MetadataState state, IReadOnlyList<MetadataCommand> commands)
    {
        if (MetadataRules.CheckAll(state, DateTimeOffset.UnixEpoch, commands, out var after) is not null)
        {
            return [];
        }

        return after.UnassignedTopics.Select(name => after.Topics[name]).SelectMany(topic =>
        {
            var before = state.Topics.GetValueOrDefault(topic.Name);
            var had = before?.TopicId == topic.TopicId ? before.PartitionCount : 0;
            return Enumerable.Range(had, topic.PartitionCount - had).Select(p => (topic.Name, topic.ChannelOf(p), topic.ReplicationFactor));
        });
    }
}
