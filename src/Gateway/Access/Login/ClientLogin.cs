using System.Text;
using Baton.Core.Access;
using Baton.Core.Monitoring.Audit;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Oidc;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Access.Login;

/// <summary>
/// A connection's SASL exchanges. A login is rejected only against current users or keys. If the metadata leader or the token's issuer
/// does not respond, the connection is closed instead: clients retry after that, and most give up after a rejection.
/// </summary>
/// <param name="secrets">The passwords that are accepted.</param>
/// <param name="users">The named users.</param>
/// <param name="tokens">Validates access tokens.</param>
/// <param name="session">What the exchanges have proved.</param>
/// <param name="time">The clock of its delays.</param>
internal sealed class ClientLogin(LoginSecrets secrets, UserCache users, TokenAuthenticator tokens, LoginSession session, TimeProvider time)
{
    /// <summary>The same for every wrong password, so that it does not show which users exist.</summary>
    private const string Failure =
        "authentication failed: give a user's name and password, or the cluster's client secret with a name that no user has";

    /// <summary>
    /// From a token to its rejection, whatever the checks took. It hides their time, and slows librdkafka, which retries at once.
    /// </summary>
    private static readonly TimeSpan FailureDelay = TimeSpan.FromSeconds(1);

    /// <summary>How long a SCRAM challenge waits for current users before it uses the last known ones.</summary>
    private static readonly TimeSpan ChallengeWait = TimeSpan.FromSeconds(1);

    private readonly TaskCompletionSource _named = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private string? _mechanism;
    private Challenged? _scram;

    /// <summary>Why the exchange has failed, or fails once the client has acknowledged the rejection of its token.</summary>
    private string? _failure;

    /// <summary>It has authenticated, or need not.</summary>
    public bool IsDone => Identity != Identity.Nobody;

    /// <summary>It has named a mechanism, and has not finished. Its requests must be handled one at a time.</summary>
    public bool IsInProgress => _mechanism is not null;

    /// <summary>What comes next is a token without a request around it, as the first version of logging in has it.</summary>
    public bool TakesBareTokens { get; private set; }

    public Identity Identity => session.Identity;

    /// <summary>As the audit trail names it. An anonymous client is the superuser too, but has shown no secret.</summary>
    public string AuditName => session.HasAuthenticated ? Author.Client(Identity.Principal, "Kafka") : "an anonymous client over Kafka";

    private string Revoked => $"{Identity.Principal} was removed, or its password was replaced";

    /// <summary>The rights that it has now.</summary>
    /// <exception cref="KafkaFormatException">Its password is no longer accepted.</exception>
    public Rights CurrentRights() =>
        Identity.RightsIn(users.Current) ?? throw new KafkaFormatException(KafkaError.SaslAuthenticationFailed, Revoked);

    /// <inheritdoc cref="UserCache.CoverAsync"/>
    public ValueTask CoverAsync(long topicId, CancellationToken ct) => users.CoverAsync(topicId, ct);

    /// <summary>Returns if the session allows a request of this API, which has just arrived.</summary>
    /// <exception cref="KafkaFormatException">It does not.</exception>
    public void Admit(KafkaApi api)
    {
        if (_failure is not null && (api.Request != typeof(SaslAuthenticateRequest) || !IsInProgress))
        {
            // kafkajs takes the rejection of its token for a success.
            throw new KafkaFormatException(KafkaError.SaslAuthenticationFailed, _failure);
        }

        if (!api.IsForLogin && session.HasExpired)
        {
            throw new KafkaFormatException(
                KafkaError.SaslAuthenticationFailed, $"the session of {Identity.Principal} has expired, and it has not re-authenticated");
        }

        if (!api.IsForLogin && !IsDone && api.Key != KafkaApi.ApiVersionsKey)
        {
            throw new KafkaFormatException(KafkaError.IllegalSaslState, $"request {api.Key} was sent before authentication");
        }
    }

    /// <summary>Completes, with the reason, when the password of the named user that logged in is no longer accepted.</summary>
    public async Task<string> RevokedAsync(CancellationToken ct)
    {
        await _named.Task.WaitAsync(ct);
        for (var changed = users.Changed; Identity.RightsIn(users.Current) is not null; changed = users.Changed)
        {
            await changed.WaitAsync(ct);
        }

        return Revoked;
    }

    /// <summary>The client names a mechanism, for its first login or to re-authenticate.</summary>
    public SaslHandshakeResponse Begin(SaslHandshakeRequest request, short version)
    {
        var error = !session.TakesLogin ? KafkaError.IllegalSaslState
            : secrets.Mechanisms.Contains(request.Mechanism, StringComparer.Ordinal) ? KafkaError.None
            : KafkaError.UnsupportedSaslMechanism;
        (_mechanism, _scram) = (error == KafkaError.None ? request.Mechanism : null, null);
        TakesBareTokens = error == KafkaError.None && version == 0;
        return new SaslHandshakeResponse(error, secrets.Mechanisms);
    }

    /// <summary>A step of the mechanism.</summary>
    /// <exception cref="ApiException">The credentials do not match, and the users or the keys may be out of date.</exception>
    public async Task<SaslAuthenticateResponse> StepAsync(SaslAuthenticateRequest request, CancellationToken aborted) =>
        !IsInProgress ? new(KafkaError.IllegalSaslState, "send SaslHandshake with a mechanism first", ReadOnlyMemory<byte>.Empty)
        : await TakeAsync(request.AuthBytes, aborted) is { } response
            ? new(KafkaError.None, null, response, IsInProgress ? 0 : session.LifetimeMs)
        : new(KafkaError.SaslAuthenticationFailed, _failure, ReadOnlyMemory<byte>.Empty);

    /// <summary>The response to a token without a request around it.</summary>
    /// <exception cref="KafkaFormatException">It is rejected, which this form says by closing the connection.</exception>
    /// <exception cref="ApiException">As above.</exception>
    public async Task<ReadOnlyMemory<byte>> TakeBareAsync(ReadOnlyMemory<byte> token, CancellationToken aborted) =>
        await TakeAsync(token, aborted) ?? throw new KafkaFormatException(KafkaError.SaslAuthenticationFailed, _failure!);

    private async Task<byte[]?> TakeAsync(ReadOnlyMemory<byte> token, CancellationToken ct)
    {
        var delay = Task.Delay(FailureDelay, time, ct);
        byte[]? response = null;
        try
        {
            session.EndAnonymity();
            response = _failure is not null ? null
                : _mechanism == LoginSecrets.OAuthBearer ? await BearerAsync(token, ct)
                : _mechanism == LoginSecrets.Plain ? await PlainAsync(token, ct)
                : _scram is null ? await ChallengeAsync(token, ct)
                : await ProofAsync(token, _scram, ct);
            return response;
        }
        finally
        {
            if (response is null)
            {
                _failure ??= Failure;
                EndExchange();
                await delay;
            }
        }
    }

    private async Task<byte[]?> BearerAsync(ReadOnlyMemory<byte> first, CancellationToken ct)
    {
        if (OAuthBearerMessage.Parse(first.Span) is not { } message)
        {
            return Fail("the OAUTHBEARER message is malformed");
        }

        Identity identity;
        try
        {
            identity = await tokens.AuthenticateAsync(message.Token, ct);
        }
        catch (ApiException e) when (e.Error.Code == ApiErrorCode.Unauthorized)
        {
            Fail(e.Error.Detail);
            return OAuthBearerMessage.Rejection.ToArray();
        }

        if (!identity.IsSuperuser && users.Current == UserDirectory.Empty)
        {
            // A gateway that has just started has no ACLs yet, and an authorization error ends most applications.
            await users.ReadAsync(ct);
        }

        return message.ActAs is null || TokenNames.OfId(message.ActAs) == identity.Name
            ? Accept(identity, [])
            : Fail("the authorization id is not the token's object id");
    }

    // The token is: the authorization id, the user and the password, with a zero between them.
    private async Task<byte[]?> PlainAsync(ReadOnlyMemory<byte> token, CancellationToken ct)
    {
        if (Encoding.UTF8.GetString(token.Span).Split('\0', 3) is not [var actAs, var name, _] || (actAs.Length > 0 && actAs != name))
        {
            return null;
        }

        var rest = token[(token.Span.IndexOf((byte)0) + 1)..];
        var password = rest[(rest.Span.IndexOf((byte)0) + 1)..];
        var known = users.Current;
        var identity = await secrets.MatchAsync(known, name, password, ct);
        if (identity is null && await users.ReadAsync(ct) is var current && current != known)
        {
            identity = await secrets.MatchAsync(current, name, password, ct);
        }

        return identity is null ? null : Accept(identity, []);
    }

    // The salt is sent before a proof can fail, so a new password works at once only if the users are read first. They are read for
    // every name: a wait for unknown names alone would show which exist.
    private async Task<byte[]?> ChallengeAsync(ReadOnlyMemory<byte> token, CancellationToken ct)
    {
        if (ScramExchange.Begin(token.Span) is not { } exchange)
        {
            return null;
        }

        var reading = users.ReadAsync(ct);
        await ((Task)reading).WaitAsync(ChallengeWait, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _scram = new Challenged(exchange, LoginSecrets.ScramOf(_mechanism!), users.Current, reading);
        var (salt, iterations) = secrets.ChallengeOf(_scram.Directory, exchange.User, _scram.Mechanism);
        return exchange.Challenge(salt, iterations);
    }

    private async Task<byte[]?> ProofAsync(ReadOnlyMemory<byte> token, Challenged scram, CancellationToken ct)
    {
        var name = scram.Exchange.User;
        if (await secrets.VerifierAsync(scram.Directory, name, scram.Mechanism, ct) is { } verifier
            && scram.Exchange.End(token.Span, verifier) is var (keys, response))
        {
            return Accept(scram.Directory.Users.ContainsKey(name) ? Identity.OfUser(name, keys) : Identity.Superuser, response);
        }

        return await scram.Reading == scram.Directory
            ? null
            : throw new ApiException(ApiErrorCode.Unavailable, "the users changed during its login, which it can retry");
    }

    private byte[]? Accept(Identity identity, byte[] response)
    {
        if (session.TryStart(_mechanism!, identity) is { } problem)
        {
            return Fail(problem);
        }

        EndExchange();
        if (identity.Principal.Kind == PrincipalKind.User)
        {
            _named.TrySetResult();
        }

        return response;
    }

    private byte[]? Fail(string reason)
    {
        _failure = $"authentication failed: {reason}";
        return null;
    }

    private void EndExchange() => (_mechanism, _scram, TakesBareTokens) = (null, null, false);

    private sealed record Challenged(
        ScramExchange Exchange, ScramMechanism Mechanism, UserDirectory Directory, Task<UserDirectory> Reading);
}
