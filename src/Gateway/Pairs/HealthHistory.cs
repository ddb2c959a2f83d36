using Baton.Gateway.Kafka;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Pairs;

/// <summary>
/// What the polls of <see cref="ClusterWatch"/> have found, and for how long. Only its loop writes here. Nothing is stored, so a gateway
/// that has just started is <see cref="ServiceState.Failing"/> until a poll finds that the cluster serves.
/// </summary>
internal sealed class HealthHistory(IOptions<KafkaSettings> settings, TimeProvider time)
{
    /// <summary>Outlasts a node's failover, which must not move the pair's name.</summary>
    private static readonly TimeSpan FailoverTime = TimeSpan.FromSeconds(5);

    private volatile ClusterHealth _last = new([], []);
    private volatile ServiceState _service = ServiceState.Failing;
    private long _primaryReachedAt = time.GetTimestamp();
    private long? _failingSince;

    /// <summary>The last poll's result.</summary>
    public ClusterHealth Last => _last;

    public ServiceState Service => _service;

    /// <summary>Whether the last poll found that the cluster does not serve, however briefly.</summary>
    public bool HasFailed => _failingSince is not null;

    /// <summary>The time since a poll last found no node cut off from the primary.</summary>
    public TimeSpan PrimaryUnreachableFor => time.GetElapsedTime(Volatile.Read(ref _primaryReachedAt));

    /// <param name="health">A poll's result.</param>
    /// <param name="isPrimary">See <see cref="ClusterHealth.Serves"/>.</param>
    public void Record(ClusterHealth health, bool isPrimary)
    {
        if (!health.IsPrimaryUnreachable)
        {
            Volatile.Write(ref _primaryReachedAt, time.GetTimestamp());
        }

        _last = health;
        if (health.Serves(isPrimary))
        {
            _failingSince = null;
            _service = ServiceState.Serving;
            return;
        }

        _failingSince ??= time.GetTimestamp();
        var failedFor = time.GetElapsedTime(_failingSince.Value);
        if (failedFor.TotalMilliseconds >= settings.Value.IsolationTimeoutMs)
        {
            _service = ServiceState.Isolated;
        }
        else if (failedFor >= FailoverTime)
        {
            _service = ServiceState.Failing;
        }
    }
}
