using System.Text.Json;
using Baton.Core.Cluster.Hooks;
using Baton.Core.Http.Messages;
using Baton.Core.Monitoring.Hooks;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Hosting;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Runtime;
using Baton.Functions.Runtime.Messaging;

namespace Baton.Functions.Pairs;

/// <summary>
/// Calls the veto hook before a promotion writes anything. For a planned one, which is not urgent, no response counts as a rejection. The
/// request may skip the hook.
/// </summary>
internal sealed class PromotionVeto(
    HookOptions options,
    HookClient client,
    OperationStore operations,
    TimelineStore timeline,
    ClusterOptions cluster,
    TimeProvider time,
    IdSource ids,
    ILogger<PromotionVeto> logger)
{
    private const string SkipAdvice = "To skip the hook, send \"ignoreVeto\": true, or run `baton switchover --ignore-veto`.";

    /// <summary>The hook's consent to a normal update; null if it was not called. A dry run leaves no timeline entry.</summary>
    /// <exception cref="ApiException"><see cref="ApiErrorCode.Conflict"/>: the hook rejects it, or does not respond.</exception>
    public async Task<VetoAnswer?> AskAsync(
        UpdateReplicateConfigurationRequest update, ReplicateConfigurationMeta current, bool dryRun, CancellationToken cancellationToken)
    {
        if (options.VetoUrl is not { } hook
            || PlannedPromotion.PromotedBy(current.Configuration, update.Configuration, cluster.Id) is not { } to
            || await IsRunningAsync(update.Configuration!, current, cancellationToken))
        {
            return null;
        }

        var id = $"msg_{ids.NewGuid():N}";
        if (update.IgnoreVeto)
        {
            await RecordAsync("was requested without calling the veto hook");
            return null;
        }

        var planned = new HookEvent(PlannedPromotion.Type, new PlannedPromotion(cluster.Id, to, current.Version, dryRun));
        var body = JsonSerializer.SerializeToUtf8Bytes(planned.ToBody(id, time.GetUtcNow()), BatonJson.Options);
        var reply = await client.PostAsync(hook, id, body, readBody: true, cancellationToken);
        var verdict = reply.Problem is null ? VetoAnswer.Read(reply.Body) : null;
        if (verdict is { Allow: true })
        {
            return verdict with { Reason = verdict.Reason is null ? null : OneLine.Of(verdict.Reason) };
        }

        var silence = reply.Problem ?? $"{hook.Authority} responded without \"allow\": true or false";
        var refusal = verdict is null
            ? $"the veto hook (Hooks:VetoUrl) must allow it, but {silence}"
            : $"the veto hook (Hooks:VetoUrl) rejected it: {OneLine.Of(verdict.Reason ?? "no reason given")}";
        await RecordAsync($"did not start: {refusal}");
        throw ApiError.Conflict($"Cluster {to} was not promoted: {refusal.TrimEnd('.')}. {SkipAdvice}").ToException();

        async Task RecordAsync(string what)
        {
            logger.LogWarning("The planned promotion of cluster {To} {What} (dry run: {DryRun})", to, what, dryRun);
            if (!dryRun)
            {
                var summary = $"The planned promotion of cluster {to} {what.TrimEnd('.')}.";
                var entry = new TimelineEntry(id, TimelineKinds.PromotionVeto, time.GetUtcNow(), summary);
                await timeline.AddAsync(entry.RequestedBy(CommandAuthor.Current), cancellationToken);
            }
        }
    }

    /// <summary>Why the hook refuses an automatic promotion, or null. Silence allows it: the hook may be in the lost region.</summary>
    public async Task<string?> AskAsync(AutomaticPromotion promotion, CancellationToken cancellationToken)
    {
        if (options.VetoUrl is not { } hook)
        {
            return null;
        }

        var id = $"msg_{ids.NewGuid():N}";
        var asked = new HookEvent(AutomaticPromotion.Type, promotion).ToBody(id, time.GetUtcNow());
        var reply = await client.PostAsync(
            hook, id, JsonSerializer.SerializeToUtf8Bytes(asked, BatonJson.Options), readBody: true, cancellationToken);
        if (reply.Problem is not null)
        {
            logger.LogWarning("The automatic promotion goes on without the veto hook: {Reason}", reply.Problem);
        }

        return reply.Problem is null && VetoAnswer.Read(reply.Body) is { Allow: false } verdict
            ? $"the veto hook (Hooks:VetoUrl) rejected it: {OneLine.Of(verdict.Reason ?? "no reason given").TrimEnd('.')}"
            : null;
    }

    // A repeated request joins the operation that the hook has allowed.
    private async Task<bool> IsRunningAsync(
        ReplicateConfiguration wanted, ReplicateConfigurationMeta current, CancellationToken cancellationToken) =>
        await operations.ReadHeadAsync(AlterOperationId.For(wanted, current), cancellationToken) is { Running: true };
}
