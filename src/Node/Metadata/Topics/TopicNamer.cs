using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Node.Cluster;
using Baton.Node.Metadata.Store;

namespace Baton.Node.Metadata.Topics;

/// <summary>
/// Tells the control plane the Kafka names of topics, for its texts and the gateways'. A new topic's name goes with the request for its
/// channels. That request may be repeated, so it also carries the names that are missing after an upgrade, once in each term.
/// <para>
/// The control plane needs the names even with every node down, so the cluster state has them. They take what channels have not reserved,
/// up to 256 KiB: about 2,800 names of 40 characters, or 880 of 249. Beyond that, the longest are shown as stored names. So are topics that
/// were deleted before a process started.
/// </para>
/// </summary>
internal sealed partial class TopicNamer(MetadataStore store, ControlPlaneClient controlPlane, TimeProvider time, ILogger<TopicNamer> log)
{
    /// <summary>So many of the longest names fit a request beside its most channels.</summary>
    public const int MaxNamesPerRequest = 250;

    private static readonly TimeSpan Backoff = TimeSpan.FromMinutes(1);

    private long? _failedAt;
    private bool _isDone;

    /// <summary>A partition's channel as the control plane is asked for it. Partition 0 carries the topic's name.</summary>
    public static TopicChannel ChannelOf(TopicState topic, int partition)
    {
        var (channel, name) = (topic.ChannelOf(partition), topic.KafkaName);

        // A restored topic's channels may still have an entry under another name.
        var isNamed = partition == 0 && (topic.Restored is not null || TopicNameIndex.NeedsEntry(channel, name));
        return new TopicChannel(channel, topic.TopicId, topic.ReplicationFactor) { Topic = isNamed ? name : null };
    }

    /// <summary>Sends the names that <paramref name="topology"/> lacks. Those that do not fit the state are not sent again.</summary>
    public async Task SendMissingAsync(TopologyView topology, CancellationToken ct)
    {
        if (_isDone || (_failedAt is { } at && time.GetElapsedTime(at) < Backoff))
        {
            return;
        }

        var placed = topology.Channels.ToDictionary(c => c.Name, StringComparer.Ordinal);
        var missing = store.Cached.Topics.Values.Select(topic => ChannelOf(topic, 0))
            .Where(c => c.Topic is not null)
            .Where(c => placed.TryGetValue(c.Name, out var view) && view.TopicId == c.TopicId && view.Topic != c.Topic);
        try
        {
            foreach (var some in missing.Chunk(MaxNamesPerRequest))
            {
                await controlPlane.CreateTopicChannelsAsync(new CreateTopicChannelsRequest(store.Term, some), ct);
            }

            _isDone = true;
        }
        catch (ControlPlaneException e)
        {
            _failedAt = time.GetTimestamp();
            LogFailed(log, e.Message);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Failed to send topic names to the control plane, will retry in a minute: {Reason}")]
    private static partial void LogFailed(ILogger log, string reason);
}
