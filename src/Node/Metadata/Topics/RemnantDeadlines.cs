using Baton.Core.Log.Retention;
using Baton.Core.Monitoring.Audit;
using Baton.Core.Restore;
using Baton.Edge.Jobs;
using Baton.Node.Cluster;
using Baton.Node.Log;
using Baton.Node.Log.Partitions;
using Baton.Node.Metadata.Store;
using Baton.Storage.Wal.Store;

namespace Baton.Node.Metadata.Topics;

/// <summary>
/// Applies <c>max.compaction.lag.ms</c> to <see cref="TopicRemnants"/>. It stores nothing, so a new metadata leader searches again. Neither
/// job makes a call while nothing is due.
/// </summary>
internal sealed class RemnantDeadlines(
    MetadataStore store,
    RemnantEraser eraser,
    DeletedTopics deleted,
    WalStore logs,
    ICluster cluster,
    CleanupLimits limits)
{
    /// <summary>As often as partitions are checked.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private static readonly Author Deadline = new("the metadata leader", "max.compaction.lag.ms");

    private bool _mayHaveCondemnedLogs;

    /// <summary>Reads each deleted topic that has a deadline once, to learn whether and when it is due.</summary>
    public async Task SearchAsync(JobRun run)
    {
        var (restorable, found) = (store.Cached.Restorable, deleted.FirstReplacements);
        foreach (var topicId in found.Keys.Where(id => restorable.Find(id) is null))
        {
            found.TryRemove(topicId, out _);
        }

        foreach (var topic in restorable.All)
        {
            if (!found.ContainsKey(topic.TopicId) && RestoreWindow.DeadlineOf(topic.Config) is not null && IsClosed(topic))
            {
                found[topic.TopicId] = await FindFirstReplacementAsync(topic, run);
            }
        }
    }

    /// <summary>Erases what is due.</summary>
    public async Task EraseAsync(JobRun run)
    {
        var overdue = deleted.Overdue(store.Cached).FindAll(IsClosed)
            .ConvertAll(topic => new TopicRemnant(topic.KafkaName(), topic.TopicId, topic.DeletedAt));
        if (overdue.Count > 0 || _mayHaveCondemnedLogs)
        {
            _mayHaveCondemnedLogs = true;
            _mayHaveCondemnedLogs = (await eraser.EraseAsync(overdue, Deadline, run.Token)).Count > 0;
        }
    }

    // Until its channels have left the cluster, a leader may still append or compact.
    private bool IsClosed(RestorableTopic topic) => cluster.Known is { } known && !topic.Channels().Any(known.Channels.ContainsKey);

    private async Task<DateTimeOffset?> FindFirstReplacementAsync(RestorableTopic topic, JobRun run)
    {
        var times = new List<long?>();
        foreach (var channel in topic.Channels())
        {
            await limits.Compactions.WaitAsync(run.Token);
            try
            {
                // A damaged log may hold a replaced value.
                var found = await ReplacementSearch.RunAsync(logs, channel, long.MaxValue, limits.MaxKeys, run.Token);
                times.Add(found is null ? topic.DeletedAt.ToUnixTimeMilliseconds() : found.ReplacedMs);
                run.Progress();
            }
            finally
            {
                limits.Compactions.Release();
            }
        }

        return times.Min() is { } ms ? DateTimeOffset.FromUnixTimeMilliseconds(ms) : null;
    }
}
