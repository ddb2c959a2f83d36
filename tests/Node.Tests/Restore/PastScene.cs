using Baton.Core.Log.Import;
using Baton.Core.Log.Retention;
using Baton.Core.Metadata;
using Baton.Kafka.Records;
using Baton.Node.Restore.Copying;
using Baton.Node.Tests.Log.Retention;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Restore;

/// <summary>The past of a <see cref="PartitionScene"/>.</summary>
internal static class PastScene
{
    /// <summary>The config for a window of a day.</summary>
    public const string OneDay = "file.delete.delay.ms=86400000";

    /// <summary>The configs with which every cleanup compacts all records.</summary>
    public const string Table = "cleanup.policy=compact segment.ms=1 min.cleanable.dirty.ratio=0";

    /// <summary>A time after all that has happened, and before all that follows.</summary>
    public static DateTimeOffset Mark(this PartitionScene scene)
    {
        scene.Time.Skew += TimeSpan.FromSeconds(2);
        return scene.Time.GetUtcNow().AddSeconds(-1);
    }

    /// <summary>Cleans the log after some time.</summary>
    public static Task CleanAfterAsync(this PartitionScene scene, double hours)
    {
        scene.Time.Skew += TimeSpan.FromHours(hours);
        return scene.CleanAsync();
    }

    public static Task DeleteBeforeAsync(this PartitionScene scene, long offset) =>
        scene.Led.Partition!.Kafka.DeleteMessagesAsync(offset + 1, default);

    public static async Task<bool> StoresAsync(this PartitionScene scene, string text) =>
        (await scene.BlobsAsync()).Values.Any(blob => blob.Contains(text, StringComparison.Ordinal));

    /// <summary>The messages that a restore would write.</summary>
    public static async Task<List<Message>> RestoreAsync(this PartitionScene scene, DateTimeOffset at)
    {
        var logs = scene.Leader.Services.GetRequiredService<PastLogs>();
        var (messages, endOffset) = (new List<Message>(), 0L);
        var plan = await logs.PlanAsync(new(scene.Channel, at), MetadataState.Empty, default);
        Assert.True((await logs.CopyAsync(plan, AppendAsync, default)).IsComplete);
        Assert.Null(plan.CheckCopy(endOffset));
        return messages;

        Task<long> AppendAsync(IReadOnlyList<ImportedBatch> batches, long offset, LogStart start)
        {
            messages.AddRange(SourceBatches.From(batches, endOffset).SelectMany(batch => TestBatches.Read(batch.Bytes)));
            endOffset = Math.Max(endOffset, offset);
            return Task.FromResult(endOffset);
        }
    }

    /// <summary>The last value of each key that is not deleted.</summary>
    public static IEnumerable<Message> AsTable(this IEnumerable<Message> log) =>
        log.GroupBy(m => m.Key, StringComparer.Ordinal).Select(key => key.Last()).Where(m => m.Value is not null).OrderBy(m => m.Offset);
}
