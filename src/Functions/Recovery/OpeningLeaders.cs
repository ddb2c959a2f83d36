using System.Text.Json;
using Baton.Core.Api;
using Baton.Core.Recovery;
using Baton.Edge.Queues;
using Baton.Functions.Topology;

namespace Baton.Functions.Recovery;

/// <summary>
/// Defers the reconciliation after a failover, and the recoveries that it starts, until the new leaders have reported their channels
/// open, and no waiting clients. They use the same storage account.
/// </summary>
internal sealed class OpeningLeaders(
    ClusterStateStore states, HeartbeatStore heartbeats, IMessageQueues queues, FailoverOptions failover, TimeProvider time)
{
    /// <summary>A leader that takes longer needs the reconciliation.</summary>
    public static readonly TimeSpan LongestDelay = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>Schedules <paramref name="request"/> again if it has to wait. A crash before that redelivers it.</summary>
    public async Task<bool> TryDeferAsync(ReconcileRequest request, CancellationToken cancellationToken)
    {
        if (!request.AwaitsLeaders || (time.GetUtcNow() - request.RequestedAt).Duration() >= LongestDelay)
        {
            return false;
        }

        var state = (await states.ReadAsync(cancellationToken)).State;
        var plan = new RecoveryPlan(await heartbeats.ReadBeatsAsync(cancellationToken), failover.HeartbeatTimeout, 0, time.GetUtcNow());
        if (!plan.ClientsWait && !state.Channels.Any(c => plan.IsOpening(c.Key, c.Value)))
        {
            return false;
        }

        // The timeline has the failover by now.
        var again = JsonSerializer.Serialize(request with { Failover = null }, BatonJson.Options);
        await queues.SendAsync(QueueNames.Routine, again, plan.ClientsWait ? 3 * Interval : Interval, cancellationToken);
        return true;
    }
}
