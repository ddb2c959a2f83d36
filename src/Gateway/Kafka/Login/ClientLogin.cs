using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Login;

/// <summary>How far a client has logged in.</summary>
/// <param name="secrets">What it has to know.</param>
/// <param name="isDone">Whether it needs none.</param>
internal sealed class ClientLogin(LoginSecrets secrets, bool isDone)
{
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromSeconds(1);

    private string? _mechanism;
    private ScramExchange? _scram;

    /// <summary>It may ask for anything.</summary>
    public bool IsDone { get; private set; } = isDone;

    /// <summary>What comes next is a token without a request around it, as the first version of logging in has it.</summary>
    public bool TakesBareTokens { get; private set; }

    /// <summary>The client names a mechanism.</summary>
    public SaslHandshakeResponse Begin(SaslHandshakeRequest request, short version)
    {
        var isKnown = secrets.Mechanisms.Contains(request.Mechanism, StringComparer.Ordinal);
        (_mechanism, _scram) = (isKnown ? request.Mechanism : null, null);
        TakesBareTokens = isKnown && version == 0;
        return new SaslHandshakeResponse(isKnown ? KafkaError.None : KafkaError.UnsupportedSaslMechanism, secrets.Mechanisms);
    }

    /// <summary>A step of the mechanism. A wrong secret is answered late: librdkafka comes back at once, and with the same.</summary>
    public async Task<SaslAuthenticateResponse> StepAsync(SaslAuthenticateRequest request, CancellationToken aborted)
    {
        if (_mechanism is null)
        {
            return new SaslAuthenticateResponse(
                KafkaError.IllegalSaslState, "send SaslHandshake with a mechanism first", ReadOnlyMemory<byte>.Empty);
        }

        if (Take(request.AuthBytes.Span) is { } answer)
        {
            return new SaslAuthenticateResponse(KafkaError.None, null, answer);
        }

        await Task.Delay(PauseAfterFailure, aborted);
        return new SaslAuthenticateResponse(
            KafkaError.SaslAuthenticationFailed,
            "authentication failed: use the cluster's client secret as the password, with any user name",
            ReadOnlyMemory<byte>.Empty);
    }

    /// <summary>The answer to a token without a request around it.</summary>
    /// <exception cref="KafkaFormatException">It proves nothing: this form has no words for that but the connection's end.</exception>
    public ReadOnlyMemory<byte> TakeBare(ReadOnlyMemory<byte> token) =>
        Take(token.Span) ?? throw new KafkaFormatException(
            KafkaError.SaslAuthenticationFailed, "authentication failed: the client did not send the cluster's client secret");

    private byte[]? Take(ReadOnlySpan<byte> token)
    {
        if (_mechanism != LoginSecrets.Plain && _scram is null)
        {
            _scram = new ScramExchange(secrets.Scram(_mechanism!));
            return _scram.Begin(token);
        }

        var answer = _scram is null ? PlainAnswer(token) : _scram.End(token);
        IsDone = answer is not null;
        TakesBareTokens = false;
        return answer;
    }

    /// <summary>The token is: another user, the user and the password, with a zero between them.</summary>
    private byte[]? PlainAnswer(ReadOnlySpan<byte> token)
    {
        var user = token[(token.IndexOf((byte)0) + 1)..];
        return secrets.Is(user[(user.IndexOf((byte)0) + 1)..]) ? [] : null;
    }
}
