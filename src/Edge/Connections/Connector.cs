using System.Net.Security;
using System.Text;
using Baton.Core.Http;
using Baton.Core.Runtime.Time;
using Baton.Edge.Tls;

namespace Baton.Edge.Connections;

/// <summary>Builds every HTTP handler of a server, on its transport, clock and TLS trust.</summary>
public sealed class Connector(ITransport transport, TlsTrust trust, TimeProvider time)
{
    /// <summary>A client with its own pool and no timeout: each call brings a <see cref="Deadline"/>.</summary>
    public HttpClient CreateClient(ConnectionOptions options, int maxResponseBytes = int.MaxValue) =>
        new(CreateHandler(options)) { Timeout = Timeout.InfiniteTimeSpan, MaxResponseContentBufferSize = maxResponseBytes };

    /// <summary>A pool of connections. Its failures are those of <see cref="ConnectFaults"/>.</summary>
    public HttpMessageHandler CreateHandler(ConnectionOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
#pragma warning disable RS0030 // This is the one place.
        var handler = new SocketsHttpHandler
        {
            ConnectCallback = (context, ct) => ConnectAsync(context, options, ct),
            SslOptions = TlsOptions(options),

            // Sooner than a node closes it: a request that met the closing would be taken for the end of the node.
            PooledConnectionIdleTimeout = TimeSpan.FromMinutes(1),
            PooledConnectionLifetime = transport.RenewsConnections ? options.Lifetime : Timeout.InfiniteTimeSpan,
            AllowAutoRedirect = options.FollowsRedirects,
            UseProxy = options.UsesProxy,
            UseCookies = false,
            MaxResponseDrainSize = options.MaxDrainBytes,
        };
#pragma warning restore RS0030
        if (options.Forwards)
        {
            // As Kestrel reads them. Otherwise a header that is not ASCII fails here on every retry, and the node cannot say what is wrong.
            handler.RequestHeaderEncodingSelector = static (_, _) => Encoding.UTF8;
            handler.ActivityHeadersPropagator = null;
        }

        return new ConnectFaults(handler);
    }

    /// <summary>Whether the connection goes to a TLS server itself, and not to a proxy.</summary>
    private static bool IsDirectTls(SocketsHttpConnectionContext context) =>
        context.InitialRequestMessage is { RequestUri: { Scheme: "https" or "wss" } server } request
        && request.Method != HttpMethod.Connect
        && server.Port == context.DnsEndPoint.Port
        && string.Equals(server.IdnHost, context.DnsEndPoint.Host.Trim('[', ']'), StringComparison.OrdinalIgnoreCase);

    private SslClientAuthenticationOptions TlsOptions(ConnectionOptions options) =>
        options.UsesSystemTrust ? new SslClientAuthenticationOptions() : trust.ClientOptions();

    // The handler's own ConnectTimeout runs on the system's timers. It skips its handshake for a stream that has had one.
    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, ConnectionOptions options, CancellationToken ct)
    {
        using var deadline = new Deadline(options.ConnectTimeout, time, ct);
        try
        {
            var stream = await transport.ConnectAsync(context.DnsEndPoint, deadline.Token);
            if (options.TimesHandshake && options.ConnectTimeout != Timeout.InfiniteTimeSpan && IsDirectTls(context))
            {
                return await HandshakeAsync(stream, context.InitialRequestMessage.RequestUri!, options, deadline.Token);
            }

            return stream;
        }
        catch (Exception e) when (deadline.IsCancellationRequested)
        {
            ct.ThrowIfCancellationRequested();
            throw new TimeoutException("The connection timed out.", e);
        }
    }

    private async Task<SslStream> HandshakeAsync(Stream stream, Uri server, ConnectionOptions options, CancellationToken ct)
    {
        var tls = new SslStream(stream);
        try
        {
            var authentication = TlsOptions(options);
            authentication.TargetHost = server.IdnHost;
            await tls.AuthenticateAsClientAsync(authentication, ct);
            return tls;
        }
        catch (Exception e)
        {
            await tls.DisposeAsync();
            throw new HttpRequestException(HttpRequestError.SecureConnectionError, e.Message, e);
        }
    }
}
