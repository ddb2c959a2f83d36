using Baton.Core.Cluster;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Retention;
using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Jobs;
using Baton.Node.Cluster;
using Baton.Node.Log.Partitions;
using Baton.Node.Restore.Copying;
using Baton.Node.Runtime.Metrics;
using Baton.Node.Runtime.Settings;
using Baton.Storage.Wal;
using Microsoft.Extensions.Options;

namespace Baton.Node.Log.Channels.Upkeep;

/// <summary>Runs producer expiry, retention and compaction for this node's partitions. A slow or failing one holds up no other.</summary>
internal sealed partial class LogCleaner(
    ChannelTable channels,
    TopicPolicies policies,
    RestoreWindows windows,
    MetadataCopy metadata,
    NodeMetrics metrics,
    IOptions<NodeSettings> node,
    IOptions<WalOptions> wal,
    TimeProvider time,
    ILogger<LogCleaner> log) : IJobSource
{
    /// <summary>Intervals that a partition is left alone after a failure.</summary>
    private const int BackoffIntervals = 6;

    /// <summary>A node whose metadata is older deletes nothing: the topic may have been told to keep more.</summary>
    private static readonly TimeSpan MaxMetadataAge = TimeSpan.FromSeconds(3);

    private readonly TimeSpan _interval = TimeSpan.FromMilliseconds(node.Value.CleanupIntervalMs);

    /// <summary>Pacing says that blob writes cost money.</summary>
    private readonly CleanupBudget? _budget = WritePace.Slowest(wal.Value) > TimeSpan.Zero && node.Value.MaxCleanupDelayMs > 0
        ? new(TimeSpan.FromMilliseconds(node.Value.MaxCleanupDelayMs))
        : null;

    private Dictionary<Partition, Task> _running = [];

    public IEnumerable<Job> Jobs() =>
    [
        new("cleanup-schedule", "Restart the node: none of its partitions is expired or compacted.", ScheduleAsync)
        {
            Interval = _interval,
            DelaysFirstRun = true,
            OnStop = () => Task.WhenAll(_running.Values),
        },
    ];

    /// <summary>Runs an operator's request in place of a partition's next cleanup, with its topic's restore window in force.</summary>
    /// <exception cref="ApiException">Unavailable.</exception>
    public async Task<ErasureResult> RunAsync(Partition led, Func<Task<ErasureResult>> requestAsync, CancellationToken ct)
    {
        if (CurrentPolicy(led) is null)
        {
            throw new ApiException(ApiErrorCode.Unavailable, $"the leader of channel {led.Name} has stale metadata");
        }

        ErasureResult? result = null;
        await led.Erasure.LockedAsync(
            () => windows.CleanAsync(led, () => CurrentPolicy(led), async () => result = await requestAsync(), ct), ct);
        return result!;
    }

    private async Task ScheduleAsync(JobRun run)
    {
        await channels.YieldToClientsAsync(run.Token);
        _running = _running.Where(r => !r.Value.IsCompleted).ToDictionary();
        var sinceTxnId = TransactionRecovery.SinceTxnId(metadata.State);
        var idle = channels.Partitions().Where(led => !_running.ContainsKey(led) && CurrentPolicy(led) is not null).ToList();
        var granted = _budget?.Grant(
            idle.Where(led => led.Cleanup.Waiting is not null).ToDictionary(led => led, led => led.Cleanup.Waiting!),
            _interval,
            idle.Sum(led => led.Cleanup.TakeAppendedBytes()));
        foreach (var led in idle)
        {
            _running[led] = CleanAsync(led, sinceTxnId, isGranted: granted?.Contains(led) ?? true, run.Token);
        }
    }

    private TopicPolicy? CurrentPolicy(Partition led) =>
        channels.Find(MetadataChannel.Name) is not null || metadata.Age <= MaxMetadataAge ? PolicyOf(led) : null;

    // The records of a restored topic count their age from the restore. Else those that came of age meanwhile would go at once.
    private TopicPolicy? PolicyOf(Partition led)
    {
        var topic = metadata.State.FindPartition(led.Name)?.Topic;
        var policy = topic is null || (led.Cleanup.NeedsHold && !CleanupHold.IsRecorded(topic)) ? null : policies.Find(led.Name);
        return policy is not null && (time.GetUtcNow() - topic?.Restored?.At)?.TotalMilliseconds < policy.RetentionMs
            ? policy with { RetentionMs = null }
            : policy;
    }

    private async Task CleanAsync(Partition led, long sinceTxnId, bool isGranted, CancellationToken ct)
    {
        var health = led.Cleanup.Health;
        try
        {
            health.Began();
            await led.Transactions.ExpireProducersAsync(time.GetUtcNow().AddMilliseconds(-node.Value.ProducerIdExpirationMs), sinceTxnId);
            await led.Erasure.LockedAsync(() => windows.CleanAsync(led, Policy, ApplyPolicyAsync, ct), ct);

            // Work that waits for the budget has not been tried again.
            health.Paused();
            if (led.Cleanup.Waiting is null)
            {
                health.Succeeded();
            }
        }
        catch (Exception e) when (ct.IsCancellationRequested
            || e is WalFencedException or ObjectDisposedException or ApiException { Error.Code: ApiErrorCode.NotLeader })
        {
            health.Paused();
            LogStopped(log, led.Name, e.Message);
        }
        catch (Exception e)
        {
            metrics.CleanupFailed();
            var level = health.IsFailing ? LogLevel.Debug : LogLevel.Warning;
            LogFailed(log, level, e, led.Name, (long)(_interval * BackoffIntervals).TotalMilliseconds);
            health.Failed(e);
            await Task.Delay(_interval * BackoffIntervals, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        TopicPolicy? Policy() => CurrentPolicy(led);

        Task ApplyPolicyAsync() => isGranted ? led.Cleanup.RunAsync(Policy, ct) : led.Cleanup.CheckAsync(Policy, ct);
    }

    [LoggerMessage(Level = LogLevel.Debug, Message = "Stopped cleaning channel {Channel}, and its next leader continues: {Reason}")]
    private static partial void LogStopped(ILogger log, string channel, string reason);

    [LoggerMessage(Message = "Failed to apply retention or compaction to channel {Channel}; retrying in {BackoffMs} ms")]
    private static partial void LogFailed(ILogger log, LogLevel level, Exception exception, string channel, long backoffMs);
}
