using Baton.Cli.Runtime.Connections;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;

namespace Baton.Cli.Pairs;

/// <summary>
/// The first step of an <c>attach</c> whose clusters have a stored configuration that lists partitions in <c>pchannels</c>. Each of those
/// partitions has its role in its own log, and only a detach ends that. Running the command again continues after an interruption.
/// </summary>
internal static class PairConversion
{
    private static readonly TimeSpan DetachedWithin = TimeSpan.FromMinutes(1);

    /// <summary>What the confirmation must add; empty if nothing is to be converted.</summary>
    /// <exception cref="RefusedException">The attach would fail after the detach.</exception>
    public static string Describe(AttachedCluster mine, AttachedCluster theirs)
    {
        if (!NeedsDetach(mine) && !NeedsDetach(theirs))
        {
            return "";
        }

        if (mine.ListsPartitions && ReplicateRoles.TargetsOf(mine.View.Configuration, mine.Id).Any(t => t != theirs.Id))
        {
            throw new RefusedException($"Other secondaries of {mine.Id} list partitions in pchannels too: `baton detach` them first.");
        }

        if (Array.Find([mine, theirs], cluster => cluster.IsOutdated) is { } outdated)
        {
            throw new RefusedException($"Cluster {outdated.Id} runs a release that is too old for mirroring. Upgrade it first.");
        }

        return $" This converts a pair that lists partitions in pchannels: {theirs.Id} is detached first, and its topics are copied anew. "
            + "Until that copy is complete, a promotion loses records.";
    }

    /// <summary>Ends a replication of listed partitions, and returns both clusters as they are then.</summary>
    public static async Task<(AttachedCluster Mine, AttachedCluster Theirs)> DetachAsync(
        Asked asked, AttachedCluster mine, AttachedCluster theirs, CancellationToken ct)
    {
        // A secondary is told by its primary.
        mine = await StandAloneAsync(asked, mine, ct);
        theirs = await StandAloneAsync(asked, theirs, ct);

        // A task that has stalled, as on a compacted log, would retain its partition's log for ever.
        var tasks = mine.ListsPartitions ? (await mine.Api.CallAsync(PairRoutes.ReadCdcTasks, ct)).Tasks : [];
        if (tasks.Any(t => t.TargetCluster == theirs.Id && t is { State: not CdcTaskState.Ended, Progress.Phase: not CdcPhase.Shipping }))
        {
            await mine.Api.CallAsync(PairRoutes.GiveUpTarget.At(theirs.Id), ct);
        }

        return (mine, theirs);
    }

    private static async Task<AttachedCluster> StandAloneAsync(Asked asked, AttachedCluster cluster, CancellationToken cancellationToken)
    {
        if (cluster is { ListsPartitions: true, View.Role: ClusterRole.Primary })
        {
            var alone = new UpdateReplicateConfigurationRequest(new ReplicateConfiguration([cluster.Known]));
            await ConfigurationChange.ApplyAsync(asked with { Cluster = cluster.Api }, alone, cancellationToken);
        }

        var began = Machine.Time.GetTimestamp();
        while (NeedsDetach(cluster))
        {
            if (Machine.Time.GetElapsedTime(began) > DetachedWithin)
            {
                throw new RefusedException(
                    $"{cluster.Id} has not detached from the old replication yet. Run the same command again when it has. "
                    + $"If that replication is stalled, end it first with `baton promote --cluster {cluster.Id}`.");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(250), Machine.Time, cancellationToken);
            cluster = await AttachedCluster.ReadAsync(cluster.Api, cancellationToken);
        }

        return cluster;
    }

    private static bool NeedsDetach(AttachedCluster cluster) => cluster is { ListsPartitions: true, View.Role: not ClusterRole.Standalone };
}
