using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Log.Channels;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Text;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Log.Broadcasts;
using Baton.Functions.Pairs;
using Baton.Functions.Runtime;

namespace Baton.Functions.Promotion;

/// <summary>
/// Step 5, second part: stores the report as the operation's result, and publishes it.
/// <para>
/// The loss window starts at the oldest of the partitions', the cut's and the channels' times, so it is absent if one is unknown. If the
/// transactions are not done yet, <c>GET /api/mirror</c> has their result later.
/// </para>
/// </summary>
internal sealed class ReportPromotion(
    OperationStore operations,
    BroadcastStore broadcasts,
    TimelineStore timeline,
    TimeProvider time,
    ILogger<ReportPromotion> logger)
{
    /// <summary>Returns the first report that any attempt has stored.</summary>
    public async Task<PromotionReport> StoreAsync(
        PromotionInput promotion, PromotionDecision decision, SupplementPlan plan, TopicLoss? topics, CancellationToken cancellationToken)
    {
        var id = promotion.OperationId;
        var appended = AppendForcedConfig.ReadAsync(operations, id, cancellationToken);
        var steps = operations.ReadStepsAsync(id, cancellationToken);
        await Task.WhenAll(appended, steps);
        if (UnmirroredTopics.Describe(topics?.Patterns) is { } unmirrored)
        {
            await operations.RecordAsync(id, PromotionStep.Report, unmirrored, cancellationToken);
        }

        var report = Report(promotion, decision, await appended, plan, await steps, time.GetUtcNow());
        report = topics?.PromotedAs(promotion.PromoteAs).AddTo(report, promotion.RequestedAt) ?? report;
        if (!await operations.KeepResultAsync(id, new UpdateResult(UpdateOutcome.Applied, report), cancellationToken))
        {
            return (await operations.ReadResultAsync<UpdateResult>(id, cancellationToken))!.Promotion!;
        }

        PromotionMetrics.Finished(report, plan);
        logger.LogInformation("Promotion {OperationId}: {Summary} (forceUpdate=true)", id, Summary(report, decision));
        return report;
    }

    /// <summary>Adds the stored report to the timeline, and ends the promotion's own task. Both are idempotent.</summary>
    public async Task PublishAsync(
        PromotionInput promotion, PromotionDecision decision, PromotionReport report, CancellationToken cancellationToken)
    {
        var id = promotion.OperationId;
        var end = promotion.RequestedAt.AddMilliseconds(report.ElapsedMs);
        var summary = Summary(report, decision);
        var entry = new TimelineEntry($"{id}-finished", TimelineKinds.PromotionFinished, end, summary, id, Timings(report.Steps, end));
        await Task.WhenAll(
            timeline.AddAsync(entry.RequestedBy(promotion.Order), cancellationToken),
            EndBroadcastAsync(decision.BroadcastId, cancellationToken));
    }

    // An operation that crashed just before its end may resume after its tombstone was collected.
    private async Task EndBroadcastAsync(long broadcastId, CancellationToken cancellationToken)
    {
        if (await broadcasts.ReadUnlessCollectedAsync(broadcastId, cancellationToken) is { } stored)
        {
            var end = new BroadcastChange(stored, t => BroadcastRules.Tombstone(t, time.GetUtcNow()));
            await broadcasts.UpdateAsync([end], cancellationToken);
        }
    }

    private static PromotionReport Report(
        PromotionInput promotion,
        PromotionDecision decision,
        IReadOnlyList<AppendedChannel> appended,
        SupplementPlan plan,
        IReadOnlyList<OperationStep> steps,
        DateTimeOffset now)
    {
        var last = appended
            .Select(a => TakenOver.Of(
                VChannels.ChannelOf(a.VChannel), a.LastReplicated, a.Missing, isUnused: decision.MirrorsTopics && a.IsUnused == true))
            .ToList();
        return new PromotionReport(
            Channels: appended.Count,
            TransactionsRolledBack: appended.Sum(a => a.RolledBack),
            BroadcastsSupplemented: plan.Completed,
            BroadcastsIncomplete: [.. plan.LeftIncomplete.Select(b => b.BroadcastId).Distinct().Order()],
            LastReplicated: last,
            EstimatedLossWindowMs: TakenOver.LossWindowMs(last, promotion.RequestedAt),
            ElapsedMs: Math.Max(0, (long)(now - promotion.RequestedAt).TotalMilliseconds),
            Steps: steps);
    }

    private static string Summary(PromotionReport report, PromotionDecision decision) =>
        $"Forced promotion done in {report.ElapsedMs} ms: {report.Channels} channels, "
        + (report.Topics is { } topics ? $"{topics.Partitions.Count} mirrored partitions, " : "")
        + $"{report.TransactionsRolledBack} transactions rolled back, "
        + $"{report.BroadcastsSupplemented} broadcasts supplemented, {report.BroadcastsIncomplete.Count} left incomplete."
        + ModeOf(report.Topics, decision.HasWitness)
        + (UnmirroredTopics.Describe(report.Topics?.Patterns) is { } unmirrored ? $" {unmirrored}" : "")
        + (report.Topics?.Cut?.IncompleteTopics is { } incomplete ? $" Incomplete topics: {InWords.Few(incomplete)}." : "")
        + (TakenOver.UnknownLoss(report.LastReplicated) is { Count: > 0 } unknown
            ? $" The data loss is unknown: nothing had been replicated to {InWords.Few(unknown)}."
            : "")
        + (report.LastReplicated.Count(l => l.Missing is not null) is > 0 and var lacking
            ? $" {lacking} channels lack records that the old primary had deleted before it could send them."
            : "");

    private static string ModeOf(TopicLoss? topics, bool hasWitness) => topics?.Cut?.Mode switch
    {
        PromotionMode.Lossless => " Mirrored topics were promoted as lossless, under RPO 0"
            + (hasWitness ? "." : ", unless `baton rpo` had ended that on the primary after the last contact."),
        PromotionMode.Cut => $" Topics returned to their consistent cut, which set {topics.Partitions.Sum(p => p.SetAside)} offsets aside.",
        PromotionMode.KeepAll => " Topics kept all that had arrived, without a consistent cut.",
        _ => "",
    };

    private static List<TimelineStep> Timings(IReadOnlyList<OperationStep> steps, DateTimeOffset end) =>
        [.. steps.Select((s, i) => new TimelineStep(
            s.Name, Math.Max(0, (long)((i + 1 < steps.Count ? steps[i + 1].At : end) - s.At).TotalMilliseconds), s.Detail))];
}
