using System.Globalization;
using Baton.Core.Cluster;
using Baton.Core.Failover;
using Baton.Core.Failover.Detection;
using Baton.Core.Runtime;
using Baton.Edge.Queues;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Runtime;

namespace Baton.Functions.Failover;

/// <summary>
/// Resumes deferred failovers after a pause. The pause expires by its timestamp, so new reports count even before this runs.
/// <code>
/// step                                                      a crash leaves
/// 1 report the deferred nodes that are still silent         the state unchanged: the next run reports them again, with the same ids
/// 2 add the timeline entry                                  the same
/// 3 clear the pause and marks, if the state is unchanged    the same, as does a conflict: that writer may have deferred another
/// </code>
/// </summary>
internal sealed class PauseEnd(
    ClusterStateStore states,
    HeartbeatStore heartbeats,
    TimelineStore timeline,
    IMessageQueues queues,
    FailoverOptions options,
    TimeProvider time,
    ConditionalWrite conditional,
    IdSource ids)
{
    /// <summary>Returns the time left in the pause, or null if there is none now.</summary>
    public Task<TimeSpan?> RunAsync(CancellationToken cancellationToken) => conditional.RunAsync<TimeSpan?>(
        "the cluster state",
        async ct =>
        {
            var read = await states.ReadAsync(ct);
            if (read.State.Pause is not { } pause)
            {
                return null;
            }

            if (pause.Until - time.GetUtcNow() is var left && left > TimeSpan.Zero)
            {
                return left > SweepSchedule.Soon ? left : SweepSchedule.Soon;
            }

            var gone = await SendAsync(read.State, ct);
            await timeline.AddAsync(EntryOf(pause, gone), ct);
            await states.WriteOnceAsync(read, HeldFailovers.Forget(read.State), ct);
            return null;
        },
        cancellationToken);

    // A node that sends heartbeats again needs no failover. An observer that still cannot reach it reports it again.
    private async Task<IReadOnlyList<string>> SendAsync(ClusterState state, CancellationToken cancellationToken)
    {
        var held = HeldFailovers.In(state).ToList();
        if (held.Count == 0)
        {
            return [];
        }

        var lastHeartbeats = await heartbeats.ReadAllAsync(cancellationToken);
        var now = time.GetUtcNow();
        var silent = held.Where(n => now - lastHeartbeats.GetValueOrDefault(n.Key) >= options.HeartbeatTimeout).ToList();
        foreach (var (nodeId, node) in silent)
        {
            var silence = now - lastHeartbeats.GetValueOrDefault(nodeId, node.HeldBack!.At);
            var report = FailureDetector.HeartbeatsMissed(nodeId, node.Incarnation, silence);
            var message = FailureMessages.MessageOf(nodeId, report.Request, now, ids);
            await FailureMessages.EnqueueAsync(queues, message, cancellationToken);
        }

        return [.. silent.Select(n => n.Key)];
    }

    private static TimelineEntry EntryOf(FailoverPause pause, IReadOnlyList<string> gone)
    {
        var end = pause.Lifted is null ? "The pause of automatic failover expired" : "The pause of automatic failover was lifted";
        return new TimelineEntry(
            string.Create(CultureInfo.InvariantCulture, $"resumed-{pause.Until.UtcTicks}"),
            TimelineKinds.Resumed,
            pause.Until,
            gone.Count == 0
                ? $"{end}; no failover was deferred."
                : $"{end}. Failing over the nodes that still send no heartbeat: {string.Join(", ", gone)}.")
            .RequestedBy(pause.Lifted);
    }
}
