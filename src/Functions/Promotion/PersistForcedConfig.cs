using Azure;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Log.Channels;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Core.Promotion.Witness;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Log.Broadcasts;
using Baton.Functions.Pairs;
using Baton.Functions.Runtime;

namespace Baton.Functions.Promotion;

/// <summary>
/// Step 3: stores the channels' acks, and then the forced configuration with the role of primary. That one conditional write promotes all
/// topics. A configuration that has arrived by replication since the validation is overwritten: the channels have left their source.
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
    public async Task RunAsync(PromotionInput promotion, PromotionDecision decision, CancellationToken cancellationToken)
    {
        var operationId = promotion.OperationId;
        await operations.RecordAsync(operationId, PromotionStep.Persist, null, cancellationToken);
        var appended = await AppendForcedConfig.ReadAsync(operations, operationId, cancellationToken);
        var configuration = decision.Message.AlterReplicateConfig!.Configuration;
        var now = time.GetUtcNow();
        await broadcasts.UpdateAsync(
            decision.BroadcastId,
            task => appended.Aggregate(task, (t, a) => BroadcastRules.Ack(t, t.BroadcastId, a.VChannel, a.Ack, t.Message, now)),
            cancellationToken);

        if (decision.WasReplaced)
        {
            await conditional.RunAsync("the CDC tasks", ct => EndTasksAsync(decision, ct), cancellationToken);
        }

        var wonBy = decision.HasWitness ? operationId : null;
        var forced = new PairEvent.Forced(configuration.Topics, decision.BroadcastId, promotion.PromoteAs, wonBy, decision.SkippedWitness)
        {
            AboveEpoch = decision.AboveEpoch,
            Author = promotion.Order?.By,
        };
        var stored = await conditional.RunAsync("the replicate configuration", StoreAsync, cancellationToken);
        logger.LogInformation(
            "Promotion {OperationId}: applied configuration version {Version} (forceUpdate=true)", operationId, stored.Meta.Version);

        async Task<StoredConfiguration> StoreAsync(CancellationToken ct)
        {
            // No lock stops a stalled process, so the broadcast id identifies a repeat that comes after another change.
            var current = await configurations.ReadAsync(ct);
            if (current.ChangeId == operationId || current.OwnBroadcastId >= decision.BroadcastId)
            {
                return current;
            }

            // A switchover may have arrived since the claim, and this cluster may have listed the other one as its secondary.
            if (decision.HasWitness && WitnessChange.MustRelease(current.Role, configuration))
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
            var next = current with { Meta = meta, ChangeId = operationId, OwnBroadcastId = decision.BroadcastId };
            return await configurations.PutInForceAsync(current, next, forced, ct);
        }
    }

    // They would hold the channels' logs for the lost successor. They are read first: a later attach changes them before the configuration.
    private async Task<bool> EndTasksAsync(PromotionDecision decision, CancellationToken ct)
    {
        var rows = await tasks.ListAsync(ct);
        var isDue = ((await configurations.ReadAsync(ct)).OwnBroadcastId ?? 0) < decision.BroadcastId;
        if (isDue)
        {
            var open = rows.Where(r => r.Task.State != CdcTaskState.Ended);
            await tasks.WriteAsync(rows, [.. open.Select(r => r.Task with { State = CdcTaskState.Ended })], ct);
        }

        return isDue;
    }

    // Prefers the source that the channels name, since another configuration may have arrived here.
    private LeftSource? LeftBy(IReadOnlyList<AppendedChannel> appended, ReplicateConfigurationMeta current)
    {
        var checkpoints = appended.Select(a => a.LastReplicated).OfType<ReplicateCheckpoint>().ToList();
        var source = checkpoints.FirstOrDefault()?.ClusterId ?? ReplicateRoles.SourceOf(current.Configuration, cluster.Id);
        return source is null
            ? current.Left
            : new LeftSource(
                source,
                checkpoints.Where(t => t.ClusterId == source).Select(t => t.TimeTick).DefaultIfEmpty().Max(),
                appended.ToDictionary(a => VChannels.ChannelOf(a.VChannel), a => a.Ack.Lsn, StringComparer.Ordinal));
    }
}
