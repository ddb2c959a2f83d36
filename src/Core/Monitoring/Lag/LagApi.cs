using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Monitoring.Lag;

/// <summary><c>GET /status/lag</c>: how far consumer groups are behind.</summary>
/// <param name="Topics">One entry for each group and topic that it reads, ordered by both.</param>
/// <param name="OmittedGroups">Groups that did not fit. They can be asked for one by one.</param>
public sealed record LagReport(IReadOnlyList<TopicLag> Topics, int OmittedGroups);

/// <summary>A group's lag on a topic.</summary>
/// <param name="GroupId">The group's id in the metadata.</param>
/// <param name="Group">Its name for Kafka clients.</param>
/// <param name="Topic">What they call the topic.</param>
/// <param name="Lag">Of the known partitions; absent if 0 while others are unknown.</param>
/// <param name="UnknownPartitions">Partitions whose leader gave no result.</param>
/// <param name="Partitions">Each partition, if one group was asked for.</param>
public sealed record TopicLag(
    string GroupId, string Group, string Topic, ConsumerLag? Lag, int UnknownPartitions, IReadOnlyList<PartitionLag>? Partitions = null)
{
    /// <summary>The oldest open transaction that holds messages back. Without one, the oldest that has offsets of the group.</summary>
    public TransactionSummary? Transaction { get; init; }
}

/// <summary>A group's lag on a partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Lag">Absent if unknown.</param>
public sealed record PartitionLag(int Partition, ConsumerLag? Lag)
{
    /// <summary>The commit from which the lag was measured.</summary>
    public GroupOffsetView? Committed { get; init; }

    /// <summary>The lag was measured from <c>committed</c> to here.</summary>
    public long? EndOffset { get; init; }
}

/// <summary>What a consumer has not read.</summary>
/// <param name="Messages">How many messages.</param>
/// <param name="AgeMs">The age of the oldest unread message.</param>
public sealed record ConsumerLag(long Messages, long AgeMs)
{
    /// <summary>
    /// Messages from the oldest open transaction on; absent if there are none. They are part of the lag only if that transaction blocks
    /// committed messages.
    /// </summary>
    public long? Held { get; init; }

    /// <summary>The total of several partitions or topics. Unknown ones count as 0.</summary>
    public static ConsumerLag Sum(IEnumerable<ConsumerLag?> lags) => lags.OfType<ConsumerLag>().Aggregate(
        new ConsumerLag(0, 0),
        (sum, lag) => new(sum.Messages + lag.Messages, Math.Max(sum.AgeMs, lag.AgeMs))
        {
            Held = lag.Held is { } held ? (sum.Held ?? 0) + held : sum.Held,
        });
}

/// <summary><c>POST /status/positions</c>: asks a leader for the lag at some positions.</summary>
/// <param name="Channels">By channel, the next LSNs that groups will read; 0 stands for the start.</param>
public sealed record LagRequest(IReadOnlyDictionary<string, long[]> Channels) : IRequestBody;

/// <summary>The response to a <see cref="LagRequest"/>.</summary>
/// <param name="Channels">By channel, the lag at each position. A channel that the node could not measure is left out.</param>
public sealed record LagResponse(IReadOnlyDictionary<string, ConsumerLag[]> Channels)
{
    /// <summary>The same channels as they were measured.</summary>
    public IReadOnlyDictionary<string, MeasuredLog>? Logs { get; init; }
}

/// <summary><c>POST /groups/starts</c>: where a consumer has begun to fetch.</summary>
/// <param name="Client">The <c>clientId</c> of its <c>/groups/offsets</c>.</param>
/// <param name="Starts">At most <see cref="MaxStarts"/>.</param>
/// <schema name="starts">maxItems: 500</schema>
public sealed record FetchStartsRequest(string Client, IReadOnlyList<FetchStart> Starts) : IRequestBody
{
    /// <summary>The partitions of one request.</summary>
    public const int MaxStarts = 500;
}

/// <summary>The Kafka offset of a consumer's first fetch of a partition, by the topic's Kafka name.</summary>
/// <schema name="topic">description: Its Kafka name.</schema>
public sealed record FetchStart(string Topic, int Partition, long Offset);

/// <summary>How many starts were attributed to a group.</summary>
public sealed record FetchStartsResponse(int Matched);

/// <summary>A partition at the moment at which its lag was measured.</summary>
/// <param name="EndOffset">Kafka's high watermark.</param>
/// <param name="OpenTxnId">The transaction at which <c>read_committed</c> consumers stop.</param>
public sealed record MeasuredLog(long EndOffset, long? OpenTxnId = null);
