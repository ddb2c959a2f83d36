using Baton.Core.Repair;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;

namespace Baton.Functions.Repair;

/// <summary>A scan or a repair, and the orchestration instance that works on it.</summary>
internal sealed record RepairAttempt(RepairInput Input, string InstanceId);

/// <summary>The result of <see cref="AdvanceRepair"/>.</summary>
internal sealed record RepairOutcome(bool IsOver = false, ApiError? Error = null, DateTimeOffset? WaitingSince = null);

/// <summary>Activity: works on a scan or a repair for a few seconds.</summary>
/// <remarks>
/// <code>
/// step                         a crash behind it leaves
/// start a job on each leader   scans that nobody knows, which the next jobs replace
/// store the round              jobs that the next attempt polls
/// apply a job's scan           channels that wait a minute for their terms, and then fail and get another round
/// grant the terms              a job that ends by itself, and keeps its result
/// store the round's end        the channels for the next round
/// </code>
/// </remarks>
internal sealed class AdvanceRepair(
    OperationStore operations, RepairStore store, LeaderJobs jobs, ClusterStateStore states, TimeProvider time)
{
    private const int ResultStep = 99;

    /// <summary>With the last call to a node, it stays below <see cref="OperationSweep.FirstStallTimeout"/>.</summary>
    private static readonly TimeSpan Slice = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    [Function(nameof(AdvanceRepair))]
    public async Task<RepairOutcome> RunAsync([ActivityTrigger] RepairAttempt attempt, CancellationToken ct)
    {
        var began = time.GetTimestamp();
        var (id, waitingSince) = (attempt.Input.OperationId, attempt.Input.WaitingSince);
        if (await operations.ReadHeadAsync(id, ct) is not { Running: true } head || !head.IsAttemptOfThisRun(attempt.InstanceId))
        {
            return new(IsOver: true);
        }

        var stored = await store.ReadAsync(id, ct) ?? await store.ReplaceAsync(id, read: null, await BeginAsync(attempt.Input, ct), ct);
        RepairStep? shown = null;
        while (stored.Progress.Pending.Count > 0)
        {
            if (time.GetElapsedTime(began) >= Slice)
            {
                return new();
            }

            var (next, step, timeout) = await jobs.AdvanceAsync(head, stored.Progress, ct);
            if (step is not null && step != shown)
            {
                await operations.RecordStepAsync(id, step.Number, step.Name, step.Detail, ct);
                shown = step;
            }

            var now = time.GetUtcNow();
            if (now - (waitingSince ?? now) < timeout)
            {
                return new(WaitingSince: waitingSince ?? now);
            }

            waitingSince = null;
            if (ReferenceEquals(next, stored.Progress))
            {
                await Task.Delay(PollInterval, time, ct);
            }
            else
            {
                stored = await store.ReplaceAsync(id, stored, next, ct);
            }
        }

        return new(IsOver: true, Error: await ReportAsync(id, stored.Progress, ct));
    }

    private async Task<RepairProgress> BeginAsync(RepairInput input, CancellationToken ct)
    {
        if (RepairIds.IsScan(input.OperationId))
        {
            var state = (await states.ReadAsync(ct)).State;
            string[] channels = input.Channel is { } channel ? [channel] : [.. state.Channels.Keys.Order(StringComparer.Ordinal)];
            return new RepairProgress(channels) { WithoutSecondary = input.WithoutSecondary };
        }

        var scanId = RepairIds.ScanOf(input.OperationId);
        var scan = await store.ReadAsync(scanId, ct) ?? throw new InvalidOperationException($"Operation {scanId} has expired.");
        return scan.Progress.Confirm();
    }

    /// <summary>Records the result as the last step. Damage is no failure of a scan.</summary>
    private async Task<ApiError?> ReportAsync(string id, RepairProgress progress, CancellationToken ct)
    {
        var reports = progress.View.Channels;
        var failures = reports.Where(r => r.Status == RepairStatus.Failed).Select(r => $"channel {r.Channel}: {r.Error}").ToList();
        var result = progress.Confirmed is null
            ? $"Channels scanned: {progress.View.Scanned}, damaged: {reports.Count - failures.Count}"
            : $"Channels repaired: {reports.Count - failures.Count} of {reports.Count}";
        await operations.RecordStepAsync(id, ResultStep, "result", result, ct);
        return failures.Count == 0 ? null : new ApiError(ApiErrorCode.Conflict, StepText.List(failures));
    }
}
