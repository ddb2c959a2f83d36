using Baton.Cli.Metadata.Partitions;
using Baton.Cli.Monitoring.Doctor;
using Baton.Cli.Pairs.Protection;
using Baton.Cli.Promotion.Witness;
using Baton.Cli.Runtime.Text;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Monitoring.Status;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Monitoring.Status;

/// <summary>Something that is not as it should be.</summary>
/// <param name="What">What it is.</param>
/// <param name="Fix">What to do; empty where <paramref name="What"/> says it.</param>
internal sealed record Problem(string What, string Fix)
{
    /// <summary>Longer than any heartbeat timeout that makes sense: the state must have noticed.</summary>
    private static readonly TimeSpan LongSilence = TimeSpan.FromSeconds(15);

    /// <summary>All that is wrong in <paramref name="sight"/>, the worst first.</summary>
    public static IReadOnlyList<Problem> In(ClusterSight sight) =>
        [.. All(sight).Select(p => new Problem(sight.Names.InText(p.What), sight.Names.InText(p.Fix)))];

    private static IEnumerable<Problem> All(ClusterSight sight) =>
    [
        .. OfPause(sight),
        .. VersionMix.Problems(sight.Topology, sight.Gateway),
        .. sight.Service.Problems.Select(p => new Problem(p.Cause, p.Fix)),
        .. sight.Service.IsStorageDown ? OfStorageOutage(sight) : OfChannels(sight.Topology, sight.Names),
        .. OfRole(sight),
        .. sight.Service.IsStorageDown ? [] : OfNodes(sight).Concat(OfReplicas(sight)),
        .. sight.Gateway?.Problems ?? [],
        .. OfMirroring(sight),
        .. OfReplication(sight),
        .. OfSyncTopics(sight),
        .. OfWitness(sight),
        .. OfSuspension(sight.Configuration),
    ];

    private static IEnumerable<Problem> OfSuspension(ReplicateConfigurationView view) =>
        view.Role == ClusterRole.Primary && Suspension.Describe(view) is { } text ? [new(text, "")] : [];

    private static IEnumerable<Problem> OfSyncTopics(ClusterSight sight) =>
        SyncTopicsText.Findings(sight.Mirror is { SupersededBy: null } mirror ? mirror.SyncTopics : null)
            .Where(f => f.Verdict == Verdict.Wrong)
            .Select(f => new Problem($"{f.What}: {f.Detail}", f.Fix ?? ""));

    private static IEnumerable<Problem> OfWitness(ClusterSight sight) =>
        sight.Mirror?.Witness is { IsProtected: false } witness ? [new(WitnessText.Problem(witness), "")] : [];

    private static IEnumerable<Problem> OfPause(ClusterSight sight)
    {
        if (sight.Topology.Pause is not { } pause)
        {
            yield break;
        }

        var (by, why) = (pause.By is null ? "" : $" by {pause.By}", pause.Reason is null ? "" : $" ({pause.Reason})");
        var held = pause.HeldBack.Select(h => h.NodeId).ToList();
        var gone = held.Count == 0 ? "" : $" Down since then, and not failed over: {InWords.Few(held)}.";
        yield return new(
            $"Automatic failover is paused{by} until {InWords.Time(pause.Until)}, for another "
            + $"{Lines.Span((pause.Until - sight.At).TotalMilliseconds)}{why}.{gone}",
            $"`baton resume` lifts the pause{(held.Count == 0 ? "" : "; `baton failover` moves the leaderships of one node")}.");
    }

    // A node whose log fails stops its heartbeats until it can join again. Restarting it or failing it over would not help.
    private static IEnumerable<Problem> OfStorageOutage(ClusterSight sight)
    {
        var away = sight.Topology.Nodes.Where(n => n.Failed || sight.At - n.LastHeartbeat > LongSilence).Select(n => n.NodeId).ToList();
        if (away.Count > 0)
        {
            yield return new(
                $"{Lines.Count(away.Count, "node")} cannot serve until the storage is back: {InWords.Few(away)}.",
                "A failover does not help. Nodes that are running then rejoin automatically.");
        }
    }

    private static IEnumerable<Problem> OfChannels(TopologyView topology, PartitionNames names)
    {
        if (topology.Channels.Where(c => c.Status == ChannelAvailability.Offline).Select(c => c.Name).ToList() is { Count: > 0 } offline)
        {
            yield return new(
                $"{names.Count(offline)} without a leader: {names.Few(offline)}.", "There is no live node to lead. Start one.");
        }

        if (topology.Nodes.Count == 0)
        {
            yield return new("The cluster has no node.", "Start one: it joins automatically.");
        }
    }

    private static IEnumerable<Problem> OfRole(ClusterSight sight)
    {
        if (sight.Configuration.Superseded is { } by)
        {
            yield return new(
                $"Cluster {by.By} was promoted in place of this one, which now rejects writes.",
                sight.Mirror?.Witness is { IsFailbackStuck: false, Record: { } record }
                    && record.IsClaimedBy(by.By, sight.Configuration.ClusterId)
                    ? $"It becomes the secondary of {by.By} automatically."
                    : "`baton salvage` lists what only this cluster has. "
                        + AfterSalvage(sight, by.By));
        }

        if (sight.Configuration.ReadOnlyCopyOf is { } former)
        {
            yield return new(
                $"Cluster {former} detached this one, so it is read-only: it rejects writes, and gets no new records.",
                $"`baton attach` it to {former} again, or run `baton detach --cluster {sight.Configuration.ClusterId}` to accept writes. "
                + $"Kafka clients read it with client.id={CopyReaders.ClientId}.");
        }

        if (sight.Configuration.AwaitsAttach)
        {
            var id = sight.Configuration.ClusterId;
            yield return new(
                "This cluster belongs to a pair and is not attached, so it rejects writes and serves no Kafka clients.",
                $"If the other cluster is the primary, run `baton attach {id} --cluster OTHER`. If this one is to be the primary, "
                + $"run `baton attach OTHER --cluster {id}`. To use it alone, run `baton detach --cluster {id}`.");
        }

        if (sight.Source is { Role: null } source)
        {
            yield return new(
                $"The primary, cluster {source.ClusterId} at {source.Uri}, is unreachable from this machine.",
                sight.Mirror?.Witness is { IsProtected: true } witness
                    ? $"If it is gone, this cluster promotes itself after {Lines.Span(witness.DelayMs)} of silence."
                    : "If it is gone, `baton promote --dry-run` shows what a promotion may lose.");
        }
    }

    // A witness's own problem names the override.
    private static string AfterSalvage(ClusterSight sight, string successor) => sight switch
    {
        { Mirror.Witness: not null } => $"Then `baton attach` it to {successor}.",
        { Configuration.ForceUpdated: true } => $"Then `baton attach` it to {successor}. If that is lost too, `baton promote` this one.",
        { Configuration.ReplacedBy: null } => $"Then `baton attach` it to {successor}, or keep it with `baton detach`.",
        _ => $"Then `baton attach` it to {successor}, or keep it with `baton detach`. "
            + $"If {successor} is lost too, `baton promote` this one.",
    };

    private static IEnumerable<Problem> OfNodes(ClusterSight sight)
    {
        var nodes = sight.Topology.Nodes;
        if (nodes.Where(n => n.Failed).Select(n => n.NodeId).ToList() is { Count: > 0 } failed)
        {
            yield return new(
                $"{Lines.Count(failed.Count, "node")} down: {InWords.Few(failed)}.", "Restart it, or remove it with `baton drain`.");
        }

        var silent = nodes.Where(n => !n.Failed && sight.At - n.LastHeartbeat > LongSilence).Select(n => n.NodeId).ToList();
        if (silent.Count > 0)
        {
            yield return new(
                $"{Lines.Count(silent.Count, "node")} missing heartbeats, and not failed over: {InWords.Few(silent)}.",
                "`baton failover` moves the leaderships at once.");
        }
    }

    private static IEnumerable<Problem> OfReplicas(ClusterSight sight)
    {
        // In sync means ready to lead, so a replica on a drained node never becomes so.
        var drained = sight.Topology.Nodes.Where(n => n is { Draining: true, Failed: false }).Select(n => n.NodeId).ToList();
        var behind = sight.Topology.Channels
            .Where(c => ClusterSight.Ready(c) < c.Replicas.Count(r => r.Leaving != true))
            .Where(c => c.Replicas.Any(r => r.State != ReplicaProgress.InSync && !drained.Contains(r.NodeId, StringComparer.Ordinal)))
            .Select(c => c.Name)
            .Except(sight.CatchingUp ?? [], StringComparer.Ordinal)
            .ToList();
        if (behind.Count > 0)
        {
            yield return new(
                $"{sight.Names.Count(behind)} with an out-of-sync replica: {sight.Names.Few(behind)}.",
                "Replicas recover automatically, usually within seconds; `baton recovery` shows the progress.");
        }
    }

    private static IEnumerable<Problem> OfMirroring(ClusterSight sight)
    {
        var channels = sight.Topology.PChannels.Select(c => (c.Name, c.TopicId is not null));

        // A replaced primary must be attached to its successor, and not the other way round.
        var inForce = sight.Configuration.Superseded is null ? sight.Configuration.Configuration : null;
        var unreplicated = Unreplicated.In(inForce, sight.Configuration.ClusterId, channels);
        return (sight.Mirror?.Problems ?? []).Select(p => new Problem(p, "")).Concat(unreplicated.Select(u => new Problem(u.What, u.Fix)));
    }

    private static IEnumerable<Problem> OfReplication(ClusterSight sight)
    {
        var running = sight.Replication.Where(t => t.State == CdcTaskState.Running);
        foreach (var target in running.GroupBy(t => t.TargetCluster, StringComparer.Ordinal))
        {
            // The problems of an interrupted mirror name the channels without a topic too.
            var isReported = sight.Mirror?.Links.Any(l => l.ClusterId == target.Key && !l.IsConnected) == true;
            var stuck = target.Where(t => t.Progress is { Phase: not CdcPhase.Shipping }).ToList();
            if (stuck.Count > 0 && !isReported)
            {
                var reason = stuck.Select(t => t.Progress!.Reason).FirstOrDefault(r => r is not null)?.TrimEnd('.');
                yield return new(
                    $"Replication to cluster {target.Key} is stalled on {sight.Names.Count(stuck.Select(t => t.Channel))}: "
                    + $"{reason ?? "no reason given"}.",
                    "See Tasks in docs/design/pchannels.md for what to do in each phase.");
            }

            if (target.Where(t => t.Progress?.Missing is { Count: > 0 }).Select(t => t.Channel).ToList() is { Count: > 0 } lacking)
            {
                yield return new(
                    $"Cluster {target.Key} will never have some records of {sight.Names.Few(lacking)}: "
                        + "they were deleted before they were sent.",
                    "`baton status --json` lists them.");
            }
        }
    }
}
