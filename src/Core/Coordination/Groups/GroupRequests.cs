namespace Baton.Core.Coordination.Groups;

/// <summary>One way to share partitions that a member offers, and what it says of itself in it.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Metadata">In the members' own form.</param>
public sealed record GroupProtocol(string Name, ReadOnlyMemory<byte> Metadata)
{
    /// <summary>Whether both say the same.</summary>
    public bool Equals(GroupProtocol? other) =>
        other is not null && string.Equals(Name, other.Name, StringComparison.Ordinal) && Metadata.Span.SequenceEqual(other.Metadata.Span);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(StringComparer.Ordinal.GetHashCode(Name), Metadata.Length);
}

/// <summary>A member wants to take part in the next sharing.</summary>
/// <param name="MemberId">Its id; empty for a new one.</param>
/// <param name="InstanceId">What it is called across restarts, if it is.</param>
/// <param name="ClientId">What its process calls itself.</param>
/// <param name="ClientHost">Where it is.</param>
/// <param name="SessionTimeout">Silence after which it counts as dead.</param>
/// <param name="RebalanceTimeout">How long others wait for it to join again.</param>
/// <param name="ProtocolType">What kind of group it takes this for.</param>
/// <param name="Protocols">Ways to share, the preferred first.</param>
/// <param name="KnowsItsId">It must come again with the id that it is given, so that a lost answer leaves no ghost.</param>
public sealed record GroupJoin(
    string MemberId,
    string? InstanceId,
    string ClientId,
    string ClientHost,
    TimeSpan SessionTimeout,
    TimeSpan RebalanceTimeout,
    string ProtocolType,
    IReadOnlyList<GroupProtocol> Protocols,
    bool KnowsItsId)
{
    /// <summary>As the leader it can be told not to assign (KIP-814).</summary>
    public bool CanSkipAssignment { get; init; }
}

/// <summary>What a join comes to.</summary>
/// <param name="Error">None: it takes part.</param>
/// <param name="MemberId">Its id.</param>
/// <param name="Generation">Of the sharing.</param>
/// <param name="ProtocolType">The group's kind.</param>
/// <param name="Protocol">How is shared.</param>
/// <param name="Leader">Who shares.</param>
/// <param name="Members">All members with what they say of themselves, to the leader alone.</param>
public sealed record GroupJoined(
    GroupError Error,
    string MemberId,
    int Generation = -1,
    string? ProtocolType = null,
    string? Protocol = null,
    string Leader = "",
    IReadOnlyList<GroupShare>? Members = null)
{
    /// <summary>It leads, and the assignment stays as it is (KIP-814).</summary>
    public bool SkipAssignment { get; init; }
}

/// <summary>A member in the list that the leader gets.</summary>
/// <param name="MemberId">Its id.</param>
/// <param name="InstanceId">Its instance id.</param>
/// <param name="Metadata">What it says of itself.</param>
public sealed record GroupShare(string MemberId, string? InstanceId, ReadOnlyMemory<byte> Metadata);

/// <summary>A member asks for its share; the leader brings everybody's.</summary>
/// <param name="MemberId">Its id.</param>
/// <param name="InstanceId">Its instance id.</param>
/// <param name="Generation">The sharing that it has joined.</param>
/// <param name="ProtocolType">The group's kind, where it says it.</param>
/// <param name="Protocol">How is shared, where it says it.</param>
/// <param name="Assignments">Of the leader: each member's share.</param>
public sealed record GroupSync(
    string MemberId,
    string? InstanceId,
    int Generation,
    string? ProtocolType,
    string? Protocol,
    IReadOnlyDictionary<string, ReadOnlyMemory<byte>> Assignments);

/// <summary>What a member gets.</summary>
/// <param name="Error">None: this is its share.</param>
/// <param name="Assignment">In the members' own form.</param>
/// <param name="ProtocolType">The group's kind.</param>
/// <param name="Protocol">How was shared.</param>
public sealed record GroupSynced(
    GroupError Error, ReadOnlyMemory<byte> Assignment = default, string? ProtocolType = null, string? Protocol = null);

/// <summary>Bounds of groups, and how long a new one waits for more members.</summary>
/// <param name="FirstDelay">
/// A new group waits so long for others after the first member, and again while some come: one sharing instead of many.
/// </param>
/// <param name="MaxMembers">Members of one group.</param>
public sealed record GroupLimits(TimeSpan FirstDelay, int MaxMembers = Metadata.MetadataLimits.MaxGroupMembers)
{
    /// <summary>The shortest session timeout that is taken.</summary>
    public static readonly TimeSpan MinSession = TimeSpan.FromSeconds(6);

    /// <summary>The longest.</summary>
    public static readonly TimeSpan MaxSession = TimeSpan.FromMinutes(30);
}
