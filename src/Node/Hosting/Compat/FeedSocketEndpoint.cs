using System.Collections.Concurrent;
using System.Text;
using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Edge.Links;
using Baton.Node.Leadership;
using Baton.Node.Log.Feed;
using Baton.Storage.Wal;
using Microsoft.Extensions.Options;

namespace Baton.Node.Hosting.Compat;

/// <summary>
/// <c>GET /feeds</c>, on a <see cref="FeedSession"/>. Without it, a released follower would scan the journal once for each channel.
/// </summary>
internal sealed class FeedSocketEndpoint(FeedSocket socket, FeedSession session, ILeaderLogs logs)
{
    // They have no timer and no link, so they need no disposal.
    private readonly ConcurrentDictionary<long, CancellationTokenSource> _calls = new();

    public static async Task ServeAsync(
        HttpContext context, ILeaderLogs logs, IOptions<FollowSettings> settings, Drain drain, TimeProvider time)
    {
        using var session = new FeedSession(logs, context.Request.Query["replica"].ToString(), settings.Value, time);
        context.Response.Headers[FeedSocket.LinkHeader] = LinkPool.Protocol;
        if (!context.WebSockets.IsWebSocketRequest)
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, "this path requires a WebSocket upgrade");
        }

        using var accepted = await context.WebSockets.AcceptWebSocketAsync();
        var socket = new FeedSocket(accepted, maxBodyBytes: 1024, settings.Value, time);
        var endpoint = new FeedSocketEndpoint(socket, session, logs);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(drain.Over);

        // Either ends with the connection or the session. The follower logs that, and reconnects.
        Task[] loops = [socket.RunAsync(endpoint.Receive, stop.Token), endpoint.PushAsync(settings.Value.HeldBytes, stop.Token)];
        await Task.WhenAny(loops);
        await stop.CancelAsync();
        await Task.WhenAll(loops).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(endpoint._calls.Values.Select(call => call.CancelAsync()));
    }

    private static SocketFrame Failed(long call, string reason) => new(SocketFrameKind.Failed, call, Body: Encoding.UTF8.GetBytes(reason));

    private static SocketFrame FrameOf(long call, WalRawBatch batch) =>
        new(SocketFrameKind.Batch, call, batch.Term, batch.FirstLsn, batch.LastLsn, batch.Bytes);

    private static SocketFrame[] FramesOf(FeedEntry entry) => entry.Event switch
    {
        FeedEvent.Started => [new(SocketFrameKind.Result, entry.Id, Lsn: entry.Lsn + 1, Value: entry.Lsn)],
        FeedEvent.Batch => [FrameOf(entry.Id, entry.Batch!), new(SocketFrameKind.Durable, entry.Id, Lsn: entry.Lsn)],
        FeedEvent.Erased => [new(SocketFrameKind.Trimmed, entry.Id, Lsn: entry.Lsn)],
        _ => [Failed(entry.Id, "the leader ended the feed")],
    };

    private async Task PushAsync(int maxBytes, CancellationToken ct)
    {
        while (true)
        {
            // An empty message would read as the end of the stream.
            if (await session.PollAsync(maxBytes, ct) is [_, ..] entries)
            {
                await socket.SendAsync(entries.SelectMany(FramesOf));
            }

            ct.ThrowIfCancellationRequested();
        }
    }

    private void Receive(SocketFrame frame)
    {
        switch (frame.Kind)
        {
            case SocketFrameKind.Progress when frame.Lsn >= 0:
                session.Report([(frame.Call, frame.Lsn)]);
                break;
            case SocketFrameKind.Cancel:
                _calls.GetValueOrDefault(frame.Call)?.Cancel();
                break;
            case >= SocketFrameKind.Subscribe and <= SocketFrameKind.Read
                when frame is { Call: > 0, Term: > 0 } && _calls.Count < LinkServer.MaxCalls && _calls.TryAdd(frame.Call, new()):
                _ = RespondAsync(frame, _calls[frame.Call].Token);
                break;
            case not SocketFrameKind.Idle:
                throw new IOException($"the follower sent an invalid frame of kind {frame.Kind}");
        }
    }

    // Never fails: the follower is told.
    private async Task RespondAsync(SocketFrame frame, CancellationToken ct)
    {
        try
        {
            var mode = frame.Value == 1 ? ReplicaMode.Async : ReplicaMode.Sync;
            if (frame.Kind == SocketFrameKind.Subscribe)
            {
                await session.SubscribeAsync(new FeedRequest(frame.Call, frame.Text, frame.Term, mode, LastLsn: long.MaxValue), ct);
            }
            else
            {
                await QueryAsync(frame, ct);
            }
        }
        catch (Exception e)
        {
            await socket.SendAsync(e is WalTrimmedException gone
                ? new SocketFrame(SocketFrameKind.Gone, frame.Call, Lsn: gone.FirstLsn)
                : Failed(frame.Call, e.Message));
        }

        _calls.TryRemove(frame.Call, out _);
    }

    private async Task QueryAsync(SocketFrame frame, CancellationToken ct)
    {
        var found = await logs.QueryAsync(new((FeedCall)frame.Kind, frame.Text, frame.Term, Math.Max(1, frame.Lsn), frame.Value), ct);
        await socket.SendAsync(found.Batches.Select(batch => FrameOf(frame.Call, batch)).Append(frame.Kind switch
        {
            SocketFrameKind.Position =>
                new(SocketFrameKind.Result, frame.Call, found.Position.Term, found.Position.Lsn, found.Position.Crc),
            SocketFrameKind.Bounds => new(SocketFrameKind.Result, frame.Call, Lsn: found.FirstLsn, Value: found.LastLsn),
            _ => new SocketFrame(SocketFrameKind.Result, frame.Call, Lsn: found.LastLsn),
        }));
    }
}
