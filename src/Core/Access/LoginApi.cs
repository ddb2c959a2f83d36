using System.Text.Json.Serialization;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Access;

/// <summary><c>GET /metadata/login</c>: who the caller is, and which cluster of a pair this is.</summary>
/// <param name="Name">The caller: a user's name, <c>oid:ID</c> for a token, or <c>superuser</c> for the client secret.</param>
/// <param name="IsSuperuser">No ACL applies to the caller.</param>
/// <param name="ClusterId">This cluster.</param>
/// <param name="Primary">The cluster that takes its writes. A detached cluster names itself.</param>
/// <param name="Secondaries">The clusters that mirror this one.</param>
/// <param name="Mirrored">Those of the query's topics that the pair's patterns match.</param>
public sealed record LoginView(
    string Name, bool IsSuperuser, string ClusterId, string Primary, IReadOnlyList<string> Secondaries, IReadOnlyList<string> Mirrored)
{
    /// <summary>The same in both clusters of a pair, and in no other pair. Absent in a cluster that was never paired.</summary>
    public Guid? Lineage { get; init; }

    /// <summary>The primary was promoted in this cluster's place.</summary>
    public bool IsSuperseded { get; init; }

    /// <summary>The cluster in whose place this one was promoted.</summary>
    public string? PromotedFrom { get; init; }
}

/// <summary><c>POST /metadata/check-rights</c>: the rights that the caller is about to need.</summary>
/// <param name="Rights">The rights.</param>
/// <schema name="rights">maxItems: 100</schema>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record CheckRightsRequest(IReadOnlyList<NamedRight> Rights) : IRequestBody
{
    /// <summary>Rights in one request.</summary>
    public const int MaxRights = 100;
}

/// <summary>An operation on one resource.</summary>
/// <param name="Operation">The operation.</param>
/// <param name="Resource">The kind of resource.</param>
/// <param name="Name">Its Kafka name. The cluster is <c>kafka-cluster</c>.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record NamedRight(
    [property: JsonRequired] AclOperation Operation, [property: JsonRequired] AclResource Resource, [property: JsonRequired] string Name);

/// <summary>The caller has all of the rights.</summary>
/// <param name="Name">The caller's name.</param>
public sealed record CheckRightsResponse(string Name);
