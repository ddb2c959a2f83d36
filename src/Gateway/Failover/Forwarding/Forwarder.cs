using System.Net;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Channels;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Producers;
using Baton.Gateway.Cluster;
using Baton.Gateway.Log.Producers;
using Baton.Gateway.Monitoring.Metrics;
using Baton.Gateway.Runtime;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Failover.Forwarding;

/// <summary>
/// Sends a request to the leader of its channel and holds it while there is none that answers: attempt after attempt, at the pace of <see cref="Turns"/>, each at whom the route names then.
/// </summary>
internal sealed class Forwarder(
    RouteTable routes,
    RouteDemand demand,
    Attempts attempts,
    ProducerPools producers,
    HeldRequests held,
    Stopping stopping,
    GatewayMetrics metrics,
    IOptions<GatewaySettings> settings,
    TimeProvider time,
    Random random)
{
    /// <summary>
    /// The answer to <paramref name="request"/>, for whoever makes another of it. The caller waits for the body's release.
    /// </summary>
    /// <param name="request">What is asked.</param>
    /// <param name="most">How long it may be held.</param>
    /// <param name="aborted">The client has gone.</param>
    /// <exception cref="ApiException">404 if the channel does not exist; 429 and 503 if it cannot be held, or was for too long.</exception>
    public async Task<NodeAnswer> AnswerAsync(ForwardedRequest request, TimeSpan most, CancellationToken aborted)
    {
        using var hold = new Hold(held, demand, request.Wait, most, stopping, time, aborted) { IsRead = request.Method == HttpMethod.Get };
        RouteEntry? previous = null;
        var isSlow = false;
        var mayBeWritten = false;
        try
        {
            var response = (await RetryAsync(request.Channel, request, hold, SendAsync, result => result.Setback)).Answer!;
            if (mayBeWritten && response.Status == HttpStatusCode.TooManyRequests)
            {
                using (response)
                {
                    response.ThrowIfRefused();
                }
            }

            return response;
        }
        catch (ApiException e) when (e.Error.Code == ApiErrorCode.Overloaded && mayBeWritten)
        {
            // A 429 tells an HTTP client that nothing was written.
            throw new ApiException(ApiErrorCode.Unavailable, $"{e.Message}; an earlier attempt may have taken effect")
            {
                RetryAfterSeconds = 1,
            };
        }
        catch (ApiException e) when (e.Error.Code == ApiErrorCode.Unavailable && !isSlow)
        {
            request.OnOutage?.Invoke();
            throw;
        }

        async Task<AttemptResult> SendAsync(RouteEntry to, Destination destination, string? stamp)
        {
            var waitLeft = hold.WaitLeft;
            var dueAt = hold.Elapsed + waitLeft;
            var rest = request with { Timeout = request.Wait + request.Timeout - dueAt };
            var result = await attempts.SendAsync(rest, stamp, to, destination, waitLeft, isFirst: previous is null, hold.Left, aborted);
            if (to != previous && result.Setback?.Reason is RetryReason.RouteChanged or RetryReason.Reset or RetryReason.NotLeader)
            {
                // A request that was queued at a slow leader is still held through that leader's failover.
                hold.Extend(hold.Elapsed - dueAt, request.Timeout);
            }

            // A retry at the same leader may have had only a moment, so the failure before it counts.
            isSlow = result.Setback?.Reason == RetryReason.Slow && to != previous;
            mayBeWritten |= request.IsOfHttpClient && request.Method != HttpMethod.Get && result.Setback?.Reason.MayBeDone() == true;
            previous = to;
            return result;
        }
    }

    /// <summary>The same for a write that the caller sends itself, and that is safe to repeat.</summary>
    /// <param name="channel">Its channel.</param>
    /// <param name="most">How long it may be held.</param>
    /// <param name="attemptAsync">Makes one attempt within the given time.</param>
    /// <param name="setbackOf">Why an attempt must be repeated; null if it need not.</param>
    /// <param name="aborted">The client has gone.</param>
    /// <exception cref="ApiException">As above.</exception>
    public async Task<T> HoldAsync<T>(
        string channel,
        TimeSpan most,
        Func<RouteEntry, Destination, TimeSpan, Task<T>> attemptAsync,
        Func<T, Setback?> setbackOf,
        CancellationToken aborted)
    {
        using var hold = new Hold(held, demand, TimeSpan.Zero, most, stopping, time, aborted);
        return await RetryAsync(channel, request: null, hold, (to, destination, _) => attemptAsync(to, destination, hold.Left), setbackOf);
    }

    /// <summary>Whether a leader takes a request without side effects within <c>Gateway:HoldMs</c>. It may be slow or reject it.</summary>
    public async Task<bool> IsAvailableAsync(ForwardedRequest probe, CancellationToken ct)
    {
        var isOutage = false;
        try
        {
            using var response = await AnswerAsync(probe with { OnOutage = () => isOutage = true }, attempts.HoldTime, ct);
            return true;
        }
        catch (ApiException e)
        {
            // Overloaded: the probe had to be held, and found no room.
            return !isOutage && e.Error.Code != ApiErrorCode.Overloaded;
        }
    }

    private async Task<T> RetryAsync<T>(
        string? channel,
        ForwardedRequest? request,
        Hold hold,
        Func<RouteEntry, Destination, string?, Task<T>> attemptAsync,
        Func<T, Setback?> setbackOf)
    {
        var anyNode = random.Next();
        RouteEntry? hint = null;
        PooledProducer? producer = null;
        var isAllowed = request is not { NeedsRightsCheck: true };
        try
        {
            while (true)
            {
                var newer = routes.Superseded;
                var destination = (isAllowed ? routes.Find(channel ?? MetadataChannel.Name) : null)
                    ?? (request is not null && MayBeAnswered(request) ? routes.AnyNode(anyNode++) : null);
                if (destination is null)
                {
                    await UnknownAsync(channel, hold, newer);
                    continue;
                }

                if (destination.Leader is not { } leader)
                {
                    hold.Because($"channel {channel ?? MetadataChannel.Name} has no live node that could lead it");
                    await hold.UntilAsync(destination.Left);
                    continue;
                }

                if (hint is null)
                {
                    await hold.TurnAsync(destination, leader.NodeId);
                }

                if (producer is null && request is { IsAppend: true, ClientStamp: null })
                {
                    producer = await TakeProducerAsync(channel ?? MetadataChannel.Name, hold);
                }

                if (destination.Left.IsCancellationRequested)
                {
                    continue;
                }

                var to = hint is not null && hint.Term > leader.Term ? hint : leader;
                hint = null;

                // Its turn, or its producer, may have come too late.
                hold.ThrowIfOver();

                // Whoever is asked now may be opening the channel, or let a read wait for a minute, and nothing be wrong. Where it does not
                // lead any more, the next wait asks for a route again.
                hold.NeedsNoRoute();

                var result = await attemptAsync(to, destination, producer?.Stamp ?? request?.ClientStamp);
                if (setbackOf(result) is not { } setback)
                {
                    destination.Turns.Open();
                    if (hold.HeldFor is { } heldFor)
                    {
                        metrics.Held(heldFor);
                    }

                    return result;
                }

                if (setback is { Reason: RetryReason.NotLeader, Hint: null } && channel is { } unknown && routes.Find(unknown) is null)
                {
                    // Some node was asked, which knows of no such partition either: no reason to hold up those who ask it for others.
                    await UnknownAsync(unknown, hold, newer);
                    continue;
                }

                if (!isAllowed && setback.Reason == RetryReason.NotLeader)
                {
                    // A node says that only to a caller who has the rights.
                    isAllowed = true;
                    continue;
                }

                hint = After(setback, to, destination, request);
                if (setback.Reason is RetryReason.HoldOver or RetryReason.Slow)
                {
                    hold.AtLast(setback.Detail);
                }
                else
                {
                    hold.Because(setback.Detail);
                }
            }
        }
        finally
        {
            producer?.Dispose();
        }
    }

    /// <summary>Whether any node can do something about a request whose channel the route does not know: answer for the metadata; or, to the first append to a partition, create its topic, or say why not.</summary>
    /// <remarks>A node also checks a user's rights first, so that a 404 does not show which channels exist.</remarks>
    private static bool MayBeAnswered(ForwardedRequest request) =>
        request.Channel is not { } channel || request.UserAuthorization is not null
        || (request.IsAppend && PartitionChannels.TryParse(channel, out _, out _));

    /// <summary>What an attempt without an answer leads to; the leader to try at once, where the node named one.</summary>
    private RouteEntry? After(Setback setback, RouteEntry to, Destination destination, ForwardedRequest? request)
    {
        if (request is { IsRepeatable: false } && setback.Reason.MayBeDone())
        {
            throw new ApiException(
                ApiErrorCode.Unavailable, $"{setback.Detail}; the request may have taken effect, so check before you retry")
            {
                RetryAfterSeconds = 1,
            };
        }

        if (setback is { Reason: RetryReason.NotLeader, Hint: { Endpoint.IsAbsoluteUri: true } named } && named.Term > to.Term)
        {
            return new RouteEntry(named.Endpoint, named.NodeId, named.Term, routes.IncarnationOf(named.NodeId));
        }

        if (setback.Reason.IsLeaderFailure())
        {
            destination.Turns.Close();
        }

        return null;
    }

    /// <summary>
    /// Waits for a route that knows the channel, or for the word that it does not exist: the route that was stored when the request came
    /// does not have it. The next route alone does not say that, since it may have been on its way when the channel was created.
    /// </summary>
    private async Task UnknownAsync(string? channel, Hold hold, CancellationToken newer)
    {
        if (channel is not null && VChannels.CheckChannel(channel) is { } wrong)
        {
            throw new ApiException(wrong);
        }

        if (routes.Version < 0 || channel is null)
        {
            hold.Because(routes.Version < 0 ? "the gateway has no route from the control plane yet" : "the route names no node");
            await hold.UntilAsync(newer);
            return;
        }

        if (!demand.IsConfirmed(hold.Began))
        {
            hold.Because($"channel {channel} is not known");
            await hold.UntilAsync(end => demand.ConfirmedAsync(hold.Began, end), newer);
        }
        else if (routes.Find(channel) is null)
        {
            // Looked for again: the newer route may have come since.
            throw new ApiException(ApiErrorCode.NotFound, $"there is no channel {channel}");
        }
    }

    private async Task<PooledProducer> TakeProducerAsync(string channel, Hold hold)
    {
        var pool = producers.Of(channel);
        if (pool.TryTake() is { } free)
        {
            return free;
        }

        hold.Because(
            $"channel {channel} has reached the limit of {settings.Value.ProducersPerChannel} appends in flight "
            + "(Gateway:ProducersPerChannel)");
        return await TakeAsync(pool, hold);
    }

    /// <summary>Waits for one of the producers to be given back.</summary>
    internal static async Task<PooledProducer> TakeAsync(ProducerPool pool, Hold hold)
    {
        while (true)
        {
            PooledProducer? taken = null;
            try
            {
                await hold.UntilAsync(async end => taken = await pool.TakeAsync(end), CancellationToken.None);
            }
            catch
            {
                // The client hung up at the moment in which it came: nobody else would give it back.
                taken?.Dispose();
                throw;
            }

            if (taken is not null)
            {
                return taken;
            }
        }
    }
}
