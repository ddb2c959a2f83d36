using System.Net;
using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Edge.Peers;
using Baton.Node.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Metadata;

/// <summary>
/// Keeps a command out of the metadata log while a node is running that does not know it. Such a node would stop applying the log at that
/// command. It is recognized by its 404 for a route that came with the same release.
/// </summary>
internal sealed class NodeVersions(MetadataCopy copy, OwnNodes peers, IOptions<NodeSettings> self)
{
    private const int ProbesInFlight = 32;

    /// <summary>Less than a gateway's attempt timeout, so that the client is told the reason.</summary>
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromMilliseconds(1_500);

    /// <summary>Null if every node supports <paramref name="feature"/>, which came with users and transactions.</summary>
    public Task<ApiError?> CheckAsync(string feature, CancellationToken ct) => CheckAsync(feature, "metadata/users?since=0", ct);

    /// <summary>Null if every node supports <paramref name="feature"/>, which came with 0.4.0.</summary>
    public Task<ApiError?> CheckVersion04Async(string feature, CancellationToken ct) => CheckAsync(feature, "status/problems", ct);

    private async Task<ApiError?> CheckAsync(string feature, string route, CancellationToken ct)
    {
        var others = copy.State.Nodes.Values.Where(n => n.Status != NodeStatus.Failed && n.NodeId != self.Value.Id);
        foreach (var nodes in others.Chunk(ProbesInFlight))
        {
            if (Array.Find(await Task.WhenAll(nodes.Select(n => ProbeAsync(n, feature, route, ct))), e => e is not null) is { } error)
            {
                return error;
            }
        }

        return null;
    }

    private async Task<ApiError?> ProbeAsync(MetadataNode node, string feature, string route, CancellationToken ct)
    {
        try
        {
            var response = await peers.Node(node.NodeId, node.Endpoint).CallAsync(PeerRequest.Get(route, ProbeTimeout), ct);
            return response.Status switch
            {
                HttpStatusCode.OK or HttpStatusCode.NotModified => null,
                HttpStatusCode.NotFound => ApiError.Conflict(
                    $"Node {node.NodeId} runs a version without {feature}. Upgrade every node of this cluster first."),
                var status => Unchecked($"it responded {(int)status}"),
            };
        }
        catch (PeerCallException e)
        {
            return Unchecked(e.Message);
        }

        ApiError Unchecked(string reason) => new(
            ApiErrorCode.Unavailable, $"Could not check that node {node.NodeId} supports {feature}, so nothing was written: {reason}");
    }
}
