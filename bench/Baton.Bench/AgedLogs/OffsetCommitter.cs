using Baton.Bench.Kafka;
using Baton.Core.Metadata;
using Confluent.Kafka;

namespace Baton.Bench.AgedLogs;

/// <summary>Grows <c>__metadata</c> as 100 consumers do that each commit one partition every 5 s.</summary>
internal sealed class OffsetCommitter(ReplicatedTopic topic)
{
    private const int StoredOffsets = 10_000;
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);
    private volatile TaskCompletionSource<DateTimeOffset>? _awaited;
    private int _refused;

    /// <summary>Commits that failed because no coordinator was available.</summary>
    public int Refused => Volatile.Read(ref _refused);

    /// <summary>Stores the offsets of other groups. Large metadata is snapshotted less often, so a new leader replays more.</summary>
    public async Task AddIdleGroupsAsync(CancellationToken ct)
    {
        var commands = Enumerable.Range(0, StoredOffsets / topic.Partitions).SelectMany(group => Enumerable.Range(0, topic.Partitions)
            .Select(ReplicatedTopic.Locate)
            .Select(MetadataCommand (at) => new CommitOffset($"idle-{group}", at.Topic, at.Partition, 1))
            .Prepend(new CreateConsumerGroup($"idle-{group}")));
        foreach (var some in commands.Chunk(MetadataLimits.MaxCommandsPerRequest))
        {
            await ReplicatedTopic.SendAsync(topic.Cluster, some, ct);
        }
    }

    /// <summary>When the first commit that begins after this call is acknowledged.</summary>
    public Task<DateTimeOffset> NextCommitAsync(CancellationToken ct) =>
        (_awaited = new(TaskCreationOptions.RunContinuationsAsynchronously)).Task.WaitAsync(AgedCluster.Timeout, ct);

    public Task RunAsync(CancellationToken stop) => ClientThread.RunAsync(() =>
    {
        var config = new ConsumerConfig(topic.ClientConfig()) { GroupId = "committing", EnableAutoCommit = false };
        using var consumer = new ConsumerBuilder<Ignore, Ignore>(config).Build();
        for (var commit = 0; !stop.IsCancellationRequested; commit++)
        {
            var (awaited, next) = (_awaited, DateTimeOffset.UtcNow + Interval);
            var (offset, partition) = Math.DivRem(commit, topic.Partitions);
            try
            {
                consumer.Commit([new TopicPartitionOffset(ReplicatedTopic.Locate(partition), offset)]);
                awaited?.TrySetResult(DateTimeOffset.UtcNow);
            }
            catch (KafkaException e) when (e.Error.Code is ErrorCode.GroupCoordinatorNotAvailable or ErrorCode.GroupLoadInProgress
                or ErrorCode.NotCoordinatorForGroup or ErrorCode.Local_WaitCoord or ErrorCode.RequestTimedOut)
            {
                Interlocked.Increment(ref _refused);
            }

            Thread.Sleep(Math.Max(0, (int)(next - DateTimeOffset.UtcNow).TotalMilliseconds));
        }
    });
}
