using System.Globalization;
using Baton.Core.Cluster;
using Baton.Core.Detection;
using Baton.Core.Ids;
using Baton.Edge.Queues;
using Baton.Functions.Hosting;
using Baton.Functions.Operations;
using Baton.Functions.Topology;

namespace Baton.Functions.Failover;

/// <summary>
/// Takes up what a pause has held back, once it is over. It ends by itself: from then on every new report counts, whoever comes here.
/// <code>
/// who changes what, in this order                                a crash leaves
/// urgent messages: the held nodes that are still silent          the state: the next who comes sends them again, with the same ids
/// timeline row                                                   the same
/// state row: no pause and no marks, if nobody has written since  the same; whoever wrote may have held back one more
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
    /// <summary>Looks whether a pause is over.</summary>
    /// <returns>How long the present one lasts; null where there is none any more.</returns>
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

    // A node that beats again needs no failover. Who could not reach one that beats, and still cannot, says so again.
    private async Task<IReadOnlyList<string>> SendAsync(ClusterState state, CancellationToken cancellationToken)
    {
        var held = HeldFailovers.In(state).ToList();
        if (held.Count == 0)
        {
            return [];
        }

        var heard = await heartbeats.ReadAllAsync(cancellationToken);
        var now = time.GetUtcNow();
        var silent = held.Where(n => now - heard.GetValueOrDefault(n.Key) >= options.HeartbeatTimeout).ToList();
        foreach (var (nodeId, node) in silent)
        {
            var silence = now - heard.GetValueOrDefault(nodeId, node.HeldBack!.At);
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
            .OrderedBy(pause.Lifted);
    }
}
