using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Time;
using Baton.Edge.Connections;
using Baton.Edge.Peers;
using Baton.Node.Runtime;

namespace Baton.Node.Cluster;

/// <summary>A call to another cluster that failed. The message is for operators, and holds no secret.</summary>
internal sealed class PeerException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>The response was 401.</summary>
    public bool IsUnauthorized { get; init; }

    /// <summary>The other cluster has rejected the request, and would reject a retry.</summary>
    public bool IsPermanent { get; init; }

    /// <summary>The reason of the other cluster's error, if it has one.</summary>
    public ErrorReason? Reason { get; init; }
}

/// <summary>
/// Calls to the nodes of other clusters. Their control plane is asked only when a node fails or is silent, so it sleeps while
/// mirroring runs. No proxy and no redirects: a token goes to the configured address and to the nodes that are named there.
/// </summary>
internal sealed class PeerClusters(TimeProvider time, Connector connector) : IDisposable
{
    /// <summary>How long a small call waits for the next byte of its response.</summary>
    public static readonly TimeSpan ShortTimeout = TimeSpan.FromSeconds(3);

    /// <summary>The same for a call that carries records or all metadata.</summary>
    public static readonly TimeSpan LongTimeout = TimeSpan.FromSeconds(60);

    /// <summary>An idle control plane in Azure takes up to this long to start.</summary>
    private static readonly TimeSpan ControlPlaneTimeout = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<string, KnownNodes> _known = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, long> _respondedAt = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, MirrorPeer> _unauthorized = new(StringComparer.Ordinal);
    private readonly PeerClient _client = new(connector.CreateHandler(new ConnectionOptions { ConnectTimeout = ShortTimeout }), time);

    /// <summary>How long ago any node of a cluster responded, even with an error; null if none has.</summary>
    public TimeSpan? SilenceOf(string clusterId) => _respondedAt.TryGetValue(clusterId, out var at) ? time.GetElapsedTime(at) : null;

    /// <summary>Whether a call with this address and token got 401, and no node of that cluster has accepted one since.</summary>
    public bool RejectsToken(MirrorPeer peer) => _unauthorized.GetValueOrDefault(peer.ClusterId) == peer;

    /// <summary>Who leads what on <paramref name="peer"/>.</summary>
    /// <param name="peer">The cluster.</param>
    /// <param name="look">Has its node read the cluster's state first: the last route was wrong.</param>
    /// <param name="ct">Gives up.</param>
    /// <exception cref="PeerException">No node responds.</exception>
    public async Task<MirrorRoute> RouteAsync(MirrorPeer peer, bool look, CancellationToken ct)
    {
        var route = await AskAnyNodeAsync(peer, MirrorRoutes.MirrorRoute.WithFlag(InQuery.Look, look), ct);
        Of(peer).Learn(route.Nodes);
        return route;
    }

    /// <summary>The metadata leader of <paramref name="peer"/>.</summary>
    /// <exception cref="PeerException">It has none, or no node responds.</exception>
    public async Task<Uri> MetadataLeaderAsync(MirrorPeer peer, CancellationToken ct)
    {
        var route = await RouteAsync(peer, look: true, ct);
        return route.NodeAt(route.MetadataLeader) ?? throw new PeerException($"the metadata of cluster {peer.ClusterId} has no leader");
    }

    /// <summary>The role of <paramref name="peer"/> by its metadata leader.</summary>
    /// <exception cref="PeerException">That has not responded within <paramref name="timeout"/>.</exception>
    public async Task<MirrorRoleView> RoleAsync(MirrorPeer peer, TimeSpan timeout, CancellationToken ct)
    {
        using var limit = new Deadline(timeout, time, ct);
        try
        {
            var leader = await MetadataLeaderAsync(peer, limit.Token);
            return await CallAsync(peer, leader, MirrorRoutes.MirrorRole, timeout, limit.Token);
        }
        catch (OperationCanceledException e) when (!ct.IsCancellationRequested)
        {
            throw new PeerException($"the metadata leader of cluster {peer.ClusterId} did not respond in time", e);
        }
    }

    /// <summary>The response of the first node of <paramref name="peer"/> that gives one.</summary>
    /// <exception cref="PeerException">None does.</exception>
    public Task<T> AskAnyNodeAsync<T>(MirrorPeer peer, HttpRoute<T> route, CancellationToken ct) =>
        AskAnyNodeAsync(peer, route, ShortTimeout, ct);

    /// <inheritdoc cref="AskAnyNodeAsync{T}(MirrorPeer, HttpRoute{T}, CancellationToken)"/>
    public Task<T> AskAnyNodeAsync<T>(MirrorPeer peer, HttpRoute<T> route, TimeSpan timeout, CancellationToken ct) => new NodeSearch<T>(
        peer.ClusterId, Of(peer), (node, token) => CallAsync(peer, node, route, timeout, token), () => NodesAsync(peer), time)
        .RunAsync(ct);

    /// <summary>A call that may take long. It ends early if the route names another metadata leader meanwhile.</summary>
    /// <exception cref="PeerException">It failed.</exception>
    public async Task<T> CallMetadataLeaderAsync<T>(
        MirrorPeer peer, Uri leader, HttpRoute<T> route, TimeSpan timeout, CancellationToken ct)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var call = CallAsync(peer, leader, route, timeout, end.Token);
        try
        {
            while (!call.IsCompleted)
            {
                await Waits.ForAnyAsync([call], ShortTimeout, time, ct);

                // A route that cannot be read says nothing about the call.
                if (!call.IsCompleted && MetadataLeaderAsync(peer, end.Token) is var present
                    && await Task.WhenAny(call, present) == present && present.IsCompletedSuccessfully && await present != leader)
                {
                    throw new PeerException($"{leader.Authority} no longer leads the metadata of cluster {peer.ClusterId}");
                }
            }

            return await call;
        }
        finally
        {
            await end.CancelAsync();
        }
    }

    /// <summary>Calls one node of the other cluster.</summary>
    /// <exception cref="PeerException">It failed.</exception>
    public async Task<T> CallAsync<T>(MirrorPeer peer, Uri node, HttpRoute<T> route, TimeSpan timeout, CancellationToken ct)
    {
        var body = await SendAsync(peer, node, isNode: true, PeerRequest.Of(route, timeout), ct);
        return Parse<T>(peer, body.Span);
    }

    /// <summary>One fetch. <paramref name="takeAsync"/> gets each frame's head, and the batches of all its parts.</summary>
    /// <exception cref="PeerException">It failed.</exception>
    public Task FetchAsync(
        MirrorPeer peer, Uri node, MirrorFetchRequest request, Func<MirrorFetchHead, byte[], Task> takeAsync, CancellationToken ct)
    {
        var call = PeerRequest.Of(MirrorRoutes.MirrorFetch.Sending(request), LongTimeout) with { ReadStream = ReadAsync };
        return SendAsync(peer, node, isNode: true, call, ct);

        async Task ReadAsync(PeerResponse response, PeerBodyReader body)
        {
            Check(peer, node, isNode: true, response);
            while (await body.TryReadAsync(sizeof(int)) is { } length)
            {
                var head = Parse<MirrorFetchHead>(peer, await body.ReadAsync(BinaryPrimitives.ReadInt32LittleEndian(length)));
                await takeAsync(head, await body.ReadAsync(head.Parts.Sum(part => (long)part.Bytes)));
            }
        }
    }

    public void Dispose() => _client.Dispose();

    private static T Parse<T>(MirrorPeer peer, ReadOnlySpan<byte> json)
    {
        try
        {
            return JsonSerializer.Deserialize<T>(json, BatonJson.Options) ?? throw new JsonException("it is null");
        }
        catch (JsonException e)
        {
            throw new PeerException($"the response of cluster {peer.ClusterId} cannot be read", e);
        }
    }

    private KnownNodes Of(MirrorPeer peer) =>
        _known.AddOrUpdate(
            peer.ClusterId, _ => new KnownNodes(peer.Uri), (_, known) => known.Address == peer.Uri ? known : new KnownNodes(peer.Uri));

    // Shared by all who wait for it, so no caller's token ends it.
    private async Task<IReadOnlyList<Uri>> NodesAsync(MirrorPeer peer)
    {
        if (!Uri.TryCreate(ClusterAddress.Normal(peer.Uri), UriKind.Absolute, out var address) || !address.IsHttp())
        {
            throw new PeerException($"the uri of cluster {peer.ClusterId} is neither http nor https");
        }

        var request = PeerRequest.Of(PairRoutes.ReadRouteOfTarget, ControlPlaneTimeout);
        var route = Parse<RouteView>(peer, (await SendAsync(peer, address, isNode: false, request, CancellationToken.None)).Span);
        return [.. route.Channels.Values.Concat(route.Others ?? []).Select(e => e.Endpoint).Distinct()];
    }

    private async Task<ReadOnlyMemory<byte>> SendAsync(MirrorPeer peer, Uri address, bool isNode, PeerRequest request, CancellationToken ct)
    {
        PeerResponse response;
        try
        {
            // A retry would ask for the same bytes over the same link.
            response = await _client.OtherCluster(address, peer.Token?.Trim()).CallAsync(request with { TimesOnlySilence = true }, ct);
        }
        catch (PeerCallException e)
        {
            throw new PeerException(e.Message, e);
        }
        catch (FormatException)
        {
            throw new PeerException($"the token of cluster {peer.ClusterId} cannot be sent in a header");
        }

        Check(peer, address, isNode, response);
        return response.Body;
    }

    private void Check(MirrorPeer peer, Uri address, bool isNode, PeerResponse response)
    {
        if (isNode)
        {
            if (!response.Node.StartsWith($"{peer.ClusterId}/", StringComparison.Ordinal))
            {
                throw new PeerException($"{address.Authority} is not a node of cluster {peer.ClusterId}");
            }

            _respondedAt[peer.ClusterId] = time.GetTimestamp();
        }

        if (response.Status == HttpStatusCode.Unauthorized)
        {
            _unauthorized[peer.ClusterId] = peer;
        }
        else if (isNode && response.IsSuccess)
        {
            _unauthorized.TryRemove(peer.ClusterId, out _);
        }

        if (!response.IsSuccess)
        {
            throw Refusal(peer, address, response);
        }
    }

    private static PeerException Refusal(MirrorPeer peer, Uri address, PeerResponse response)
    {
        var status = (int)response.Status;
        if (status == StatusCodes.Status401Unauthorized)
        {
            return new PeerException($"the token of cluster {peer.ClusterId} in the configuration must be its Cluster:ReplicationSecret")
            {
                IsPermanent = true,
                IsUnauthorized = true,
            };
        }

        if (response.ReadProblem() is not { } problem)
        {
            return new PeerException($"{address.Authority} responded {status}");
        }

        return new PeerException($"{address.Authority} responded {status}: {problem.Detail}")
        {
            Reason = problem.Reason,
            IsPermanent = status is < 500 and not (StatusCodes.Status421MisdirectedRequest or StatusCodes.Status429TooManyRequests)
                && problem.Code != nameof(ApiErrorCode.ReplicateViolation),
        };
    }
}
