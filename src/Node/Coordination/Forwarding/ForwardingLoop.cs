using System.Net;
using System.Text.Json;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Time;
using Baton.Edge.Peers;
using Baton.Edge.Producers;
using Baton.Node.Failover;
using Baton.Node.Log.Channels;
using Baton.Node.Runtime;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Coordination.Forwarding;

/// <summary>A channel that requests are forwarded to, and how this node follows its leader.</summary>
/// <param name="Channel">The channel.</param>
/// <param name="Leader">Its leader; null while none is known.</param>
/// <param name="Changed">Completes when another may be known.</param>
internal sealed record ForwardTarget(string Channel, Func<LeaderHint?> Leader, Func<Task> Changed)
{
    /// <summary>What errors call its leader.</summary>
    public string Title { get; init; } = $"leader of channel {Channel}";

    /// <summary>The timeout of one attempt.</summary>
    public TimeSpan AttemptTimeout { get; init; } = TimeSpan.MaxValue;

    /// <summary>Is called for each attempt at another node.</summary>
    public Action? Sending { get; init; }

    /// <summary>Is called when a leader did not serve a request.</summary>
    public Action<LeaderHint>? Missed { get; init; }
}

/// <summary>
/// Brings a request to the leader of a channel, which may be this node, and retries through changes of leader. A request makes one hop at
/// most: one that another node has forwarded goes back to it with <c>NotLeader</c>. A forwarded write carries a producer id and sequence,
/// its sender's or this node's, so a retry gets the first response.
/// </summary>
internal sealed class ForwardingLoop(
    OwnNodes peers,
    PeerMonitor monitor,
    ChannelTable channels,
    StateFollower follower,
    ForwardStamps stamps,
    IOptions<NodeSettings> node,
    IOptions<MetadataSettings> settings,
    TimeProvider time)
{
    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(50);

    /// <summary>Starts <c>Metadata:ForwardTimeoutMs</c>.</summary>
    public TimeLimit NewLimit() => new(TimeSpan.FromMilliseconds(settings.Value.ForwardTimeoutMs), time);

    /// <summary>The leader's response.</summary>
    /// <param name="target">The channel.</param>
    /// <param name="request">The request.</param>
    /// <param name="hereAsync">Serves it if this node leads. Gets this node's producer id and sequence, if an attempt had them.</param>
    /// <param name="limit">How long it may take.</param>
    /// <param name="aborted">The client has gone.</param>
    /// <exception cref="ApiException">NotLeader to a node that has forwarded it; Unavailable when the time is over.</exception>
    public async Task<IResult> AnswerAsync(
        ForwardTarget target,
        ForwardedRequest request,
        Func<LedChannel, string?, Task<IResult>> hereAsync,
        TimeLimit limit,
        CancellationToken aborted)
    {
        PooledProducer? own = null;
        LeaderHint? named = null;
        var reason = "no leader is known";
        try
        {
            while (true)
            {
                var (changed, opened, known) = (target.Changed(), channels.Opened, named);
                named = null;
                await AskForTermAsync(target.Channel, request.Term, waits: request.WasForwarded, aborted);
                if (channels.Find(target.Channel) is { } led)
                {
                    try
                    {
                        return await hereAsync(led, own?.Stamp);
                    }
                    catch (ApiException e) when (e.Error.Code == ApiErrorCode.NotLeader && !request.WasForwarded)
                    {
                        // Another node has taken the channel over.
                        reason = e.Message;
                    }
                }
                else if (request.WasForwarded)
                {
                    throw new ApiException(ApiErrorCode.NotLeader, $"this node is not the {target.Title}") { Leader = target.Leader() };
                }
                else if (Newer(known, target.Leader()) is { } to)
                {
                    if (to.NodeId == node.Value.Id)
                    {
                        await AskForTermAsync(target.Channel, to.Term, waits: true, aborted);
                        reason = "this node is about to open it";
                    }
                    else
                    {
                        own ??= request.NeedsStamp ? await stamps.TakeAsync(limit, aborted) : null;
                        (var answer, named, reason) = await SendAsync(target, request, to, own?.Stamp, limit, aborted);
                        if (answer is not null)
                        {
                            return answer;
                        }
                    }
                }

                var left = limit.Left;
                if (left <= TimeSpan.Zero)
                {
                    throw TimedOut(target, request, reason);
                }

                if (named is null)
                {
                    await Task.WhenAny(changed, opened, Task.Delay(left < Backoff ? left : Backoff, time, aborted));
                    aborted.ThrowIfCancellationRequested();
                }
            }
        }
        finally
        {
            own?.Dispose();
        }
    }

    private static LeaderHint? Newer(LeaderHint? one, LeaderHint? other) => one is null || other?.Term > one.Term ? other : one;

    // A new leader may be asked before it has opened the log.
    private async Task AskForTermAsync(string channel, long term, bool waits, CancellationToken aborted)
    {
        if (follower.OnTerm(channel, term) && waits)
        {
            await channels.WaitForTermAsync(channel, term, aborted);
        }
    }

    /// <summary>One attempt: a response to pass on, or why there is none and whom the node named instead.</summary>
    private async Task<(IResult? Answer, LeaderHint? Named, string Reason)> SendAsync(
        ForwardTarget target, ForwardedRequest request, LeaderHint to, string? stamp, TimeLimit limit, CancellationToken aborted)
    {
        using var attempt = new Deadline(limit.Left < target.AttemptTimeout ? limit.Left : target.AttemptTimeout, time, aborted);
        var superseded = EndWhenSupersededAsync(target, to, attempt);
        target.Sending?.Invoke();
        try
        {
            var peer = peers.Node(to.NodeId, to.Endpoint);
            using var message = request.To(peer, to.Term, node.Value.Id, stamp);
            using var response = await peer.SendAsync(message, attempt.Token);
            var answer = await ForwardedAnswer.ReadAsync(response, attempt.Token);
            switch (response.StatusCode)
            {
                case HttpStatusCode.MisdirectedRequest:
                    target.Missed?.Invoke(to);
                    var named = LeaderIn(answer);
                    return (null, named?.Term > to.Term ? named : null, $"node {to.NodeId} is not the leader");
                case HttpStatusCode.ServiceUnavailable when limit.Left > Backoff * 2:
                    return (null, null, $"node {to.NodeId} is temporarily unavailable");
                default:
                    return (answer, null, "");
            }
        }
        catch (HttpRequestException e)
        {
            monitor.CallFailed(target.Channel, to, e);
            target.Missed?.Invoke(to);
            return (null, null, $"node {to.NodeId} cannot be reached");
        }
        catch (OperationCanceledException) when (!aborted.IsCancellationRequested)
        {
            target.Missed?.Invoke(to);
            return (null, null, $"node {to.NodeId} did not respond");
        }
        finally
        {
            await attempt.CancelAsync();
            await superseded;
        }
    }

    // A leader that hangs is given up as soon as another is known. Ends with the attempt, and never fails.
    private async Task EndWhenSupersededAsync(ForwardTarget target, LeaderHint to, CancellationTokenSource attempt)
    {
        var ended = Task.Delay(Timeout.InfiniteTimeSpan, time, attempt.Token);
        while (!attempt.IsCancellationRequested)
        {
            var changed = target.Changed();
            if (target.Leader()?.Term > to.Term)
            {
                await attempt.CancelAsync();
                return;
            }

            await Task.WhenAny(changed, ended);
        }
    }

    private static LeaderHint? LeaderIn(ForwardedAnswer answer)
    {
        try
        {
            return JsonSerializer.Deserialize<Problem>(answer.Body.Span, BatonJson.Options)?.Leader;
        }
        catch (JsonException)
        {
            // A proxy in front of the node knows no leader.
            return null;
        }
    }

    private ApiException TimedOut(ForwardTarget target, ForwardedRequest request, string reason)
    {
        var done = request.ChangesSomething
            ? $"; the request may have taken effect: retry with the same {BatonHeaders.Producer} header, or check first"
            : "";
        return new ApiException(
            ApiErrorCode.Unavailable,
            $"no {target.Title} responded within {settings.Value.ForwardTimeoutMs} ms (Metadata:ForwardTimeoutMs): {reason}{done}")
        {
            RetryAfterSeconds = 1,
        };
    }
}
