using Baton.Core.Cluster.Balancing;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Functions.Cluster;
using Baton.Functions.Runtime;

namespace Baton.Functions.Pairs;

/// <summary>The status of each cluster that this one replicates to, from the leaders' last heartbeats.</summary>
internal sealed class TargetStatuses(
    CdcTaskStore tasks, ClusterStateStore states, HeartbeatStore heartbeats, ClusterOptions cluster, TimeProvider time)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);
    private static readonly CdcPhase[] WorstFirst =
        [CdcPhase.Superseded, CdcPhase.Refused, CdcPhase.HistoryGone, CdcPhase.Connecting, CdcPhase.Shipping];

    /// <summary>
    /// Null without targets. Waits until every reporting leader knows its target's status, but only briefly, since a target may be
    /// unreachable.
    /// </summary>
    public async Task<IReadOnlyList<TargetStanding>?> ReadAsync(
        StoredConfiguration stored, TimeSpan wait, CancellationToken cancellationToken)
    {
        var targets = ReplicateRoles.TargetsOf(stored.Meta.Configuration, cluster.Id);
        if (targets.Count == 0)
        {
            return null;
        }

        var (begun, bound) = (time.GetTimestamp(), wait < MaxWait ? wait : MaxWait);
        while (true)
        {
            var state = (await states.ReadAsync(cancellationToken)).State;
            var reports = await heartbeats.ReadBeatsAsync(cancellationToken);
            var rows = await tasks.ListAsync(cancellationToken);
            var present = rows.Select(r => r.Task)
                .Where(t => t.Version <= stored.Meta.Version && t.State != CdcTaskState.Ended)
                .ToLookup(t => t.TargetCluster, t => (t.Channel, Progress: t.ProgressIn(state, reports)), StringComparer.Ordinal);
            var awaited = present.SelectMany(t => t).Any(t => t.Progress is null or { Phase: CdcPhase.Connecting }
                && NodeBeat.OfLeader(reports, t.Channel, state.Channels.GetValueOrDefault(t.Channel)) is not null);
            if (!awaited || time.GetElapsedTime(begun) >= bound)
            {
                return [.. targets.Select(t => Of(t, [.. present[t]]))];
            }

            await Task.Delay(PollInterval, time, cancellationToken);
        }
    }

    private static TargetStanding Of(string target, IReadOnlyList<(string Channel, CdcProgress? Progress)> channels)
    {
        if (channels.Count == 0 || channels.Any(c => c.Progress is null))
        {
            return new TargetStanding(
                target, null, null, "the channel leaders have not reported its replication status yet: see GET /api/cdc-tasks");
        }

        var worst = channels.Select(c => c.Progress!).MinBy(p => Array.IndexOf(WorstFirst, p.Phase))!;
        var missing = channels.Where(c => c.Progress!.Missing is { Count: > 0 })
            .ToDictionary(c => c.Channel, c => c.Progress!.Missing!, StringComparer.Ordinal);
        return new TargetStanding(
            target, worst.Phase, channels.Max(c => c.Progress!.LagMs), worst.Reason, missing.Count > 0 ? missing : null);
    }
}
