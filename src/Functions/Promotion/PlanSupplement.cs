using System.Text.Json.Serialization;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Log.Channels;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Log.Broadcasts;

namespace Baton.Functions.Promotion;

/// <summary>The note "supplement". A broadcast takes about 70 bytes, a tenth of that compressed, so tens of thousands fit.</summary>
/// <param name="Steps">The broadcasts to complete, in the order of their ids.</param>
/// <param name="LeftIncomplete">All, if supplementation is off. Otherwise the steps that need a channel which this cluster lacks.</param>
internal sealed record SupplementPlan(IReadOnlyList<SupplementedBroadcast> Steps, IReadOnlyList<SupplementedBroadcast> LeftIncomplete)
{
    /// <summary>How many are complete afterwards.</summary>
    [JsonIgnore]
    public int Completed => Steps.ExceptBy(LeftIncomplete.Select(b => b.BroadcastId), b => b.BroadcastId).Count();
}

/// <summary>A broadcast, and how many vchannels lacked it. <c>MarkIgnored</c> is set for a stale configuration change.</summary>
internal sealed record SupplementedBroadcast(long BroadcastId, string Kind, int VChannels, bool MarkIgnored);

/// <summary>
/// Step 4, first part: stores the list of incomplete broadcasts, so that every attempt completes and reports the same ones. No more can
/// appear after step 2: the nodes have acked what they had, and accept nothing from the old primary.
/// </summary>
internal sealed class PlanSupplement(
    OperationStore operations,
    BroadcastStore broadcasts,
    ClusterStateStore states,
    ForceUpdateOptions forceUpdate,
    ILogger<PlanSupplement> logger)
{
    public const string NoteName = "supplement";

    public static Task<SupplementPlan?> ReadAsync(OperationStore operations, string operationId, CancellationToken cancellationToken) =>
        operations.ReadNoteAsync<SupplementPlan>(operationId, NoteName, cancellationToken);

    /// <summary>Returns the first plan that any attempt has stored.</summary>
    public async Task<SupplementPlan> RunAsync(string operationId, long broadcastId, CancellationToken cancellationToken)
    {
        await operations.RecordAsync(operationId, PromotionStep.Supplement, null, cancellationToken);
        var plan = await PreviewAsync(broadcastId, cancellationToken);
        foreach (var step in plan.Steps)
        {
            logger.LogInformation(
                "Promotion {OperationId}: broadcast {BroadcastId} is missing on {VChannels} vchannels (forceUpdate=true)",
                operationId, step.BroadcastId, step.VChannels);
        }

        return await operations.KeepNoteAsync(operationId, NoteName, plan, cancellationToken);
    }

    /// <summary>The broadcasts that are incomplete now, except the promotion's own. Writes nothing.</summary>
    public async Task<SupplementPlan> PreviewAsync(long broadcastId, CancellationToken cancellationToken)
    {
        var state = (await states.ReadAsync(cancellationToken)).State;
        var incomplete = BroadcastRules.Supplement(await broadcasts.ListIncompleteAsync(cancellationToken), broadcastId)
            .Select(s => (
                Broadcast: new SupplementedBroadcast(s.Task.BroadcastId, s.Task.Message.Kind, s.PendingVChannels.Count, s.MarkIgnored),
                LacksChannel: s.PendingVChannels.Any(v => !state.HasPChannel(VChannels.ChannelOf(v)))))
            .ToList();
        List<SupplementedBroadcast> all = [.. incomplete.Select(i => i.Broadcast)];
        return forceUpdate.Supplement
            ? new SupplementPlan(all, [.. incomplete.Where(i => i.LacksChannel).Select(i => i.Broadcast)])
            : new SupplementPlan([], all);
    }
}
