using System.Collections.Concurrent;
using System.Threading.Channels;
using Baton.Core.Failover.Detection;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Time;
using Baton.Edge.Jobs;
using Baton.Edge.Queues;
using Baton.Gateway.Cluster;
using Baton.Gateway.Runtime;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Failover.Reports;

/// <summary>
/// Feeds this gateway's <see cref="FailureDetector"/> with failed connections, and with pings to the nodes that have requests in flight.
/// Without any, it sleeps.
/// </summary>
internal sealed class NodeMonitor(
    RouteTable routes,
    RouteClient client,
    RouteDemand demand,
    RouteDoubt doubt,
    FailureReports reports,
    IOptions<GatewaySettings> settings,
    TimeProvider time,
    Random random) : IJobSource
{
    private const int Witnesses = 2;

    /// <summary>A gateway that was held up for this long may have missed a response.</summary>
    private static readonly TimeSpan Stall = TimeSpan.FromMilliseconds(500);

    /// <summary>After this, the nodes' heartbeats have brought the route.</summary>
    private static readonly TimeSpan FailoverWait = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly FailureDetector _detector = new(settings.Value.Id);
    private readonly ConcurrentDictionary<string, NodeTraffic> _traffic = new(StringComparer.Ordinal);
    private readonly Channel<bool> _wake =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    private long? _tickDueFrom;
    private bool _isBusy;

    /// <summary>Whether this gateway is or has just been too slow to trust its own timeouts.</summary>
    private bool IsSlow
    {
        get
        {
            lock (_lock)
            {
                return IsHeldUp || _detector.Pings.TimeoutAt(Now) > PingWitness.MaxTimeout / 2;
            }
        }
    }

    private bool IsHeldUp => _tickDueFrom is { } from && time.GetElapsedTime(from) > Stall;

    private TimeSpan Now => time.GetElapsedTime(0);

    /// <summary>A request to the node is in flight until the result is disposed of.</summary>
    public TrackedRequest Track(string nodeId)
    {
        var traffic = _traffic.GetOrAdd(nodeId, static (_, clock) => new NodeTraffic(clock), time);
        if (traffic.Begin())
        {
            _wake.Writer.TryWrite(true);
        }

        return new TrackedRequest(traffic);
    }

    /// <summary>Whether the node has responded to no request and no ping for this long, although this gateway was running.</summary>
    public bool IsSilent(string nodeId, TimeSpan span)
    {
        lock (_lock)
        {
            return _traffic.GetValueOrDefault(nodeId)?.WasHeardWithin(span) != true && !IsHeldUp;
        }
    }

    /// <summary>An attempt has failed. A connection that was refused or reset needs no witness.</summary>
    public void Failed(RouteEntry node, Setback setback)
    {
        if (setback.Reason.IsUnreachable() && !(setback.Reason == RetryReason.ConnectTimeout && IsSlow))
        {
            reports.Send(_detector.ConnectionFailed(node.NodeId, node.Incarnation, setback.Detail));
        }
    }

    public IEnumerable<Job> Jobs() =>
    [
        new("node-pings", "Restart the gateway: it does not detect nodes that hang, so their failover takes longer.", RunAsync)
        {
            Interval = TimeSpan.Zero,
        },
    ];

    private async Task RunAsync(JobRun run)
    {
        if (!_isBusy)
        {
            await run.IdleAsync(_wake.Reader.WaitToReadAsync(run.Token).AsTask());
        }

        // This tick sees the requests that the signal stands for. If it throws, another follows.
        _wake.Reader.TryRead(out _);
        _isBusy = true;
        _isBusy = await TickAsync(run.Token);
    }

    /// <returns>Whether another tick must follow.</returns>
    private async Task<bool> TickAsync(CancellationToken ct)
    {
        var began = time.GetTimestamp();
        lock (_lock)
        {
            _tickDueFrom = began;
        }

        await Task.Delay(PingWitness.Interval, time, ct);
        var (nodes, awaited, isBusy) = (routes.LiveNodes, new List<string>(), false);
        PingActions actions;
        lock (_lock)
        {
            foreach (var (nodeId, traffic) in _traffic)
            {
                TakeResponses(nodeId);
                isBusy |= traffic.IsAwaited;
                if (Find(nodes, nodeId) is not null)
                {
                    awaited.AddRange(traffic.IsAwaited ? [nodeId] : []);
                    continue;
                }

                _detector.Pings.Forget(nodeId);
                if (!traffic.IsAwaited)
                {
                    _traffic.TryRemove(nodeId, out _);
                }
            }

            actions = _detector.Pings.Tick(Now, time.GetElapsedTime(began), awaited);
            (_tickDueFrom, isBusy) = (null, isBusy || _detector.Pings.IsBusy);
        }

        // The detector has only live nodes left. It bounds these calls to one of each kind per node.
        foreach (var nodeId in actions.Pings)
        {
            _ = PingAsync(Find(nodes, nodeId)!, ct);
        }

        foreach (var probe in actions.Probes)
        {
            _ = ProbeAsync(probe, Find(nodes, probe.NodeId)!, nodes, ct);
        }

        return isBusy;
    }

    private static Destination? Find(IReadOnlyList<Destination> nodes, string nodeId) =>
        nodes.FirstOrDefault(n => n.Leader!.NodeId == nodeId);

    private void TakeResponses(string nodeId)
    {
        if (_traffic.TryGetValue(nodeId, out var traffic) && traffic.TakeResponded())
        {
            _detector.Pings.Heard(nodeId);
        }
    }

    private async Task PingAsync(Destination node, CancellationToken ct)
    {
        using var end = new Deadline(PingWitness.MaxTimeout, time, ct, node.Left);
        var result = await client.PingAsync(node.Leader!, end.Token);
        if (result == ProbeResult.Reachable)
        {
            _traffic.GetValueOrDefault(node.Leader!.NodeId)?.Heard();
            doubt.Clear();
        }

        lock (_lock)
        {
            if (node.Left.IsCancellationRequested)
            {
                _detector.Pings.Forget(node.Leader!.NodeId);
            }

            _detector.Pings.PingEnded(node.Leader!.NodeId, Now, hasResponded: result == ProbeResult.Reachable);
        }
    }

    // The first result counts: a witness that reaches the node says so before another times out.
    private async Task ProbeAsync(Probe probe, Destination node, IReadOnlyList<Destination> nodes, CancellationToken ct)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(ct, node.Left);
        var (silent, result) = (node.Leader!, ProbeResult.Unknown);
        doubt.Raise();
        var witnesses = nodes.Where(n => n != node).OrderBy(_ => random.Next()).Take(Witnesses)
            .ToDictionary(n => client.ProbeAsync(n.Leader!, silent, probe.Timeout, end.Token), n => n.Leader!.NodeId);
        string? witness = null;
        await foreach (var asked in Task.WhenEach(witnesses.Keys))
        {
            if ((result = await asked) != ProbeResult.Unknown)
            {
                witness = witnesses[asked];
                doubt.Clear();
                break;
            }
        }

        FailureReport? report;
        lock (_lock)
        {
            TakeResponses(silent.NodeId);
            report = _detector.Probed(probe, silent.Incarnation, witness, result, Now);
        }

        if (report is not null)
        {
            reports.Send(report);

            // Requests to a silent node are in flight and not held, so none of them asks for the new route.
            demand.Enter();
            await Task.Delay(FailoverWait, time, end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            demand.Leave();
        }

        await Task.WhenAll(witnesses.Keys);
    }
}
