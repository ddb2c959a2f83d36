using Baton.Core.Log.Broadcasts;
using Baton.Core.Log.Channels;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion.Witness;
using Baton.Functions.Cluster;
using Baton.Functions.Log.Broadcasts;
using Baton.Functions.Runtime;

namespace Baton.Functions.Pairs;

/// <summary>
/// Applies a broadcast's replicate configuration once every channel has it. Other kinds of broadcast have no callback.
/// <code>
/// writes, in this order                         a crash leaves
/// new CDC tasks; superseded ones ended          hidden tasks above the current version: the next run finds them, and adds the rest
/// the configuration's row, with version + 1     no timeline entry. The row names the broadcast, so a repeat writes nothing
/// and without a supersession
/// </code>
/// So the current configuration always has its tasks. Tasks are read before the configuration, and both are written only if unchanged. A
/// worker that stalled while others went on loses its write, and decides again.
/// </summary>
internal sealed class ConfigurationCallback(
    ReplicateConfigurationStore configurations,
    CdcTaskStore tasks,
    TimelineStore timeline,
    WitnessGuard witness,
    ClusterOptions cluster,
    TimeProvider time,
    ConditionalWrite conditional,
    ILogger<ConfigurationCallback> logger) : IBroadcastCallback
{
    public async Task RunAsync(StoredBroadcast broadcast, CancellationToken cancellationToken)
    {
        var task = broadcast.Task;
        if (!HasWork(task))
        {
            return;
        }

        var change = task.Message.AlterReplicateConfig!;
        var (refused, changed) = await conditional.RunAsync(
            "the replicate configuration", ct => ApplyAsync(broadcast, change, ct), cancellationToken);
        if (refused is not null)
        {
            logger.LogWarning("Rejected the configuration of broadcast {BroadcastId}: {Reason}", task.BroadcastId, refused);
            await AddEntryAsync(
                TimelineKinds.ConfigurationRefused,
                broadcast,
                $"A configuration from cluster {broadcast.SourceClusterId} was rejected: {refused}.",
                cancellationToken);
        }
        else if (changed)
        {
            await AddEntryAsync(
                TimelineKinds.ConfigurationApplied,
                broadcast,
                $"The configuration of broadcast {task.BroadcastId} was applied.",
                cancellationToken);
        }
    }

    /// <summary>False also for a promotion's own broadcast: the promotion applies it, and a callback would undo that.</summary>
    public static bool HasWork(BroadcastTask task) =>
        task.Message.AlterReplicateConfig is { Ignored: false } change && !(change.Forced && task.State == BroadcastState.Pending);

    private static string ChangeId(long broadcastId) => BroadcastViews.OperationId(broadcastId);

    private async Task<(string? Refused, bool Changed)> ApplyAsync(
        StoredBroadcast broadcast, AlterReplicateConfig change, CancellationToken cancellationToken)
    {
        var rows = await tasks.ListAsync(cancellationToken);
        var stored = await configurations.ReadAsync(cancellationToken);
        if (stored.ChangeId == ChangeId(broadcast.Task.BroadcastId))
        {
            return (null, false);
        }

        var (refused, next) = Decide(stored, broadcast, change);
        if (next is null)
        {
            return (refused, false);
        }

        // The operation has unlisted the secondary. It may be listed again if that operation ended before its broadcast did.
        if (WitnessChange.MustRelease(stored.Role, change.Configuration))
        {
            var id = ChangeId(broadcast.Task.BroadcastId);
            return await witness.ReleaseAsync(id, change.Configuration, cancellationToken) is { } failure
                ? throw failure.ToException()
                : await ApplyAsync(broadcast, change, cancellationToken);
        }

        var cdc = new CdcChange(
            cluster.Id,
            stored.Meta.Configuration,
            change.Configuration,
            stored.Meta.Left,
            broadcast.Task.BroadcastId,
            stored.Meta.Version + 1,
            broadcast.Task.Acks.ToDictionary(a => VChannels.ChannelOf(a.Key), a => a.Value.Lsn, StringComparer.Ordinal),
            time.GetUtcNow());
        await tasks.WriteAsync(rows, CdcTaskRules.Apply([.. rows.Select(r => r.Task)], cdc), cancellationToken);
        next = next with { ChangeId = ChangeId(broadcast.Task.BroadcastId), Meta = next.Meta with { Left = CdcTaskRules.LeftAfter(cdc) } };
        var happened = PairEvent.Of(change.Configuration, cluster.Id, broadcast.Task.BroadcastId, change.IsFailback);
        await configurations.PutInForceAsync(stored, next, happened, cancellationToken);
        return (null, true);
    }

    private (string? Refused, StoredConfiguration? Next) Decide(
        StoredConfiguration stored, StoredBroadcast broadcast, AlterReplicateConfig change)
    {
        var arrived = broadcast.Task.State == BroadcastState.Replicated;

        // Two configurations of one source may complete at the same time; the older must not be written after the newer.
        if (arrived && stored.ArrivedFrom is not null && stored.ArrivedFrom == broadcast.SourceClusterId
            && stored.ArrivedBroadcastId > broadcast.Task.BroadcastId)
        {
            return ($"broadcast {stored.ArrivedBroadcastId} of the same source is newer", null);
        }

        // This worker stalled after reading the task. Another has applied it, and the configuration may have changed since.
        if (!arrived && stored.OwnBroadcastId >= broadcast.Task.BroadcastId)
        {
            return (null, null);
        }

        var origin = arrived ? new ConfigOrigin(broadcast.SourceClusterId ?? "", broadcast.SourceTimeTick ?? 0) : null;
        var decision = ConfigArrival.Decide(stored.Meta, cluster.Id, change, origin);
        return decision.Outcome switch
        {
            ConfigArrivalOutcome.Refuse => (decision.Reason, null),
            ConfigArrivalOutcome.Accept => (null, Accept(stored, broadcast, change, arrived)),
            _ => (null, null),
        };
    }

    // Keeps the record of an earlier promotion, so that older configurations stay rejected.
    private static StoredConfiguration Accept(
        StoredConfiguration stored, StoredBroadcast broadcast, AlterReplicateConfig change, bool arrived) => stored with
        {
            Meta = stored.Meta with { Configuration = change.Configuration, ForceUpdated = false, ForceUpdateTimestamp = null },
            ArrivedFrom = arrived ? broadcast.SourceClusterId : stored.ArrivedFrom,
            ArrivedBroadcastId = arrived ? broadcast.Task.BroadcastId : stored.ArrivedBroadcastId,
            OwnBroadcastId = arrived ? stored.OwnBroadcastId : broadcast.Task.BroadcastId,
        };

    private Task AddEntryAsync(string kind, StoredBroadcast broadcast, string summary, CancellationToken cancellationToken)
    {
        var (task, order) = (broadcast.Task, CommandAuthor.Of(broadcast.Task));
        var author = task.State == BroadcastState.Replicated ? CommandAuthor.ReportedBy(broadcast.SourceClusterId, order) : order;
        var operationId = BroadcastViews.OperationId(task.BroadcastId);
        var entry = new TimelineEntry($"{kind}-{task.BroadcastId}", kind, time.GetUtcNow(), summary, operationId);
        return timeline.AddAsync(entry.RequestedBy(author), cancellationToken);
    }
}
