using System.Diagnostics;
using System.Net.Http.Headers;
using Baton.Core.Cluster.Operations;
using Baton.Core.Failover;
using Baton.Core.Http;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Restore;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Json;
using Baton.Edge.Connections;
using Baton.Edge.Tls;
using Baton.Storage.Retries;

namespace Baton.DevHost.Clusters;

/// <summary>Speaks to one cluster over HTTP, as operators, clients and the other cluster do. Errors come back as values: see <see cref="ApiAnswer{T}"/>.</summary>
public sealed class ClusterClient : IDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(3);
    private readonly HttpClient _http;
    private readonly Uri _controlPlane;
    private readonly ClusterSecrets _secrets;

    /// <summary>A client of the control plane at <paramref name="controlPlane"/>.</summary>
    public ClusterClient(Uri controlPlane, ClusterSecrets secrets, TlsTrust? trust = null)
    {
        var connections = new SocketsHttpHandler
        {
            ConnectCallback = (context, ct) => new TcpTransport().ConnectAsync(context.DnsEndPoint, ct),
            SslOptions = (trust ?? TlsTrust.Public).ClientOptions(),
        };
        _http = new HttpClient(new ConnectFaults(connections)) { Timeout = TimeSpan.FromSeconds(100) };
        _controlPlane = controlPlane;
        _secrets = secrets;
    }

    /// <summary>Calls the control plane, with the key that the route needs.</summary>
    public Task<ApiAnswer<T>> CallAsync<T>(HttpRoute<T> route, CancellationToken cancellationToken)
        where T : class
    {
        var key = route.Caller == Caller.AdminKey ? _secrets.AdminKey : _secrets.FunctionKey;
        return ControlPlaneAsync<T>(route.Method, route.RelativeTarget, ContentOf(route), key, cancellationToken);
    }

    /// <summary>Calls a node or a gateway, with the client's secret or the control secret.</summary>
    public Task<ApiAnswer<T>> NodeAsync<T>(Uri node, HttpRoute<T> route, bool asControlPlane, CancellationToken cancellationToken)
        where T : class => NodeAsync<T>(node, route.Method, route.RelativeTarget, ContentOf(route), asControlPlane, cancellationToken);

    /// <summary>Calls the node that leads <paramref name="channel"/>.</summary>
    public async Task<ApiAnswer<T>> LeaderAsync<T>(string channel, HttpRoute<T> route, bool asControlPlane, CancellationToken ct)
        where T : class => await NodeAsync(await LeaderOfAsync(channel, ct), route, asControlPlane, ct);

    /// <summary>The body that a route has been given, as JSON.</summary>
    public static HttpContent? ContentOf(HttpRoute route) => route.Body is { } body ? Json(body) : null;

    /// <summary>Any request to the control plane, for tests, which spell out their paths. Key null sends none.</summary>
    public async Task<ApiAnswer<T>> ControlPlaneAsync<T>(HttpMethod method, string path, HttpContent? content, string? key, CancellationToken cancellationToken)
        where T : class
    {
        using var request = new HttpRequestMessage(method, new Uri(_controlPlane, path)) { Content = content };
        if (key is not null)
        {
            request.Headers.Add("x-functions-key", key);
        }

        using var response = await _http.SendAsync(request, cancellationToken);
        return await ApiAnswer<T>.ReadAsync(response, cancellationToken);
    }

    /// <summary>A request to the control plane with a node's credentials.</summary>
    public async Task<ApiAnswer<T>> AsNodeAsync<T>(HttpMethod method, string path, HttpContent content, CancellationToken cancellationToken)
        where T : class
    {
        using var request = new HttpRequestMessage(method, new Uri(_controlPlane, path)) { Content = content };
        request.Headers.Add("x-functions-key", _secrets.FunctionKey);
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", _secrets.ControlSecret);
        using var response = await _http.SendAsync(request, cancellationToken);
        return await ApiAnswer<T>.ReadAsync(response, cancellationToken);
    }

    /// <summary>A GET from the control plane.</summary>
    public Task<ApiAnswer<T>> GetAsync<T>(string path, CancellationToken cancellationToken)
        where T : class => ControlPlaneAsync<T>(HttpMethod.Get, path, null, _secrets.FunctionKey, cancellationToken);

    /// <summary>A body as the API's JSON, with its length: the Functions host drops bodies without one.</summary>
    public static HttpContent Json<T>(T body) => new ByteArrayContent(System.Text.Json.JsonSerializer.SerializeToUtf8Bytes(body, BatonJson.Options))
    {
        Headers = { ContentType = new MediaTypeHeaderValue("application/json") },
    };

    /// <summary><c>PUT /api/replicate-configuration</c>.</summary>
    public Task<ApiAnswer<UpdateReplicateConfigurationResponse>> UpdateReplicateConfigurationAsync(UpdateReplicateConfigurationRequest request, CancellationToken cancellationToken) =>
        CallAsync(PairRoutes.UpdateReplicateConfiguration.Sending(request), cancellationToken);

    /// <summary><c>PUT /api/pause</c>.</summary>
    public Task<ApiAnswer<PauseView>> PauseAsync(PauseRequest request, CancellationToken cancellationToken) =>
        CallAsync(TopologyRoutes.PauseFailover.Sending(request), cancellationToken);

    /// <summary><c>DELETE /api/pause</c>.</summary>
    public Task<ApiAnswer<PauseView>> ResumeAsync(CancellationToken cancellationToken) =>
        CallAsync(TopologyRoutes.ResumeFailover, cancellationToken);

    /// <summary>Starts a point-in-time restore.</summary>
    public Task<ApiAnswer<OperationAccepted>> RestoreAsync(TopicRestoreRequest request, CancellationToken cancellationToken) =>
        CallAsync(RestoreRoutes.RestoreTopic.Sending(request).As<OperationAccepted>(), cancellationToken);

    /// <summary><c>GET /api/replicate-configuration</c>.</summary>
    public async Task<ReplicateConfigurationView> ReplicateConfigurationAsync(CancellationToken cancellationToken) =>
        (await CallAsync(PairRoutes.ReadReplicateConfiguration, cancellationToken)).Value;

    /// <summary><c>GET /api/topology</c>.</summary>
    public async Task<TopologyView> TopologyAsync(CancellationToken cancellationToken) =>
        (await CallAsync(TopologyRoutes.ReadTopology, cancellationToken)).Value;

    /// <summary><c>GET /api/operations/{id}</c>.</summary>
    public Task<ApiAnswer<Operation>> OperationAsync(string id, CancellationToken cancellationToken) =>
        CallAsync(MonitoringRoutes.ReadOperation.At(id), cancellationToken);

    /// <summary>An operation, once it has ended.</summary>
    /// <exception cref="TimeoutException">It has not within <paramref name="timeout"/>.</exception>
    public async Task<Operation> OperationEndedAsync(string id, TimeSpan timeout, CancellationToken cancellationToken)
    {
        Operation? operation = null;
        await UntilAsync(
            $"operation {id} has ended", async () => (operation = (await OperationAsync(id, cancellationToken)).Body) is { Status: not OperationStatus.Running }, timeout, cancellationToken);
        return operation!;
    }

    /// <summary><c>POST /api/channels/{name}/move</c>.</summary>
    public Task<ApiAnswer<OperationAccepted>> MoveAsync(string channel, string to, CancellationToken cancellationToken) =>
        CallAsync(TopologyRoutes.MoveChannel.At(channel).Sending(new MoveChannelRequest(to)), cancellationToken);

    /// <summary><c>DELETE /api/nodes/{nodeId}</c>.</summary>
    public Task<ApiAnswer<OperationAccepted>> RemoveNodeAsync(string nodeId, CancellationToken cancellationToken) =>
        CallAsync(TopologyRoutes.RemoveNode.At(nodeId), cancellationToken);

    /// <summary><c>POST /api/nodes/{nodeId}/failed</c>.</summary>
    public async Task ReportFailedAsync(string nodeId, NodeFailedRequest request, CancellationToken cancellationToken)
    {
        var response = await CallAsync(TopologyRoutes.ReportNode.At(nodeId).Sending(request), cancellationToken);
        if (response.Status >= 300)
        {
            throw new ApiAnswerException($"HTTP {response.Status}: node {nodeId} could not be reported", response.Status);
        }
    }

    /// <summary><c>GET /api/timeline</c>: newest first.</summary>
    public async Task<IReadOnlyList<TimelineView>> TimelineAsync(int last, CancellationToken cancellationToken)
    {
        var route = MonitoringRoutes.ReadTimeline.With(InQuery.Last, last).As<IReadOnlyList<TimelineView>>();
        var response = await CallAsync(route, cancellationToken);
        return response.Value;
    }

    /// <summary><c>GET /api/route</c> once its version is above <paramref name="since"/>; null where it was not within the wait.</summary>
    public async Task<RouteView?> RouteAfterAsync(long since, int waitMs, CancellationToken cancellationToken)
    {
        var answer = await CallAsync(TopologyRoutes.ReadRoute.With(InQuery.Since, since).With(InQuery.WaitMs, waitMs), cancellationToken);
        return answer.Status == 304 ? null : answer.Value;
    }

    /// <summary><c>GET /api/route</c>.</summary>
    public async Task<RouteView> RouteAsync(CancellationToken cancellationToken) =>
        (await CallAsync(TopologyRoutes.ReadRoute, cancellationToken)).Value;

    /// <summary><c>GET /api/cdc-tasks</c>, without tokens.</summary>
    public async Task<CdcTasksView> CdcTasksAsync(CancellationToken cancellationToken) =>
        (await CallAsync(PairRoutes.ReadCdcTasks, cancellationToken)).Value;

    /// <summary><c>GET /api/salvage</c>.</summary>
    public async Task<SalvageView> SalvageAsync(CancellationToken cancellationToken) =>
        (await CallAsync(PairRoutes.ReadSalvage, cancellationToken)).Value;

    /// <summary><c>PUT /api/channels/{name}</c>.</summary>
    /// <remarks>The control plane fails the request if storage does not respond to its write. A repeat changes nothing.</remarks>
    public async Task CreateChannelAsync(string name, int replicationFactor, CancellationToken cancellationToken)
    {
        var retries = RetryPipeline.Create(
            new ExponentialBackoff(FirstMs: 200, MaxMs: 1_000),
            TimeProvider.System,
            Random.Shared,
            attempt => attempt.Outcome.Exception is ApiAnswerException { Status: >= 500 },
            maxAttempts: 4);
        var route = TopologyRoutes.CreateChannel.At(name).Sending(new CreateChannelRequest(replicationFactor));
        await retries.ExecuteAsync(async ct => (await CallAsync(route, ct)).Value, cancellationToken);
    }

    /// <summary><c>POST /api/broadcasts</c>.</summary>
    public async Task<BroadcastView> CreateBroadcastAsync(CreateBroadcastRequest request, CancellationToken cancellationToken) =>
        (await CallAsync(BroadcastRoutes.CreateBroadcast.Sending(request), cancellationToken)).Value;

    /// <summary><c>GET /api/broadcasts/{id}</c>.</summary>
    public Task<ApiAnswer<BroadcastView>> BroadcastAsync(long id, CancellationToken cancellationToken) =>
        CallAsync(BroadcastRoutes.ReadBroadcast.At(id), cancellationToken);

    /// <summary><c>GET /api/broadcasts?state=…</c>: up to a thousand tasks.</summary>
    public async Task<IReadOnlyList<BroadcastView>> BroadcastsAsync(BroadcastState state, CancellationToken cancellationToken) =>
        (await CallAsync(BroadcastRoutes.ListBroadcasts.With(InQuery.State, state.ToString()), cancellationToken)).Value;

    /// <summary>A request to the node that leads <paramref name="channel"/>, with the client's secret, or the control secret for what nodes take from the control plane and CDC.</summary>
    public async Task<ApiAnswer<T>> LeaderAsync<T>(HttpMethod method, string channel, string path, HttpContent? content, bool asControlPlane, CancellationToken cancellationToken)
        where T : class
    {
        var leader = await LeaderOfAsync(channel, cancellationToken);
        return await NodeAsync<T>(leader, method, $"channels/{channel}/{path}", content, asControlPlane, cancellationToken);
    }

    private async Task<Uri> LeaderOfAsync(string channel, CancellationToken cancellationToken) =>
        (await RouteAsync(cancellationToken)).Channels.GetValueOrDefault(channel)?.Endpoint
        ?? throw new ApiAnswerException($"Channel {channel} has no leader.", 503);

    /// <summary>A request to the node at <paramref name="node"/>, with the client's secret or the control secret.</summary>
    public async Task<ApiAnswer<T>> NodeAsync<T>(Uri node, HttpMethod method, string path, HttpContent? content, bool asControlPlane, CancellationToken cancellationToken)
        where T : class
    {
        using var request = new HttpRequestMessage(method, new Uri(node, path)) { Content = content };
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", asControlPlane ? _secrets.ControlSecret : _secrets.ClientSecret);
        using var response = await _http.SendAsync(request, cancellationToken);
        return await ApiAnswer<T>.ReadAsync(response, cancellationToken);
    }

    /// <summary>A client's request to a node or a gateway with the stamp <c>id;sequence</c> of its producer, so that it may be sent again; null sends none.</summary>
    public async Task<ApiAnswer<T>> StampedAsync<T>(Uri to, HttpMethod method, string path, HttpContent? content, string? stamp, CancellationToken cancellationToken)
        where T : class
    {
        using var request = new HttpRequestMessage(method, new Uri(to, path)) { Content = content };
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", _secrets.ClientSecret);
        if (stamp is not null)
        {
            request.Headers.Add(BatonHeaders.Producer, stamp);
        }

        using var response = await _http.SendAsync(request, cancellationToken);
        return await ApiAnswer<T>.ReadAsync(response, cancellationToken);
    }

    /// <summary>Appends messages through the channel's leader.</summary>
    public Task<ApiAnswer<AppendResponse>> AppendAsync(string channel, AppendRequest request, CancellationToken cancellationToken) =>
        LeaderAsync(channel, MessageRoutes.AppendMessages.At(channel).Sending(request), asControlPlane: false, cancellationToken);

    /// <summary>Reads a whole channel from its beginning.</summary>
    public async Task<IReadOnlyList<ReadMessage>> ReadAllAsync(string channel, Isolation isolation, CancellationToken cancellationToken)
    {
        const int page = 1_000;
        var messages = new List<ReadMessage>();
        var from = 1L;
        while (true)
        {
            var route = MessageRoutes.ReadMessages.At(channel)
                .With(InQuery.From, from)
                .With(InQuery.Max, page)
                .With(InQuery.Isolation, isolation == Isolation.All ? "all" : "committed");
            var read = (await LeaderAsync(channel, route, asControlPlane: false, cancellationToken)).Value;
            messages.AddRange(read.Messages);
            if (read.NextLsn > read.LastLsn || read.NextLsn == from)
            {
                return messages;
            }

            from = read.NextLsn;
        }
    }

    /// <summary>How the leader sees the channel.</summary>
    public async Task<ChannelStatus> StatusAsync(string channel, CancellationToken cancellationToken) =>
        (await LeaderAsync(channel, StatusRoutes.ReadChannelStatus.At(channel), asControlPlane: false, cancellationToken)).Value;

    /// <summary>Delivers records of another cluster's channel, as CDC does.</summary>
    public Task<ApiAnswer<ReplicateResponse>> ReplicateAsync(string channel, ReplicateRequest request, CancellationToken cancellationToken) =>
        LeaderAsync(channel, PeerRoutes.Replicate.At(channel).Sending(request), asControlPlane: true, cancellationToken);

    /// <summary>Waits until so many nodes have joined and beat.</summary>
    public Task WaitForNodesAsync(int count, TimeSpan timeout, CancellationToken cancellationToken) =>
        UntilAsync($"{count} nodes have joined", async () => (await TopologyAsync(cancellationToken)).Nodes.Count(n => !n.Failed && n.LastHeartbeat is not null) >= count, timeout, cancellationToken);

    /// <summary>Waits until every channel is open on the node that leads it. One that was found so is not asked again.</summary>
    public Task WaitUntilServingAsync(IReadOnlyList<string> channels, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var waitingFor = new Queue<string>(channels);
        return UntilAsync(
            $"{string.Join(", ", channels)} are served",
            async () =>
            {
                while (waitingFor.TryPeek(out var channel))
                {
                    if (!await IsServedAsync(channel, cancellationToken))
                    {
                        return false;
                    }

                    waitingFor.Dequeue();
                }

                return true;
            },
            timeout,
            cancellationToken);
    }

    /// <summary>Asks again and again, bounded, until a condition holds. An answer that is not yet a success, or no answer at all, means not yet.</summary>
    public static Task UntilAsync(string what, Func<Task<bool>> holds, TimeSpan timeout, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(holds);
        return UntilAsync(what, async () => await holds() ? null : "", timeout, cancellationToken);
    }

    /// <summary>The same, until nothing is missing; if the time is over first, the failure says what was.</summary>
    public static async Task UntilAsync(string what, Func<Task<string?>> missing, TimeSpan timeout, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(missing);
        var clock = Stopwatch.StartNew();
        var (left, last) = ((string?)"", (Exception?)null);
        while (clock.Elapsed < timeout)
        {
            try
            {
                (left, last) = (await missing(), null);
                if (left is null)
                {
                    return;
                }
            }
            catch (Exception e) when (e is ApiAnswerException or HttpRequestException)
            {
                (left, last) = (e.Message, e);
            }

            await Task.Delay(PollInterval, cancellationToken);
        }

        throw new TimeoutException($"Timed out after {timeout.TotalSeconds:0} s waiting until {what}. {left}", last);
    }

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    // Until the nodes of a restarted cluster have joined, the route has their old addresses, which may be silent.
    private async Task<bool> IsServedAsync(string channel, CancellationToken cancellationToken)
    {
        using var limit = new Core.Runtime.Time.Deadline(StatusTimeout, TimeProvider.System, cancellationToken);
        try
        {
            // The client secret may be turned off.
            var answer = await LeaderAsync(channel, StatusRoutes.ReadChannelStatus.At(channel), asControlPlane: true, limit.Token);
            return answer.Body is { Role: "leader" };
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return false;
        }
    }
}
