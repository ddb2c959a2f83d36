using Baton.Core.Cluster;
using Baton.Core.Detection;
using Baton.Core.Ids;
using Baton.Core.Recovery;
using Baton.Core.Time;
using Baton.Edge.Queues;
using Baton.Functions.Operations;
using Baton.Functions.Recovery;
using Baton.Functions.Topology;

namespace Baton.Functions.Compat;

/// <summary>
/// Runs the <see cref="FailureDetector"/> for nodes of the first release, which send their heartbeats over HTTP and monitor nobody. It
/// polls within their requests, at most once a second in each process.
/// </summary>
internal sealed class HttpHeartbeatMonitor(
    HeartbeatStore heartbeats,
    SweepSchedule sweeps,
    IMessageQueues queues,
    FailoverOptions failover,
    RecoveryOptions recovery,
    TimeProvider time,
    IdSource ids,
    ILogger<HttpHeartbeatMonitor> logger)
{
    private static readonly TimeSpan MaxInterval = TimeSpan.FromSeconds(1);

    // Those nodes send two heartbeats a second, so a poll can be half a second late.
    private static readonly TimeSpan MinGap = TimeSpan.FromMilliseconds(1_500);

    // Storage or a queue that hangs must not hold up the response to the heartbeat.
    private static readonly TimeSpan PollTimeout = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private FailureDetector? _detector;
    private TimeSpan _lastPoll;
    private TimeSpan _nextPoll;

    private TimeSpan Interval => failover.HeartbeatTimeout / 3 < MaxInterval ? failover.HeartbeatTimeout / 3 : MaxInterval;

    /// <summary>After this long without a poll, the detector starts over.</summary>
    private TimeSpan Gap => failover.HeartbeatTimeout / 2 > MinGap ? failover.HeartbeatTimeout / 2 : MinGap;

    /// <summary>Polls, if it is time. The heartbeat of <paramref name="sender"/> was just stored.</summary>
    public async Task PollAsync(ClusterState state, string sender, CancellationToken cancellationToken)
    {
        var began = time.GetElapsedTime(0);
        lock (_lock)
        {
            if (began < _nextPoll)
            {
                return;
            }

            _nextPoll = TimeSpan.MaxValue;
        }

        var delay = Interval;
        try
        {
            using var limit = new Deadline(PollTimeout, time, cancellationToken);
            delay = await PollAsync(state, sender, began, limit.Token);
        }
        catch (Exception e)
        {
            // The heartbeat is stored. A gap between polls counts as two intervals of silence at most.
            logger.LogWarning("Failed to check the heartbeats of other nodes; a later heartbeat retries the check: {Reason}", e.Message);
        }
        finally
        {
            lock (_lock)
            {
                _nextPoll = began + delay;
            }
        }
    }

    private async Task<TimeSpan> PollAsync(ClusterState state, string sender, TimeSpan began, CancellationToken cancellationToken)
    {
        var rows = await heartbeats.ReadMarksOnceAsync(cancellationToken);
        var isNew = _detector is null || began - _lastPoll > Gap;
        (_detector, _lastPoll) = (isNew ? new FailureDetector(FailureDetector.ControlPlane) : _detector!, began);

        // The function app has no row. The sender's shows in its place that storage accepts heartbeats.
        SeenBeat[] seen = [.. rows, .. rows.Where(b => b.NodeId == sender).Select(b => b with { NodeId = FailureDetector.ControlPlane })];
        var check = _detector.Polled(state, seen, failover.HeartbeatTimeout, Gap / 2, began, time.GetUtcNow());
        foreach (var (nodeId, request) in check.Reports)
        {
            var message = FailureMessages.MessageOf(nodeId, request, time.GetUtcNow(), ids);
            logger.LogWarning("Node {NodeId} missed its heartbeats; reporting it for failover: {Reason}", nodeId, request.Reason);
            await FailureMessages.EnqueueAsync(queues, message, cancellationToken);
        }

        // An earlier process may have left work behind, such as one of a release that had timers for it.
        if (isNew || await IsRecoveryDueAsync(state, cancellationToken))
        {
            await sweeps.RequestAsync(TimeSpan.Zero, cancellationToken);
        }

        return check.NextPoll(Interval);
    }

    private async Task<bool> IsRecoveryDueAsync(ClusterState state, CancellationToken cancellationToken)
    {
        if (!state.Channels.Any(c => c.Value.Replicas.Count > 0))
        {
            return false;
        }

        var beats = await heartbeats.ReadBeatsAsync(cancellationToken);
        var reports = new ReplicaReports(beats, failover.HeartbeatTimeout, recovery.ReadyLag, time.GetUtcNow());
        return LeavingCopies.CanGo(state) || reports.NeedPlan(state);
    }
}
