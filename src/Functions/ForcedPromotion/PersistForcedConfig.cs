using Azure;
using Baton.Core.Api;
using Baton.Core.Broadcasts;
using Baton.Core.Mirror;
using Baton.Core.Replication;
using Baton.Core.Witness;
using Baton.Functions.Broadcasts;
using Baton.Functions.Hosting;
using Baton.Functions.Operations;
using Baton.Functions.Replication;
using Baton.Functions.Topology;

namespace Baton.Functions.ForcedPromotion;

/// <summary>
/// Step 3 of a promotion: every channel has the configuration by now. Stores the acks with the promotion's own task, then the
/// configuration in one conditional write: forced, now, version + 1. A repeat finds the operation's id in the row, or a broadcast
/// of this cluster that is no older, and writes nothing. A configuration that arrived by replication since the check is
/// overwritten: the channels have left their source.
/// </summary>
internal sealed class PersistForcedConfig(
    OperationStore operations,
    BroadcastStore broadcasts,
    ReplicateConfigurationStore configurations,
    CdcTaskStore tasks,
    WitnessGuard witness,
    ClusterOptions cluster,
    TimeProvider time,
    ConditionalWrite conditional,
    ILogger<PersistForcedConfig> logger)
{
    /// <summary>Persists it.</summary>
    public async Task RunAsync(string operationId, Fenced fenced, PromotionMode? promoteAs, CancellationToken cancellationToken)
    {
        await operations.RecordStepAsync(operationId, PromotionSteps.Persist, nameof(PromotionSteps.Persist), null, cancellationToken);
        var appended = await AppendForcedConfig.ReadAsync(operations, operationId, cancellationToken);
        var configuration = fenced.Message.AlterReplicateConfig!.Configuration;
        var now = time.GetUtcNow();
        await broadcasts.UpdateAsync(
            fenced.BroadcastId,
            task => appended.Aggregate(task, (t, a) => BroadcastRules.Ack(t, t.BroadcastId, a.VChannel, a.Ack, t.Message, now)),
            cancellationToken);

        if (fenced.WasReplaced)
        {
            await conditional.RunAsync("the CDC tasks", ct => EndTasksAsync(fenced, ct), cancellationToken);
        }

        var wonBy = fenced.HasWitness ? operationId : null;
        var forced = new PairEvent.Forced(configuration.Topics, fenced.BroadcastId, promoteAs, wonBy, fenced.SkippedWitness)
        {
            AboveEpoch = fenced.AboveEpoch,
        };
        var stored = await conditional.RunAsync("the replicate configuration", StoreAsync, cancellationToken);
        logger.LogInformation(
            "Promotion {OperationId}: applied configuration version {Version} (forceUpdate=true)", operationId, stored.Meta.Version);

        async Task<StoredConfiguration> StoreAsync(CancellationToken ct)
        {
            // No lock keeps out a process that slept, so the broadcast id tells a repeat that comes after another change.
            var current = await configurations.ReadAsync(ct);
            if (current.ChangeId == operationId || current.OwnBroadcastId >= fenced.BroadcastId)
            {
                return current;
            }

            // A switchover may have arrived since the claim, and this cluster may have listed the other one as its secondary.
            if (fenced.HasWitness && WitnessChange.MustRelease(current.Role, configuration))
            {
                if (await witness.ReleaseAsync(operationId, configuration, ct) is { } failure)
                {
                    throw failure.ToException();
                }

                // The next round reads the row that the release has written.
                throw new RequestFailedException(StatusCodes.Status412PreconditionFailed, "The release has changed the configuration.");
            }

            var left = LeftBy(appended, current.Meta);
            var meta = new ReplicateConfigurationMeta(configuration, current.Meta.Version, ForceUpdated: true, now, left);
            var next = current with { Meta = meta, ChangeId = operationId, OwnBroadcastId = fenced.BroadcastId };
            return await configurations.PutInForceAsync(current, next, forced, ct);
        }
    }

    // They would hold the channels' logs for the lost successor. They are read first: a later attach changes them before the configuration.
    private async Task<bool> EndTasksAsync(Fenced fenced, CancellationToken ct)
    {
        var rows = await tasks.ListAsync(ct);
        var isDue = ((await configurations.ReadAsync(ct)).OwnBroadcastId ?? 0) < fenced.BroadcastId;
        if (isDue)
        {
            var open = rows.Where(r => r.Task.State != CdcTaskState.Ended);
            await tasks.WriteAsync(rows, [.. open.Select(r => r.Task with { State = CdcTaskState.Ended })], ct);
        }

        return isDue;
    }

    // The source by the channels' own account where they have one: a configuration may have arrived here since.
    private LeftSource? LeftBy(IReadOnlyList<AppendedChannel> appended, ReplicateConfigurationMeta current)
    {
        var taken = appended.Select(a => a.LastReplicated).OfType<ReplicateCheckpoint>().ToList();
        var source = taken.FirstOrDefault()?.ClusterId ?? ReplicateRoles.SourceOf(current.Configuration, cluster.Id);
        return source is null
            ? current.Left
            : new LeftSource(
                source,
                taken.Where(t => string.Equals(t.ClusterId, source, StringComparison.Ordinal)).Select(t => t.TimeTick).DefaultIfEmpty().Max(),
                appended.ToDictionary(a => VChannels.ChannelOf(a.VChannel), a => a.Ack.Lsn, StringComparer.Ordinal));
    }
}
