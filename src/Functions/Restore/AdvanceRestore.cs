using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Runtime;

namespace Baton.Functions.Restore;

/// <summary>A restore, and the orchestration instance that works on it.</summary>
internal sealed record RestoreAttempt(RestoreInput Input, string InstanceId);

/// <summary>The result of <see cref="AdvanceRestore"/>.</summary>
internal sealed record RestoreOutcome(bool HasAdvanced = false, bool IsOver = false, ApiError? Error = null);

/// <summary>
/// Activity: works on a restore for a few seconds. It has the record created, copies the records, and then follows what the metadata
/// leader does. The record has the restore's state, and the operation's notes have only the progress of the copy. It also finishes the
/// operation: an activity for that would take two more queue hops.
/// </summary>
internal sealed class AdvanceRestore(
    OperationStore operations,
    ClusterStateStore states,
    NodeClient nodes,
    TimelineStore timeline,
    FinishOperation finish,
    TimeProvider time) : IAbandonedOperation
{
    /// <summary>With the last round, it stays below <see cref="OperationSweep.FirstStallTimeout"/>.</summary>
    private static readonly TimeSpan Slice = TimeSpan.FromSeconds(3);

    /// <inheritdoc/>
    public string Kind => RestoreOrchestration.Name;

    [Function(nameof(AdvanceRestore))]
    public async Task<RestoreOutcome> RunAsync([ActivityTrigger] RestoreAttempt attempt, CancellationToken ct)
    {
        var outcome = await RunSliceAsync(attempt, ct);
        if (outcome.IsOver)
        {
            await finish.RunAsync(new OperationEnd(attempt.Input.OperationId, attempt.InstanceId, outcome.Error), ct);
        }

        return outcome;
    }

    /// <inheritdoc/>
    public async Task<string?> UndoAsync(string operationId, CancellationToken cancellationToken)
    {
        var status = await TryEndAsync(operationId, "Its operation was abandoned.", cancellationToken);
        return status?.View.State is RestoreState.Swapped or RestoreState.Done ? "The restore has swapped, and finishes by itself." : null;
    }

    private async Task<RestoreOutcome> RunSliceAsync(RestoreAttempt attempt, CancellationToken ct)
    {
        var began = time.GetTimestamp();
        if (await operations.ReadHeadAsync(attempt.Input.OperationId, ct) is not { Running: true } head
            || !head.IsAttemptOfThisRun(attempt.InstanceId))
        {
            return new(IsOver: true);
        }

        var request = attempt.Input.ToRequest();
        var log = new RestoreLog(operations, timeline, head, time);
        var stall = new RestoreStall(operations, head, time);
        try
        {
            await log.BeginAsync(request, ct);
            var startedAt = DateTimeOffset.FromUnixTimeMilliseconds(head.StartedAt.ToUnixTimeMilliseconds());
            var status = await (await NodesAsync(ct)).BeginAsync(new RestoreBeginStep(head.Id, request, startedAt));
            while (status.View.State <= RestoreState.Swapped && time.GetElapsedTime(began) < Slice)
            {
                status = await AdvanceAsync(request, status, head, log, stall, ct);
            }

            return status.View.State <= RestoreState.Swapped
                ? new RestoreOutcome(HasAdvanced: status.View.WaitsFor is null)
                : new RestoreOutcome(IsOver: true, Error: await log.ReportAsync(status, ct));
        }
        catch (ApiException e)
        {
            if (RestoreNodes.IsFinal(e.Error) || await stall.IsOverAsync(ct))
            {
                return await FailAsync(head, e.Error, log, ct);
            }

            await log.WaitAsync(e.Error, ct);
            return new();
        }
    }

    private async Task<RestoreStatus> AdvanceAsync(
        RestoreRequest request, RestoreStatus status, OperationHead head, RestoreLog log, RestoreStall stall, CancellationToken ct)
    {
        var cluster = await NodesAsync(ct);
        if (status.View.State != RestoreState.Copying)
        {
            await stall.EndAsync(ct);
            await log.ShowAsync(status.View, ct);
            return await cluster.WatchAsync(head.Id);
        }

        // The metadata leader is about to cancel a restore that lacks a copy.
        if (status.Copies.Count < status.View.Topics.Count)
        {
            throw new ApiException(ApiErrorCode.Unavailable, "Its unfinished topic was deleted.");
        }

        foreach (var (index, copy) in status.Copies.Index())
        {
            var note = FormattableString.Invariant($"copy-{copy.TopicId}");
            var progress = await log.ReadProgressAsync(note, ct) ?? TopicProgress.Of(copy);
            if (!progress.IsCopied())
            {
                await log.ShowAsync(status.View, index, progress, ct);
                await log.StoreProgressAsync(note, await new CopyRound(request, copy, progress, cluster).RunAsync(), ct);
                await stall.EndAsync(ct);
                return status;
            }
        }

        return await cluster.CopiedAsync(head.Id);
    }

    /// <summary>Has the copies deleted. The restore may turn out to have ended for another reason, or to have swapped.</summary>
    private async Task<RestoreOutcome> FailAsync(OperationHead head, ApiError error, RestoreLog log, CancellationToken ct)
    {
        try
        {
            if (await TryEndAsync(head.Id, error.Detail, ct) is { View.State: > RestoreState.Swapped } ended)
            {
                return new(IsOver: true, Error: await log.ReportAsync(ended, ct));
            }
        }
        catch (ApiException e) when (RestoreNodes.IsFinal(error))
        {
            await log.WaitAsync(e.Error, ct);
            return new();
        }
        catch (ApiException e)
        {
            var cleanUp = $"`{RestoreLines.Cancel(head.Id)}` deletes its copies, once this is fixed: {e.Message}";
            error = error with { Detail = $"{error.Detail} {cleanUp}" };
        }

        await log.ReportAsync(error, ct);
        return new(IsOver: true, Error: error);
    }

    /// <summary>Null if the restore has no record here, or is another primary's to end.</summary>
    private async Task<RestoreStatus?> TryEndAsync(string id, string problem, CancellationToken ct)
    {
        try
        {
            return await (await NodesAsync(ct)).EndAsync(new RestoreIdStep(id, problem));
        }
        catch (ApiException e) when (e.Error.Code is ApiErrorCode.NotFound or ApiErrorCode.ReplicateViolation)
        {
            return null;
        }
    }

    private async Task<RestoreNodes> NodesAsync(CancellationToken ct) => new((await states.ReadAsync(ct)).State, nodes, ct);
}
