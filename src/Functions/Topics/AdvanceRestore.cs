using System.Globalization;
using System.Text.Json;
using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.Functions.Hosting;
using Baton.Functions.Operations;
using Baton.Functions.Topology;

namespace Baton.Functions.Topics;

/// <summary>A restore, and the orchestration instance that works on it.</summary>
internal sealed record RestoreAttempt(RestoreInput Input, string InstanceId);

/// <summary>The result of <see cref="AdvanceRestore"/>.</summary>
internal sealed record RestoreOutcome(bool HasAdvanced = false, bool IsOver = false, ApiError? Error = null);

/// <summary>Activity: runs rounds of a restore for a few seconds, and stores the progress after each.</summary>
internal sealed class AdvanceRestore(
    OperationStore operations, ClusterStateStore states, NodeClient nodes, TimelineStore timeline, TimeProvider time) : IAbandonedOperation
{
    /// <summary>With the last round, it stays below <see cref="OperationSweep.FirstStallTimeout"/>.</summary>
    private static readonly TimeSpan Slice = TimeSpan.FromSeconds(3);

    /// <summary>Outlasts a failover at a secondary.</summary>
    private static readonly TimeSpan AbsentSecondaryWait = TimeSpan.FromSeconds(30);

    /// <summary>Long, because a secondary may need hours to mirror a large copy.</summary>
    private static readonly TimeSpan StallTimeout = TimeSpan.FromHours(6);

    /// <inheritdoc/>
    public string Kind => RestoreOrchestration.Name;

    [Function(nameof(AdvanceRestore))]
    public async Task<RestoreOutcome> RunAsync([ActivityTrigger] RestoreAttempt attempt, CancellationToken ct)
    {
        var (id, began) = (attempt.Input.OperationId, time.GetTimestamp());
        if (await operations.ReadHeadAsync(id, ct) is not { Running: true } head || !head.IsAttemptOfThisRun(attempt.InstanceId))
        {
            return new(IsOver: true);
        }

        var (run, note) = (RunOf(attempt.Input, head), string.Create(CultureInfo.InvariantCulture, $"progress-{head.FirstAttempt}"));
        var progress = await operations.ReadNoteAsync<RestoreProgress>(id, note, ct) ?? new(RestoreStep.Create, head.StartedAt);
        if (progress.Revision == 0)
        {
            await ShowAsync(problem: null);
        }

        while (progress.Step != RestoreStep.Report)
        {
            if (time.GetElapsedTime(began) >= Slice)
            {
                return new(HasAdvanced: true);
            }

            var (next, problem) = await TryRoundAsync(run, progress, ct);
            if (next is null && progress.Step >= RestoreStep.Swap && time.GetUtcNow() - progress.AdvancedAt < Slice)
            {
                // Clients may be waiting for leaders that are just opening, and a durable timer can take seconds.
                await Task.Delay(Backoff.Confirmation.First, time, ct);
                continue;
            }

            if (next is null)
            {
                await ShowAsync(problem);
                return new();
            }

            var revised = next with { AdvancedAt = time.GetUtcNow(), Revision = progress.Revision + 1 };
            progress = await operations.ChangeNoteAsync<RestoreProgress>(
                id, note, stored => stored?.Revision >= revised.Revision ? stored : revised, ct);
            await ShowAsync(problem: null);
        }

        await ShowAsync(problem: null);
        var kind = progress.Error is null ? TimelineKinds.TopicRestored : TimelineKinds.OperationFailed;
        var entry = new TimelineEntry($"{id}-{head.FirstAttempt}", kind, progress.AdvancedAt, progress.Summarize(run), id)
        {
            Undo = progress.Undo(run) is { } undo ? [undo] : null,
        };
        await timeline.AddAsync(entry.RequestedBy(head.Order), ct);
        return new(IsOver: true, Error: progress.Error);

        Task ShowAsync(string? problem) =>
            operations.RecordStepAsync(id, (int)progress.Step, $"{progress.Step}", progress.Describe(run, problem), ct);
    }

    /// <inheritdoc/>
    public async Task<string?> UndoAsync(string operationId, CancellationToken cancellationToken)
    {
        var input = (await operations.ReadInputAsync(operationId, cancellationToken)).Deserialize<RestoreInput>(BatonJson.Options)!;
        var head = (await operations.ReadHeadAsync(operationId, cancellationToken))!;
        var (removed, problem) = await TryRoundAsync(RunOf(input, head), new(RestoreStep.Remove, head.AttemptAt), cancellationToken);
        return removed is null ? throw new ApiException(ApiErrorCode.Unavailable, problem!) : removed.Warning;
    }

    private static RestoreRun RunOf(RestoreInput input, OperationHead head) =>
        input.Request with { StartedMs = head.StartedAt.ToUnixTimeMilliseconds() };

    /// <summary>The next progress, or else what the restore waits for.</summary>
    private async Task<(RestoreProgress? Next, string? Problem)> TryRoundAsync(
        RestoreRun run, RestoreProgress progress, CancellationToken ct)
    {
        var round = new RestoreRound(run, progress, new RestoreNodes((await states.ReadAsync(ct)).State, nodes, ct));
        try
        {
            return (await round.RunAsync(), null);
        }
        catch (ApiException e)
        {
            return (AfterFailure(progress, e.Error), $"Waiting: {e.Error.Detail}");
        }
    }

    private RestoreProgress? AfterFailure(RestoreProgress progress, ApiError error)
    {
        var waited = time.GetUtcNow() - progress.AdvancedAt;
        if (RestoreNodes.IsFinal(error) || waited >= StallTimeout)
        {
            return progress.Step == RestoreStep.Remove
                ? progress with { Step = RestoreStep.Report, Warning = $"Its unfinished topic was not deleted. {error.Detail}" }
                : progress with { Step = RestoreStep.Remove, Error = error };
        }

        return error.Code == ApiErrorCode.SecondaryBehind && !progress.SkipsAbsent && waited >= AbsentSecondaryWait
            ? progress with { SkipsAbsent = true }
            : null;
    }
}
