using Baton.Core.Api;
using Baton.Edge.Access;
using Baton.Node.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Leadership;

/// <summary>
/// What this node sends on to others for its clients. What somebody else answers at the other node's address must not reach a client, nor
/// send anybody where it points.
/// </summary>
internal sealed class PeerAnswers([FromKeyedServices(NodeApplication.PeerHttp)] HttpClient http, IOptions<ClusterSettings> cluster)
{
    /// <summary>Sends a request, once.</summary>
    /// <param name="request">The request.</param>
    /// <param name="to">Whom to.</param>
    /// <param name="ct">Ends it.</param>
    /// <returns>The node's answer; its body is still to be read.</returns>
    /// <exception cref="HttpRequestException">The node cannot be reached, or its address is another's now.</exception>
    public async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, LeaderHint to, CancellationToken ct)
    {
        var answer = await SendOnceAsync(request, ct);
        try
        {
            return await AnswerOrigin.StrangerAsync(answer, to.Endpoint, to.NodeId, cluster.Value.Id, SendOnceAsync, ct) is { } stranger
                ? throw new HttpRequestException(HttpRequestError.ConnectionError, $"its address is served by {stranger}")
                : answer;
        }
        catch
        {
            answer.Dispose();
            throw;
        }
    }

    private Task<HttpResponseMessage> SendOnceAsync(HttpRequestMessage request, CancellationToken ct) =>
        http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, ct);
}
