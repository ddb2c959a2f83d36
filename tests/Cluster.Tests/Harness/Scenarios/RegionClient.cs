using System.Net.Http.Headers;
using System.Text.Json;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Core.Cluster;
using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Producers;
using Baton.Core.Pairs.Status;
using Baton.Core.Runtime.Json;
using Baton.Edge.Connections;
using Baton.Edge.Tls;

namespace Baton.Cluster.Tests.Harness.Scenarios;

/// <summary>An entry of <c>GET /api/timeline</c>.</summary>
internal sealed record TimelineEntry(string Kind, string Summary);

/// <summary>A region over HTTP. This part has single requests, and what an operator asks of the control plane.</summary>
internal sealed partial class RegionClient(TestCluster cluster, Region region)
{
    private readonly HttpClient _http = new Connector(cluster.Network.TransportOf(cluster.Test), TlsTrust.Public, cluster.Test)
        .CreateClient(new ConnectionOptions());

    public TestCluster Cluster => cluster;

    public Region Region => region;

    public string Id => region.Id;

    /// <summary>One request of a client to a gateway or a node: a POST if there is a <paramref name="body"/>, else a GET.</summary>
    public Task<Response<T>> CallAsync<T>(string host, string path, object? body = null, string? producer = null) =>
        ExchangeAsync<T>(body is null ? HttpMethod.Get : HttpMethod.Post, host, path, body, headers =>
        {
            headers.Authorization = new AuthenticationHeaderValue("Bearer", Region.ClientSecret);
            if (producer is not null)
            {
                headers.Add(BatonHeaders.Producer, producer);
            }
        });

    /// <summary>One request to the control plane, with the admin key.</summary>
    public Task<Response<T>> ControlAsync<T>(HttpMethod method, string path, object? body = null) =>
        ExchangeAsync<T>(method, region.ControlPlane.Host, path, body, headers => headers.Add("x-functions-key", FunctionsHost.AdminKey));

    /// <summary>One request to the control plane, with a node's credentials.</summary>
    public Task<Response<T>> AsNodeAsync<T>(HttpMethod method, string path, object body) =>
        ExchangeAsync<T>(method, region.ControlPlane.Host, path, body, headers =>
        {
            headers.Add("x-functions-key", FunctionsHost.FunctionKey);
            headers.Authorization = new AuthenticationHeaderValue("Bearer", region.NodeSecret);
        });

    public async Task<T> GetAsync<T>(string path) => (await ControlAsync<T>(HttpMethod.Get, path)).Value;

    public Task<TopologyView> TopologyAsync() => GetAsync<TopologyView>("api/topology");

    public Task<MirrorStatus> MirrorAsync() => GetAsync<MirrorStatus>("api/mirror");

    public Task<List<TimelineEntry>> TimelineAsync() => GetAsync<List<TimelineEntry>>("api/timeline?last=100");

    public Task UntilTimelineSaysAsync(string text) => cluster.EventuallyAsync(
        $"the timeline says: {text}", async () => (await TimelineAsync()).Exists(e => e.Summary.Contains(text, StringComparison.Ordinal)));

    public async Task<ChannelView> ChannelAsync(string channel) => (await TopologyAsync()).Channels.Single(c => c.Name == channel);

    public async Task<Server> LeaderAsync(string channel) =>
        NodeOf((await ChannelAsync(channel)).Leader ?? throw new HttpRequestException($"{channel} has no leader."));

    public Server NodeOf(string id) => region.Nodes.Single(node => node.Host == id);

    /// <summary>Creates a channel without a topic, and waits until it is served.</summary>
    public async Task CreateChannelAsync(string channel, int copies)
    {
        _ = (await ControlAsync<ChannelView>(HttpMethod.Put, $"api/channels/{channel}", new CreateChannelRequest(copies))).Value;
        await cluster.EventuallyAsync($"{channel} is served", async () => await LeadsAsync(await LeaderAsync(channel), channel));
    }

    /// <summary>Whether the node itself says that it leads the channel.</summary>
    public async Task<bool> LeadsAsync(Server node, string channel) =>
        await CallAsync<ChannelStatus>(node.Host, $"channels/{channel}/status") is { IsSuccess: true } status
        && status.Value.Role == "leader";

    /// <summary>Starts an operation, and waits until it has succeeded.</summary>
    public async Task OperateAsync(HttpMethod method, string path, object? body = null)
    {
        var id = (await ControlAsync<OperationAccepted>(method, path, body)).Value.OperationId;
        Operation? operation = null;
        await cluster.EventuallyAsync(
            $"{id} has ended",
            async () => (operation = await GetAsync<Operation>($"api/operations/{id}")).Status != OperationStatus.Running);
        Assert.True(operation!.Status == OperationStatus.Succeeded, $"{id}: {operation.Error?.Detail}");
    }

    public Task MoveAsync(string channel, Server to) =>
        OperateAsync(HttpMethod.Post, $"api/channels/{channel}/move", new MoveChannelRequest(to.Host));

    /// <summary>Waits until every channel has a leader, and that is none of <paramref name="nodes"/>.</summary>
    public Task UntilReplacedAsync(params Server[] nodes) => cluster.EventuallyAsync(
        $"others lead in place of {string.Join(", ", nodes.AsEnumerable())}",
        async () => (await TopologyAsync()).Channels.All(c => c.Leader is not null && !nodes.Any(node => node.Host == c.Leader)));

    /// <summary>Waits until each of the channels has replicas, and all are in sync.</summary>
    public Task UntilReplicatedAsync(params string[] channels) => cluster.EventuallyAsync(
        $"the replicas of {string.Join(", ", channels)} are in sync",
        async () => (await TopologyAsync()).Channels.IntersectBy(channels, c => c.Name, StringComparer.Ordinal)
            .Count(c => c.Replicas.Count > 0 && c.Replicas.All(r => r.State == ReplicaProgress.InSync)) == channels.Length);

    /// <summary>Starts a node that is down, and waits until this process of it has joined.</summary>
    public async Task StartNodeAsync(Server node)
    {
        var before = (await TopologyAsync()).Nodes.Single(n => n.NodeId == node.Host).Incarnation;
        node.Start();
        await cluster.EventuallyAsync(
            $"{node} has joined again",
            async () => (await TopologyAsync()).Nodes.Any(n => n.NodeId == node.Host && n.Incarnation != before && !n.Failed));
    }

    public override string ToString() => Id;

    /// <summary>One request with no other headers than those that the caller adds.</summary>
    public async Task<Response<T>> ExchangeAsync<T>(
        HttpMethod method, string host, string path, object? body, Action<HttpRequestHeaders> addHeaders)
    {
        using var request = new HttpRequestMessage(method, $"http://{host}/{path}");
        addHeaders(request.Headers);
        if (body is ReadOnlyMemory<byte> batches)
        {
            request.Content = new ReadOnlyMemoryContent(batches);
            request.Content.Headers.ContentType = new MediaTypeHeaderValue(KafkaBatch.MediaType);
        }
        else if (body is not null)
        {
            request.Content = new ByteArrayContent(JsonSerializer.SerializeToUtf8Bytes(body, BatonJson.Options));
            request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/json");
        }

        using var response = await _http.SendAsync(request);
        return new Response<T>((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }
}
