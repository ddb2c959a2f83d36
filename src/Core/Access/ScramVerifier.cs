using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Serialization;

namespace Baton.Core.Access;

/// <summary>A SCRAM mechanism. The numbers are Kafka's.</summary>
public enum ScramMechanism
{
    /// <summary>SCRAM-SHA-256.</summary>
    Sha256 = 1,

    /// <summary>SCRAM-SHA-512.</summary>
    Sha512 = 2,
}

/// <summary>What a server stores of one password (RFC 5802), in base64. The password cannot be derived from it.</summary>
/// <param name="StoredKey">Checks a client's proof.</param>
/// <param name="ServerKey">Signs the server's last message.</param>
public sealed record ScramKeys(string StoredKey, string ServerKey)
{
    /// <summary>The most <see cref="SessionIds"/>. Only a password that is set during a rotation adds one.</summary>
    public const int MaxSessionIds = 8;

    /// <summary>The hexadecimal digits of each.</summary>
    public const int SessionIdLength = 16;

    /// <summary>
    /// The sessions taken over from replaced passwords. Write it back unchanged to keep them. Its own logins get the first, so any number
    /// of replacements needs one id. A password that has any is the mechanism's own, and outlives a change of the other mechanism's.
    /// </summary>
    public string? SessionIds { get; init; }

    /// <summary>The keys of a password that is already salted, as Kafka's admin clients send it.</summary>
    public static ScramKeys OfSalted(ScramMechanism mechanism, ReadOnlySpan<byte> saltedPassword)
    {
        var hash = ScramVerifier.HashOf(mechanism);
        var clientKey = CryptographicOperations.HmacData(hash, saltedPassword, "Client Key"u8);
        return new ScramKeys(
            Convert.ToBase64String(CryptographicOperations.HashData(hash, clientKey)),
            Convert.ToBase64String(CryptographicOperations.HmacData(hash, saltedPassword, "Server Key"u8)));
    }

    /// <summary>Keeps the keys out of logs.</summary>
    public override string ToString() => nameof(ScramKeys);

    /// <summary>The ids of the sessions that last as long as this password is accepted. A login gets the first.</summary>
    internal string[] Sessions() =>
        SessionIds?.Split(' ') ?? [Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(StoredKey)))[..SessionIdLength]];
}

/// <summary>
/// Checks a password for one mechanism. During a rotation it accepts the previous one too. They share the salt, since a SCRAM server sends
/// the salt before it knows which password the client has.
/// </summary>
/// <param name="Mechanism">The mechanism.</param>
/// <param name="Iterations">PBKDF2 iterations.</param>
/// <param name="Salt">1 to 256 bytes in base64.</param>
/// <param name="Current">Of the current password.</param>
/// <param name="Previous">Of the password before it, until the rotation is finished.</param>
/// <schema name="iterations">minimum: 4096, maximum: 16384</schema>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ScramVerifier(ScramMechanism Mechanism, int Iterations, string Salt, ScramKeys Current, ScramKeys? Previous = null)
{
    /// <summary>The fewest iterations that Kafka accepts, and what Baton uses: its passwords are random, so more add nothing.</summary>
    public const int MinIterations = 4_096;

    /// <summary>The most iterations that Kafka accepts.</summary>
    public const int MaxIterations = 16_384;

    /// <summary>The hash function of a mechanism.</summary>
    public static HashAlgorithmName HashOf(ScramMechanism mechanism) =>
        mechanism == ScramMechanism.Sha256 ? HashAlgorithmName.SHA256 : HashAlgorithmName.SHA512;

    /// <summary>The verifier of a password, with a random <paramref name="salt"/> from the caller.</summary>
    public static ScramVerifier Of(ScramMechanism mechanism, ReadOnlySpan<byte> password, ReadOnlySpan<byte> salt) =>
        new(mechanism, MinIterations, Convert.ToBase64String(salt), Derive(mechanism, password, salt, MinIterations));

    /// <summary>The salted password, from which client and server derive their keys.</summary>
    public static byte[] Salted(ScramMechanism mechanism, ReadOnlySpan<byte> password, ReadOnlySpan<byte> salt, int iterations)
    {
        var length = mechanism == ScramMechanism.Sha256 ? SHA256.HashSizeInBytes : SHA512.HashSizeInBytes;
        return Rfc2898DeriveBytes.Pbkdf2(password, salt, iterations, HashOf(mechanism), length);
    }

    /// <summary>Accepts <paramref name="password"/>, and the current password as the previous one.</summary>
    public ScramVerifier RotatedTo(ReadOnlySpan<byte> password) => this with { Current = KeysOf(password), Previous = Current };

    /// <summary>
    /// Whether its current password was given for this mechanism alone, as through Kafka's API. Session ids say so: only that API has ever
    /// set them, a rotation drops them, and nodes of the previous release would reject a new field.
    /// </summary>
    public bool IsIndependent() => Current.SessionIds is not null;

    /// <summary>This verifier as an independent one, with the same sessions.</summary>
    public ScramVerifier AsIndependent() => WithSessions(Current.Sessions());

    /// <summary>This verifier as an independent replacement that ends no session of <paramref name="replaced"/>.</summary>
    public ScramVerifier KeepingSessionsOf(ScramVerifier? replaced) => WithSessions(replaced?.AllSessions() ?? Current.Sessions());

    /// <summary>Only its passwords.</summary>
    public ScramVerifier WithoutSessionIds() => this with
    {
        Current = Current with { SessionIds = null },
        Previous = Previous is null ? null : Previous with { SessionIds = null },
    };

    /// <summary>The keys that <paramref name="password"/> matches, compared in constant time; null if it is wrong.</summary>
    public ScramKeys? Match(ReadOnlySpan<byte> password)
    {
        var given = Convert.FromBase64String(KeysOf(password).StoredKey);
        var (isCurrent, isPrevious) = (Is(Current), Is(Previous));
        return isCurrent ? Current : isPrevious ? Previous : null;

        bool Is(ScramKeys? keys) =>
            keys is not null && CryptographicOperations.FixedTimeEquals(given, Convert.FromBase64String(keys.StoredKey));
    }

    /// <summary>Whether it accepts every password that <paramref name="old"/> does.</summary>
    internal bool AcceptsPasswordsOf(ScramVerifier old) => Accepts(old.Current) && (old.Previous is null || Accepts(old.Previous));

    internal bool KeepsSessionOf(ScramVerifier old) =>
        IsIndependent() && Current.Sessions().Contains(old.Current.Sessions()[0], StringComparer.Ordinal);

    internal ScramVerifier AlsoKeepingSessionsOf(ScramVerifier other) =>
        WithSessions(Current.Sessions().Union(other.AllSessions(), StringComparer.Ordinal));

    private bool Accepts(ScramKeys keys) => keys.StoredKey == Current.StoredKey || keys.StoredKey == Previous?.StoredKey;

    private IEnumerable<string> AllSessions() => Current.Sessions().Union(Previous?.Sessions() ?? [], StringComparer.Ordinal);

    private ScramVerifier WithSessions(IEnumerable<string> ids) =>
        this with { Current = Current with { SessionIds = string.Join(' ', ids.Take(ScramKeys.MaxSessionIds)) } };

    private ScramKeys KeysOf(ReadOnlySpan<byte> password) => Derive(Mechanism, password, Convert.FromBase64String(Salt), Iterations);

    private static ScramKeys Derive(ScramMechanism mechanism, ReadOnlySpan<byte> password, ReadOnlySpan<byte> salt, int iterations) =>
        ScramKeys.OfSalted(mechanism, Salted(mechanism, password, salt, iterations));
}
