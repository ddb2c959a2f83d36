using System.Security.Cryptography;
using System.Text;
using Baton.Core.Access;
using Baton.Edge.Access;
using Baton.Edge.Oidc;
using Baton.Gateway.Kafka;
using Baton.Gateway.Runtime;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Access.Login;

/// <summary>What SASL accepts: a named user's password, the cluster's client secret with any other user name, and tokens.</summary>
internal sealed class LoginSecrets(
    IOptions<ClusterSettings> cluster,
    IOptions<KafkaSettings> settings,
    UserCache users,
    BasicAuthenticator passwords,
    SuperuserVerifiers superuser,
    TokenAuthenticator tokens,
    TimeProvider time)
{
    /// <summary>The mechanism that sends the password itself.</summary>
    public const string Plain = "PLAIN";

    /// <summary>The mechanism that sends an access token.</summary>
    public const string OAuthBearer = "OAUTHBEARER";

    private const int SaltKeyIterations = 100_000;

    private readonly BearerSecret _clientSecret = cluster.Value.SecretOfClients();

    // Every gateway must derive the same salts, and only a secret is common to them. Anyone can get a salt, so the key is
    // stretched: a guess at the secret is then expensive to check offline.
    private readonly Lazy<byte[]> _saltKey = new(() => Rfc2898DeriveBytes.Pbkdf2(
        cluster.Value.SecretForNodes, "baton-scram-salt"u8, SaltKeyIterations, HashAlgorithmName.SHA256, SHA256.HashSizeInBytes));

    /// <summary>The SASL mechanisms.</summary>
    public IReadOnlyList<string> Mechanisms { get; } =
        [Plain, "SCRAM-SHA-256", "SCRAM-SHA-512", .. tokens.IsOn ? [OAuthBearer] : (string[])[]];

    /// <summary>The SCRAM mechanism with this SASL name.</summary>
    public static ScramMechanism ScramOf(string name) => name == "SCRAM-SHA-256" ? ScramMechanism.Sha256 : ScramMechanism.Sha512;

    /// <summary>A client that has just connected. Without the client secret, only an explicit setting admits anonymous ones.</summary>
    public ClientLogin NewClient()
    {
        var isAnonymous = settings.Value.TakesAnyone ?? (cluster.Value.AcceptClientSecret && !settings.Value.NeedsLogin);
        return new(this, users, tokens, new LoginSession(isAnonymous, settings.Value.MaxReauthMs, time), time);
    }

    /// <summary>Whom a PLAIN password proves; null if it is wrong. A wrong one costs the same whether or not the user exists.</summary>
    /// <exception cref="Core.Runtime.Errors.ApiException">Too many passwords are waiting to be checked.</exception>
    public async ValueTask<Identity?> MatchAsync(UserDirectory directory, string name, ReadOnlyMemory<byte> password, CancellationToken ct)
    {
        if (!directory.Users.ContainsKey(name) && _clientSecret.Is(SHA256.HashData(password.Span)))
        {
            return Identity.Superuser;
        }

        return (await passwords.MatchAsync(name, password.Span, directory, ct))?.Identity;
    }

    /// <summary>
    /// What a SCRAM client is told before it has proved anything. A name without a verifier gets a salt of its own that never changes,
    /// so that the response does not show which users exist.
    /// </summary>
    public (string Salt, int Iterations) ChallengeOf(UserDirectory directory, string name, ScramMechanism mechanism)
    {
        var derived = Convert.ToBase64String(SaltOf(name, mechanism));
        return directory.Users.GetValueOrDefault(name)?.Verifiers.FirstOrDefault(v => v.Mechanism == mechanism) is { } own
            ? (own.Salt, own.Iterations)
            : (derived, ScramVerifier.MinIterations);
    }

    /// <summary>What checks the proof for that challenge; null where the name has no password for this mechanism.</summary>
    public async ValueTask<ScramVerifier?> VerifierAsync(UserDirectory directory, string name, ScramMechanism scram, CancellationToken ct)
    {
        if (directory.Users.TryGetValue(name, out var user))
        {
            return user.Verifiers.FirstOrDefault(v => v.Mechanism == scram);
        }

        return cluster.Value.AcceptClientSecret ? await superuser.GetAsync(scram, SaltOf(name, scram), ct) : null;
    }

    // 32 bytes, like the salt of a password that Baton generates.
    private byte[] SaltOf(string name, ScramMechanism mechanism) =>
        HMACSHA256.HashData(_saltKey.Value, Encoding.UTF8.GetBytes($"{mechanism} {name}"));
}
