using Baton.Core.Http.Messages;
using Baton.Core.Runtime;
using Baton.Edge.Jobs;
using Baton.Edge.Naming;
using Baton.Edge.Peers;
using Baton.Edge.Telemetry;
using Baton.Gateway.Monitoring.Metrics;

namespace Baton.Gateway.Cluster;

/// <summary>
/// Follows the route, by long polls at two nodes, and at the control plane only where no node of the route answers. While requests wait
/// for a newer route, a node is asked to look into the storage for it, and two more where that takes long. While nobody answers the last
/// route stays: nodes serve on, and so does the gateway. Old addresses are silent, so a <see cref="RouteDoubt"/> has the control plane
/// asked beside the calls that still wait for their timeouts. An idle gateway may notice only when its long poll times out, after 22 s.
/// </summary>
internal sealed partial class RouteFollower(
    RouteClient client,
    RouteTable routes,
    RouteDemand demand,
    RouteDoubt doubt,
    GatewayMetrics metrics,
    KnownNames names,
    TimeProvider time,
    Random random,
    ILogger<RouteFollower> log) : IJobSource
{
    private const int PollsAtOnce = 2;
    private const int LooksAtOnce = 3;

    private static readonly TimeSpan PollWait = TimeSpan.FromSeconds(20);

    /// <summary>Short: only at its end does a node say that there is no newer route, for which unknown channels wait.</summary>
    private static readonly TimeSpan LookWait = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// After which one more node looks, since the one before may hang. Most failovers are over by then, and need the storage themselves.
    /// </summary>
    private static readonly TimeSpan NextLookAfter = TimeSpan.FromMilliseconds(250);

    /// <summary>Time for each of the nodes that look to respond. So an ordinary failover does not wake the HTTP functions.</summary>
    private static readonly TimeSpan DoubtWait = TimeSpan.FromSeconds(1);

    /// <summary>For those who waited to find that a newer route is what they wanted.</summary>
    private static readonly TimeSpan AfterNews = TimeSpan.FromMilliseconds(20);

    private static readonly ExponentialBackoff Backoff = new(FirstMs: 50, MaxMs: 1_000);

    /// <summary>An answer without news comes after the wait. One that comes sooner must not be asked for over and over.</summary>
    private static readonly TimeSpan TooSoon = TimeSpan.FromSeconds(1);

    /// <summary>Nodes read the stored version every second. What they knew already when they were asked is not older than this.</summary>
    private static readonly TimeSpan OldestNews = TimeSpan.FromSeconds(2);

    private long _responses;

    // Gateways begin at different nodes, and so do those that ask here: a node that hangs keeps one of them only.
    public IEnumerable<Job> Jobs()
    {
        var first = random.Next(ushort.MaxValue, int.MaxValue / 2);
        var polls = Enumerable.Range(0, PollsAtOnce).Select(i => JobOf(run => RefreshAsync(first + i, looks: false, i, run)));
        var looks = Enumerable.Range(0, LooksAtOnce).Select(i => JobOf(run => RefreshAsync(first + PollsAtOnce + i, looks: true, i, run)));
        return polls.Concat(looks).Append(JobOf(ResolveDoubtAsync));

        static Job JobOf(Func<JobRun, Task> runAsync) =>
            new("route", "Check that the gateway reaches the nodes or the control plane. It uses its last route meanwhile.", runAsync)
            {
                Interval = TimeSpan.Zero,
                Backoff = Backoff,

                // Each node that hangs costs a whole long poll.
                HungAfter = TimeSpan.FromMinutes(10),
            };
    }

    // The polls report a control plane that fails, and the next silence raises the doubt again.
    private async Task ResolveDoubtAsync(JobRun run)
    {
        var raised = doubt.Raised;
        await run.IdleAsync(raised);
        await PauseAsync(DoubtWait, run.Token);
        if (doubt.Raised == raised)
        {
            doubt.Clear();
            await AskAsync(asked: null, looks: true, run.Token);
        }
    }

    /// <summary>Asks one node after the other, until one responds.</summary>
    private async Task RefreshAsync(int first, bool looks, int rank, JobRun run)
    {
        // Past a node that does not answer the first goes the other way round, so as not to join the second.
        var (step, asksControlPlane) = rank == 0 ? (-1, true) : (1, false);
        var responses = Volatile.Read(ref _responses);
        for (var misses = 0; !run.Token.IsCancellationRequested; misses++)
        {
            if (looks && demand.Wanted is { IsCompleted: false } wanted)
            {
                await run.IdleAsync(wanted);
                await PauseAsync(rank * NextLookAfter, run.Token);
                return;
            }

            var node = misses < routes.Nodes ? routes.AnyNode(first + (step * misses)) : null;
            var failure = node is not null || asksControlPlane ? await AskAsync(node, looks, run.Token) : "no node responds";
            if (failure is null)
            {
                return;
            }

            if (node is null)
            {
                if (asksControlPlane && Volatile.Read(ref _responses) == responses)
                {
                    routes.IsCutOff = true;
                }

                // One of the five speaks for all.
                if (asksControlPlane && !looks)
                {
                    run.Fail(failure);
                }
                else
                {
                    run.BackOff();
                }

                return;
            }
        }
    }

    private async Task PauseAsync(TimeSpan pause, CancellationToken ct) =>
        await Task.Delay(pause, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Asks a node, or the control plane where that is null.</summary>
    /// <returns>Null where it may be asked again at once; why not otherwise.</returns>
    private async Task<string?> AskAsync(Destination? asked, bool looks, CancellationToken ct)
    {
        var (node, began, newer, since) = (asked?.Leader, time.GetTimestamp(), routes.Superseded, routes.Version);

        // Giving up a poll costs its connection, so a node keeps it for as long as it is in the route. The control plane is to sleep.
        using var end = CancellationTokenSource.CreateLinkedTokenSource(ct, looks ? CancellationToken.None : asked?.Left ?? newer);
        if (looks && node is not null)
        {
            doubt.Raise();
        }

        try
        {
            var route = node is not null
                ? await client.OfNodeAsync(node, since, looks ? LookWait : PollWait, looks, end.Token)
                : await client.OfControlPlaneAsync(since < 0 || looks ? null : since, PollWait, end.Token);
            if (route?.Version < since)
            {
                metrics.Polled("older", node is not null);
                return $"{Name(node)} has an older route, version {route.Version}";
            }

            doubt.Clear();
            var isNews = route?.Version > since;
            metrics.Polled(isNews && await TakeAsync(route!) ? "changed" : "unchanged", node is not null);
            Interlocked.Increment(ref _responses);
            routes.IsCutOff = false;
            if (looks)
            {
                demand.Confirm(isNews && node is not null ? began - (long)(OldestNews.TotalSeconds * time.TimestampFrequency) : began);
                await PauseAsync(isNews ? AfterNews : TimeSpan.Zero, ct);
            }

            return isNews || time.GetElapsedTime(began) >= (looks ? LookWait / 2 : TooSoon) ? null
                : $"{Name(node)} ended the long poll early without a new route";
        }
        catch (Exception) when (end.IsCancellationRequested)
        {
            return null;
        }
        catch (PeerCallException e)
        {
            if (node is not null && since == routes.Version)
            {
                doubt.Raise();
            }

            metrics.Polled("failed", node is not null);
            return e.Message;
        }
        catch (Exception e)
        {
            // A fault of this program's own. Without the route the gateway is of no use, so it is followed on.
            metrics.Polled("failed", node is not null);
            LogFault(log, e);
            return e.Message;
        }
    }

    private async Task<bool> TakeAsync(RouteView route)
    {
        var (before, began) = (routes.Version, time.GetTimestamp());
        names.Learn(route);
        if (!await routes.TakeAsync(route))
        {
            return false;
        }

        if (before >= 0 && route.Trace is { } failover && failover.Version > before)
        {
            FailoverTrace.Add("Switch", failover.Traceparent, FailoverTrace.Now, time.GetElapsedTime(began));
        }

        LogRoute(log, route.Version, route.Channels.Count, route.Offline?.Count ?? 0);
        return true;
    }

    private static string Name(RouteEntry? node) => node is null ? "the control plane" : $"node {node.NodeId}";

    [LoggerMessage(Level = LogLevel.Information, Message = "Route {Version}: {Channels} channels with a leader, {Offline} without")]
    private static partial void LogRoute(ILogger log, long version, int channels, int offline);

    [LoggerMessage(Level = LogLevel.Error, Message = "Unexpected error while polling for the route; will retry")]
    private static partial void LogFault(ILogger log, Exception exception);
}
