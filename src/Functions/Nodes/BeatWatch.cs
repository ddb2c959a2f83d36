using System.Text.Json;
using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Recovery;
using Baton.Edge.Queues;
using Baton.Functions.Failover;
using Baton.Functions.Looks;
using Baton.Functions.Recovery;

namespace Baton.Functions.Nodes;

/// <summary>
/// Looks at all nodes on behalf of those that beat over HTTP, which do not look themselves: at most once a second, in the request of a
/// beat that was kept. Each process sees for itself: one that is new, or has heard of nobody for a while, blames nobody before it has
/// watched for the whole timeout. Several that watch send the same reports.
/// </summary>
internal sealed class BeatWatch(
    HeartbeatStore heartbeats,
    LookChain looks,
    IMessageQueues queues,
    FailoverOptions failover,
    RecoveryOptions recovery,
    TimeProvider time,
    ILogger<BeatWatch> logger)
{
    // Stands for the node that has just beaten, whichever it is. No node has this id.
    private const string WhoBeats = "";

    private static readonly TimeSpan LongestPace = TimeSpan.FromSeconds(1);

    // Beats are half a second apart: half a second more than a pace is no sign of anything.
    private static readonly TimeSpan ShortestGap = TimeSpan.FromMilliseconds(1_500);

    // A storage or a queue that hangs must not hold up the answer to the beat.
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private SilenceWatch? _silences;
    private TimeSpan _lastLook;
    private TimeSpan _nextLook;
    private bool _isLooking;

    private TimeSpan Pace => failover.HeartbeatTimeout / 3 < LongestPace ? failover.HeartbeatTimeout / 3 : LongestPace;

    private TimeSpan Gap => failover.HeartbeatTimeout / 2 > ShortestGap ? failover.HeartbeatTimeout / 2 : ShortestGap;

    /// <summary>Looks, if it is time.</summary>
    /// <param name="state">The cluster, as the request has read it.</param>
    /// <param name="beating">The node whose beat was kept just now.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task LookAsync(ClusterState state, string beating, CancellationToken cancellationToken)
    {
        var began = time.GetElapsedTime(0);
        lock (_lock)
        {
            if (_isLooking || began < _nextLook)
            {
                return;
            }

            _isLooking = true;
        }

        var pause = Pace;
        try
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            limit.CancelAfter(Limit);
            pause = await LookAsync(state, beating, began, limit.Token);
        }
        catch (Exception e)
        {
            // What was not seen is nobody's silence, and the beat is kept.
            logger.LogWarning("Failed to check the heartbeats of other nodes; a later heartbeat retries the check: {Reason}", e.Message);
        }
        finally
        {
            lock (_lock)
            {
                (_isLooking, _nextLook) = (false, began + pause);
            }
        }
    }

    private async Task<TimeSpan> LookAsync(ClusterState state, string beating, TimeSpan began, CancellationToken cancellationToken)
    {
        var isPaused = state.IsPausedAt(time.GetUtcNow());
        var live = state.Nodes.Where(n => n.Value.IsLive && !(isPaused && n.Value.IsSilent)).ToDictionary(StringComparer.Ordinal);
        var seen = await heartbeats.ReadMarksOnceAsync(cancellationToken);
        var isNew = _silences is null || began - _lastLook > Gap;
        if (isNew)
        {
            _silences = new SilenceWatch(WhoBeats, failover.HeartbeatTimeout, Gap / 2);
        }

        _lastLook = began;
        var silent = _silences!.Look(began, [.. seen, .. seen.Where(b => b.NodeId == beating).Select(b => b with { NodeId = WhoBeats })]);
        foreach (var silence in silent.Where(s => live.ContainsKey(s.NodeId)))
        {
            await ReportAsync(silence, live[silence.NodeId].Incarnation, cancellationToken);
        }

        // Whoever was here before may have left work behind, such as a version that had timers for it.
        if (isNew || await IsRecoveryDueAsync(state, cancellationToken))
        {
            await looks.AskAsync(TimeSpan.Zero, cancellationToken);
        }

        var next = _silences.NextDue(live.Keys);
        return next > TimeSpan.Zero && next < Pace ? next : Pace;
    }

    private async Task<bool> IsRecoveryDueAsync(ClusterState state, CancellationToken cancellationToken)
    {
        if (!state.Channels.Any(c => c.Value.Replicas.Count > 0))
        {
            return false;
        }

        var beats = await heartbeats.ReadBeatsAsync(cancellationToken);
        var plan = new RecoveryPlan(beats, failover.HeartbeatTimeout, recovery.ReadyLag, time.GetUtcNow());
        return LeavingCopies.CanGo(state) || plan.IsDue(state);
    }

    private async Task ReportAsync(Silence silence, long incarnation, CancellationToken cancellationToken)
    {
        var report = FailureMessages.MessageOf(silence.NodeId, silence.Report(incarnation), time.GetUtcNow());
        logger.LogWarning("Node {NodeId} missed its heartbeats; reporting it for failover: {Reason}", silence.NodeId, report.Reason);
        await queues.SendAsync(QueueNames.Urgent, JsonSerializer.Serialize(report, BatonJson.Options), cancellationToken);
    }
}
