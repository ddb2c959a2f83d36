using System.Collections.Concurrent;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Time;

namespace Baton.Cli.Metadata.Topics;

/// <summary>What leaders report of their partitions' logs: an offset, and with the earliest one the size and upgrade time.</summary>
internal sealed class PartitionLogs
{
    private const int MaxRunning = 8;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<string, FoundOffset> _byChannel = new(StringComparer.Ordinal);

    /// <summary>The start and size of every partition of these topics.</summary>
    public static Task<PartitionLogs> ReadAsync(ClusterApi cluster, IEnumerable<TopicView> topics, CancellationToken ct) =>
        ReadAsync(cluster, topics.SelectMany(t => t.Partitions), ChannelTime.Earliest, ct);

    /// <summary>Makes one call for each leader and 1,000 partitions. A call that fails leaves its partitions unknown.</summary>
    public static Task<PartitionLogs> ReadAsync(
        ClusterApi cluster, IEnumerable<PartitionView> partitions, long timestamp, CancellationToken ct) =>
        ReadAsync(cluster, partitions, timestamp, byAppendTime: false, ct);

    /// <summary>Where the appends since a time begin, and their size.</summary>
    public static Task<PartitionLogs> ReadSinceAsync(
        ClusterApi cluster, IEnumerable<TopicView> topics, DateTimeOffset since, CancellationToken ct) =>
        ReadAsync(cluster, topics.SelectMany(t => t.Partitions), Math.Max(0, since.ToUnixTimeMilliseconds()), byAppendTime: true, ct);

    /// <summary>A topic's offsets outside known gaps; null if a leader did not report.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="fromOffsets">By partition, where to begin. A further partition counts from its start.</param>
    /// <param name="ct">Gives up.</param>
    public static async Task<long?> CountAsync(ClusterApi cluster, TopicView topic, IReadOnlyList<long> fromOffsets, CancellationToken ct)
    {
        var starts = await ReadAsync(cluster, topic.Partitions, ChannelTime.Earliest, ct);
        var ends = await ReadAsync(cluster, topic.Partitions, ChannelTime.Latest, ct);
        return topic.Partitions.Index().Aggregate((long?)0, (sum, p) => (starts.Find(p.Item), ends.Find(p.Item)) is ({ } start, { } end)
            ? sum + Count(fromOffsets.ElementAtOrDefault(p.Index) + 1, start, end.Lsn)
            : null);

        static long Count(long fromLsn, FoundOffset start, long endLsn) =>
            LogGaps.Between(Math.Clamp(fromLsn, start.Lsn, endLsn), endLsn, start.Gaps ?? []);
    }

    private static async Task<PartitionLogs> ReadAsync(
        ClusterApi cluster, IEnumerable<PartitionView> partitions, long timestamp, bool byAppendTime, CancellationToken ct)
    {
        var logs = new PartitionLogs();
        var calls = partitions.Where(p => p.Leader is not null).GroupBy(p => p.Leader, StringComparer.Ordinal)
            .SelectMany(all => all.Chunk(FetchRequest.MaxChannels));
        await Parallel.ForEachAsync(
            calls,
            new ParallelOptions { MaxDegreeOfParallelism = MaxRunning, CancellationToken = ct },
            async (led, end) =>
            {
                foreach (var found in (await AskAsync(cluster, led, timestamp, byAppendTime, end)).Where(f => f.Error is null))
                {
                    logs._byChannel[found.Channel] = found;
                }
            });
        return logs;
    }

    /// <summary>Null where the partition's leader did not report.</summary>
    public FoundOffset? Find(PartitionView partition) => _byChannel.GetValueOrDefault(partition.Channel);

    /// <summary>The Kafka offset: −1 if no message is as late as the timestamp, and null if the leader did not report.</summary>
    public long? OffsetOf(PartitionView partition) => Find(partition) is { } found ? Offsets.Of(found.Lsn) : null;

    /// <summary>The same as a cell of a table.</summary>
    public string Show(PartitionView partition) => OffsetOf(partition) is { } offset ? Lines.Number(offset) : "?";

    /// <summary>The stored bytes of a topic; null where those of any partition are unknown.</summary>
    public long? SizeOf(TopicView topic) => topic.Partitions.Aggregate((long?)0, (sum, partition) => sum + Find(partition)?.SizeBytes);

    private static async Task<IReadOnlyList<FoundOffset>> AskAsync(
        ClusterApi cluster, PartitionView[] partitions, long timestamp, bool byAppendTime, CancellationToken ct)
    {
        using var limit = new Deadline(Timeout, Machine.Time, ct);
        try
        {
            var request = new OffsetsRequest([.. partitions.Select(p => new ChannelTime(p.Channel, timestamp))], Isolation.All)
            {
                ByAppendTime = byAppendTime,
            };
            return (await PostAsync(cluster, partitions[0].Leader!, request, limit.Token))?.Channels ?? [];
        }
        catch (Exception e) when (e is CannotLookException or RefusedException or OperationCanceledException && !ct.IsCancellationRequested)
        {
            // The caller shows these partitions as unknown.
            return [];
        }
    }

    private static async Task<OffsetsAnswer?> PostAsync(ClusterApi cluster, string leader, OffsetsRequest request, CancellationToken ct)
    {
        var route = MessageRoutes.FindOffsets.Sending(request);
        if (cluster.Cluster.Profile.Gateway is { } gateway)
        {
            return await cluster.NodeAsync(gateway, route, ct);
        }

        var response = await MetadataClient.AskAsync(cluster, MetadataRoutes.ReadNode.At(leader), ct);
        return response.Node is { } node ? await cluster.NodeAsync(node.Endpoint, route, ct) : null;
    }
}
