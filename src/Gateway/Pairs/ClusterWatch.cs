using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Status;
using Baton.Edge.Jobs;
using Baton.Edge.Peers;
using Baton.Gateway.Cluster;
using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Kafka;
using Baton.Gateway.Kafka.Connections;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Pairs;

/// <summary>
/// Polls the nodes for the <see cref="ClusterHealth"/>. After each poll it closes the Kafka connections that <see cref="PairRouting"/>
/// does not keep.
/// </summary>
internal sealed partial class ClusterWatch(
    RouteClient nodes,
    RouteTable routes,
    RouteDoubt doubt,
    Brokers brokers,
    HealthHistory history,
    PairRouter router,
    OpenConnections connections,
    IOptions<KafkaSettings> settings,
    Attempts attempts,
    TimeProvider time,
    ILogger<ClusterWatch> log) : IJobSource
{
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(1);

    private long? _wellAt;

    public IEnumerable<Job> Jobs()
    {
        if (settings.Value.Port is not null)
        {
            yield return new("cluster-health", "Restart the gateway: its Kafka clients may not follow a promotion.", RunAsync)
            {
                Interval = Every,
                DelaysFirstRun = true,
            };
        }
    }

    private async Task RunAsync(JobRun run)
    {
        if (connections.Count == 0 && _wellAt is { } at && time.GetElapsedTime(at) < MirrorHealth.IdlePollInterval)
        {
            return;
        }

        var began = time.GetTimestamp();
        var polled = await Task.WhenAll(routes.LiveNodes.Select(n => PollAsync(n.Leader!, run.Token)));
        if (polled.Length > 0 && polled.All(p => p.Silent is not null))
        {
            doubt.Raise();
        }

        var responses = polled.Select(p => p.Health).OfType<MirrorHealth>();
        Apply(new ClusterHealth([.. responses], [.. polled.Select(p => p.Silent).OfType<string>()]));
        _wellAt = !history.HasFailed && polled.All(p => p is (null, null or { Lag: null })) ? time.GetTimestamp() : null;

        // From start to start: a node that hangs must not delay the isolation.
        run.NextAfter = TimeSpan.FromTicks(Math.Max(0, (Every - time.GetElapsedTime(began)).Ticks));
    }

    private async Task<(string? Silent, MirrorHealth? Health)> PollAsync(RouteEntry node, CancellationToken stopping)
    {
        // A node that responds to clients' requests is only slow. Resetting their connections would add their retries to its load.
        var timeout = attempts.Timeout + TimeSpan.FromMilliseconds(settings.Value.IsolationTimeoutMs / 2);
        using var timer = attempts.StartTimer(node.NodeId, attempts.Timeout, timeout);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, stopping);
        try
        {
            return (null, await nodes.GetAsync(node, MirrorRoutes.MirrorHealth, timeout, end.Token));
        }
        catch (Exception e) when (!stopping.IsCancellationRequested)
        {
            // RouteFollower warns of nodes that do not respond.
            LogSilent(log, e is PeerCallException or OperationCanceledException ? LogLevel.Debug : LogLevel.Error, node.NodeId, e.Message);
            return (node.NodeId, null);
        }
    }

    private void Apply(ClusterHealth health)
    {
        if (health.Role is { } role)
        {
            brokers.Offer(role);
        }

        history.Record(health, isPrimary: brokers.Known?.IsPrimary != false);
        var isIsolated = router.DecideAsLastHeard(Ask.Listener) == Verdict.Refuse;
        if (isIsolated && !connections.AreRefused)
        {
            LogIsolated(log, settings.Value.IsolationTimeoutMs);
            connections.Refuse();
        }
        else if (!isIsolated && connections.AreRefused)
        {
            LogServing(log);
            connections.Accept();
        }

        if (brokers.Known is { } view)
        {
            connections.CloseWhere(client => MustReconnect(client, view));
        }
    }

    private bool MustReconnect(KafkaClient client, BrokerView view)
    {
        // A client may have got its brokers on a bootstrap connection. Its coordinator's connection stays open: aiokafka would ask for
        // metadata on another one that is closing too, and not ask again.
        if (client.HasCarriedRecords || client.HasListedGroups)
        {
            client.KnowsPeer ??= view.HasReachablePeer;
        }

        return router.DecideAsLastHeard(Ask.OpenConnection, client) == Verdict.Refuse;
    }

    [LoggerMessage(Message = "Failed to poll the health of node {NodeId}; it counts as silent: {Reason}")]
    private static partial void LogSilent(ILogger log, LogLevel level, string nodeId, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The cluster has not served for {TimeoutMs} ms (Kafka:IsolationTimeoutMs). "
            + "Resetting Kafka connections until it does, so that clients try the other clusters")]
    private static partial void LogIsolated(ILogger log, int timeoutMs);

    [LoggerMessage(Level = LogLevel.Information, Message = "Accepting Kafka connections again")]
    private static partial void LogServing(ILogger log);
}
