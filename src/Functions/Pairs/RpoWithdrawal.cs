using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Core.Pairs.Status;
using Baton.Functions.Cluster;
using Baton.Functions.Runtime;
using Configuration = Baton.Core.Pairs.Configuration.ReplicateConfiguration;

namespace Baton.Functions.Pairs;

/// <summary>
/// Ends RPO 0 before a primary drops its secondaries, as <c>baton rpo off</c> does. The metadata leader then knows whether they have heard
/// of it. One that has not could be promoted as lossless, so the precautions of <see cref="SyncPhase.Unconfirmed"/> stay. The update has
/// been decided by then, and a crash repeats both steps.
/// </summary>
internal sealed class RpoWithdrawal(
    ReplicateConfigurationStore configurations,
    MirrorNodes nodes,
    ClusterOptions cluster,
    ConditionalWrite conditional,
    ILogger<RpoWithdrawal> logger)
{
    /// <summary>For a failover of the metadata leader, and the 2 s that it gives the secondaries.</summary>
    private static readonly TimeSpan EndsWithin = TimeSpan.FromSeconds(15);

    /// <summary>Returns when <paramref name="wanted"/> may be broadcast.</summary>
    public async Task RunAsync(Configuration wanted, long broadcastId, bool ignoresWitness, CancellationToken cancellationToken)
    {
        if (ReplicateAdmission.Replicates(wanted, cluster.Id)
            || !await conditional.RunAsync("the replicate configuration", LiftAsync, cancellationToken))
        {
            return;
        }

        if (!HasEnded(await nodes.WaitAsync(HasEnded, withPartitions: false, EndsWithin, cancellationToken)))
        {
            logger.LogWarning("The metadata leader has not ended RPO 0 before the detach. Promote a detached secondary with --rpo-was-off");
        }

        async Task<bool> LiftAsync(CancellationToken ct)
        {
            // A witness has unlisted the secondary by now, unless it was overridden.
            var stored = await configurations.ReadAsync(ct);
            if (stored is not { Meta.Configuration.MaxLagMs: 0, Role: (PairRole.Primary or PairRole.HandingOver) and var role }
                || stored.OwnBroadcastId >= broadcastId || (role.Witness is not null && !ignoresWitness))
            {
                return false;
            }

            if (role.MaxLagMs is not null)
            {
                await configurations.ApplyAsync(stored, new PairEvent.RpoWithdrawn(), ct);
            }

            return true;
        }
    }

    private static bool HasEnded(MirrorStatus status) =>
        (status.TakesWrites || status.AwaitsPeer) && status.Sync is not (SyncPhase.On or SyncPhase.Ending);
}
