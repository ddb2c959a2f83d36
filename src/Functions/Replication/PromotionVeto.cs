using System.Text.Json;
using Baton.Core.Api;
using Baton.Core.Hooks;
using Baton.Core.Ids;
using Baton.Core.Replication;
using Baton.Edge.Hosting;
using Baton.Functions.Hosting;
using Baton.Functions.Messaging;
using Baton.Functions.Operations;

namespace Baton.Functions.Replication;

/// <summary>
/// Shows a planned promotion to the hook that may refuse it, before anything is written. No answer is a refusal, too: whoever has set the
/// hook wants to be asked, and nobody waits for a planned change as for a failover. An order may go round it.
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
    private const string WayRound =
        "To skip the hook, send \"ignoreVeto\": true, or run `baton switchover --ignore-veto`.";

    /// <summary>Asks the hook about an update, where that is a planned promotion and there is a hook.</summary>
    /// <param name="update">The update, which is no force update.</param>
    /// <param name="inForce">The configuration in force.</param>
    /// <param name="dryRun">Nothing will be done, and nothing is put on the timeline.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>What the hook says; null where it was not asked.</returns>
    /// <exception cref="ApiException"><see cref="ApiErrorCode.Conflict"/>: it refuses, or says nothing.</exception>
    public async Task<VetoAnswer?> AskAsync(
        UpdateReplicateConfigurationRequest update,
        ReplicateConfigurationMeta inForce,
        bool dryRun,
        CancellationToken cancellationToken)
    {
        if (options.VetoUrl is not { } hook
            || PlannedPromotion.PromotedBy(inForce.Configuration, update.Configuration, cluster.Id) is not { } to
            || await IsUnderWayAsync(update.Configuration!, inForce, cancellationToken))
        {
            return null;
        }

        var id = $"msg_{ids.NewGuid():N}";
        if (update.IgnoreVeto)
        {
            await TellAsync("was requested without calling the veto hook");
            return null;
        }

        var planned = new HookEvent(PlannedPromotion.Type, new PlannedPromotion(cluster.Id, to, inForce.Version, dryRun));
        var body = JsonSerializer.SerializeToUtf8Bytes(planned.ToBody(id, time.GetUtcNow()), BatonJson.Options);
        var reply = await client.PostAsync(hook, id, body, wantsAnswer: true, cancellationToken);
        var answer = reply.Problem is null ? VetoAnswer.Read(reply.Answer) : null;
        if (answer is { Allow: true })
        {
            return answer with { Reason = answer.Reason is null ? null : OneLine.Of(answer.Reason) };
        }

        var silence = reply.Problem ?? $"{hook.Authority} responded without \"allow\": true or false";
        var refusal = answer is null
            ? $"the veto hook (Hooks:VetoUrl) must allow it, but {silence}"
            : $"the veto hook (Hooks:VetoUrl) rejected it: {OneLine.Of(answer.Reason ?? "no reason given")}";
        await TellAsync($"did not start: {refusal}");
        throw ApiError.Conflict($"Cluster {to} was not promoted: {refusal.TrimEnd('.')}. {WayRound}").ToException();

        async Task TellAsync(string what)
        {
            logger.LogWarning("The planned promotion of cluster {To} {What} (dry run: {DryRun})", to, what, dryRun);
            if (!dryRun)
            {
                var summary = $"The planned promotion of cluster {to} {what.TrimEnd('.')}.";
                var entry = new TimelineEntry(id, TimelineKinds.PromotionVeto, time.GetUtcNow(), summary);
                await timeline.AddAsync(entry.OrderedBy(CommandAuthor.Present), cancellationToken);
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
            hook, id, JsonSerializer.SerializeToUtf8Bytes(asked, BatonJson.Options), wantsAnswer: true, cancellationToken);
        if (reply.Problem is not null)
        {
            logger.LogWarning("The automatic promotion goes on without the veto hook: {Reason}", reply.Problem);
        }

        return reply.Problem is null && VetoAnswer.Read(reply.Answer) is { Allow: false } answer
            ? $"the veto hook (Hooks:VetoUrl) rejected it: {OneLine.Of(answer.Reason ?? "no reason given").TrimEnd('.')}"
            : null;
    }

    // Who asks for the same again joins what was allowed when it began.
    private async Task<bool> IsUnderWayAsync(
        Core.Replication.ReplicateConfiguration wanted, ReplicateConfigurationMeta inForce, CancellationToken cancellationToken) =>
        await operations.ReadHeadAsync(AlterOperationId.For(wanted, inForce), cancellationToken) is { Running: true };
}
