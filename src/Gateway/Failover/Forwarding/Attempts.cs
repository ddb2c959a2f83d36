using System.Globalization;
using System.Net;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Time;
using Baton.Edge.Links;
using Baton.Edge.Peers;
using Baton.Gateway.Cluster;
using Baton.Gateway.Failover.Reports;
using Baton.Gateway.Monitoring.Metrics;
using Baton.Gateway.Runtime;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Failover.Forwarding;

/// <summary>
/// Sends a request to a node once and says what came of it; a node that cannot be reached is reported. Whether it is sent again is for the
/// caller to say.
/// </summary>
internal sealed class Attempts(
    NodeConnections nodes,
    AnswerMemory memory,
    RouteTable routes,
    Stopping stopping,
    NodeMonitor monitor,
    GatewayMetrics metrics,
    IOptions<GatewaySettings> settings,
    IOptions<ClusterSettings> cluster,
    TimeProvider time)
{
    private readonly TimeSpan _timeout = TimeSpan.FromMilliseconds(settings.Value.AttemptTimeoutMs);

    /// <summary><c>Gateway:AttemptTimeoutMs</c>.</summary>
    public TimeSpan Timeout => _timeout;

    /// <summary><c>Gateway:HoldMs</c>.</summary>
    public TimeSpan HoldTime { get; } = TimeSpan.FromMilliseconds(settings.Value.HoldMs);

    /// <summary>Starts the <see cref="CallTimer"/> of a call to a node.</summary>
    public CallTimer StartTimer(string nodeId, TimeSpan firstCheck, TimeSpan timeout) =>
        new(() => monitor.IsSilent(nodeId, _timeout < HoldTime ? _timeout : HoldTime), firstCheck, timeout, time);

    /// <summary>One attempt. While its node responds, only its timeout, a closed connection or a new term ends it.</summary>
    /// <param name="request">What is sent.</param>
    /// <param name="stamp">The stamp that goes with it, if any.</param>
    /// <param name="leader">Whom to.</param>
    /// <param name="destination">What the route said.</param>
    /// <param name="waitLeft">What is left of the time that a read asks to wait.</param>
    /// <param name="isFirst">Nothing was sent for it before.</param>
    /// <param name="mostLeft">What is left of the time that it may be held.</param>
    /// <param name="ct">The client has gone.</param>
    public async Task<AttemptResult> SendAsync(
        ForwardedRequest request,
        string? stamp,
        RouteEntry leader,
        Destination destination,
        TimeSpan waitLeft,
        bool isFirst,
        TimeSpan mostLeft,
        CancellationToken ct)
    {
        var result = await TryAsync(request, stamp, leader, destination, waitLeft, isFirst, mostLeft, ct);
        Record(result.Setback, leader, destination);
        return result;
    }

    /// <summary>Counts a failed attempt, and reports its node if that is unreachable.</summary>
    public void Record(Setback? setback, RouteEntry leader, Destination destination)
    {
        if (setback is not null)
        {
            metrics.Retried(setback.Reason.Label());

            // The node of a hint may have started anew since, elsewhere: without the number of its start the report would be against
            // whichever runs now. The route names it in a moment.
            if (leader.Incarnation is not null || leader == destination.Leader)
            {
                monitor.Failed(leader, setback);
            }
        }
    }

    private async Task<AttemptResult> TryAsync(
        ForwardedRequest request,
        string? stamp,
        RouteEntry leader,
        Destination destination,
        TimeSpan waitLeft,
        bool isFirst,
        TimeSpan mostLeft,
        CancellationToken ct)
    {
        var waits = waitLeft > TimeSpan.Zero;
        var silenceReason = RetryReason.HoldOver;
        using var timer = StartTimer(leader.NodeId, mostLeft, waitLeft + request.Timeout);
        var attempt = new Deadline(System.Threading.Timeout.InfiniteTimeSpan, time, ct, timer.Token, waits ? stopping.Token : default);

        // What may not be sent twice is not given up for another leader: its own may still answer.
        var watch = request.IsRepeatable
            ? new LeaveWatch(destination, () => request.Channel is { } channel ? routes.Find(channel) : destination, leader.Term, attempt)
            : null;
        HttpResponseMessage? response = null;
        try
        {
            var peer = NodeConnections.PeerOf(leader);
            var http = nodes.Http(peer);
            using var message = Message(request, http, stamp, leader, waitLeft, isFirst);
            using var tracked = monitor.Track(leader.NodeId);

            // A link ends by itself when its node goes silent. An HTTP connection does not.
            if (request.IsOfHttpClient && waitLeft + _timeout + request.Slack is var limit && limit <= mostLeft)
            {
                silenceReason = RetryReason.AttemptTimeout;
                timer.CheckAfter(limit);
            }

            response = request.IsOfHttpClient
                ? await http.SendAsync(message, attempt.Token)
                : await HttpCalls.SendAsync(nodes.Links, peer, message, attempt.Token);
            tracked.Responded();
            var answer = await NodeAnswer.ReadAsync(response, memory, attempt, _timeout, time);
            if (answer.Status is not (HttpStatusCode.MisdirectedRequest or HttpStatusCode.ServiceUnavailable))
            {
                (response, attempt) = (null, null);
                return AttemptResult.Of(answer);
            }

            (response, attempt) = (null, null);
            using (answer)
            {
                return new AttemptResult(null, Setback.Of((int)answer.Status, answer.Problem(), leader.NodeId));
            }
        }
        catch (Exception e) when (attempt!.IsCancellationRequested && (e is OperationCanceledException or HttpRequestException or IOException))
        {
            // However it shows, it was this gateway that ended it, and says nothing of the node.
            ct.ThrowIfCancellationRequested();
            return watch?.Left == true ? AttemptResult.Of(RetryReason.RouteChanged, $"node {leader.NodeId} is no longer the leader")
                : waits && stopping.Token.IsCancellationRequested ? AttemptResult.Of(RetryReason.Stopping, "the gateway is stopping")
                : AttemptResult.Of(timer.IsSlow ? RetryReason.Slow : silenceReason, $"the request to node {leader.NodeId} timed out");
        }
        catch (Exception e) when (e is HttpRequestException or IOException or OperationCanceledException)
        {
            return AttemptFault.Of(e, leader.NodeId);
        }
        finally
        {
            watch?.Dispose();
            if (attempt is not null)
            {
                // A body that is still being sent ends with it.
                await attempt.CancelAsync();
                response?.Dispose();
                attempt.Dispose();
            }
        }
    }

    private HttpRequestMessage Message(
        ForwardedRequest request, Peer node, string? stamp, RouteEntry leader, TimeSpan waitLeft, bool isFirst)
    {
        var peer = request.UserAuthorization is { } user ? node.OnBehalfOf(user) : node;
        var verbatim = new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true };
        var message = peer.CreateRequest(request.Method, request.Target(waitLeft, isFirst), verbatim);
        message.Content = request.Body.ForAttempt();
        request.Author?.SignedWith(cluster.Value.GatewaySecret).AddTo(message);
        if (leader.Term > 0)
        {
            message.Headers.TryAddWithoutValidation(BatonHeaders.Term, leader.Term.ToString(CultureInfo.InvariantCulture));
        }

        if (request.TopicIds is { } topicIds)
        {
            message.Headers.TryAddWithoutValidation(BatonHeaders.TopicId, string.Join(',', topicIds));
        }

        if (request.SkipsSecondaries)
        {
            message.Headers.TryAddWithoutValidation(BatonHeaders.NoWait, "true");
        }

        if (request.IsBarrier)
        {
            message.Headers.TryAddWithoutValidation(BatonHeaders.Barrier, "true");
        }

        if (stamp is not null)
        {
            message.Headers.TryAddWithoutValidation(BatonHeaders.Producer, stamp);
        }

        return message;
    }
}
