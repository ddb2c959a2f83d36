using Baton.Core.Http.Messages;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Log.Broadcasts;
using Baton.Functions.Runtime;

namespace Baton.Functions.Pairs;

/// <summary>How a normal update continues.</summary>
/// <param name="HeldBy">These operations hold the cluster lock.</param>
/// <param name="Ended">The configuration has been applied already.</param>
/// <param name="Refused">Why it is rejected.</param>
/// <param name="BroadcastId">The broadcast that a primary delivers; null on a secondary.</param>
internal sealed record AlterBegun(
    IReadOnlyList<string>? HeldBy = null, bool Ended = false, ApiError? Refused = null, long? BroadcastId = null);

/// <summary>The first attempt's decision. Later ones follow it, so a promotion cannot turn a secondary's wait into a broadcast.</summary>
/// <param name="BroadcastId">Null if a secondary waits, or the update is rejected.</param>
/// <param name="Refused">Why a switchover was aborted after it had paused the writes.</param>
internal sealed record AlterNote(long? BroadcastId, ApiError? Refused = null);

/// <summary>
/// Activity: takes the exclusive cluster lock, validates the update under it, and on a primary creates the broadcast. The
/// <see cref="AlterNote"/> stores the broadcast's id first, so an attempt after a crash creates the same task.
/// </summary>
internal sealed class BeginAlter(
    OperationStore operations,
    LockStore locks,
    BroadcastStore broadcasts,
    ReplicateConfigurationStore configurations,
    ClusterStateStore states,
    TopicHandover handover,
    RpoWithdrawal withdrawal,
    WitnessGuard witness,
    ClusterOptions cluster,
    TimeProvider time) : IExclusiveBroadcaster
{
    public const string NoteName = "way";

    public async Task<long?> ReadBroadcastIdAsync(string operationId, CancellationToken cancellationToken) =>
        (await operations.ReadNoteAsync<AlterNote>(operationId, NoteName, cancellationToken))?.BroadcastId;

    [Function(nameof(BeginAlter))]
    public async Task<AlterBegun> RunAsync([ActivityTrigger] AlterInput input, CancellationToken cancellationToken)
    {
        await operations.RecordStepAsync(input.OperationId, 1, "Begin", null, cancellationToken);
        if (await operations.ReadResultAsync<UpdateResult>(input.OperationId, cancellationToken) is not null)
        {
            return new AlterBegun(Ended: true);
        }

        var note = await operations.ReadNoteAsync<AlterNote>(input.OperationId, NoteName, cancellationToken);
        if (note is { Refused: { } aborted })
        {
            await handover.ResumeAsync(input.OperationId, cancellationToken);
            return new AlterBegun(Refused: aborted);
        }

        if (note is { BroadcastId: null })
        {
            return await WaitAsync(input, cancellationToken);
        }

        if (await locks.TryAcquireAsync(input.OperationId, ResourceLocks.ExclusiveCluster, cancellationToken) is { } heldBy)
        {
            return new AlterBegun(HeldBy: heldBy);
        }

        if (note is not null)
        {
            return await BroadcastAsync(input, note.BroadcastId.Value, cancellationToken);
        }

        var wanted = await WantedConfiguration.ReadAsync(operations, input.OperationId, cancellationToken);
        var stored = await configurations.ReadAsync(cancellationToken);
        var meta = stored.Meta;
        if (ReplicateEquality.Same(wanted, meta.Configuration))
        {
            await operations.KeepResultAsync(input.OperationId, new UpdateResult(UpdateOutcome.Unchanged), cancellationToken);
            return new AlterBegun(Ended: true);
        }

        if (input.IfVersion is { } version && version != meta.Version)
        {
            return new AlterBegun(Refused: ApiError.Conflict($"Configuration version {meta.Version} superseded this automatic update."));
        }

        var secondary = ReplicateRoles.RoleOf(meta.Configuration, cluster.Id) == ClusterRole.Secondary;
        if (input.OfSecondary && !secondary)
        {
            return new AlterBegun(Refused: CheckArrival.Overtaken(meta));
        }

        var state = (await states.ReadAsync(cancellationToken)).State;
        var before = input.RotateTokens ? ReplicateTokens.Rotated(meta, wanted) : meta;
        if (ReplicateConfigurationValidator.ValidateUpdate(wanted, before, stored.Superseded, cluster.Id, state) is { } error)
        {
            return await DecideAsync(input, error, stored.Role?.Handover?.OperationId == input.OperationId, cancellationToken);
        }

        if (secondary)
        {
            await operations.KeepNoteAsync(input.OperationId, NoteName, new AlterNote(null), cancellationToken);
            return await WaitAsync(input, cancellationToken);
        }

        var refusal = MirrorConfiguration.SuccessorIn(meta.Configuration, wanted, cluster.Id) is { } successor
            && (stored.Role as PairRole.Replaced)?.Successor.ClusterId != successor
            ? await HandOverAsync(input.OperationId, successor, wanted.Topics == meta.Configuration!.Topics, cancellationToken)
            : null;
        refusal ??= await witness.PrepareAsync(input, wanted, cancellationToken);
        var hasPaused = refusal is not null
            && (await configurations.ReadAsync(cancellationToken)).Role?.Handover?.OperationId == input.OperationId;
        return await DecideAsync(input, refusal, hasPaused, cancellationToken);
    }

    // A refusal is noted only where writes must be resumed. That raises the version, so the next request is another operation.
    private async Task<AlterBegun> DecideAsync(AlterInput input, ApiError? refusal, bool hasPaused, CancellationToken cancellationToken)
    {
        if (refusal is not null && !hasPaused)
        {
            return new AlterBegun(Refused: refusal);
        }

        var decided = refusal is null ? new AlterNote(await broadcasts.AllocateIdAsync(cancellationToken)) : new AlterNote(null, refusal);
        var note = await operations.KeepNoteAsync(input.OperationId, NoteName, decided, cancellationToken);
        return note.BroadcastId is { } broadcastId
            ? await BroadcastAsync(input, broadcastId, cancellationToken)
            : await RunAsync(input, cancellationToken);
    }

    // The successor would lack the topics that the change includes, and this cluster would then retire them.
    private async Task<ApiError?> HandOverAsync(string operationId, string successor, bool hasSameTopics, CancellationToken ct) =>
        hasSameTopics
            ? await handover.DrainAsync(operationId, successor, ct)
            : ApiError.InvalidArgument(
                "topics cannot change in an update that reverses the replication direction: send two separate updates");

    // A promotion must be able to overtake the wait.
    private async Task<AlterBegun> WaitAsync(AlterInput input, CancellationToken cancellationToken)
    {
        await locks.ReleaseAsync(input.OperationId, cancellationToken);
        return new AlterBegun();
    }

    private async Task<AlterBegun> BroadcastAsync(AlterInput input, long broadcastId, CancellationToken cancellationToken)
    {
        var state = (await states.ReadAsync(cancellationToken)).State;
        var wanted = await WantedConfiguration.ReadAsync(operations, input.OperationId, cancellationToken);
        await withdrawal.RunAsync(wanted, broadcastId, input.IgnoreWitness, cancellationToken);
        var isFailback = (await configurations.ReadAsync(cancellationToken)).Role is PairRole.Replaced replaced
            && replaced.Successor.ClusterId == ReplicateRoles.SourceOf(wanted, cluster.Id);
        var head = await operations.ReadHeadAsync(input.OperationId, cancellationToken);
        var message = ConfigurationMessage.Normal(state, wanted, cluster.Id, isFailback, head?.Order);
        await broadcasts.AddAsync(BroadcastRules.Create(broadcastId, message, time.GetUtcNow()), cancellationToken);
        return new AlterBegun(BroadcastId: broadcastId);
    }
}
