using Baton.Core.Metadata;

namespace Baton.Core.Monitoring.Overview;

/// <summary>What the leaders have said of their partitions' sizes and writes. Each reader adds up the topics that it may see.</summary>
/// <param name="at">When they were asked.</param>
/// <param name="responses">By node id; null for a node that gave none.</param>
public sealed class UsageSurvey(DateTimeOffset at, IReadOnlyDictionary<string, UsageResponse?> responses)
{
    private const int RateSteps = 2;

    /// <summary>How long a new topic's replicas may take to come in sync. <c>baton status</c> waits as long.</summary>
    private static readonly TimeSpan FirstSyncTimeout = TimeSpan.FromMinutes(1);

    private readonly ILookup<long, LeaderUsage> _byTopic =
        responses.Values.OfType<UsageResponse>().SelectMany(r => r.Topics).ToLookup(t => t.Key, t => t.Value);

    /// <summary>When the leaders were asked.</summary>
    public DateTimeOffset At => at;

    /// <summary>One request for each leader.</summary>
    public static IReadOnlyDictionary<MetadataNode, UsageRequest> Requests(MetadataState state, DateTimeOffset at) =>
        ByLeader(state, state.Topics.Values).ToDictionary(
            led => led.Key,
            led => new UsageRequest(
                FirstStepAt(at), led.GroupBy(p => p.TopicId, p => p.State.Channel).ToDictionary(t => t.Key, t => t.ToArray())));

    /// <summary>The partitions of some topics by their leaders. Those without a leader are left out.</summary>
    public static IEnumerable<IGrouping<MetadataNode, (long TopicId, PartitionState State)>> ByLeader(
        MetadataState state, IEnumerable<TopicState> topics) => topics
        .SelectMany(t => t.Partitions.Values.Select(p => (t.TopicId, State: p)))
        .Where(p => p.State.Leader is { } leader && state.Nodes.ContainsKey(leader))
        .GroupBy(p => state.Nodes[p.State.Leader!]);

    /// <summary>The leaders of these topics that gave no response.</summary>
    public IReadOnlyList<string> UnknownNodes(IEnumerable<TopicState> topics) =>
    [
        .. topics.SelectMany(t => t.Partitions.Values).Select(p => p.Leader).OfType<string>().Distinct(StringComparer.Ordinal)
            .Where(leader => responses.TryGetValue(leader, out var response) && response is null).Order(StringComparer.Ordinal),
    ];

    /// <summary>The sums over these topics, as the metadata has them now. A partition that is newer than the survey is unknown.</summary>
    public TopicUsage Sum(MetadataState state, IReadOnlyList<TopicState> topics)
    {
        var parts = topics.SelectMany(t => _byTopic[t.TopicId]).ToList();
        var partitions = topics.Sum(t => t.PartitionCount);
        var unknown = partitions - parts.Sum(p => p.Partitions);
        var size = parts.Sum(p => p.SizeBytes);
        var history = unknown > 0 && unknown == partitions ? null : HistoryOf(parts, lacksPartitions: unknown > 0);
        var starting = topics.Where(t => at - t.CreatedAt < FirstSyncTimeout)
            .Sum(t => UnderReplicated(state, t).Count(p => p.Replicas.Length >= WantedReplicas(state, t)));
        return new TopicUsage(
            partitions,
            partitions - topics.Sum(t => t.Partitions.Values.Count(p => p.Leader is not null)),
            topics.Sum(t => UnderReplicated(state, t).Count()),
            unknown,
            size == 0 && unknown > 0 ? null : size,
            RateOf(history?.Messages),
            RateOf(history?.Bytes),
            history,
            starting > 0 ? starting : null);
    }

    private static IEnumerable<PartitionState> UnderReplicated(MetadataState state, TopicState topic) =>
        topic.Partitions.Values.Where(p => p.Leader is not null && p.Isr.Length < WantedReplicas(state, topic));

    private static long FirstStepAt(DateTimeOffset at) => WriteCounts.StepAt(at) - WriteCounts.Steps;

    // A partition's own list of replicas lacks failed nodes, where Kafka's keeps them. A factor may exceed the number of nodes.
    private static int WantedReplicas(MetadataState state, TopicState topic) => Math.Min(topic.ReplicationFactor, state.Nodes.Count);

    private static double? RateOf(IReadOnlyList<long?>? counts) =>
        counts?.TakeLast(RateSteps).Average() / (WriteCounts.StepMs / 1_000.0);

    private WriteHistory HistoryOf(List<LeaderUsage> parts, bool lacksPartitions)
    {
        var first = FirstStepAt(at);
        var completeFrom = lacksPartitions ? long.MaxValue : parts.Select(p => p.CompleteFromStep).Append(first).Max();
        return new WriteHistory(
            WriteCounts.StartOf(first),
            WriteCounts.StepMs,
            completeFrom < first + WriteCounts.Steps ? WriteCounts.StartOf(completeFrom) : null,
            Add(parts.Select(p => p.Messages)),
            Add(parts.Select(p => p.Bytes)));

        long?[] Add(IEnumerable<long[]> counts)
        {
            var sums = new long[WriteCounts.Steps];
            foreach (var ofLeader in counts)
            {
                for (var i = 0; i < Math.Min(ofLeader.Length, sums.Length); i++)
                {
                    sums[i] += ofLeader[i];
                }
            }

            return [.. sums.Select((sum, i) => sum == 0 && first + i < completeFrom ? (long?)null : sum)];
        }
    }
}
