using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Pairs.Status;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Runtime;

namespace Baton.Functions.Pairs;

/// <summary>
/// The part of a switchover that comes before the new configuration is sent: the successor gets everything of the mirrored topics. Until
/// the configuration is sent this cluster stays the primary, so a switchover that fails changes nothing.
/// <code>
/// step      who changes what                               a crash leaves
/// approach  nobody: waits until the successor is close     nothing
/// pause     the configuration's row: WritesPaused          paused writes; the next attempt goes on with drain
/// drain     nobody: waits until the link is equal          the same
/// decide    the caller: the note, a broadcast or a refusal  the first note stays, so no attempt resumes writes that another hands over
/// resume    after a refusal, the configuration's row       paused writes; the next attempt finds the refusal and resumes
/// </code>
/// After a broadcast, the write that applies the new configuration ends the pause. Every write raises the row's version, which the nodes
/// must have read before they report.
/// </summary>
internal sealed class TopicHandover(
    ReplicateConfigurationStore configurations,
    OperationStore operations,
    MirrorNodes nodes,
    ConditionalWrite conditional,
    ILogger<TopicHandover> logger)
{
    /// <summary>Less than twice <see cref="OperationSweep.FirstStallTimeout"/>, or the second attempt would count as stalled too.</summary>
    private static readonly TimeSpan ApproachWithin = TimeSpan.FromSeconds(25);

    /// <summary>Less than a gateway holds a Kafka batch by default, so producers see no error if the switchover is called off.</summary>
    private static readonly TimeSpan DrainWithin = TimeSpan.FromSeconds(15);

    /// <summary>Null where the successor has everything and writes are paused, or where it has been promoted by force.</summary>
    public async Task<ApiError?> DrainAsync(string operationId, string successor, CancellationToken cancellationToken)
    {
        var stored = await configurations.ReadAsync(cancellationToken);
        if (stored.Role?.Handover?.OperationId != operationId)
        {
            var status =
                await WaitAsync(s => PlannedSwitchover.CheckTopics(s, successor).Passed, successor, ApproachWithin, cancellationToken);
            if (status is null)
            {
                return null;
            }

            if (PlannedSwitchover.CheckTopics(status, successor) is { Passed: false } far)
            {
                return ApiError.Conflict($"The switchover to {successor} did not start, and nothing was changed. {far.Detail}");
            }

            var step = $"writes are paused until {successor} has all mirrored topics"
                + (UnmirroredTopics.DescribeSwitchover(status) is { } unmirrored ? $". {unmirrored}" : "");
            await operations.RecordStepAsync(operationId, 1, "Begin", step, cancellationToken);
            await SetAsync(operationId, successor, cancellationToken);
        }

        var drained = await WaitAsync(IsEqual, successor, DrainWithin, cancellationToken);
        return drained is null || IsEqual(drained) ? null : ApiError.Conflict(
            "The switchover was aborted, and writes resume on this cluster: "
            + $"{successor} did not catch up within {DrainWithin.TotalSeconds} s. {CauseIn(drained)}");

        bool IsEqual(MirrorStatus status) => !status.TakesWrites && status.Links.Any(l => l.ClusterId == successor && l.IsEqual);
    }

    /// <summary>Ends the pause of this operation, if it has one.</summary>
    public Task ResumeAsync(string operationId, CancellationToken cancellationToken) =>
        SetAsync(operationId, successor: null, cancellationToken);

    /// <summary>Ends a pause whose operation ended before it had decided.</summary>
    public async Task ResumeIfAbandonedAsync(CancellationToken cancellationToken)
    {
        if ((await configurations.ReadStandingAsync(cancellationToken)).Role?.Handover?.OperationId is { } id
            && await operations.ReadHeadAsync(id, cancellationToken) is not { Running: true })
        {
            var refusal = new AlterNote(null, ApiError.Conflict("The switchover was aborted, because its operation had ended."));
            if ((await operations.KeepNoteAsync(id, BeginAlter.NoteName, refusal, cancellationToken)).BroadcastId is null)
            {
                await ResumeAsync(id, cancellationToken);
            }
        }
    }

    /// <summary>The problems other than the pause itself.</summary>
    private static string CauseIn(MirrorStatus paused)
    {
        var pauses = (paused.Reasons ?? []).Where(p => p.Reason.Code == ErrorReason.WritesPaused).Select(p => p.Detail);
        return string.Join(' ', paused.Problems.Except(pauses, StringComparer.Ordinal));
    }

    /// <summary>Null as soon as the successor is known to have been promoted: there is nothing to hand over then.</summary>
    private async Task<MirrorStatus?> WaitAsync(Func<MirrorStatus, bool> holds, string successor, TimeSpan timeout, CancellationToken ct)
    {
        var status = await nodes.WaitAsync(s => holds(s) || s.SupersededBy == successor, withPartitions: false, timeout, ct);
        return status.SupersededBy == successor ? null : status;
    }

    private Task<bool> SetAsync(string operationId, string? successor, CancellationToken cancellationToken) => conditional.RunAsync(
        "the replicate configuration",
        async ct =>
        {
            // The row before the note: an attempt that stalled until another had decided loses its write, or sees the note.
            var stored = await configurations.ReadAsync(ct);
            var isDue = successor is null
                ? stored.Role?.Handover?.OperationId == operationId
                : await operations.ReadNoteAsync<AlterNote>(operationId, BeginAlter.NoteName, ct) is null;
            if (isDue)
            {
                PairEvent happened = successor is null
                    ? new PairEvent.WritesResumed(operationId)
                    : new PairEvent.WritesPaused(successor, operationId);
                await configurations.ApplyAsync(stored, happened, ct);
                logger.LogInformation(
                    "Switchover {OperationId}: writes to topics {Change}", operationId, successor is null ? "resume" : "pause");
            }

            return isDue;
        },
        cancellationToken);
}
