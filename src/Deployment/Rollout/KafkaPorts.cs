using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Baton.Deployment.Clients;
using Baton.Deployment.Hooks;
using Baton.Deployment.Requests;
using Baton.Deployment.Settings;

namespace Baton.Deployment.Rollout;

/// <summary>
/// Fails the deployment unless each Kafka port completes a TLS handshake with an unexpired certificate for its name. Only clients know
/// which CA to trust. It calls the gateways' own host name, because a CNAME may point elsewhere.
/// </summary>
internal static class KafkaPorts
{
    private const string Advice = "If it is your own, set a new BATON_KAFKA_CERTIFICATE, and run azd up. "
        + "The gateways may take half an hour to load a new certificate.";

    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(30);

    public static async Task CheckAsync(HookContext hook)
    {
        var settings = hook.Settings;
        if (!KafkaSetting.IsOpen(settings))
        {
            return;
        }

        var retries = hook.NewRetries();
        var source = settings.Has("BATON_KAFKA_HOST") ? "BATON_KAFKA_HOST" : "the gateways' host";
        await CheckPortAsync(hook, source, ClientConfiguration.Host(settings), ClientConfiguration.Port, retries);
        if (settings.Has("BATON_KAFKA_PAIR_HOST"))
        {
            await CheckPortAsync(hook, "BATON_KAFKA_PAIR_HOST", settings["BATON_KAFKA_PAIR_HOST"], ClientConfiguration.PairPort, retries);
        }
    }

    private static Task CheckPortAsync(HookContext hook, string source, string name, int port, Retries retries)
    {
        var address = new DnsEndPoint(new Uri(hook.Settings.Output("BATON_GATEWAY_URL")).Host, port);
        return retries.UntilAsync($"make a TLS handshake with the Kafka port {address.Host}:{port}", TryAsync, CancellationToken.None);

        async Task<string?> TryAsync()
        {
            try
            {
                using var certificate = await HandshakeAsync(hook.Dependencies, address, name);
                var expiry = certificate.NotAfter.ToUniversalTime();
                if (expiry <= hook.Now.UtcDateTime)
                {
                    return $"its certificate expired on {expiry:u}. {Advice}";
                }

                if (!certificate.MatchesHostname(name))
                {
                    return $"its certificate is not for {source}, {name}. {Advice}";
                }

                hook.Say($"The Kafka port {port} completed a TLS handshake for {name}. Its certificate expires on {expiry:u}.");
                return null;
            }
            catch (Exception e) when (e is SocketException or IOException or AuthenticationException or OperationCanceledException)
            {
                var reason = e is OperationCanceledException ? $"no response within {HandshakeTimeout.TotalSeconds} s" : e.Message;
                return $"{reason.TrimEnd('.')}. Check the gateways' log, and that this machine may connect to that port.";
            }
        }
    }

    private static async Task<X509Certificate2> HandshakeAsync(DeploymentDependencies dependencies, DnsEndPoint address, string name)
    {
        using var timeout = new CancellationTokenSource(HandshakeTimeout, dependencies.Time);
        await using var tls = new SslStream(await dependencies.ConnectAsync(address, timeout.Token));
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = name,

            // Nothing is sent on this connection, and the caller judges the certificate.
            RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null,
        };
        await tls.AuthenticateAsClientAsync(options, timeout.Token);
        return X509CertificateLoader.LoadCertificate(tls.RemoteCertificate!.GetRawCertData());
    }
}
