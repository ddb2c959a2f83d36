using System.Text.Json;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Text;
using Baton.Edge.Connections;

namespace Baton.Edge.Access;

/// <summary>
/// Whose an answer is. A dead node's address may be somebody else's by now: a web server's, or another node's, of this cluster or of
/// another. So a node names itself in each of its answers, and who sends a client's request on passes no other answer back. This finds
/// accidents, not attackers: whoever has the address is sent the client's secret anyway.
/// </summary>
public static class AnswerOrigin
{
    private const int MaxHealthBytes = 4 * 1024;
    private const string NoNode = "a server that is not a Baton node";

    /// <summary>A node's name in <see cref="BatonHeaders.Node"/>.</summary>
    public static string NameOf(string clusterId, string nodeId) => $"{clusterId}/{nodeId}";

    /// <summary>Who has answered in a node's stead; null where it was the node.</summary>
    /// <param name="answer">The answer; nothing of its body was read.</param>
    /// <param name="endpoint">Where the request went.</param>
    /// <param name="nodeId">The node that was meant; empty if any will do.</param>
    /// <param name="clusterId">Its cluster; null where that is not known, and then any will do.</param>
    /// <param name="send">Sends a request once, and returns when the answer's headers are there.</param>
    /// <param name="ct">Ends it.</param>
    public static async ValueTask<string?> StrangerAsync(
        HttpResponseMessage answer,
        Uri endpoint,
        string nodeId,
        string? clusterId,
        Func<HttpRequestMessage, CancellationToken, Task<HttpResponseMessage>> send,
        CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(answer);
        ArgumentNullException.ThrowIfNull(send);

        // A node's server does not name it when it rejects invalid HTTP. The node does when it is asked.
        var isNamed = answer.Headers.NonValidated.TryGetValues(BatonHeaders.Node, out var given);
        var name = isNamed ? given.ToString() : await AskAsync(endpoint, send, ct);
        var slash = name.IndexOf('/', StringComparison.Ordinal);
        if (slash <= 0)
        {
            return NoNode;
        }

        if ((nodeId is "" || name.AsSpan(slash + 1).SequenceEqual(nodeId))
            && (clusterId is null || name.AsSpan(0, slash).SequenceEqual(clusterId)))
        {
            return null;
        }

        var (cluster, node) = (name[..slash], name[(slash + 1)..]);
        return Names.IsValidId(cluster) && Names.IsValidId(node) ? $"node {node} of cluster {cluster}" : NoNode;
    }

    private static async Task<string> AskAsync(
        Uri endpoint, Func<HttpRequestMessage, CancellationToken, Task<HttpResponseMessage>> send, CancellationToken ct)
    {
        var healthUrl = new Uri(endpoint.AsFolder(), StatusRoutes.ReadHealthOfProcess.RelativeTarget);
        using var request = new HttpRequestMessage(HttpMethod.Get, healthUrl);
        using var answer = await send(request, ct);
        var body = new byte[MaxHealthBytes];
        var length = await (await answer.Content.ReadAsStreamAsync(ct)).ReadAtLeastAsync(body, body.Length, throwOnEndOfStream: false, ct);
        try
        {
            var who = JsonSerializer.Deserialize<ProcessIdentity>(body.AsSpan(0, length), BatonJson.Options);
            return who is { ClusterId: { } cluster, NodeId: { } node } ? NameOf(cluster, node) : "";
        }
        catch (JsonException)
        {
            return "";
        }
    }
}
