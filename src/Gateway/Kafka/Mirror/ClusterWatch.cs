using Baton.Core.Api;
using Baton.Core.Mirror;
using Baton.Edge.Jobs;
using Baton.Edge.Peers;
using Baton.Gateway.Forwarding;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Routing;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Kafka.Mirror;

/// <summary>
/// Polls the nodes for the <see cref="ClusterHealth"/>, and closes the Kafka listener's connections while the cluster does not serve.
/// Clients never leave a broker that responds, and a gateway without nodes cannot learn of a promotion.
/// <code>
/// state      entered when                                                          connections
/// serving    a poll finds that the cluster serves                                  are served
/// failing    a poll finds that it does not                                         are served; their requests are held
/// isolated   failing for Kafka:IsolationTimeoutMs, unless known to stand alone     are reset, new ones too
/// </code>
/// Only the poll loop changes the state. Nothing is stored: a restarted gateway does not know that it stands alone until a node says so.
/// </summary>
internal sealed partial class ClusterWatch(
    RouteClient nodes,
    RouteTable routes,
    RouteDoubt doubt,
    Brokers brokers,
    OpenConnections connections,
    IOptions<KafkaSettings> settings,
    Attempts attempts,
    TimeProvider time,
    ILogger<ClusterWatch> log) : IJobSource
{
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(1);

    /// <summary>While there are no clients and all is well.</summary>
    private static readonly TimeSpan IdleEvery = TimeSpan.FromSeconds(10);

    /// <summary>Outlasts a node's failover, which must not move the pair's name.</summary>
    private static readonly TimeSpan FailoverTime = TimeSpan.FromSeconds(5);

    /// <summary>For a misdirected client to ask where the primary is. librdkafka reports an error if it is disconnected before.</summary>
    private static readonly TimeSpan RedirectTime = TimeSpan.FromSeconds(3);

    private volatile ClusterHealth _health = new([], []);
    private volatile bool _isServing;
    private long _primaryReachedAt = time.GetTimestamp();
    private long? _failingSince;
    private long? _wellAt;

    /// <summary>The last poll's result.</summary>
    public ClusterHealth Health => _health;

    /// <summary>Whether the cluster served at the last poll, or has failed for less than a failover takes.</summary>
    public bool IsServing => _isServing;

    /// <summary>The time since a poll last found no node cut off from the primary.</summary>
    public TimeSpan PrimaryUnreachableFor => time.GetElapsedTime(Volatile.Read(ref _primaryReachedAt));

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

    /// <summary>Notes whether the pair's name has led the client to another cluster than the primary.</summary>
    public void OnResponse(KafkaClient client)
    {
        if (client.UsesPairName)
        {
            client.MisdirectedAt = brokers.Known is { IsPrimary: false } ? client.MisdirectedAt ?? time.GetTimestamp() : null;
        }
    }

    private async Task RunAsync(JobRun run)
    {
        if (connections.Count == 0 && _wellAt is { } at && time.GetElapsedTime(at) < IdleEvery)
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
        _wellAt = _failingSince is null && polled.All(p => p is (null, null or { Lag: null })) ? time.GetTimestamp() : null;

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
            return (null, await nodes.GetAsync<MirrorHealth>(node, "mirror/health", timeout, end.Token));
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

        if (!health.IsPrimaryUnreachable)
        {
            Volatile.Write(ref _primaryReachedAt, time.GetTimestamp());
        }

        var (view, timeoutMs) = (brokers.Known, settings.Value.IsolationTimeoutMs);
        _health = health;
        _failingSince = health.Serves(view?.IsPrimary != false) ? null : _failingSince ?? time.GetTimestamp();
        _isServing = _failingSince is not { } failing || (_isServing && time.GetElapsedTime(failing) < FailoverTime);
        var isIsolated = view is not { Role.Brokers.Count: 0 }
            && _failingSince is { } since && time.GetElapsedTime(since).TotalMilliseconds >= timeoutMs;
        if (isIsolated && !connections.AreRefused)
        {
            LogIsolated(log, timeoutMs);
            connections.Refuse();
        }
        else if (!isIsolated && connections.AreRefused)
        {
            LogServing(log);
            connections.Accept();
        }

        if (view is { Role.Brokers.Count: > 0 })
        {
            connections.CloseWhere(client => MissesSecondary(client) || (!view.IsPrimary && IsMisdirected(client)));
        }
    }

    // Clients keep a connection when its broker id gets another address, and would send the primary's requests here for ever.
    private bool IsMisdirected(KafkaClient client) => client.MisdirectedAt is { } at && time.GetElapsedTime(at) >= RedirectTime;

    // If the primary were lost before such a client refreshes its brokers, it would never find a secondary that was attached since.
    private static bool MissesSecondary(KafkaClient client) =>
        client.Has(Quirks.ForgetsBootstrapServers) && client is { KnowsOneBroker: true, ProducesWithoutIdempotence: false };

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
