using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Time;
using Baton.Edge.Jobs;
using Baton.Gateway.Cluster;
using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Runtime;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Kafka.Messages;

/// <summary>How offsets are looked up.</summary>
/// <param name="Isolation">What counts as a channel's end.</param>
/// <param name="DelaysFetches">The connection also fetches, so the stall timeout ends the wait.</param>
/// <param name="IsBarrier">See <see cref="BatonHeaders.Barrier"/>.</param>
internal sealed record LookupOptions(Isolation Isolation = Isolation.All, bool DelaysFetches = false, bool IsBarrier = false);

/// <summary>Looks up offsets in many channels, with one request to each leader, and again for those that got no result.</summary>
internal sealed class ChannelReads(
    RouteTable routes,
    RouteDemand demand,
    NodeConnections nodes,
    Attempts attempts,
    Outages outages,
    Stopping stopping,
    IOptions<GatewaySettings> settings,
    TimeProvider time)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <summary>For a leader that responds, but cannot confirm its end. Each request makes it ask storage or a secondary again.</summary>
    private static readonly ExponentialBackoff Backoff = new(FirstMs: 50, MaxMs: 400);

    private static readonly TimeSpan ProbeDelay = TimeSpan.FromMilliseconds(300);

    /// <summary>A lookup by time reads the log. Each that a leader works on extends the timeouts, or many would never finish.</summary>
    private static readonly TimeSpan TimePerLookup = TimeSpan.FromMilliseconds(25);

    /// <summary>How long the route of a new channel is waited for.</summary>
    private static readonly TimeSpan RouteWait = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<OutageKind, SharedRead<HashSet<string>>> _probes = new();

    /// <summary>Waits briefly until the route knows all <paramref name="channels"/>. A write may reach a new one sooner.</summary>
    public async Task AwaitRoutesAsync(IEnumerable<string> channels, CancellationToken ct)
    {
        var (began, newer) = (time.GetTimestamp(), routes.Superseded);
        while (channels.Any(c => routes.Find(c) is null) && Left(began, RouteWait) is { Ticks: > 0 } left)
        {
            using var end = CancellationTokenSource.CreateLinkedTokenSource(ct, newer);
            demand.Enter();
            await Task.Delay(left, time, end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            demand.Leave();
            ct.ThrowIfCancellationRequested();
            newer = routes.Superseded;
        }
    }

    /// <summary>
    /// The results, in order; null where no leader has given one, <c>Gateway:HoldMs</c> after the last result of any. Such a channel is not
    /// waited for again until it has recovered. A lookup that is only slow gets <see cref="ForwardedRequest.MaxTimeout"/> every time.
    /// </summary>
    /// <param name="wanted">The lookups.</param>
    /// <param name="options">What they have in common.</param>
    /// <param name="ct">The client has gone.</param>
    /// <exception cref="ApiException">A leader rejects the request.</exception>
    public async Task<FoundOffset?[]> LookUpAsync(IReadOnlyList<ChannelTime> wanted, LookupOptions options, CancellationToken ct)
    {
        var asked = wanted.Index().Where(w => !IsUnavailable(w.Item)).ToList();
        var found = new FoundOffset?[wanted.Count];
        var offsets = await HoldAsync(asked.ConvertAll(w => w.Item), options, ct);
        foreach (var ((index, lookup), offset) in asked.Zip(offsets))
        {
            found[index] = IsResult(offset) ? offset : null;
            if (offset is null)
            {
                var kind = IsBarrier(lookup) ? OutageKind.EndOffsets : OutageKind.OffsetLookups;
                outages.Begin(kind, lookup.Channel, stop => RespondsAsync(kind, lookup.Channel, stop));
            }
        }

        return found;

        bool IsBarrier(ChannelTime lookup) => options.IsBarrier && lookup.Timestamp != ChannelTime.Earliest;

        bool IsUnavailable(ChannelTime lookup) => outages.Since(OutageKind.OffsetLookups, lookup.Channel) is not null
            || (IsBarrier(lookup) && outages.Since(OutageKind.EndOffsets, lookup.Channel) is not null);
    }

    private async Task<bool> RespondsAsync(OutageKind kind, string channel, CancellationToken ct)
    {
        var probe = _probes.GetOrAdd(kind, _ => new(time));
        return (await probe.NextAsync(channels => ProbeAsync(channels, kind == OutageKind.EndOffsets), [channel], ct)).Contains(channel);
    }

    /// <summary>The unavailable channels that have an end offset again. One request to each leader covers all that it leads.</summary>
    private async Task<HashSet<string>> ProbeAsync(IReadOnlySet<string> channels, bool isBarrier)
    {
        List<ChannelTime> wanted = [.. channels.Select(channel => new ChannelTime(channel, ChannelTime.Latest))];
        var found = new FoundOffset?[wanted.Count];
        demand.Enter();
        try
        {
            await Task.Delay(ProbeDelay, time, stopping.Token);
            await AskLeadersAsync(wanted, found, new LookupOptions(IsBarrier: isBarrier), TimeSpan.MaxValue, stopping.Token);
            var settled = found.Where(offset => IsResult(offset) || IsSlow(offset));
            return [with(StringComparer.Ordinal), .. settled.Select(offset => offset!.Channel)];
        }
        catch (ApiException)
        {
            // A leader has rejected it, and would reject a client's lookup as fast.
            return [with(StringComparer.Ordinal), .. channels];
        }
        finally
        {
            demand.Leave();
        }
    }

    private static bool IsResult(FoundOffset? offset) =>
        offset is { Error: null or ApiErrorCode.CorruptMessage or ApiErrorCode.NotFound or ApiErrorCode.ReplicateViolation };

    private static bool IsSlow(FoundOffset? offset) => offset is { IsSlow: true };

    private static bool IsUnconfirmed(FoundOffset? offset) => offset is { Error: ApiErrorCode.Unavailable, IsSlow: not true };

    private static OffsetsAnswer AllSlow(OffsetsRequest request) =>
        new([.. request.Channels!.Select(lookup => FoundOffset.Slow(lookup.Channel))]);

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    /// <summary>For each lookup its result, or that it is slow; null if its channel is unavailable.</summary>
    private async Task<FoundOffset?[]> HoldAsync(List<ChannelTime> wanted, LookupOptions options, CancellationToken ct)
    {
        var (hold, stall) = (TimeSpan.FromMilliseconds(settings.Value.HoldMs), settings.Value.StallTimeout());
        var progressedAt = time.GetTimestamp();
        var found = new FoundOffset?[wanted.Count];
        var (wantsRoute, left, refusals) = (false, TimeSpan.MaxValue, 0);
        try
        {
            while (true)
            {
                progressedAt = await AskLeadersAsync(wanted, found, options, left, ct) ?? progressedAt;
                var timeout = options.DelaysFetches || Array.Exists(found, IsResult) ? Min(stall, hold) : hold;
                if (!options.DelaysFetches && Array.Exists(found, IsSlow) && timeout < ForwardedRequest.MaxTimeout)
                {
                    timeout = ForwardedRequest.MaxTimeout;
                }

                left = Left(progressedAt, timeout + ReadTimeOf(wanted.Where((_, i) => IsSlow(found[i]))));
                if (Array.TrueForAll(found, IsResult) || left == TimeSpan.Zero)
                {
                    return Array.ConvertAll(found, offset => IsResult(offset) || IsSlow(offset) ? offset : null);
                }

                // A leader has not responded, or does not lead any more.
                if (!wantsRoute && Array.Exists(found, offset => !IsResult(offset) && !IsSlow(offset)))
                {
                    demand.Enter();
                    wantsRoute = true;
                }

                await Task.Delay(Min(left, Array.Exists(found, IsUnconfirmed) ? Backoff.Step(refusals++) : Pause), time, ct);
            }
        }
        finally
        {
            if (wantsRoute)
            {
                demand.Leave();
            }
        }
    }

    /// <summary>Asks each leader once for the lookups that have no result, and replaces those with its response, or with null.</summary>
    /// <returns>When the last result arrived, as a timestamp; null if none did.</returns>
    private async Task<long?> AskLeadersAsync(
        List<ChannelTime> wanted, FoundOffset?[] found, LookupOptions options, TimeSpan left, CancellationToken ct)
    {
        var holdLeft = Min(left, Min(settings.Value.StallTimeout(), TimeSpan.FromMilliseconds(settings.Value.HoldMs)));
        var open = Enumerable.Range(0, wanted.Count).Where(index => !IsResult(found[index])).ToList();
        open.ForEach(index => found[index] = null);
        var byLeader = open.Select(index => (Index: index, Route: routes.Find(wanted[index].Channel)!))
            .Where(w => w.Route?.Leader is not null)
            .GroupBy(w => w.Route.Leader!.NodeId, StringComparer.Ordinal);
        return (await Task.WhenAll(byLeader.SelectMany(ofNode => ofNode.Chunk(FetchRequest.MaxChannels)).Select(AskAsync))).Max();

        async Task<long?> AskAsync((int Index, Destination Route)[] asked)
        {
            var lookups = asked.Select(w => wanted[w.Index] with { Term = w.Route.Leader!.Term });
            var body = new OffsetsRequest([.. lookups], options.Isolation);
            var offsets = (await SendAsync(asked[0].Route, body, options.IsBarrier, holdLeft, ct))?.Channels ?? [];
            foreach (var ((index, _), offset) in asked.Zip(offsets))
            {
                found[index] = offset;
            }

            return offsets.Any(IsResult) ? time.GetTimestamp() : null;
        }
    }

    private static TimeSpan ReadTimeOf(IEnumerable<ChannelTime> wanted) =>
        wanted.Count(w => w.Timestamp is not (ChannelTime.Latest or ChannelTime.Earliest)) * TimePerLookup;

    /// <summary>One request to a leader; null where it does not respond. Others then wait for their turn at it.</summary>
    private async Task<OffsetsAnswer?> SendAsync(
        Destination destination, OffsetsRequest body, bool isBarrier, TimeSpan holdLeft, CancellationToken ct)
    {
        var wait = ReadTimeOf(body.Channels!);

        // A leader that refuses writes, because they wait for a secondary, still gives offsets.
        if (!destination.Turns.AreOpen && !nodes.Links.Reaches(NodeConnections.PeerOf(destination.Leader!)))
        {
            using var turn = new Deadline(wait > Pause ? wait : Pause, time, ct, destination.Left);
            await destination.Turns.WaitAsync(turn.Token);
            if (turn.IsCancellationRequested)
            {
                return null;
            }
        }

        var content = new RepeatableBody(JsonSerializer.SerializeToUtf8Bytes(body, BatonJson.Options), "application/json");
        var request = new ForwardedRequest(HttpMethod.Post, null, MessageRoutes.FindOffsets.Target, QueryString.Empty, content)
        {
            TopicIds = [.. body.Channels!.Select(c => c.TopicId)],
            Timeout = ForwardedRequest.MaxTimeout,
            IsBarrier = isBarrier,
        };

        // The terms are in the body, one a channel.
        var (answer, setback) = await attempts.SendAsync(
            request, null, destination.Leader! with { Term = 0 }, destination, wait, isFirst: true, holdLeft, ct);
        if (answer is null)
        {
            if (setback!.Reason.IsLeaderFailure())
            {
                destination.Turns.Close();
            }

            return setback.Reason == RetryReason.Slow ? AllSlow(body) : null;
        }

        destination.Turns.Open();
        using var response = answer;
        if (response.Status == HttpStatusCode.TooManyRequests || response.Status >= HttpStatusCode.InternalServerError)
        {
            return response.Status == HttpStatusCode.TooManyRequests ? AllSlow(body) : null;
        }

        response.ThrowIfRefused();
        return JsonSerializer.Deserialize<OffsetsAnswer>((await response.BodyAsync(ct)).Span, BatonJson.Options);
    }

    private TimeSpan Left(long began, TimeSpan most) => most - time.GetElapsedTime(began) is { Ticks: > 0 } left ? left : TimeSpan.Zero;
}
