using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;
using Baton.Core.Restore;
using Baton.Node.Cluster;
using Baton.Node.Log.Partitions;

namespace Baton.Node.Restore.Copying;

/// <summary>Applies each topic's restore window to its led partitions.</summary>
internal sealed class RestoreWindows(MetadataCopy metadata, ControlPlaneClient controlPlane, CleanupLimits limits, TimeProvider time)
{
    /// <summary>An unfinished restore holds its source no longer than this.</summary>
    private static readonly TimeSpan MaxHold = TimeSpan.FromDays(7);

    /// <summary>Runs a cleanup, and erases the records whose window has ended. That takes no blob write, and so no budget.</summary>
    /// <param name="led">The partition.</param>
    /// <param name="currentPolicy">Its topic's policy; null while that is not known to be current.</param>
    /// <param name="cleanAsync">Retention and compaction.</param>
    /// <param name="ct">Gives up.</param>
    public async Task CleanAsync(Partition led, Func<TopicPolicy?> currentPolicy, Func<Task> cleanAsync, CancellationToken ct)
    {
        // Before, so that a failing cleanup delays no erasure. After, since a deadline may leave no window for what it has removed.
        await ExpireAsync(led, currentPolicy, ct);
        await cleanAsync();
        await ExpireAsync(led, currentPolicy, ct);
    }

    private static async Task InSlotAsync(SemaphoreSlim slots, Func<bool> isDue, Func<Task> workAsync, CancellationToken ct)
    {
        if (!isDue())
        {
            return;
        }

        await slots.WaitAsync(ct);
        try
        {
            if (isDue())
            {
                await workAsync();
            }
        }
        finally
        {
            slots.Release();
        }
    }

    private async Task ExpireAsync(Partition led, Func<TopicPolicy?> currentPolicy, CancellationToken ct)
    {
        var removals = led.Log.Removals;
        await InSlotAsync(limits.Deletions, IsDue, () => removals.ExpireAsync(ct), ct);
        if (IsSearchDue())
        {
            await InSlotAsync(limits.Compactions, IsSearchDue, () => removals.SearchAsync(limits.MaxKeys, ct), ct);
            await InSlotAsync(limits.Deletions, IsDue, () => removals.ExpireAsync(ct), ct);
        }

        bool IsSearchDue() => currentPolicy() is { HasCompactionDeadline: true } && removals.IsSearchDue;

        // The search for restores goes through all topics, so it comes last.
        bool IsDue() => currentPolicy() is { } policy && RestoreWindow.Of(policy, controlPlane.RetainDeleted) is var window
            && removals.Follow(window) && removals.Follow(window with { RestoringAtMs = RestoringAtMs(led.Name) });
    }

    private long? RestoringAtMs(string channel)
    {
        var (state, now) = (metadata.State, time.GetUtcNow());
        var logs = state.FindPartition(channel)?.Topic.Logs;
        return state.Importing().Where(topic => now - topic.CreatedAt < MaxHold)
            .Select(topic => (topic.Lifecycle as TopicLifecycle.Restoring)?.Source)
            .Where(source => source?.Logs == logs).Min(source => source?.At.ToUnixTimeMilliseconds());
    }
}
