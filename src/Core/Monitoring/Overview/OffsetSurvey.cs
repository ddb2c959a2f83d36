using Baton.Core.Http.Messages;
using Baton.Core.Metadata;

namespace Baton.Core.Monitoring.Overview;

/// <summary>The starts, ends and sizes of some partitions, as their leaders gave them. The others are unknown.</summary>
/// <param name="starts">The results of lookups of the earliest offset.</param>
/// <param name="ends">Those of the latest.</param>
public sealed class OffsetSurvey(IEnumerable<FoundOffset> starts, IEnumerable<FoundOffset> ends)
{
    private readonly Dictionary<string, FoundOffset> _starts = ByChannel(starts);
    private readonly Dictionary<string, FoundOffset> _ends = ByChannel(ends);

    /// <summary>The requests for one timestamp in every partition of some topics: one for each leader and 1,000 partitions.</summary>
    public static IEnumerable<(MetadataNode Leader, OffsetsRequest Request)> Requests(
        MetadataState state, IEnumerable<TopicState> topics, long timestamp) =>
        from led in UsageSurvey.ByLeader(state, topics)
        from channels in led.Select(p => new ChannelTime(p.State.Channel, timestamp, p.State.Term)).Chunk(FetchRequest.MaxChannels)
        select (led.Key, new OffsetsRequest(channels, Isolation.All));

    /// <summary>Kafka's log start offset.</summary>
    public long? StartOffset(string channel) => _starts.GetValueOrDefault(channel)?.Lsn - 1;

    /// <summary>Kafka's high watermark.</summary>
    public long? EndOffset(string channel) => _ends.GetValueOrDefault(channel)?.Lsn - 1;

    /// <summary>The bytes in the storage account.</summary>
    public long? SizeBytes(string channel) => _starts.GetValueOrDefault(channel)?.SizeBytes;

    private static Dictionary<string, FoundOffset> ByChannel(IEnumerable<FoundOffset> found) =>
        found.Where(f => f.Error is null).ToDictionary(f => f.Channel, StringComparer.Ordinal);
}
