using System.Net.Sockets;
using System.Security.Authentication;

namespace Baton.Core.Http;

/// <summary>
/// Makes every failure to connect an <see cref="HttpRequestException"/>. The runtime lets a bare <see cref="SocketException"/> through if
/// the peer dies while the connection is made. Callers do not expect one, and the storage clients would not retry it. Nothing was sent
/// then, so it is <see cref="HttpRequestError.ConnectionError"/>.
/// </summary>
/// <param name="inner">What connects; disposed of with this.</param>
public sealed class ConnectFaults(HttpMessageHandler inner) : DelegatingHandler(inner)
{
    /// <summary>
    /// Whether a live server and this client disagree about TLS, as over a certificate. Nothing was sent. It does not say that the server
    /// has failed: the fault may be the client's, or that of all servers. A connection that breaks during the handshake is not meant.
    /// </summary>
    public static bool IsTlsRejection(Exception fault) => fault is HttpRequestException { InnerException: AuthenticationException };

    /// <inheritdoc/>
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        try
        {
            return await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
        }
        catch (SocketException e)
        {
            throw new HttpRequestException(HttpRequestError.ConnectionError, e.Message, e);
        }
        catch (HttpRequestException e) when (HandshakeFailure(e) is { } cause)
        {
            // The runtime's message is only "see inner exception".
            throw new HttpRequestException(
                HttpRequestError.SecureConnectionError, $"TLS handshake failed: {cause.GetBaseException().Message}", cause);
        }
        catch (HttpRequestException e) when (e.InnerException is TimeoutException timeout)
        {
            // As the handler reports its own connect timeout.
            throw new TaskCanceledException(e.Message, timeout);
        }
    }

    // The handler wraps the failure of a handshake that Connector made.
    private static Exception? HandshakeFailure(HttpRequestException e) =>
        (e.InnerException as HttpRequestException ?? e) is { HttpRequestError: HttpRequestError.SecureConnectionError } failure
            ? failure.InnerException
            : null;
}
