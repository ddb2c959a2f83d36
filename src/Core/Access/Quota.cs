using System.Text.Json.Serialization;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Access;

/// <summary>One byte rate of a user, of a client id, or of a user's client id.</summary>
/// <param name="Key">producer_byte_rate or consumer_byte_rate.</param>
/// <param name="User">Empty for the default user; absent if the quota does not depend on the user.</param>
/// <param name="ClientId">Likewise.</param>
/// <param name="BytesPerSecond">At each gateway. A change without it removes the quota.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record Quota([property: JsonRequired] string Key, string? User = null, string? ClientId = null, long? BytesPerSecond = null)
{
    /// <summary>Limits what is written.</summary>
    public const string Produce = "producer_byte_rate";

    /// <summary>Limits what is read.</summary>
    public const string Consume = "consumer_byte_rate";

    /// <summary>Stands for each name that has no quota of its own. Kafka allows no quota for an empty name.</summary>
    public const string Default = "";

    /// <summary>Kafka's user for clients without a login. Holders of the client secret have no name either.</summary>
    public const string Anonymous = "ANONYMOUS";

    /// <summary>The rates that Baton applies.</summary>
    public static IReadOnlyList<string> Keys { get; } = [Produce, Consume];

    /// <summary>The user whose quotas apply to a caller.</summary>
    public static string UserOf(Principal principal) => principal.Kind == PrincipalKind.Superuser ? Anonymous : principal.Name;

    /// <summary>Whom it limits, such as <c>user ann with the default client id</c>.</summary>
    public string Entity() => string.Join(" with ", new[] { Part("user", User), Part("client id", ClientId) }.OfType<string>());

    /// <summary>Why it is invalid; null if it is valid.</summary>
    public string? Check() =>
        !Keys.Contains(Key, StringComparer.Ordinal) ? $"Quota '{Names.Shown(Key)}' is not supported: give {Produce} or {Consume}."
        : User is null && ClientId is null ? "A quota needs a user, a client id, or both."
        : BytesPerSecond < 1 ? $"Quota {Key} must be greater than 0."
        : CheckName(User, "The user of a quota") ?? CheckName(ClientId, "The client id of a quota");

    private static string? Part(string type, string? name) =>
        name switch { null => null, Default => $"the default {type}", _ => $"{type} {name}" };

    private static string? CheckName(string? name, string what) => name is null or Default ? null : UserForms.Text(name, what);
}
