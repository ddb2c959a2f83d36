using System.Globalization;
using System.Text.Json.Nodes;
using Baton.Core.Http.Messages;
using Baton.DevHost.Clusters;

namespace Baton.ReleasedData;

/// <summary>
/// A request and what it was answered when the data was written: what every later version must answer from that data too. Members that may
/// differ are left out of the answer.
/// </summary>
/// <param name="Promise">Which promise it is about.</param>
/// <param name="Cluster">The cluster that is asked.</param>
/// <param name="At"><c>controlPlane</c>, <c>gateway</c>, or the channel whose leader is asked.</param>
/// <param name="Method">GET, POST or PUT.</param>
/// <param name="Path">The path with its query, without a slash before it.</param>
/// <param name="Status">The answer's status.</param>
/// <param name="Answer">The answer's body.</param>
/// <param name="Body">The request's body.</param>
/// <param name="Stamp">The value of <c>X-Baton-Producer</c>.</param>
public sealed record Exchange(
    string Promise,
    string Cluster,
    string At,
    string Method,
    string Path,
    int Status,
    JsonNode? Answer,
    JsonNode? Body = null,
    string? Stamp = null)
{
    /// <summary>Sends the request again.</summary>
    public Task<ApiAnswer<JsonNode>> SendAsync(LocalCluster cluster) => SendAsync(cluster, At, new HttpMethod(Method), Path, Body, Stamp);

    /// <summary>Sends a request.</summary>
    public static async Task<ApiAnswer<JsonNode>> SendAsync(
        LocalCluster cluster, string at, HttpMethod method, string path, JsonNode? body = null, string? stamp = null)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        var client = cluster.Client;
        var content = body is null ? null : ClusterClient.Json(body);
        if (at == "controlPlane")
        {
            return await client.ControlPlaneAsync<JsonNode>(method, path, content, cluster.Secrets.AdminKey, CancellationToken.None);
        }

        var to = at == "gateway"
            ? cluster.Gateway
            : (await client.RouteAsync(CancellationToken.None)).Channels.GetValueOrDefault(at)?.Endpoint
                ?? throw new ApiAnswerException($"Channel {at} has no leader.", 503);
        return await client.StampedAsync<JsonNode>(to, method, path, content, stamp, CancellationToken.None);
    }

    /// <summary>The messages of a channel, a thousand at most, from the first that there still is.</summary>
    public static async Task<(long From, IReadOnlyList<ReadMessage> Messages)> ReadAsync(
        LocalCluster cluster, string channel, Isolation isolation = Isolation.Committed)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        var from = 1L;
        while (true)
        {
            var path = string.Create(CultureInfo.InvariantCulture, $"messages?from={from}&max=1000&isolation={NameOf(isolation)}");
            var read = await cluster.Client.LeaderAsync<ReadResponse>(HttpMethod.Get, channel, path, null, false, CancellationToken.None);
            if (read is not { Status: 416, Problem.FirstAvailable: { } first })
            {
                return (from, read.Value.Messages);
            }

            from = first;
        }
    }

    /// <summary>An isolation as a query has it.</summary>
    public static string NameOf(Isolation isolation) => isolation == Isolation.All ? "all" : "committed";
}

/// <summary>What a data folder holds, in the words of those who were answered so.</summary>
/// <param name="WrittenBy">The commit that wrote it.</param>
/// <param name="UnderWay">Ids of the operations of cluster a that were not over.</param>
/// <param name="Facts">Single values that the test needs, by name.</param>
/// <param name="Exchanges">Requests and their answers.</param>
public sealed record Manifest(
    string WrittenBy, IReadOnlyList<string> UnderWay, IReadOnlyDictionary<string, JsonNode> Facts, IReadOnlyList<Exchange> Exchanges);
