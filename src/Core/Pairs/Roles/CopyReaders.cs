namespace Baton.Core.Pairs.Roles;

/// <summary>
/// How a Kafka client asks a secondary or a read-only copy for its own records. A gateway cannot see which addresses a client was given,
/// and the client id is the only config that every request carries.
/// </summary>
public static class CopyReaders
{
    /// <summary>The beginning of such a client's id. Frameworks add suffixes.</summary>
    public const string ClientId = "baton-read-copy";

    /// <summary>The default id of <c>baton import</c>, which reads a read-only copy, but follows a secondary to its primary.</summary>
    public const string ImportClientId = "baton-import";

    /// <summary>The rack of the one broker that such clients are shown.</summary>
    public const string Rack = "read-only copy";

    /// <summary>Whether a client with this id asks for the copy.</summary>
    public static bool Includes(string clientId, bool isAtReadOnlyCopy) =>
        (isAtReadOnlyCopy && clientId == ImportClientId) || clientId.AsSpan().StartsWith(ClientId, StringComparison.Ordinal);
}
