using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Coordination.ModernGroups;

/// <summary>What members subscribe to. A group stores each distinct subscription once.</summary>
/// <param name="Names">Topic names, distinct and in order. The topics need not exist.</param>
/// <param name="Pattern">An RE2 pattern for further topics.</param>
/// <param name="Principals">Whose ACLs restrict the pattern. Null for the superuser, and without a pattern.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record Subscription(IReadOnlyList<string> Names, string? Pattern = null, IReadOnlyList<string>? Principals = null)
{
    private const int KeyBytes = 12;

    /// <summary>The <see cref="SubscribedTopics.Hash"/> that the group's targets were computed for; null if they are outdated.</summary>
    public string? TopicsHash { get; init; }

    /// <summary>The same for equal subscriptions.</summary>
    public string Key() => HashOf(this with { TopicsHash = null });

    internal static string HashOf<T>(T value) =>
        Convert.ToHexStringLower(SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(value, BatonJson.Options)), 0, KeyBytes);
}
