using System.Text;
using Baton.Core.Api;
using Baton.Core.Users;
using Baton.Gateway.Access;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Login;

/// <summary>
/// A connection's SASL exchange, and whom it has proved to be. A login is rejected only against current users. If the metadata leader
/// does not respond, the connection is closed instead: clients retry after that, and most give up after a rejection.
/// </summary>
/// <param name="secrets">The passwords that are accepted.</param>
/// <param name="users">The named users.</param>
/// <param name="isDone">Whether the listener takes anonymous clients.</param>
internal sealed class ClientLogin(LoginSecrets secrets, UserCache users, bool isDone)
{
    /// <summary>The same for every reason, so that it does not show which users exist.</summary>
    private const string Failure =
        "authentication failed: give a user's name and password, or the cluster's client secret with a name that no user has";

    /// <summary>
    /// From a token to its rejection, whatever the checks took. It hides their time, and slows librdkafka, which retries at once.
    /// </summary>
    private static readonly TimeSpan FailureDelay = TimeSpan.FromSeconds(1);

    /// <summary>How long a SCRAM challenge waits for current users before it uses the last known ones.</summary>
    private static readonly TimeSpan ChallengeWait = TimeSpan.FromSeconds(1);

    private readonly TaskCompletionSource _named = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile NamedUser? _user;
    private bool _hasAuthenticated;
    private string? _mechanism;
    private Challenged? _scram;

    /// <summary>It may send requests other than those of a login.</summary>
    public bool IsDone { get; private set; } = isDone;

    /// <summary>It has named a mechanism, and has not finished. Its requests must be handled one at a time.</summary>
    public bool IsInProgress => _mechanism is not null;

    /// <summary>What comes next is a token without a request around it, as the first version of logging in has it.</summary>
    public bool TakesBareTokens { get; private set; }

    /// <summary>The named user; null for the superuser.</summary>
    public string? UserName => _user?.Name;

    /// <summary>The rights that it has now, once <see cref="IsDone"/>.</summary>
    /// <exception cref="KafkaFormatException">Its password is no longer accepted.</exception>
    public Rights CurrentRights() => _user is not { } user
        ? Rights.Superuser
        : users.Current.RightsOf(user.Name, user.Keys) ?? throw new KafkaFormatException(KafkaError.SaslAuthenticationFailed, user.Revoked);

    /// <summary>Completes, with the reason, when the password of the named user that logged in is no longer accepted.</summary>
    public async Task<string> RevokedAsync(CancellationToken ct)
    {
        await _named.Task.WaitAsync(ct);
        var user = _user!;
        for (var changed = users.Changed; users.Current.RightsOf(user.Name, user.Keys) is not null; changed = users.Changed)
        {
            await changed.WaitAsync(ct);
        }

        return user.Revoked;
    }

    /// <summary>The client names a mechanism. A session has no lifetime, so a connection authenticates only once.</summary>
    public SaslHandshakeResponse Begin(SaslHandshakeRequest request, short version)
    {
        var error = _hasAuthenticated ? KafkaError.IllegalSaslState
            : LoginSecrets.Mechanisms.Contains(request.Mechanism, StringComparer.Ordinal) ? KafkaError.None
            : KafkaError.UnsupportedSaslMechanism;
        (_mechanism, _scram) = (error == KafkaError.None ? request.Mechanism : null, null);
        TakesBareTokens = error == KafkaError.None && version == 0;
        return new SaslHandshakeResponse(error, LoginSecrets.Mechanisms);
    }

    /// <summary>A step of the mechanism.</summary>
    /// <exception cref="ApiException">The password does not match, and the users may be out of date.</exception>
    public async Task<SaslAuthenticateResponse> StepAsync(SaslAuthenticateRequest request, CancellationToken aborted) =>
        !IsInProgress ? new(KafkaError.IllegalSaslState, "send SaslHandshake with a mechanism first", ReadOnlyMemory<byte>.Empty)
        : await TakeAsync(request.AuthBytes, aborted) is { } response ? new(KafkaError.None, null, response)
        : new(KafkaError.SaslAuthenticationFailed, Failure, ReadOnlyMemory<byte>.Empty);

    /// <summary>The response to a token without a request around it.</summary>
    /// <exception cref="KafkaFormatException">It is rejected, which this form says by closing the connection.</exception>
    /// <exception cref="ApiException">As above.</exception>
    public async Task<ReadOnlyMemory<byte>> TakeBareAsync(ReadOnlyMemory<byte> token, CancellationToken aborted) =>
        await TakeAsync(token, aborted) ?? throw new KafkaFormatException(KafkaError.SaslAuthenticationFailed, Failure);

    private async Task<byte[]?> TakeAsync(ReadOnlyMemory<byte> token, CancellationToken ct)
    {
        var delay = Task.Delay(FailureDelay, ct);
        byte[]? response = null;
        try
        {
            // A client that fails to log in does not stay anonymous.
            IsDone = false;
            response = _mechanism == LoginSecrets.Plain ? await PlainAsync(token, ct)
                : _scram is null ? await ChallengeAsync(token, ct)
                : await ProofAsync(token, _scram);
            return response;
        }
        finally
        {
            if (response is null || IsDone)
            {
                (_mechanism, _scram, TakesBareTokens) = (null, null, false);
            }

            if (response is null)
            {
                await delay;
            }
        }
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
        return TryPassword(known) || (await users.ReadAsync(ct) is var current && current != known && TryPassword(current)) ? [] : null;

        bool TryPassword(UserDirectory directory)
        {
            var user = directory.Users.GetValueOrDefault(name);
            var keys = user?.Verifiers.Select(v => v.Match(password.Span)).FirstOrDefault(k => k is not null);
            if (user is null ? secrets.IsClientSecret(password.Span) : keys is not null)
            {
                Accept(keys is null ? null : new NamedUser(name, keys));
            }

            return IsDone;
        }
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
        await ((Task)reading).WaitAsync(ChallengeWait, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _scram = new Challenged(exchange, LoginSecrets.ScramOf(_mechanism!), users.Current, reading);
        var (salt, iterations) = secrets.ChallengeOf(_scram.Directory, exchange.User, _scram.Mechanism);
        return exchange.Challenge(salt, iterations);
    }

    private async Task<byte[]?> ProofAsync(ReadOnlyMemory<byte> token, Challenged scram)
    {
        var name = scram.Exchange.User;
        if (secrets.VerifierOf(scram.Directory, name, scram.Mechanism) is { } verifier
            && scram.Exchange.End(token.Span, verifier) is var (keys, response))
        {
            Accept(scram.Directory.Users.ContainsKey(name) ? new NamedUser(name, keys) : null);
            return response;
        }

        return await scram.Reading == scram.Directory
            ? null
            : throw new ApiException(ApiErrorCode.Unavailable, "the users changed during its login, which it can retry");
    }

    private void Accept(NamedUser? user)
    {
        _user = user;
        (IsDone, _hasAuthenticated) = (true, true);
        if (user is not null)
        {
            _named.SetResult();
        }
    }

    private sealed record NamedUser(string Name, ScramKeys Keys)
    {
        public string Revoked => $"user '{Name}' was removed, or its password was replaced";
    }

    private sealed record Challenged(
        ScramExchange Exchange, ScramMechanism Mechanism, UserDirectory Directory, Task<UserDirectory> Reading);
}
