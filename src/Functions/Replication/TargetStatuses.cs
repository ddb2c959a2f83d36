using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Replication;
using Baton.Functions.Hosting;
using Baton.Functions.Topology;

namespace Baton.Functions.Replication;

/// <summary>
/// How the clusters stand that this one replicates to, by the leaders' last heartbeats: whoever has just attached one is told whether it
/// gets what it should.
/// </summary>
internal sealed class TargetStatuses(
    CdcTaskStore tasks, ClusterStateStore states, HeartbeatStore heartbeats, ClusterOptions cluster, TimeProvider time)
{
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private static readonly CdcPhase[] LeastFirst =
        [CdcPhase.Superseded, CdcPhase.Refused, CdcPhase.HistoryGone, CdcPhase.Connecting, CdcPhase.Shipping];

    /// <summary>
    /// The standings, in the order of the clusters; null where this cluster has no targets. Waits until every leader that is heard of has
    /// got to know how its target stands, but not for long: one that cannot be reached keeps it from knowing.
    /// </summary>
    /// <param name="stored">The configuration in force.</param>
    /// <param name="wait">The longest that the caller waits.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task<IReadOnlyList<TargetStanding>?> ReadAsync(
        StoredConfiguration stored, TimeSpan wait, CancellationToken cancellationToken)
    {
        var targets = ReplicateRoles.TargetsOf(stored.Meta.Configuration, cluster.Id);
        if (targets.Count == 0)
        {
            return null;
        }

        var (begun, bound) = (time.GetTimestamp(), wait < LongestWait ? wait : LongestWait);
        while (true)
        {
            var state = (await states.ReadAsync(cancellationToken)).State;
            var beats = await heartbeats.ReadBeatsAsync(cancellationToken);
            var rows = await tasks.ListAsync(cancellationToken);
            var present = rows.Select(r => r.Task)
                .Where(t => t.Version <= stored.Meta.Version && t.State != CdcTaskState.Ended)
                .ToLookup(t => t.TargetCluster, t => (t.Channel, Progress: t.ProgressIn(state, beats)), StringComparer.Ordinal);
            var awaited = present.SelectMany(t => t).Any(t => t.Progress is null or { Phase: CdcPhase.Connecting }
                && NodeBeat.OfLeader(beats, t.Channel, state.Channels.GetValueOrDefault(t.Channel)) is not null);
            if (!awaited || time.GetElapsedTime(begun) >= bound)
            {
                return [.. targets.Select(t => Of(t, [.. present[t]]))];
            }

            await Task.Delay(Pause, time, cancellationToken);
        }
    }

    private static TargetStanding Of(string target, IReadOnlyList<(string Channel, CdcProgress? Progress)> channels)
    {
        if (channels.Count == 0 || channels.Any(c => c.Progress is null))
        {
            return new TargetStanding(
                target, null, null, "the channel leaders have not reported its replication status yet: see GET /api/cdc-tasks");
        }

        var least = channels.Select(c => c.Progress!).MinBy(p => Array.IndexOf(LeastFirst, p.Phase))!;
        var missing = channels.Where(c => c.Progress!.Missing is { Count: > 0 })
            .ToDictionary(c => c.Channel, c => c.Progress!.Missing!, StringComparer.Ordinal);
        return new TargetStanding(
            target, least.Phase, channels.Max(c => c.Progress!.LagMs), least.Reason, missing.Count > 0 ? missing : null);
    }
}
