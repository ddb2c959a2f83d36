using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using Baton.Core.Api;
using Baton.Core.Time;
using Baton.Edge.Connections;
using Baton.Node.Leadership;
using Baton.Node.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Status;

/// <summary>Calls the status routes of other nodes. A failure is a result, because it belongs in the report.</summary>
internal sealed class StatusCalls(PeerAnswers peers, IOptions<ClusterSettings> cluster, TimeProvider time)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>A POST if there is a body. Returns neither a response nor a failure if the node is too old for the route.</summary>
    public async Task<(T? Response, string? Failure)> CallAsync<T>(
        string nodeId, Uri endpoint, string path, object? body, CancellationToken ct)
        where T : class
    {
        using var limit = new Deadline(Timeout, time, ct);
        using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, new Uri(endpoint.AsFolder(), path));
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", cluster.Value.Secret);
        request.Content = body is null ? null : JsonContent.Create(body, body.GetType(), options: BatonJson.Options);
        try
        {
            using var response = await peers.SendAsync(request, new LeaderHint(nodeId, endpoint, 0), limit.Token);
            if (response.StatusCode == HttpStatusCode.NotFound)
            {
                return (null, null);
            }

            return (await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<T>(BatonJson.Options, limit.Token), null);
        }
        catch (Exception e) when (
            e is HttpRequestException or IOException or JsonException or OperationCanceledException && !ct.IsCancellationRequested)
        {
            return (null, e is OperationCanceledException ? "no response in time" : e.Message);
        }
    }
}
