using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Log.Broadcasts;
using Baton.Functions.Pairs;
using Baton.Functions.Runtime;

namespace Baton.Functions.Promotion;

/// <summary>What a promotion has decided under the cluster lock: the note "fence".</summary>
/// <param name="BroadcastId">The id of all its appends.</param>
/// <param name="Message">The forced configuration, addressed to the channels that existed then.</param>
/// <param name="MirrorsTopics">The cluster's topics were mirrored, so storing the configuration promotes them.</param>
/// <param name="MaxLagMs">The bound on lag that the primary had.</param>
internal sealed record PromotionDecision(long BroadcastId, BroadcastMessage Message, bool MirrorsTopics = false, long? MaxLagMs = null)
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

/// <summary>Whether the promotion waits for the lock, or continues with a decision. With neither it ends, perhaps rejected.</summary>
internal sealed record LockOutcome(
    bool IsBlocked = false, PromotionDecision? Decision = null, ClusterState? State = null, ApiError? Refused = null);

/// <summary>
/// Step 1, shown as "FenceIn": takes the exclusive cluster lock, validates again, claims the witness and stores the decision. A retry
/// validates only if no decision is stored, since appends may have begun after that. An id allocated in vain is never used. Of two
/// concurrent requests, the first to take the lock decides the mode.
/// </summary>
internal sealed class LockAndDecide(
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
    ILogger<LockAndDecide> logger) : IExclusiveBroadcaster
{
    private const string NoteName = "fence";

    public static async Task<PromotionDecision> ReadAsync(
        OperationStore operations, string operationId, CancellationToken cancellationToken) =>
        await operations.ReadNoteAsync<PromotionDecision>(operationId, NoteName, cancellationToken)
        ?? throw new InvalidOperationException($"Promotion {operationId} has not completed its FenceIn step.");

    public async Task<long?> ReadBroadcastIdAsync(string operationId, CancellationToken cancellationToken) =>
        (await operations.ReadNoteAsync<PromotionDecision>(operationId, NoteName, cancellationToken))?.BroadcastId;

    public async Task<LockOutcome> RunAsync(PromotionInput promotion, CancellationToken cancellationToken)
    {
        var id = promotion.OperationId;
        await operations.RecordAsync(id, PromotionStep.FenceIn, null, cancellationToken);
        if (await locks.TryAcquireAsync(id, ResourceLocks.ExclusiveCluster, cancellationToken, first: true) is { } heldBy)
        {
            await operations.RecordAsync(id, PromotionStep.FenceIn, $"waiting for {string.Join(", ", heldBy)}", cancellationToken);
            return new LockOutcome(IsBlocked: true);
        }

        var noted = operations.ReadNoteAsync<PromotionDecision>(id, NoteName, cancellationToken);
        var read = states.ReadAsync(cancellationToken);
        await Task.WhenAll(noted, read);
        var state = (await read).State;
        if (await noted is not { } decision)
        {
            var outcome = await ValidateAsync(promotion, state, cancellationToken);
            if (outcome.Decision is null)
            {
                return outcome;
            }

            decision = await operations.KeepNoteAsync(id, NoteName, outcome.Decision, cancellationToken);
        }

        var began = $"{decision.Message.VChannels.Count} channels, broadcast {decision.BroadcastId}"
            + (promotion.TakeBack ? ", as a take-back" : "")
            + (promotion.AboveEpoch > 0 ? $", above epoch {promotion.AboveEpoch}" : "")
            + (promotion.IgnoreWitness ? ", ignoring the witness" : "");
        await Task.WhenAll(
            broadcasts.AddAsync(BroadcastRules.Create(decision.BroadcastId, decision.Message, time.GetUtcNow()), cancellationToken),
            timeline.AddAsync(
                new TimelineEntry(
                    $"{id}-started",
                    TimelineKinds.PromotionStarted,
                    promotion.RequestedAt,
                    $"Forced promotion of cluster {cluster.Id} started: {began}.",
                    id).RequestedBy(promotion.Order),
                cancellationToken));
        logger.LogInformation("Promotion {OperationId} completed FenceIn: {Began} (forceUpdate=true)", id, began);
        return new LockOutcome(Decision: decision, State: state);
    }

    private async Task<LockOutcome> ValidateAsync(PromotionInput promotion, ClusterState state, CancellationToken ct)
    {
        var id = promotion.OperationId;
        var (stored, wanted) = (configurations.ReadAsync(ct), WantedConfiguration.ReadAsync(operations, id, ct));

        // Checked again under the lock: while this run stalled, another may have been rejected and have ended the operation.
        var isRunning = operations.IsAtWorkAsync(id, promotion.InstanceId!, ct);
        await Task.WhenAll(stored, wanted, isRunning);
        if (!await isRunning)
        {
            return new LockOutcome();
        }

        var decision = await witness.AdmitPromotionAsync(
            await stored, await wanted, promotion.TakeBack, promotion.IgnoreWitness, forceUpdate.Enabled, ct);
        return decision switch
        {
            ForceUpdateDecision.Refused(var error) => new LockOutcome(Refused: error),
            ForceUpdateDecision.Unchanged => await KeepUnchangedAsync(id, ct),
            ForceUpdateDecision.Proceed => await DecideAsync(promotion, await stored, await wanted, state, ct),
        };
    }

    private async Task<LockOutcome> KeepUnchangedAsync(string operationId, CancellationToken ct)
    {
        await operations.KeepResultAsync(operationId, new UpdateResult(UpdateOutcome.Unchanged), ct);
        return new LockOutcome();
    }

    private async Task<LockOutcome> DecideAsync(
        PromotionInput promotion, StoredConfiguration stored, ReplicateConfiguration wanted, ClusterState state, CancellationToken ct)
    {
        var (id, former) = (promotion.OperationId, stored.Meta.Configuration!);
        var (lost, hasSkipped) = stored.Role?.Witness is null ? default : await witness.ClaimAsync(id, wanted, promotion.IgnoreWitness, ct);
        if (lost is not null)
        {
            return new LockOutcome(Refused: lost);
        }

        var hasWitness = former.Witness is not null && !promotion.IgnoreWitness;
        if (hasWitness)
        {
            await operations.KeepNoteAsync(id, AutomaticOperations.PairNote, PlannedSwitchover.Turned(former, cluster.Id), ct);
        }

        var isReplaced = ReplicateRoles.SourceOf(former, cluster.Id) is null;
        var mirrorsTopics = former.Topics is not null || isReplaced;
        var message = ConfigurationMessage.Forced(state, wanted, mirrorsTopics);
        var decision = new PromotionDecision(
            await broadcasts.AllocateIdAsync(ct), message, mirrorsTopics, isReplaced ? null : former.MaxLagMs)
        {
            HasWitness = hasWitness,
            SkippedWitness = hasSkipped,
            WasReplaced = isReplaced,
            AboveEpoch = promotion.AboveEpoch,
        };
        return new LockOutcome(Decision: decision);
    }
}
