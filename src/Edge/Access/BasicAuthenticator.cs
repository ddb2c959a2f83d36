using System.Security.Cryptography;
using System.Text;
using System.Text.Unicode;
using System.Threading.RateLimiting;
using Baton.Core.Access;
using Baton.Core.Runtime.Errors;
using BitFaster.Caching.Lru;

namespace Baton.Edge.Access;

/// <summary>A user who has sent a correct password. <see cref="UserDirectory.RightsOf"/> says whether it is still accepted.</summary>
/// <param name="Name">The user.</param>
/// <param name="Keys">The keys that the password matched.</param>
public sealed record AuthenticatedUser(string Name, ScramKeys Keys)
{
    /// <summary>The user as a caller.</summary>
    public Identity Identity { get; } = Identity.OfUser(Name, Keys);
}

/// <summary>
/// Checks the passwords of <c>Authorization: Basic</c> and SASL PLAIN against the users' SCRAM verifiers. PBKDF2 takes milliseconds, so its
/// results are cached, under an HMAC of the credentials whose key never leaves the process.
/// </summary>
public sealed class BasicAuthenticator(TimeProvider time) : IDisposable
{
    /// <summary>Requests that may wait for their password to be checked.</summary>
    public const int MaxWaiting = 1_024;

    private const string Scheme = "Basic ";
    private const int MaxCredentialBytes = 4_096;

    /// <summary>Twice the most users with two passwords each.</summary>
    private const int AcceptedCapacity = 4_096;
    private const int RejectedCapacity = 1_024;

    /// <summary>Is checked for an unknown user, who then costs the same as a known one.</summary>
    private static readonly ScramVerifier Decoy = new(ScramMechanism.Sha256, ScramVerifier.MinIterations, "AAAA", new ScramKeys("", ""));

    private readonly byte[] _key = RandomNumberGenerator.GetBytes(SHA256.HashSizeInBytes);
    private readonly ConcurrentLru<Guid, AuthenticatedUser> _accepted = new(AcceptedCapacity);
    private readonly ConcurrencyLimiter _checks = new(new ConcurrencyLimiterOptions { PermitLimit = 1, QueueLimit = MaxWaiting });
    private volatile Rejections _rejected = new(UserDirectory.Empty);

    /// <summary>
    /// How long a failed check keeps the next one waiting, its own time included. This limits wrong passwords to 40 a second. It is longer
    /// than the slowest verifier, so the time of a rejection does not show whether the user exists.
    /// </summary>
    public static TimeSpan FailureTime { get; } = TimeSpan.FromMilliseconds(25);

    /// <summary>How many passwords were checked with PBKDF2.</summary>
    public long Checked { get; private set; }

    /// <summary>Whether the header claims to be a user's.</summary>
    public static bool IsBasic(string? authorization) => authorization?.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase) == true;

    /// <summary>The 401 for wrong credentials. It is the same for an unknown user, a removed user and a wrong password.</summary>
    public static ApiException Rejected() => new(ApiErrorCode.Unauthorized, "the user name or password is wrong");

    /// <summary>The user whose name and password are in the header.</summary>
    /// <param name="authorization">The header.</param>
    /// <param name="users">The users as last known.</param>
    /// <param name="refreshAsync">Reads the current users. Is called before a rejection, so that a new password works at once.</param>
    /// <param name="ct">The client has disconnected.</param>
    /// <exception cref="ApiException">Unauthorized; Overloaded beyond <see cref="MaxWaiting"/>; or what the refresh throws.</exception>
    public async ValueTask<AuthenticatedUser> AuthenticateAsync(
        string authorization, UserDirectory users, Func<CancellationToken, Task<UserDirectory>> refreshAsync, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(authorization);
        ArgumentNullException.ThrowIfNull(users);
        ArgumentNullException.ThrowIfNull(refreshAsync);
        var credentials = Parse(authorization) ?? throw new ApiException(
            ApiErrorCode.Unauthorized, $"Basic credentials must be user:password in UTF-8 and base64, up to {MaxCredentialBytes} bytes");
        return await VerifyAsync(credentials, users, ct).ConfigureAwait(false)
            ?? await VerifyAsync(credentials, await refreshAsync(ct).ConfigureAwait(false), ct).ConfigureAwait(false)
            ?? throw Rejected();
    }

    /// <summary>The user with this name and password; null if <paramref name="users"/> has none.</summary>
    /// <exception cref="ApiException">Overloaded beyond <see cref="MaxWaiting"/>.</exception>
    public ValueTask<AuthenticatedUser?> MatchAsync(string name, ReadOnlySpan<byte> password, UserDirectory users, CancellationToken ct)
    {
        // The zeros keep the digest apart from that of any user's Basic credentials.
        var digest = HMACSHA256.HashData(_key, (byte[])[0, .. Encoding.UTF8.GetBytes(name), 0, .. password]);
        return VerifyAsync(new Credentials(name, password.ToArray(), new Guid(digest.AsSpan(0, 16))), users, ct);
    }

    /// <inheritdoc/>
    public void Dispose() => _checks.Dispose();

    // The digest is of the decoded bytes: base64 has many spellings of them, and each would cost a check and a cache entry.
    private Credentials? Parse(string authorization)
    {
        Span<byte> buffer = stackalloc byte[MaxCredentialBytes];
        if (!IsBasic(authorization) || !Convert.TryFromBase64Chars(authorization.AsSpan(Scheme.Length), buffer, out var length))
        {
            return null;
        }

        var bytes = buffer[..length];
        var colon = bytes.IndexOf((byte)':');
        if (colon < 1 || !Utf8.IsValid(bytes[..colon]))
        {
            return null;
        }

        Span<byte> digest = stackalloc byte[HMACSHA256.HashSizeInBytes];
        HMACSHA256.HashData(_key, bytes, digest);
        return new Credentials(Encoding.UTF8.GetString(bytes[..colon]), bytes[(colon + 1)..].ToArray(), new Guid(digest[..16]));
    }

    private async ValueTask<AuthenticatedUser?> VerifyAsync(Credentials credentials, UserDirectory users, CancellationToken ct)
    {
        if (TryCached(credentials.Digest, users, out var user))
        {
            return user;
        }

        using var permit = await _checks.AcquireAsync(1, ct).ConfigureAwait(false);
        if (!permit.IsAcquired)
        {
            var detail = $"{MaxWaiting} requests are already waiting for a password check";
            throw new ApiException(ApiErrorCode.Overloaded, detail) { RetryAfterSeconds = 1 };
        }

        // A request ahead in the queue may have had the same credentials.
        return TryCached(credentials.Digest, users, out user) ? user : await CheckAsync(credentials, users).ConfigureAwait(false);
    }

    private bool TryCached(Guid digest, UserDirectory users, out AuthenticatedUser? user)
    {
        if (_accepted.TryGet(digest, out user) && users.RightsOf(user.Name, user.Keys) is not null)
        {
            return true;
        }

        user = null;
        var rejected = _rejected;
        return ReferenceEquals(rejected.Users, users) && rejected.Digests.TryGet(digest, out _);
    }

    private async Task<AuthenticatedUser?> CheckAsync(Credentials credentials, UserDirectory users)
    {
        // Not cancellable: a client that disconnects must not shorten it.
        var failureTime = Task.Delay(FailureTime, time, CancellationToken.None);
        Checked++;
        var verifiers = users.Users.GetValueOrDefault(credentials.Name)?.Verifiers ?? [Decoy];
        if (verifiers.Select(v => v.Match(credentials.Password)).FirstOrDefault(k => k is not null) is { } keys)
        {
            var user = new AuthenticatedUser(credentials.Name, keys);
            _accepted.AddOrUpdate(credentials.Digest, user);
            return user;
        }

        await failureTime.ConfigureAwait(false);
        if (!ReferenceEquals(_rejected.Users, users))
        {
            _rejected = new Rejections(users);
        }

        _rejected.Digests.AddOrUpdate(credentials.Digest, true);
        return null;
    }

    private sealed class Credentials(string name, byte[] password, Guid digest)
    {
        public string Name => name;

        public byte[] Password => password;

        public Guid Digest => digest;
    }

    /// <summary>Credentials that one directory rejects. They have a cache of their own, so that they evict no correct ones.</summary>
    private sealed class Rejections(UserDirectory users)
    {
        public UserDirectory Users => users;

        public ConcurrentLru<Guid, bool> Digests { get; } = new(RejectedCapacity);
    }
}
