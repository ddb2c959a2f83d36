using System.Text.Json.Serialization;

namespace Baton.Core.Coordination.Groups;

/// <summary>How the members of a group last shared: what a new coordinator goes on with.</summary>
/// <param name="Generation">Of the sharing.</param>
/// <param name="ProtocolType">What kind of group it is.</param>
/// <param name="Protocol">How was shared.</param>
/// <param name="Leader">Who shared.</param>
/// <param name="Members">The members; none where all have left.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record GroupMembership(
    int Generation, string? ProtocolType, string? Protocol, string? Leader, IReadOnlyList<KeptMember> Members)
{
    /// <summary>In a large group, the members' metadata and assignments: see <see cref="MembershipCompression"/>.</summary>
    public CompressedMembers? Compressed { get; init; }
}

/// <summary>The metadata and assignments of a large group's members, whose own fields are then empty.</summary>
/// <param name="Length">Their bytes before compression.</param>
/// <param name="Brotli">The compressed bytes.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record CompressedMembers(int Length, byte[] Brotli);

/// <summary>One of them.</summary>
/// <param name="MemberId">Its id.</param>
/// <param name="InstanceId">Its instance id.</param>
/// <param name="ClientId">What its process calls itself.</param>
/// <param name="ClientHost">Where it was.</param>
/// <param name="SessionTimeoutMs">Silence after which it counts as dead.</param>
/// <param name="RebalanceTimeoutMs">How long others wait for it to join again.</param>
/// <param name="Protocols">Ways to share that it offers.</param>
/// <param name="Assignment">Its share.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record KeptMember(
    string MemberId,
    string? InstanceId,
    string ClientId,
    string ClientHost,
    long SessionTimeoutMs,
    long RebalanceTimeoutMs,
    IReadOnlyList<KeptProtocol> Protocols,
    byte[] Assignment)
{
    /// <summary>Its generation before the group was downgraded to classic. It is accepted until the next generation begins.</summary>
    public int? FormerGeneration { get; init; }
}

/// <summary>One way to share.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Metadata">What the member says of itself in it.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record KeptProtocol(string Name, byte[] Metadata);
