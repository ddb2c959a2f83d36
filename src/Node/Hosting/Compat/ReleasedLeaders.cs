using System.Net;
using System.Net.WebSockets;
using Baton.Core.Wal;
using Baton.Edge.Links;
using Baton.Edge.Peers;
using Baton.Node.Log.Feed;
using Baton.Node.Replicas;
using Baton.Node.Runtime.Settings;
using Baton.Storage.Wal.Store;
using Microsoft.Extensions.Options;

namespace Baton.Node.Hosting.Compat;

/// <summary>Follows a leader before 0.4.0: the <see cref="FeedHandler"/> runs on this node, and calls that leader's routes.</summary>
internal sealed class ReleasedLeaders(
    OwnNodes nodes, WalStore store, IOptions<NodeSettings> node, IOptions<FollowSettings> settings, TimeProvider time)
{
    /// <summary>The leader may have been upgraded since it declined the link. After this long, the link is tried again.</summary>
    private static readonly TimeSpan UpgradedFor = TimeSpan.FromSeconds(10);

    /// <summary>A <see cref="LinkFallback"/>.</summary>
    public async Task<ILink> ConnectAsync(Uri leader, CancellationToken ct)
    {
        var peer = nodes.Node(nodeId: "", leader).CheckingOriginOf(statuses: []);
        var socket = new ClientWebSocket { Options = { KeepAliveInterval = TimeSpan.Zero, CollectHttpResponseDetails = true } };
        ct.Register(socket.Dispose);
        try
        {
            await peer.ConnectAsync(socket, $"feeds?replica={node.Value.Id}", ct)
                .WaitAsync(TimeSpan.FromMilliseconds(settings.Value.SilenceMs), time, ct);
            var logs = new SocketLeader(new FeedSocket(socket, WalBatchCodec.MaxSizeBytes, settings.Value, time));
            var lifetime = socket.HttpResponseHeaders!.ContainsKey(FeedSocket.LinkHeader) ? UpgradedFor : Timeout.InfiniteTimeSpan;
            return new LocalLink(new FeedHandler(logs, settings, time), logs.RunAsync(ct).WaitAsync(lifetime, time, ct));
        }
        catch (WebSocketException) when (socket.HttpStatusCode == HttpStatusCode.NotFound)
        {
            var logs = new HttpLeader(peer, store, settings.Value, time);
            return new LocalLink(new FeedHandler(logs, settings, time), logs.Unreachable.WaitAsync(ct));
        }
        catch (Exception e) when (e is WebSocketException or TimeoutException)
        {
            throw new FeedException((e.InnerException ?? e).Message, e);
        }
    }

    private sealed class LocalLink : ILink
    {
        private readonly FeedHandler _handler;
        private readonly Task _closed;

        public LocalLink(FeedHandler handler, Task connection) =>
            (_handler, _closed) = (handler, connection.ContinueWith(_ => handler.Dispose(), TaskScheduler.Default));

        public async Task<ReadOnlyMemory<byte>> CallAsync(LinkApi api, IReadOnlyList<ReadOnlyMemory<byte>> request, CancellationToken ct)
        {
            ct.ThrowIfCancellationRequested();
            if (_closed.IsCompleted)
            {
                throw FeedSession.Closed();
            }

            return LinkMessages.Join(await _handler.HandleAsync(LinkMessages.Join(request), ct));
        }
    }
}
