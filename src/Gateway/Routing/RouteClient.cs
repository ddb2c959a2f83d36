using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using Baton.Core.Api;
using Baton.Core.Detection;
using Baton.Core.Time;
using Baton.Edge.Access;
using Baton.Edge.Connections;
using Baton.Edge.Settings;
using Baton.Gateway.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Routing;

/// <summary>Asks for the route, once: whoever calls knows whether and whom to ask next.</summary>
internal sealed class RouteClient : IDisposable
{
    /// <summary>What a call may take beside what it asks to wait.</summary>
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    private readonly HttpClient _controlPlane;
    private readonly HttpClient _nodes;
    private readonly string _routePath;
    private readonly TimeProvider _time;

    public RouteClient(
        IOptions<ControlPlaneSettings> controlPlane, IOptions<ClusterSettings> cluster, Connector connector, TimeProvider time)
    {
        _time = time;
        var options = new ConnectionOptions { ConnectTimeout = CallTimeout };
        _controlPlane = connector.CreateClient(options with { UsesProxy = true, FollowsRedirects = true });
        _controlPlane.BaseAddress = controlPlane.Value.Url!.AsFolder();
        controlPlane.Value.Authorize(_controlPlane);
        _routePath = $"{controlPlane.Value.ApiPath}/route";
        _nodes = connector.CreateClient(options);
        _nodes.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", cluster.Value.SecretForNodes);
    }

    /// <summary>
    /// The control plane's route once its version is above <paramref name="since"/>; null when that is not so within
    /// <paramref name="wait"/>. Without <paramref name="since"/> what is stored now, at once.
    /// </summary>
    /// <exception cref="RouteException">No answer in time, or not a route.</exception>
    public Task<RouteView?> OfControlPlaneAsync(long? since, TimeSpan wait, CancellationToken ct) => AskAsync(
        _controlPlane,
        new Uri(since is { } version ? $"{_routePath}?{Above(version, wait)}" : _routePath, UriKind.Relative),
        "the control plane",
        since is null ? TimeSpan.Zero : wait,
        static (_, _) => ValueTask.FromResult<string?>(null),
        ct);

    /// <summary>The same of a node.</summary>
    /// <param name="node">Whom to ask.</param>
    /// <param name="clusterId">The cluster whose route it is; null where that is not known.</param>
    /// <param name="since">The version that is known.</param>
    /// <param name="wait">How long to wait for a higher one.</param>
    /// <param name="looks">The node looks into the storage all that time: null says that there is none.</param>
    /// <param name="ct">Ends it.</param>
    /// <exception cref="RouteException">No answer in time, or not this cluster's route.</exception>
    public async Task<RouteView?> OfNodeAsync(
        RouteEntry node, string? clusterId, long since, TimeSpan wait, bool looks, CancellationToken ct)
    {
        var route = await AskAsync(
            _nodes,
            new Uri(node.Endpoint.AsFolder(), $"route?{Above(since, wait)}{(looks ? "&look=true" : "")}"),
            $"node {node.NodeId}",
            wait,
            (answer, limit) => AnswerOrigin.StrangerAsync(
                answer,
                node.Endpoint,
                node.NodeId,
                clusterId,
                (r, end) => _nodes.SendAsync(r, HttpCompletionOption.ResponseHeadersRead, end),
                limit),
            ct);
        return route is null || clusterId is null || route.ClusterId == clusterId
            ? route
            : throw new RouteException($"node {node.NodeId} returned the route of another cluster");
    }

    /// <summary>
    /// A node's users and ACLs once their LSN is above <paramref name="since"/>. Null if that is not so within <paramref name="wait"/>, or
    /// if the node is of a release without users.
    /// </summary>
    /// <exception cref="RouteException">The node refused, or another server has its address.</exception>
    /// <exception cref="HttpRequestException">The node is unreachable.</exception>
    /// <exception cref="OperationCanceledException">The request timed out.</exception>
    public async Task<UsersView?> UsersAsync(RouteEntry node, string? clusterId, long since, TimeSpan wait, CancellationToken ct)
    {
        using var limit = new Deadline(wait + CallTimeout, _time, ct);
        return await GetAsync<UsersView>(node, clusterId, $"metadata/users?{Above(since, wait)}", limit.Token);
    }

    /// <summary>One GET at a node; null for 304 and 404. It throws as <see cref="UsersAsync"/> does.</summary>
    public async Task<T?> GetAsync<T>(RouteEntry node, string? clusterId, string path, CancellationToken ct)
        where T : class
    {
        using var response = await _nodes.GetAsync(new Uri(node.Endpoint.AsFolder(), path), HttpCompletionOption.ResponseHeadersRead, ct);
        if (response.StatusCode is HttpStatusCode.NotModified or HttpStatusCode.NotFound)
        {
            return null;
        }

        if (response.StatusCode != HttpStatusCode.OK)
        {
            throw new RouteException($"node {node.NodeId} responded {(int)response.StatusCode}");
        }

        var stranger = await AnswerOrigin.StrangerAsync(
            response,
            node.Endpoint,
            node.NodeId,
            clusterId,
            (r, end) => _nodes.SendAsync(r, HttpCompletionOption.ResponseHeadersRead, end),
            ct);
        return stranger is null
            ? await response.Content.ReadFromJsonAsync<T>(BatonJson.Options, ct)
            : throw new RouteException($"the address of node {node.NodeId} is served by {stranger}");
    }

    /// <inheritdoc cref="NodePing.SendAsync"/>
    public Task<ProbeResult> PingAsync(RouteEntry node, CancellationToken ct) => NodePing.SendAsync(_nodes, node.Endpoint, ct);

    /// <summary>Asks a witness to ping a silent node. One that does not respond, or is of an earlier release, gives no result.</summary>
    public async Task<ProbeResult> ProbeAsync(RouteEntry witness, RouteEntry silent, TimeSpan timeout, CancellationToken ct)
    {
        using var limit = new Deadline(PingWitness.MaxTimeout + CallTimeout, _time, ct);
        var query = string.Create(
            CultureInfo.InvariantCulture,
            $"probe?node={silent.NodeId}&incarnation={silent.Incarnation}&timeoutMs={(long)timeout.TotalMilliseconds}");
        try
        {
            using var response = await _nodes.GetAsync(new Uri(witness.Endpoint.AsFolder(), query), limit.Token);
            return response.StatusCode == HttpStatusCode.OK
                && await response.Content.ReadFromJsonAsync<ProbeResponse>(BatonJson.Options, limit.Token) is { } found
                ? found.Result
                : ProbeResult.Unknown;
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException or JsonException or NotSupportedException)
        {
            return ProbeResult.Unknown;
        }
    }

    public void Dispose()
    {
        _controlPlane.Dispose();
        _nodes.Dispose();
    }

    private static string Above(long since, TimeSpan wait) =>
        string.Create(CultureInfo.InvariantCulture, $"since={since}&waitMs={(long)wait.TotalMilliseconds}");

    private async Task<RouteView?> AskAsync(
        HttpClient http,
        Uri address,
        string who,
        TimeSpan wait,
        Func<HttpResponseMessage, CancellationToken, ValueTask<string?>> strangerAsync,
        CancellationToken ct)
    {
        using var limit = new Deadline(wait + CallTimeout, _time, ct);
        try
        {
            using var answer = await http.GetAsync(address, HttpCompletionOption.ResponseHeadersRead, limit.Token);
            if (answer.StatusCode is not (HttpStatusCode.OK or HttpStatusCode.NotModified))
            {
                throw new RouteException($"{who} responded {(int)answer.StatusCode}");
            }

            if (await strangerAsync(answer, limit.Token) is { } stranger)
            {
                throw new RouteException($"the address of {who} is served by {stranger}");
            }

            return answer.StatusCode == HttpStatusCode.NotModified ? null
                : await answer.Content.ReadFromJsonAsync<RouteView>(BatonJson.Options, limit.Token) is { } route && IsWhole(route) ? route
                : throw new RouteException($"{who} returned an incomplete route");
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or NotSupportedException)
        {
            throw new RouteException($"{who} returned JSON that is not a route", e);
        }
        catch (Exception e) when (e is HttpRequestException or IOException)
        {
            throw new RouteException($"{who}: {e.Message}", e);
        }
        catch (OperationCanceledException e) when (!ct.IsCancellationRequested)
        {
            throw new RouteException($"the request to {who} timed out", e);
        }
    }

    private static bool IsWhole(RouteView route) =>
        route.Channels is not null
        && route.Channels.Values.Concat(route.Others ?? []).All(e => e is { NodeId: not null, Endpoint: not null } && e.Endpoint.IsHttp());
}

/// <summary>Somebody who was asked for the route did not give it.</summary>
internal sealed class RouteException(string message, Exception? inner = null) : Exception(message, inner);
