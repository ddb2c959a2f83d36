using Baton.Core.Recovery;
using Baton.Edge.Jobs;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;

namespace Baton.Functions.Recovery;

/// <summary>
/// Coalesces this process's requests for reconciliation, so that thousands of messages cause few writes of one row. Callers share the next
/// request, never the one in flight: its pass may have read the state before their change.
/// </summary>
internal sealed class ReconcileRequests(
    OperationStarter starter, SweepSchedule sweeps, ClusterStateStore states, ReplicaRepair repair, TimeProvider time)
{
    public const string OperationId = "reconcile";

    /// <summary>A leader that takes longer needs the reconciliation. With the last wait, this is below a message's lock.</summary>
    public static readonly TimeSpan MaxTakeover = TimeSpan.FromSeconds(8);

    private readonly SharedRead<bool> _requests = new(time) { MaxGathering = Timeout.InfiniteTimeSpan };

    // Each node and gateway that reports a failure causes a wait, and a check reads every heartbeat from one table partition.
    private readonly SharedRead<TimeSpan?> _takeovers =
        new(time) { MaxGathering = Timeout.InfiniteTimeSpan, MinInterval = new RecoveryPace(ClientsWait: false).Interval };

    private HashSet<string> _knownNodes = new(StringComparer.Ordinal);

    /// <summary>Completes when a request that began after this call is stored and started. Cancelling ends only the wait.</summary>
    public Task RequestAsync(DurableTaskClient client, CancellationToken cancellationToken) =>
        _requests.NextAsync(() => StoreAndStartAsync(client), cancellationToken);

    /// <summary>Waits until a failover's new leaders have opened their channels and served their backlog, from the same storage.</summary>
    public async Task AwaitTakeoverAsync(DateTimeOffset failedOverAt, CancellationToken ct)
    {
        while ((time.GetUtcNow() - failedOverAt).Duration() < MaxTakeover && await _takeovers.NextAsync(CheckTakeoverAsync, ct) is { } wait)
        {
            await Task.Delay(wait, time, ct);
        }
    }

    /// <summary>Whether the cluster has, or recently had, a node. The state may be large, so it is read only for unknown ids.</summary>
    public async Task<bool> HasNodeAsync(string nodeId, CancellationToken cancellationToken)
    {
        if (!_knownNodes.Contains(nodeId))
        {
            _knownNodes = (await states.ReadAsync(cancellationToken)).State.Nodes.Keys.ToHashSet(StringComparer.Ordinal);
        }

        return _knownNodes.Contains(nodeId);
    }

    /// <summary>The time until the next check; null if the takeover is over.</summary>
    private async Task<TimeSpan?> CheckTakeoverAsync()
    {
        var state = (await states.ReadAsync(CancellationToken.None)).State;
        var reports = await repair.ReadReportsAsync(CancellationToken.None);
        return reports.Pace.ClientsWait || state.Channels.Any(c => reports.IsOpening(c.Key, c.Value)) ? reports.Pace.Interval : null;
    }

    private async Task<bool> StoreAndStartAsync(DurableTaskClient client)
    {
        // A node has joined or left, or a replica has fallen behind.
        await sweeps.RequestAsync(TimeSpan.Zero, CancellationToken.None);
        var input = new ReconcileInput(OperationId);
        await starter.RequestAsync(
            client, OperationId, ReconcileOrchestration.Name, input, OperationStarter.Always, CancellationToken.None);
        return true;
    }
}
