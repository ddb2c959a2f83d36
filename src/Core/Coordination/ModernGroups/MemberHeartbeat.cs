using Baton.Core.Coordination.Groups;
using Baton.Core.Metadata;

namespace Baton.Core.Coordination.ModernGroups;

/// <summary>A ConsumerGroupHeartbeat request. What is null has not changed since the member's last one.</summary>
/// <param name="MemberId">The id that the member has chosen.</param>
/// <param name="Epoch">The epoch that it was last told, or <see cref="Join"/>, <see cref="Leave"/> or <see cref="LeaveStatic"/>.</param>
public sealed record MemberHeartbeat(string MemberId, int Epoch)
{
    /// <summary>The member owns nothing, and joins or rejoins.</summary>
    public const int Join = 0;

    /// <summary>The member has given up its partitions, and leaves.</summary>
    public const int Leave = -1;

    /// <summary>A static member has stopped, and expects to get its partitions back.</summary>
    public const int LeaveStatic = -2;

    /// <summary>Characters of a member id, an instance id and a rack. Longer client ids are cut.</summary>
    public const int MaxIdLength = 255;

    /// <summary>The instance id of a static member.</summary>
    public string? InstanceId { get; init; }

    /// <summary>Its rack.</summary>
    public string? RackId { get; init; }

    /// <summary>How long it may take to revoke partitions.</summary>
    public int? RebalanceTimeoutMs { get; init; }

    /// <summary>The topics that it subscribes to by name.</summary>
    public IReadOnlyList<string>? Names { get; init; }

    /// <summary>The pattern that it subscribes to; empty for none.</summary>
    public string? Pattern { get; init; }

    /// <summary>The assignor that it prefers.</summary>
    public string? Assignor { get; init; }

    /// <summary>The partitions that it owns.</summary>
    public IReadOnlySet<PartitionId>? Owned { get; init; }

    /// <summary>Its client id.</summary>
    public string ClientId { get; init; } = "";

    /// <summary>Its address.</summary>
    public string ClientHost { get; init; } = "";

    /// <summary>Whose ACLs apply; null for the superuser.</summary>
    public IReadOnlyList<string>? Principals { get; init; }

    /// <summary>Set if it stands for a classic member's JoinGroup.</summary>
    public ClassicMember? Classic { get; init; }

    /// <summary>Clients send every field after an error, and then expect their assignment.</summary>
    public bool IsFull => RebalanceTimeoutMs is not null && (Names is not null || Pattern is not null) && Owned is not null;

    /// <summary>A client id or host, cut to <see cref="MaxIdLength"/>.</summary>
    public static string Shortened(string text) => string.Concat(text.EnumerateRunes().Take(MaxIdLength));

    /// <summary>Why no group would accept it; null if it is well-formed.</summary>
    public HeartbeatResult? Validate()
    {
        var problem = CheckId(MemberId, "MemberId") ?? CheckId(InstanceId, "InstanceId") ?? CheckId(RackId, "RackId") ?? this switch
        {
            { Epoch: < LeaveStatic } => $"MemberEpoch is {Epoch}: the lowest is {LeaveStatic}.",
            { Epoch: LeaveStatic, InstanceId: null } => $"MemberEpoch {LeaveStatic} needs an InstanceId.",
            { Epoch: Join, RebalanceTimeoutMs: null } or { RebalanceTimeoutMs: < 0 } => "RebalanceTimeoutMs must be 0 or more.",
            { Epoch: Join, Owned: not { Count: 0 } } => "TopicPartitions must be an empty list in a join.",
            { Epoch: Join, Names: null, Pattern: null } => "A join needs SubscribedTopicNames or SubscribedTopicRegex.",
            _ => null,
        };
        return problem is not null ? new(GroupError.InvalidRequest, problem)
            : Assignor is not (null or UniformAssignor.Name or RangeAssignor.Name) ? new(
                GroupError.UnsupportedAssignor,
                $"Assignor '{Runtime.Text.Names.Shown(Assignor)}' is not supported: "
                    + $"set group.remote.assignor to {UniformAssignor.Name} or {RangeAssignor.Name}.")
            : Names?.Sum(n => (long)n.Length) > GroupCaps.SubscriptionLength.Max
                ? HeartbeatResult.Exceeds(GroupError.InvalidRequest, GroupCaps.SubscriptionLength)
            : Pattern?.Length > GroupCaps.PatternLength.Max
                ? HeartbeatResult.Exceeds(GroupError.InvalidRegularExpression, GroupCaps.PatternLength)
            : null;
    }

    private static string? CheckId(string? id, string field) =>
        id is not null && (string.IsNullOrWhiteSpace(id) || id.Length > MaxIdLength || !MetadataForms.IsWellFormed(id))
            ? $"{field} must have 1 to {MaxIdLength} characters."
            : null;
}

/// <summary>What a member is told.</summary>
/// <param name="Error">None if it was accepted.</param>
/// <param name="Message">The reason for the error, which clients log.</param>
public sealed record HeartbeatResult(GroupError Error, string? Message = null)
{
    /// <summary>The member's epoch.</summary>
    public int Epoch { get; init; }

    /// <summary>The partitions that it may use; null if it knows them.</summary>
    public IReadOnlyList<TopicAssignment>? Assignment { get; init; }

    /// <summary>The heartbeat interval that goes with its session timeout; null with an error.</summary>
    public int? IntervalMs { get; init; }

    /// <summary>It waits for its target, or for partitions that others have yet to release.</summary>
    public bool IsWaiting { get; init; }

    /// <summary>The group's next state, which must be durable before the member is told. Null if nothing changes.</summary>
    public ModernGroup? Next { get; init; }

    /// <summary>The limit that was exceeded, if that is the cause of the error.</summary>
    public Runtime.Limits.Limit? Limit { get; init; }

    /// <summary>The error for a request that exceeds <paramref name="limit"/>.</summary>
    public static HeartbeatResult Exceeds(GroupError error, Runtime.Limits.Limit limit) =>
        new(error, $"The limit {limit.Name} of {limit.Max} is exceeded. {limit.Fix}") { Limit = limit };
}
