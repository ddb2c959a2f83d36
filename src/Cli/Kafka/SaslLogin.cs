using System.Text;
using Baton.Cli.Runtime.Text;
using Baton.Core.Access;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cli.Kafka;

/// <summary>How a login ended.</summary>
/// <param name="Error">None if it succeeded.</param>
/// <param name="Detail">The mechanisms that the broker offers instead, or what was wrong with its messages.</param>
/// <param name="Lifetime">After this time the broker ends the session; null if never.</param>
internal sealed record LoginResult(KafkaError Error, string? Detail = null, TimeSpan? Lifetime = null);

/// <summary>Logs in at a Kafka listener.</summary>
/// <param name="mechanism">One of the constants.</param>
/// <param name="user">The user's name; OAUTHBEARER has none.</param>
/// <param name="secret">The password or the token.</param>
internal sealed class SaslLogin(string mechanism, string user, string secret)
{
    public const string Plain = "PLAIN", ScramSha256 = "SCRAM-SHA-256", ScramSha512 = "SCRAM-SHA-512", OAuthBearer = "OAUTHBEARER";

    public string Mechanism => mechanism;

    /// <summary>Whether it logs in with these credentials.</summary>
    public bool Uses(string name, string password) => (user, secret) == (name, password);

    /// <summary>The user and the password are a delegation token's id and HMAC.</summary>
    public bool IsDelegationToken { get; init; }

    public async Task<LoginResult> RunAsync(KafkaConnection connection, CancellationToken ct)
    {
        var handshake = await connection.CallAsync<SaslHandshakeResponse>(new SaslHandshakeRequest(mechanism), ct);
        if (handshake.Error != KafkaError.None)
        {
            return new LoginResult(handshake.Error, Printable.Plain(string.Join(", ", handshake.Mechanisms)));
        }

        if (mechanism is ScramSha256 or ScramSha512)
        {
            return await RunScramAsync(connection, ct);
        }

        var message = mechanism == Plain ? $"\0{user}\0{secret}" : $"n,,\u0001auth=Bearer {secret}\u0001\u0001";
        var response = await SendAsync(connection, message, ct);

        // Both succeed in one step. A challenge is how OAUTHBEARER rejects a token.
        return mechanism == Plain || response.AuthBytes.IsEmpty ? ResultOf(response) : new LoginResult(KafkaError.SaslAuthenticationFailed);
    }

    // The broker's own text is left out: it may repeat what it was sent.
    private static LoginResult ResultOf(SaslAuthenticateResponse response)
    {
        var lifetime = TimeSpan.FromMilliseconds(Math.Clamp(response.SessionLifetimeMs, 0, int.MaxValue));
        return new LoginResult(response.Error, Lifetime: lifetime > TimeSpan.Zero ? lifetime : null);
    }

    private static Task<SaslAuthenticateResponse> SendAsync(KafkaConnection connection, string message, CancellationToken ct) =>
        connection.CallAsync<SaslAuthenticateResponse>(new SaslAuthenticateRequest(Encoding.UTF8.GetBytes(message)), ct);

    private async Task<LoginResult> RunScramAsync(KafkaConnection connection, CancellationToken ct)
    {
        var scram = new ScramClient(
            mechanism == ScramSha256 ? ScramMechanism.Sha256 : ScramMechanism.Sha512, user, ScramClient.NewNonce(), IsDelegationToken);
        var challenge = await SendAsync(connection, scram.First, ct);
        if (challenge.Error != KafkaError.None)
        {
            return ResultOf(challenge);
        }

        if (scram.Prove(Encoding.UTF8.GetString(challenge.AuthBytes.Span), secret) is not { } proof)
        {
            return new LoginResult(KafkaError.SaslAuthenticationFailed, "its SCRAM challenge is invalid");
        }

        var last = await SendAsync(connection, proof, ct);
        return last.Error != KafkaError.None || scram.IsSigned(Encoding.UTF8.GetString(last.AuthBytes.Span))
            ? ResultOf(last)
            : new LoginResult(KafkaError.SaslAuthenticationFailed, "it did not prove that it knows the password");
    }
}
