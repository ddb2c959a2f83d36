using Baton.Core.Cluster;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Hosting;
using Baton.Edge.Queries;
using Baton.Node.Cluster;
using Baton.Node.Cluster.Leadership;
using Baton.Node.Http.Requests;
using Baton.Node.Runtime;

namespace Baton.Node.Http.ClusterApi;

/// <summary>
/// <c>GET /route?since=V&amp;waitMs=&amp;look=</c>: who leads what, for gateways. Waits for a version above <c>since</c>; 304 when none
/// comes. With
/// <c>look</c> this node does not wait for its next heartbeat to hear of one: for a gateway that holds a request until somebody leads
/// its channel.
/// </summary>
internal static class RouteEndpoint
{
    /// <summary>
    /// Between reads of the stored version. They are the fallback: a new leader hears from the control plane, and ends the long
    /// polls that wait at it.
    /// </summary>
    private static readonly ExponentialBackoff Backoff = new(FirstMs: 100, MaxMs: 250);

    /// <summary>Looks for one request. Later it waits like any other.</summary>
    private static readonly TimeSpan LooksFor = TimeSpan.FromSeconds(5);

    public static void MapRoute(this IEndpointRouteBuilder routes) =>
        routes.For(PeerRoutes.ReadRouteAtNode).Map("", ReadAsync);

    private static async Task<IResult> ReadAsync(
        HttpContext context, ClusterTables cluster, WaitingReaders readers, Drain drain, TimeProvider time, Random random)
    {
        var query = context.Request.Query;
        var since = QueryNumber.Read(query, "since", otherwise: -1, 0, long.MaxValue);
        var wait = TimeSpan.FromMilliseconds(QueryNumber.Read(query, "waitMs", 0, 0, RequestLimits.WaitMs));
        var look = QueryFlag.Read(query, "look");
        using var place = wait > TimeSpan.Zero ? readers.Enter() : null;
        return await drain.AnswerAsync(context, async ct =>
            await WaitAsync(cluster, since, wait, look, time, random, ct) is { } state
                ? Results.Json(Routes.Of(state), BatonJson.Options)
                : Results.StatusCode(StatusCodes.Status304NotModified));
    }

    private static ApiException Unread(string reason) =>
        new(ApiErrorCode.Unavailable, $"the cluster's state cannot be read now: {reason}") { RetryAfterSeconds = 1 };

    private static async Task<ClusterState?> WaitAsync(
        ClusterTables cluster, long since, TimeSpan wait, bool look, TimeProvider time, Random random, CancellationToken ct)
    {
        var (began, polls, isTold) = (time.GetTimestamp(), 0, false);
        string? unread = null;
        while (true)
        {
            var changed = cluster.Changed;
            var looking = look && time.GetElapsedTime(began) < LooksFor;
            if (!isTold && (cluster.Known is not { } known || (looking && known.Version <= since)))
            {
                try
                {
                    await cluster.LookAsync(ct);
                    unread = null;
                }
                catch (Exception e) when (!ct.IsCancellationRequested)
                {
                    unread = e.Message.Split('\n')[0].Trim();
                }
            }

            if (cluster.Known is { } state && state.Version > since)
            {
                return state;
            }

            var left = wait - time.GetElapsedTime(began);
            if (left <= TimeSpan.Zero)
            {
                // That there is nothing later is the word of a storage that was read, or nobody's.
                if (unread is not null)
                {
                    throw Unread(unread);
                }

                return null;
            }

            var pause = looking && Backoff.Delay(polls++, random) is var next && next < left ? next : left;
            await changed.WaitAsync(pause, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ct.ThrowIfCancellationRequested();
            isTold = changed.IsCompleted;
        }
    }
}
