using Baton.Core.Api;
using Baton.Core.Broadcasts;
using Baton.Core.Cluster;
using Baton.Core.ForcedPromotion;
using Baton.Core.Replication;
using Baton.Functions.Broadcasts;
using Baton.Functions.Hosting;
using Baton.Functions.Operations;
using Baton.Functions.Replication;
using Baton.Functions.Topology;

namespace Baton.Functions.ForcedPromotion;

/// <summary>A promotion that is alone in the cluster and decided.</summary>
/// <param name="BroadcastId">The id that every append of it carries.</param>
/// <param name="Message">The forced configuration as a message, to every channel that the cluster had when it was decided.</param>
/// <param name="MirrorsTopics">The cluster's topics were mirrored, and so are promoted by the stored configuration alone.</param>
/// <param name="MaxLagMs">The bound on lag that the primary had.</param>
internal sealed record Fenced(long BroadcastId, BroadcastMessage Message, bool MirrorsTopics = false, long? MaxLagMs = null)
{
    /// <summary>It has won the witness, so the pair is restored afterwards.</summary>
    public bool HasWitness { get; init; }

    /// <summary>Its override could not write the witness, which is tried again afterwards.</summary>
    public bool SkippedWitness { get; init; }

    /// <summary>The cluster is no secondary, but a primary that was replaced, or may have been.</summary>
    public bool WasReplaced { get; init; }

    /// <summary>See <see cref="PromotionInput.AboveEpoch"/>.</summary>
    public long AboveEpoch { get; init; }
}

/// <summary>What became of fencing in. None of these: there is nothing left but to finish.</summary>
/// <param name="HeldBy">Not yet: these operations hold the lock.</param>
/// <param name="Fenced">It may go on.</param>
/// <param name="State">The cluster as it was then.</param>
/// <param name="Refused">A check failed under the lock.</param>
internal sealed record FenceState(
    IReadOnlyList<string>? HeldBy = null, Fenced? Fenced = null, ClusterState? State = null, ApiError? Refused = null);

/// <summary>
/// Step 1 of a promotion. Writes, in this order: the step; the lock, as the operation; the witness, if there is one, and the note
/// "pair"; the note "fence", which fixes broadcast id and channels;
/// the task of the forced configuration, pending, and the first timeline row. Whatever it was interrupted at, doing
/// it again writes what is missing: before the note the checks run again (an id allocated in vain is never used), after it they
/// do not, since appends may have begun.
/// </summary>
internal sealed class FenceIn(
    OperationStore operations,
    LockStore locks,
    BroadcastStore broadcasts,
    ReplicateConfigurationStore configurations,
    ClusterStateStore states,
    TimelineStore timeline,
    WitnessGuard witness,
    ForceUpdateOptions forceUpdate,
    ClusterOptions cluster,
    TimeProvider time,
    ILogger<FenceIn> logger)
{
    /// <summary>The note that holds the <see cref="Fenced"/>.</summary>
    public const string NoteName = "fence";

    /// <summary>The promotion as the note has it.</summary>
    public static async Task<Fenced> ReadAsync(OperationStore operations, string operationId, CancellationToken cancellationToken) =>
        await operations.ReadNoteAsync<Fenced>(operationId, NoteName, cancellationToken)
        ?? throw new InvalidOperationException($"Promotion {operationId} has not completed its FenceIn step.");

    /// <summary>One attempt to fence in.</summary>
    public async Task<FenceState> RunAsync(PromotionWork promotion, CancellationToken cancellationToken)
    {
        var id = promotion.OperationId;
        await operations.RecordStepAsync(id, PromotionSteps.FenceIn, nameof(PromotionSteps.FenceIn), null, cancellationToken);
        if (await locks.TryAcquireAsync(id, ResourceLocks.ExclusiveCluster, cancellationToken, first: true) is { } heldBy)
        {
            await operations.RecordStepAsync(id, PromotionSteps.FenceIn, nameof(PromotionSteps.FenceIn), $"waiting for {string.Join(", ", heldBy)}", cancellationToken);
            return new FenceState(HeldBy: heldBy);
        }

        var (noted, read) = (operations.ReadNoteAsync<Fenced>(id, NoteName, cancellationToken), states.ReadAsync(cancellationToken));
        await Task.WhenAll(noted, read);
        var state = (await read).State;
        if (await noted is not { } fenced)
        {
            var decided = await DecideAsync(promotion, state, cancellationToken);
            if (decided.Fenced is null)
            {
                return decided;
            }

            fenced = await operations.KeepNoteAsync(id, NoteName, decided.Fenced, cancellationToken);
        }

        var began = $"{fenced.Message.VChannels.Count} channels, broadcast {fenced.BroadcastId}"
            + (promotion.TakeBack ? ", as a take-back" : "")
            + (promotion.AboveEpoch > 0 ? $", above epoch {promotion.AboveEpoch}" : "")
            + (promotion.IgnoreWitness ? ", ignoring the witness" : "");
        await Task.WhenAll(
            broadcasts.AddAsync(BroadcastRules.Create(fenced.BroadcastId, fenced.Message, time.GetUtcNow()), cancellationToken),
            timeline.AddAsync(
                new TimelineEntry(
                    $"{id}-started",
                    TimelineKinds.PromotionStarted,
                    promotion.RequestedAt,
                    $"Forced promotion of cluster {cluster.Id} started: {began}.",
                    id).OrderedBy(promotion.Order),
                cancellationToken));
        logger.LogInformation("Promotion {OperationId} completed FenceIn: {Began} (forceUpdate=true)", id, began);
        return new FenceState(Fenced: fenced, State: state);
    }

    private async Task<FenceState> DecideAsync(PromotionWork promotion, ClusterState state, CancellationToken cancellationToken)
    {
        var id = promotion.OperationId;
        var (read, asked) = (
            configurations.ReadAsync(cancellationToken), WantedConfiguration.ReadAsync(operations, id, cancellationToken));

        // Asked again under the lock: one that slept before it took it, while another run was refused and ended the operation,
        // must not decide otherwise.
        var atWork = operations.IsAtWorkAsync(id, promotion.InstanceId, cancellationToken);
        await Task.WhenAll(read, asked, atWork);
        if (!await atWork)
        {
            return new FenceState();
        }

        var update = new UpdateReplicateConfigurationRequest(await asked, ForceUpdate: true)
        {
            IgnoreWitness = promotion.IgnoreWitness,
            TakeBack = promotion.TakeBack,
        };
        switch (await witness.AdmitPromotionAsync(await read, update, forceUpdate.Enabled, cancellationToken))
        {
            case ForceUpdateDecision.Refused(var error):
                return new FenceState(Refused: error);
            case ForceUpdateDecision.Unchanged:
                await operations.KeepResultAsync(id, new UpdateResult(UpdateOutcome.Unchanged), cancellationToken);
                return new FenceState();
            default:
                var left = (await read).Meta.Configuration!;
                var (lost, hasSkipped) = (await read).Role?.Witness is null
                    ? default
                    : await witness.ClaimAsync(id, await asked, promotion.IgnoreWitness, cancellationToken);
                if (lost is not null)
                {
                    return new FenceState(Refused: lost);
                }

                var hasWitness = left.Witness is not null && !promotion.IgnoreWitness;
                if (hasWitness)
                {
                    var pair = PlannedSwitchover.Turned(left, cluster.Id);
                    await operations.KeepNoteAsync(id, AutomaticOperations.PairNote, pair, cancellationToken);
                }

                var isReplaced = ReplicateRoles.SourceOf(left, cluster.Id) is null;
                var mirrorsTopics = left.Topics is not null || isReplaced;
                var message = ConfigurationMessage.Forced(state, await asked, mirrorsTopics);
                var broadcastId = await broadcasts.AllocateIdAsync(cancellationToken);
                var fenced = new Fenced(broadcastId, message, mirrorsTopics, isReplaced ? null : left.MaxLagMs);
                fenced = fenced with { HasWitness = hasWitness, SkippedWitness = hasSkipped, WasReplaced = isReplaced };
                return new FenceState(Fenced: fenced with { AboveEpoch = promotion.AboveEpoch });
        }
    }
}
