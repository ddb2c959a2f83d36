using System.Globalization;
using Baton.Bench.Kafka;
using Baton.DevHost.Clusters;
using Baton.Node.Log.Channels.Opening;
using Baton.Storage;
using Baton.TestLibrary;

namespace Baton.Bench.AgedLogs;

/// <summary>The logs that 10 MB/s leave after some days. Only the last MiB of each partition has its messages.</summary>
internal sealed class PastLoad(TimeSpan age, int partitions)
{
    private const long BytesPerSecond = 10_000_000;
    private const int StoredMessages = 16;
    private const int ReplicaBytes = 512 * 1024;

    private readonly LogHistory _history = LogHistory.OfSize((long)age.TotalSeconds * BytesPerSecond / partitions, age, StoredMessages);

    /// <summary>Starts a cluster whose topic has that past.</summary>
    public async Task<ReplicatedTopic> StartAsync(LocalMachine machine, string clusterId, Conditions conditions, CancellationToken ct)
    {
        // Nothing may expire, and no replica may ask for messages that are not stored. Restarted nodes need these too.
        Set("Wal__RetainMs", 2 * (long)age.TotalMilliseconds);
        Set("Wal__RetainBytes", long.MaxValue);
        Set("Replicas__RetainBytes", ReplicaBytes);
        Set("Replicas__SegmentBytes", ReplicaBytes);
        var cluster = await ReplicatedTopic.StartClusterAsync(machine, clusterId, conditions, ct);
        var writer = new AgedLogWriter(
            BatonStorage.Open(new StorageOptions { ConnectionString = cluster.StorageConnectionString }),
            clusterId,
            TimeProvider.System,
            (state, index) => new ChannelSnapshot(ChannelSnapshot.Present, state.EncodeSnapshot(), [], [], null, index)
            {
                EndLsn = state.LastLsn,
                Forgotten = state.Forgotten,
            }.Encode());
        await Parallel.ForAsync(0, partitions, new ParallelOptions { MaxDegreeOfParallelism = 8, CancellationToken = ct }, WriteAsync);
        var topic = await ReplicatedTopic.CreateAsync(cluster, partitions, ct);
        await topic.InSyncAsync(ct);
        return topic with { FirstOffset = _history.Messages };

        async ValueTask WriteAsync(int index, CancellationToken token)
        {
            var at = ReplicatedTopic.Locate(index);
            var log = new AgedLog(FormattableString.Invariant($"{at.Topic}-{at.Partition.Value}"), _history, DateTimeOffset.UtcNow);
            await writer.WriteBlobsAsync(log, segments: 1, token);
            await writer.WriteManifestAsync(log, token);
        }
    }

    private static void Set(string variable, long value) =>
        Environment.SetEnvironmentVariable(variable, value.ToString(CultureInfo.InvariantCulture));
}
