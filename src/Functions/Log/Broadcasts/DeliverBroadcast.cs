using System.Text.Json.Serialization;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Failover;
using Baton.Functions.Runtime;

namespace Baton.Functions.Log.Broadcasts;

/// <summary>The result of a round of delivery.</summary>
/// <param name="Missing">The vchannels that still lack the broadcast.</param>
/// <param name="WaitsFor">An earlier broadcast whose callback must run first.</param>
/// <param name="Overtaken">This cluster has become a secondary, so the broadcast must release its locks.</param>
internal sealed record DeliveryProgress(IReadOnlyList<MissingVChannel> Missing, long? WaitsFor = null, bool Overtaken = false)
{
    /// <summary>Delivered everywhere, callback done.</summary>
    [JsonIgnore]
    public bool Done => Missing.Count == 0 && WaitsFor is null;

    public string Describe() => WaitsFor is { } ahead
        ? $"is waiting for the callback of broadcast {ahead}"
        : $"is missing on {StepText.List([.. Missing.Select(m => $"{m.VChannel}: {m.Reason}")])}";
}

internal sealed record MissingVChannel(string VChannel, string Reason);

/// <summary>
/// Activity: one idempotent round of delivery. Appends to the missing vchannels in parallel, and stores their acks in one write. When all
/// have acked, <see cref="CallbackRunner"/> finishes the task. A tombstone is left alone.
/// </summary>
internal sealed class DeliverBroadcast(
    BroadcastStore broadcasts,
    ChannelControl channels,
    CallbackRunner callbacks,
    ClusterStateStore states,
    ReplicateConfigurationStore configurations,
    ClusterOptions cluster,
    TimeProvider time,
    ILogger<DeliverBroadcast> logger)
{
    [Function(nameof(DeliverBroadcast))]
    public async Task<DeliveryProgress> RunAsync([ActivityTrigger] BroadcastInput delivery, CancellationToken cancellationToken)
    {
        var stored = await broadcasts.ReadUnlessCollectedAsync(delivery.BroadcastId, cancellationToken);
        if (stored is not { Task: { State: BroadcastState.Pending or BroadcastState.Replicated } task })
        {
            return new DeliveryProgress([]);
        }

        if (task.PendingVChannels.Count > 0)
        {
            var (progress, acked) = await AppendMissingAsync(task, cancellationToken);
            task = acked;
            if (!progress.Done)
            {
                return progress with { Overtaken = await IsOvertakenAsync(task, cancellationToken) };
            }
        }

        return new DeliveryProgress([], WaitsFor: await callbacks.RunAsync(stored with { Task = task }, cancellationToken));
    }

    // A secondary's nodes accept only configuration changes. Any other broadcast's locks would block a promotion.
    private async Task<bool> IsOvertakenAsync(BroadcastTask task, CancellationToken cancellationToken) =>
        task.State == BroadcastState.Pending
        && !BroadcastRules.IsConfigChange(task.Message)
        && ReplicateRoles.RoleOf((await configurations.ReadAsync(cancellationToken)).Meta.Configuration, cluster.Id)
            == ClusterRole.Secondary;

    private async Task<(DeliveryProgress Progress, BroadcastTask Task)> AppendMissingAsync(
        BroadcastTask task, CancellationToken cancellationToken)
    {
        var known = new KnownState((await states.ReadAsync(cancellationToken)).State);
        var appends = await Task.WhenAll(task.PendingVChannels.Select(v => AppendAsync(task, v, known, cancellationToken)));
        var now = time.GetUtcNow();
        var acked = await broadcasts.UpdateAsync(
            task.BroadcastId,
            t => appends.Where(a => a.Ack is not null)
                .Aggregate(t, (current, a) => BroadcastRules.Ack(current, t.BroadcastId, a.VChannel, a.Ack!, t.Message, now)),
            cancellationToken);
        var missing = appends.Where(a => a.Ack is null).Select(a => new MissingVChannel(a.VChannel, a.Reason!));
        return (new DeliveryProgress([.. missing]), acked);
    }

    private async Task<(string VChannel, BroadcastAck? Ack, string? Reason)> AppendAsync(
        BroadcastTask task, string vchannel, KnownState known, CancellationToken cancellationToken)
    {
        try
        {
            return (vchannel, (await channels.AppendAsync(task.BroadcastId, vchannel, task.Message, known, cancellationToken)).Ack, null);
        }
        catch (Exception e) when (e is NodeCallException or ApiException)
        {
            logger.LogWarning(
                "Broadcast {BroadcastId} could not be appended to {VChannel}: {Reason}", task.BroadcastId, vchannel, e.Message);
            return (vchannel, null, e.Message);
        }
    }
}
