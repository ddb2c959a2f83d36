using System.Collections.Concurrent;
using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Node.Channels;
using Baton.Node.Replicas.Feed;
using Baton.Storage;
using Baton.Storage.Wal;

namespace Baton.Node.Replicas.Links;

/// <summary>The leader's end of a link: it serves one follower node's calls for all channels.</summary>
/// <remarks>
/// <code>
/// call                        the channel is not open here          it is open                      ends with
/// position, bounds, snapshot  waits for it, so nobody has to poll   at that term or above: served   Result, Gone, Failed or Cancel
/// read                        Failed                                at that term or above: served   the same
/// subscribe                   Failed                                at that very term: pushed to    Cancel; after Failed it is silent
/// </code>
/// The end of the connection ends every call, and nothing of a link outlives it. Only durable records are served, and those never change,
/// so a leader that was deposed without knowing it serves a prefix of the log.
/// </remarks>
internal sealed partial class LinkServer(LinkSocket socket, string nodeId, ChannelTable channels, FollowSettings settings, ILogger log)
    : IDisposable
{
    /// <summary>A follower has at most two calls for each channel.</summary>
    private const int MaxCalls = 200_000;

    /// <summary>Calls that read a log at once.</summary>
    private const int MaxLogReads = 16;

    /// <summary>A read stops after the batch that passes this size, so that the feeds get their share of the connection.</summary>
    private const int ReadBytes = 4 * 1024 * 1024;

    private readonly ConcurrentDictionary<long, LinkSubscriber> _feeds = new();
    private readonly ConcurrentDictionary<long, Request> _requests = new();
    private readonly SemaphoreSlim _logReads = new(MaxLogReads);
    private readonly long _maxQueuedBytes = (long)settings.FeedQueueBytes * FollowSettings.SharedBuffers;
    private long _lastCall;

    /// <summary>Serves until the connection ends, and returns the reason.</summary>
    public async Task<string> RunAsync(CancellationToken ct)
    {
        using var stop = new CancellationTokenSource();
        var waking = WakeRequestsAsync(stop.Token);
        try
        {
            return await socket.RunAsync(Receive, SendTrims, ct);
        }
        finally
        {
            await stop.CancelAsync();
            await waking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var serving = _requests.Values.Select(r => r.Serving).ToArray();
            foreach (var call in _feeds.Keys.Concat(_requests.Keys))
            {
                Cancel(call);
            }

            await Task.WhenAll(serving);
        }
    }

    public void Dispose() => _logReads.Dispose();

    private void Receive(LinkFrame frame)
    {
        switch (frame.Kind)
        {
            case LinkFrameKind.Subscribe:
                Admit(frame);
                Subscribe(frame);
                break;
            case LinkFrameKind.Position or LinkFrameKind.Bounds or LinkFrameKind.Snapshot or LinkFrameKind.Read:
                Admit(frame);
                var request = _requests[frame.Call] = new Request(frame.Text, frame.Term, new CancellationTokenSource());
                request.Serving = ServeAsync(frame, request, request.Stop.Token);
                break;
            case LinkFrameKind.Progress when frame.Lsn >= 0:
                if (_feeds.TryGetValue(frame.Call, out var feed))
                {
                    feed.Led.Replicas.Progress(feed.Led.Term, nodeId, frame.Lsn);
                }

                break;
            case LinkFrameKind.Cancel:
                Cancel(frame.Call);
                break;
            default:
                throw Invalid(frame);
        }
    }

    private void Admit(LinkFrame frame)
    {
        if (frame.Call <= _lastCall || frame.Term < 1 || (frame is { Kind: LinkFrameKind.Position or LinkFrameKind.Read, Lsn: < 1 }))
        {
            throw Invalid(frame);
        }

        _lastCall = _feeds.Count + _requests.Count < MaxCalls
            ? frame.Call
            : throw new FeedException($"the follower has {MaxCalls} open calls");
    }

    private void Subscribe(LinkFrame frame)
    {
        if (channels.Find(frame.Text) is not { } led)
        {
            socket.Send(NotLed(frame));
            return;
        }

        var mode = frame.Value == LinkFrame.AsyncMode ? ReplicaMode.Async : ReplicaMode.Sync;
        var feed = new LinkSubscriber(socket, frame.Call, led, nodeId, mode, _maxQueuedBytes);
        try
        {
            led.Replicas.Subscribe(frame.Term, feed);
            _feeds[frame.Call] = feed;
        }
        catch (ApiException e)
        {
            socket.Send(LinkFrame.Failure(frame.Call, e.Message));
        }
    }

    private void Cancel(long call)
    {
        if (_feeds.TryRemove(call, out var feed))
        {
            feed.Led.Replicas.Unsubscribe(feed);
        }
        else if (_requests.TryGetValue(call, out var request))
        {
            request.Stop.Cancel();
        }
    }

    private void SendTrims()
    {
        foreach (var (_, feed) in _feeds)
        {
            feed.SendTrim();
        }
    }

    // One loop for the link: if each request waited for the next opening itself, every opening would wake all of them.
    private async Task WakeRequestsAsync(CancellationToken ct)
    {
        while (true)
        {
            var opened = channels.Opened;
            foreach (var (_, request) in _requests)
            {
                Wake(request);
            }

            await opened.WaitAsync(ct);
        }
    }

    private void Wake(Request request)
    {
        if (channels.Find(request.Channel) is { } led && led.Term >= request.Term)
        {
            request.Led.TrySetResult(led);
        }
    }

    // Never fails.
    private async Task ServeAsync(LinkFrame frame, Request request, CancellationToken ct)
    {
        try
        {
            Wake(request);

            // A read holds one of the follower's few slots, so it must not wait.
            socket.Send(frame.Kind == LinkFrameKind.Read && !request.Led.Task.IsCompleted
                ? NotLed(frame)
                : await RespondAsync(frame, await request.Led.Task.WaitAsync(ct), ct));
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            // The follower no longer waits for a response.
        }
        catch (WalTrimmedException e)
        {
            socket.Send(new LinkFrame(LinkFrameKind.Gone, frame.Call, Lsn: e.FirstLsn));
        }
        catch (Exception e)
        {
            LogReadFailed(log, e, request.Channel, nodeId);
            socket.Send(LinkFrame.Failure(frame.Call, "the leader cannot read its log; the leader's log has the details"));
        }
        finally
        {
            _requests.TryRemove(frame.Call, out _);
        }
    }

    private async Task<LinkFrame> RespondAsync(LinkFrame frame, LedChannel led, CancellationToken ct)
    {
        var result = new LinkFrame(LinkFrameKind.Result, frame.Call);
        var history = led.History.Bounds;
        switch (frame.Kind)
        {
            case LinkFrameKind.Bounds:
                return result with { Lsn = history.FirstLsn, Value = history.CommittedLsn };
            case LinkFrameKind.Position when frame.Lsn > history.HeadLsn:
                return result;
            case LinkFrameKind.Position when frame.Lsn > history.CommittedLsn:
                // The follower may have read it from storage before this node has seen its own write succeed.
                return LinkFrame.Failure(frame.Call, $"LSN {frame.Lsn} is not durable yet");
            case LinkFrameKind.Position when led.Replicas.KnownPosition(frame.Lsn) is { } known:
                return With(result, known);
        }

        await _logReads.WaitAsync(ct).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            return frame.Kind switch
            {
                LinkFrameKind.Position => With(result, await led.History.ReadPositionAsync(frame.Lsn, ct) ?? default),
                LinkFrameKind.Snapshot => result with { Lsn = await led.History.FindSnapshotAsync(ct) ?? 0 },
                _ => await SendBatchesAsync(frame, led, ct),
            };
        }
        finally
        {
            _logReads.Release();
        }
    }

    private async Task<LinkFrame> SendBatchesAsync(LinkFrame frame, LedChannel led, CancellationToken ct)
    {
        if (socket.QueuedBytes > _maxQueuedBytes)
        {
            return LinkFrame.Failure(frame.Call, "this node reads its feeds too slowly");
        }

        var throughLsn = Math.Min(frame.Value, led.LastDurableLsn);
        var sentBytes = 0L;
        if (frame.Lsn <= throughLsn)
        {
            await foreach (var batch in led.History.ReadBatchesAsync(frame.Lsn, throughLsn, ct))
            {
                socket.Send(new LinkFrame(LinkFrameKind.Batch, frame.Call, batch.Term, batch.FirstLsn, batch.LastLsn, batch.Bytes));
                if ((sentBytes += batch.Bytes.Length) >= ReadBytes)
                {
                    break;
                }
            }
        }

        return new LinkFrame(LinkFrameKind.Result, frame.Call, Lsn: throughLsn);
    }

    private static LinkFrame With(LinkFrame result, LogPosition position) =>
        result with { Term = position.Term, Lsn = position.Lsn, Value = position.Crc };

    private static LinkFrame NotLed(LinkFrame frame) => LinkFrame.Failure(frame.Call, $"the node does not lead it at term {frame.Term}");

    private static FeedException Invalid(LinkFrame frame) =>
        new($"the follower sent an invalid frame: kind {frame.Kind}, call {frame.Call}, term {frame.Term}, LSN {frame.Lsn}");

    [LoggerMessage(Level = LogLevel.Warning, Message = "Failed to read channel {Channel} for follower {NodeId}, which will retry")]
    private static partial void LogReadFailed(ILogger log, Exception exception, string channel, string nodeId);

    // Stop has no timer and no link, so it needs no disposal, and a late Cancel is safe.
    private sealed record Request(string Channel, long Term, CancellationTokenSource Stop)
    {
        public TaskCompletionSource<LedChannel> Led { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Serving { get; set; } = Task.CompletedTask;
    }
}
