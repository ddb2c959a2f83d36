using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Json;
using Baton.Edge.Connections;

namespace Baton.Functions.Tests.Harness;

/// <summary>A request that the control plane has sent to a node.</summary>
internal sealed record NodeRequest(string NodeId, string Path, string Body)
{
    public T BodyAs<T>() => JsonSerializer.Deserialize<T>(Body, BatonJson.Options)!;
}

/// <summary>
/// The network to nodes that are only rows of the cluster state. Nothing listens there: a request is recorded, and then refused or lost.
/// A test that needs a node's response belongs in Cluster.Tests.
/// </summary>
internal sealed class NodeNetwork : ITransport
{
    /// <summary>A host that drops packets: no connection to it completes.</summary>
    public const string BlackHole = "black-hole.test";

    private const string Domain = ".invalid";

    private readonly ConcurrentQueue<NodeRequest> _requests = new();

    /// <summary>In the order in which they were sent.</summary>
    public IReadOnlyList<NodeRequest> Requests => [.. _requests];

    /// <summary>A request is in flight until this has completed, or until its sender gives up.</summary>
    public Func<NodeRequest, Task> Delay { get; set; } = _ => Task.CompletedTask;

    /// <summary>Which requests time out, without the wait. The connections of all others are refused.</summary>
    public Func<NodeRequest, bool> TimesOut { get; set; } = _ => false;

    /// <summary>The requests that get an empty 202.</summary>
    public Func<NodeRequest, bool> Accepts { get; set; } = _ => false;

    public static Uri EndpointOf(string nodeId) => new($"http://{nodeId}{Domain}/");

    /// <summary>A <see cref="Delay"/> that only the sender's timeout ends.</summary>
    public static Task Forever(NodeRequest request) => new TaskCompletionSource(request).Task;

    /// <summary>The requests whose path ends with <paramref name="pathEnd"/>.</summary>
    public IReadOnlyList<NodeRequest> RequestsTo(string nodeId, string pathEnd = "") =>
        [.. _requests.Where(request => request.NodeId == nodeId && request.Path.EndsWith(pathEnd, StringComparison.Ordinal))];

    /// <summary>The channels of each request to open several.</summary>
    public IReadOnlyList<IReadOnlyList<ChannelAtTerm>> OpenHintsTo(string nodeId) =>
        [.. RequestsTo(nodeId, "/channels/open").Select(request => request.BodyAs<OpenChannelsRequest>().Channels)];

    /// <summary>Asserts that one such request is all that was sent to the node.</summary>
    public IReadOnlyList<ChannelAtTerm> SingleOpenHintTo(string nodeId)
    {
        Assert.Single(RequestsTo(nodeId));
        return Assert.Single(OpenHintsTo(nodeId));
    }

    public void Clear() => _requests.Clear();

    /// <summary>Requests to any other address go on to <paramref name="connections"/>.</summary>
    public HttpMessageHandler InFrontOf(HttpMessageHandler connections) => new Handler(this, connections);

    public ValueTask<Stream> ConnectAsync(DnsEndPoint endpoint, CancellationToken cancellationToken) => endpoint.Host == BlackHole
        ? new(new TaskCompletionSource<Stream>().Task.WaitAsync(cancellationToken))
        : TestMachine.Transport.ConnectAsync(endpoint, cancellationToken);

    private sealed class Handler(NodeNetwork network, HttpMessageHandler connections) : DelegatingHandler(connections)
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var address = request.RequestUri!;
            if (!address.Host.EndsWith(Domain, StringComparison.Ordinal))
            {
                return await base.SendAsync(request, cancellationToken);
            }

            var body = request.Content is null ? "" : await request.Content.ReadAsStringAsync(cancellationToken);
            var sent = new NodeRequest(address.Host[..^Domain.Length], address.AbsolutePath, body);
            network._requests.Enqueue(sent);
            await network.Delay(sent).WaitAsync(cancellationToken);
            if (network.TimesOut(sent))
            {
                throw new TaskCanceledException();
            }

            if (network.Accepts(sent))
            {
                return new HttpResponseMessage(HttpStatusCode.Accepted) { Content = new StringContent("{}") };
            }

            var refusal = new SocketException((int)SocketError.ConnectionRefused);
            throw new HttpRequestException(HttpRequestError.ConnectionError, refusal.Message, refusal);
        }
    }
}
