using System.Text.Json.Serialization;
using Baton.Core.Metadata;

namespace Baton.Core.Access;

/// <summary>
/// Creates a user, or replaces its verifiers of the given mechanisms. If a request revokes a password of only one mechanism, it also
/// removes the other's verifier, unless that has <c>sessionIds</c>.
/// </summary>
/// <param name="Name">The user.</param>
/// <param name="Verifiers">One or two, of different mechanisms.</param>
/// <param name="MustBeNew">409 if the user exists.</param>
/// <param name="IfStoredKey">
/// 409 unless a current password of the user has this key. With it a rotation, which reads the verifiers and writes them back, cannot undo
/// a removal or another rotation in between.
/// </param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record PutUser(
    [property: JsonRequired] string Name,
    [property: JsonRequired] IReadOnlyList<ScramVerifier> Verifiers,
    bool MustBeNew = false,
    string? IfStoredKey = null) : MetadataCommand
{
    /// <summary>Keeps the keys out of logs.</summary>
    public override string ToString() => $"{nameof(PutUser)} {Name}";
}

/// <summary>Removes a user with its ACLs, or only its verifier of one mechanism.</summary>
/// <param name="Name">The user.</param>
/// <param name="Mechanism">
/// Null removes the user and its ACLs. Otherwise this verifier goes, and the other too unless it has <c>sessionIds</c>. The user goes
/// with its last verifier, and its ACLs stay, as in Kafka.
/// </param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record DeleteUser([property: JsonRequired] string Name, ScramMechanism? Mechanism = null) : MetadataCommand;

/// <summary>Adds those of the ACLs that do not exist.</summary>
/// <param name="Acls">1 to <see cref="MetadataLimits.MaxAclsPerCommand"/>.</param>
/// <schema name="acls">minItems: 1, maxItems: 250</schema>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record CreateAcls([property: JsonRequired] IReadOnlyList<Acl> Acls) : MetadataCommand;

/// <summary>Removes those of the ACLs that exist.</summary>
/// <param name="Acls">1 to <see cref="MetadataLimits.MaxAclsPerCommand"/>.</param>
/// <schema name="acls">minItems: 1, maxItems: 250</schema>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record DeleteAcls([property: JsonRequired] IReadOnlyList<Acl> Acls) : MetadataCommand;
