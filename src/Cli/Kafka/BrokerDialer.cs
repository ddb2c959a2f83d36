using System.Net.Sockets;
using System.Security.Authentication;
using Baton.Cli.Runtime.Text;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Time;
using Baton.Kafka;

namespace Baton.Cli.Kafka;

/// <summary>Opens connections and logs in. The step at which that fails tells which property is wrong.</summary>
internal sealed class BrokerDialer(ClientProperties properties, IReadOnlyList<KafkaAddress> bootstrap)
{
    private const string InFile = "in the file of --command-config";

    private static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Once a broker has served a request, <c>security.protocol</c> is right, and advice to change it would mislead.</summary>
    private volatile bool _hasWorked;

    public void NoteSuccess() => _hasWorked = true;

    /// <summary>A connection that is ready for requests, and how long its session lasts.</summary>
    /// <exception cref="SourceException">It failed.</exception>
    public async Task<(KafkaConnection Connection, TimeSpan? Lifetime)> DialAsync(KafkaAddress address, CancellationToken ct)
    {
        var name = SourceException.Name(address);
        var (problem, advice) = ($"Cannot connect to {name}", UnreachableAdvice(address));
        using var step = new Deadline(StepTimeout, Machine.Time, ct);
        KafkaConnection? connection = null;
        try
        {
            connection = await KafkaConnection.OpenAsync(address, properties.ClientId, step.Token);
            if (properties.Tls is { } tls)
            {
                Begin(
                    $"The TLS handshake with {name} failed",
                    $"If the listener has no TLS, set {Protocol(tls: false)} {InFile}. {KeyStoreAdvice}");
                await connection.StartTlsAsync(tls.ClientOptions(), step.Token);
            }

            // With TLS 1.3, a client learns only from its first read that its certificate was rejected.
            var other = properties.Tls is null ? $"If the listener has TLS, set {Protocol(tls: true)} {InFile}." : KeyStoreAdvice;
            Begin($"{name} did not answer as a Kafka broker", $"Check the port. {other}");
            await connection.NegotiateAsync(step.Token);

            Begin($"The login at {name} failed", $"Check sasl.mechanism, the user and the password {InFile}.");
            var lifetime = properties.Login is { } login ? Accepted(name, login, await login.RunAsync(connection, step.Token)) : null;
            var ready = connection;
            connection = null;
            return (ready, lifetime);
        }
        catch (Exception e) when (IsConnectionFailure(e) || e is ArgumentException
            || (e is OperationCanceledException && !ct.IsCancellationRequested))
        {
            // The handshake wraps the rejection of a certificate, which has its own advice.
            throw e.InnerException as SourceException ?? Failure(problem, e, advice);
        }
        finally
        {
            if (connection is not null)
            {
                await connection.DisposeAsync();
            }
        }

        void Begin(string nextProblem, string nextAdvice)
        {
            (problem, advice) = (nextProblem, _hasWorked ? "Check that the broker runs, and see its log." : nextAdvice);
            step.Restart(StepTimeout);
        }
    }

    public static bool IsConnectionFailure(Exception e) =>
        e is IOException or SocketException or AuthenticationException or KafkaFormatException;

    /// <summary>Explains why a request failed. A SASL listener just closes the connection of a client that has not logged in.</summary>
    public SourceException RequestFailure(KafkaAddress address, Exception cause) => Failure(
        $"A request to {SourceException.Name(address)} failed",
        cause,
        _hasWorked || properties.Login is not null
            ? "Check that the broker runs, and see its log."
            : $"If the listener needs a login, set {Protocol(sasl: true)}, sasl.mechanism and sasl.jaas.config {InFile}.");

    private string KeyStoreAdvice => properties.Tls is { HasClientCertificate: true }
        ? "If it needs a client certificate, check that it trusts yours."
        : "If it needs a client certificate, set ssl.keystore.location.";

    private static SourceException Failure(string problem, Exception failure, string advice)
    {
        var cause = failure switch
        {
            OperationCanceledException => $"no response within {StepTimeout.TotalSeconds} s",
            EndOfStreamException => "it closed the connection",
            { InnerException: OperationCanceledException } => failure.Message,
            _ => failure.GetBaseException().Message.TrimEnd('.'),
        };
        return new SourceException($"{problem}: {Printable.Plain(cause)}.", advice) { IsTransient = true };
    }

    private TimeSpan? Accepted(string name, SaslLogin login, LoginResult result)
    {
        if (result.Error == KafkaError.None)
        {
            return result.Lifetime;
        }

        var (problem, advice) = result switch
        {
            { Error: KafkaError.UnsupportedSaslMechanism } =>
                ($"{name} does not offer {login.Mechanism}, only {result.Detail}.", $"Change sasl.mechanism {InFile}."),
            { Error: KafkaError.IllegalSaslState } =>
                ($"{name} takes no SASL login.", $"Set {Protocol(sasl: false)} {InFile}, or use its SASL port."),
            { Detail.Length: > 0 } => ($"The login at {name} failed: {result.Detail}.", "Check that this is the broker that you mean."),
            _ => (
                $"{name} rejected the user or the password: {result.Error}.",
                $"Check sasl.jaas.config or sasl.username and sasl.password {InFile}, and that the user may use {login.Mechanism}."),
        };
        throw new SourceException(problem, advice) { Error = result.Error, IsTransient = SourceException.IsRetriable(result.Error) };
    }

    /// <summary>The property with one of its halves changed.</summary>
    private string Protocol(bool? tls = null, bool? sasl = null)
    {
        var (usesTls, usesSasl) = (tls ?? properties.Tls is not null, sasl ?? properties.Login is not null);
        return $"security.protocol={(usesSasl ? "SASL_" : "")}{(usesTls ? "SSL" : "PLAINTEXT")}";
    }

    private string UnreachableAdvice(KafkaAddress address) => bootstrap.Contains(address)
        ? "Check the address, that the broker runs, and that this machine reaches it."
        : "The source advertises this address (advertised.listeners). Check that the broker runs, and that this machine reaches it there.";
}
