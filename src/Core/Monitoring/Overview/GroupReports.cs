using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Monitoring.Lag;

namespace Baton.Core.Monitoring.Overview;

/// <summary><c>GET /status/groups</c>: a page of the groups that the reader may describe.</summary>
/// <param name="At">When their lag was measured.</param>
/// <param name="Total">The groups that the caller may describe.</param>
/// <param name="Matched">How many of them match the search.</param>
/// <param name="Groups">The page.</param>
public sealed record GroupsReport(DateTimeOffset At, int Total, int Matched, IReadOnlyList<GroupSummary> Groups);

/// <summary>A group in a list. Its figures cover the topics that the reader may describe.</summary>
/// <param name="Name">Its Kafka name.</param>
/// <param name="State">Kafka's name for its state.</param>
/// <param name="Members">How many members it has.</param>
/// <param name="Topics">Those on which it has committed, and that the caller may describe.</param>
/// <param name="Lag">Of the known partitions; absent if 0 while others are unknown.</param>
/// <param name="UnknownPartitions">Partitions whose lag was not measured.</param>
public sealed record GroupSummary(string Name, string State, int Members, int Topics, ConsumerLag? Lag, int UnknownPartitions);

/// <summary><c>GET /status/group</c>: one group.</summary>
/// <param name="At">When its offsets were read.</param>
/// <param name="Group">Its state and lag.</param>
/// <param name="Type">Its protocol: <c>classic</c> or <c>consumer</c>.</param>
/// <param name="ProtocolType">What its members are, such as <c>consumer</c> or <c>connect</c>.</param>
/// <param name="Assignor">How its partitions were assigned.</param>
/// <param name="Members">The first 1,000.</param>
/// <param name="PartitionCount">The partitions that it is assigned, and those of the topics on which it has committed.</param>
/// <param name="Partitions">A page of them.</param>
public sealed record GroupReport(
    DateTimeOffset At,
    GroupSummary Group,
    string Type,
    string? ProtocolType,
    string? Assignor,
    IReadOnlyList<MemberSummary> Members,
    int PartitionCount,
    IReadOnlyList<GroupPosition> Partitions)
{
    /// <summary>The oldest open transaction that holds back messages or offsets of the group.</summary>
    public TransactionSummary? Transaction { get; init; }
}

/// <summary>A member. Its assignment is absent if it is not in the format of Kafka's consumers.</summary>
/// <schema name="assignment">description: Only for consumers.</schema>
public sealed record MemberSummary(
    string MemberId, string? ClientId, string? Host, string? InstanceId, IReadOnlyList<NamedPartitions>? Assignment);

/// <summary>Where a group stands in a partition, in Kafka's terms. What is unknown, or was never committed, is absent.</summary>
/// <schema name="committedOffset">description: Absent if nothing was committed.</schema>
public sealed record GroupPosition(
    string Topic, int Partition, long? CommittedOffset, DateTimeOffset? CommittedAt, long? EndOffset, ConsumerLag? Lag, string? MemberId);
