using System.Collections.Concurrent;
using System.Text;
using Baton.Core.Cluster;
using Baton.Node.Log.Feed;
using Baton.Storage;
using Baton.Storage.Wal;

namespace Baton.Node.Hosting.Compat;

/// <summary>The logs of a released leader that has <c>GET /feeds</c>.</summary>
internal sealed class SocketLeader(FeedSocket socket) : ILeaderLogs
{
    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<long, Action<SocketFrame>> _calls = new();
    private long _lastCall;
    private string? _endReason;

    /// <summary>Runs the connection. Its end fails every call.</summary>
    public async Task RunAsync(CancellationToken ct)
    {
        var reason = "the leader sent an invalid frame";
        try
        {
            reason = await socket.RunAsync(frame => _calls.GetValueOrDefault(frame.Call)?.Invoke(frame), ct);
        }
        finally
        {
            lock (_gate)
            {
                _endReason = reason;
            }

            _calls.Values.ToList().ForEach(receive => receive(new(SocketFrameKind.Failed, Body: Encoding.UTF8.GetBytes(reason))));
        }
    }

    public async Task<LogResult> QueryAsync(LogQuery query, CancellationToken ct)
    {
        var batches = new List<WalRawBatch>();
        var response = new TaskCompletionSource<SocketFrame>(TaskCreationOptions.RunContinuationsAsynchronously);
        var call = Start(new((SocketFrameKind)query.Call, 0, query.Term, query.Lsn, query.ThroughLsn), query.Channel, frame =>
        {
            if (frame.Kind == SocketFrameKind.Batch)
            {
                batches.Add(new WalRawBatch(frame.Term, frame.Lsn, frame.Value, frame.Body));
            }
            else
            {
                response.TrySetResult(frame);
            }
        });
        try
        {
            var result = await response.Task.WaitAsync(ct);
            return (result.Kind, query.Call) switch
            {
                (SocketFrameKind.Gone, _) => throw new WalTrimmedException(query.Channel, query.Lsn, result.Lsn),
                (not SocketFrameKind.Result, _) => throw new FeedException(result.Text),
                (_, FeedCall.Position) => new(Position: new LogPosition(result.Lsn, result.Term, (uint)result.Value)),
                (_, FeedCall.Bounds) => new(result.Lsn, result.Value),
                _ => new(LastLsn: result.Lsn) { Batches = batches },
            };
        }
        finally
        {
            Cancel(call);
        }
    }

    public Task<IFeed> SubscribeAsync(FeedSession.Subscription subscription, CancellationToken ct)
    {
        var (request, call) = (subscription.Request, 0L);
        var feed = new ReleasedFeed(
            subscription, lsn => _ = socket.SendAsync(new SocketFrame(SocketFrameKind.Progress, call, Lsn: lsn)), () => Cancel(call));
        var mode = request.Mode == ReplicaMode.Async ? 1 : 0;
        call = Start(new(SocketFrameKind.Subscribe, 0, request.Term, Value: mode), request.Channel, frame =>
        {
            switch (frame.Kind)
            {
                case SocketFrameKind.Result:
                    feed.OnStart(frame.Lsn, frame.Value);
                    break;
                case SocketFrameKind.Batch:
                    feed.OnBatch(frame.Body);
                    break;
                case SocketFrameKind.Durable:
                    feed.OnDurable(frame.Lsn);
                    break;
                case SocketFrameKind.Trimmed:
                    feed.ErasedBelowLsn = frame.Lsn;
                    break;
                default:
                    feed.OnEnd(new FeedException(frame.Text));
                    break;
            }
        });
        return feed.StartedAsync(ct);
    }

    // The leader requires call numbers in ascending order.
    private long Start(SocketFrame request, string channel, Action<SocketFrame> receive)
    {
        lock (_gate)
        {
            _lastCall++;
            if (_endReason is not null)
            {
                throw new FeedException(_endReason);
            }

            _calls[_lastCall] = receive;
            _ = socket.SendAsync(request with { Call = _lastCall, Body = Encoding.UTF8.GetBytes(channel) });
            return _lastCall;
        }
    }

    private void Cancel(long call)
    {
        _calls.TryRemove(call, out _);
        _ = socket.SendAsync(new SocketFrame(SocketFrameKind.Cancel, call));
    }
}
