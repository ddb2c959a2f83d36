using System.Text.Json.Serialization;
using Baton.Core.Coordination.Groups;

namespace Baton.Core.Coordination.ModernGroups;

/// <summary>
/// Marks a member that uses the classic protocol. Its subscription's bytes are not kept: they repeat the topics and the owned partitions
/// for every assignor.
/// </summary>
/// <param name="SessionTimeoutMs">How long it may be silent.</param>
/// <param name="Protocols">The names of its assignors, the preferred first.</param>
/// <param name="Version">The version of its <see cref="ClassicSubscription"/>, in which it also gets its assignment.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ClassicMember(int SessionTimeoutMs, IReadOnlyList<string> Protocols, int Version)
{
    /// <summary>Whether it has the assignor.</summary>
    public bool Supports(string protocol) => Protocols.Contains(protocol, StringComparer.Ordinal);

    /// <summary>Compares the protocols by name, so that a join that repeats them writes nothing.</summary>
    public bool Equals(ClassicMember? other) => other is not null && (SessionTimeoutMs, Version) == (other.SessionTimeoutMs, other.Version)
        && Protocols.SequenceEqual(other.Protocols, StringComparer.Ordinal);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(SessionTimeoutMs, Protocols.Count, Version);
}
