using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;

namespace Baton.Cluster.Tests.Life;

/// <summary>
/// A consumer of each isolation level at each cluster of a pair. While a promotion may happen, each always has a fetch waiting, so it gets
/// a record that is visible only between two steps of the promotion.
/// </summary>
internal sealed class PromotionReaders(TestCluster cluster, Ledger ledger, Topics topics)
{
    private static readonly TimeSpan FetchWait = TimeSpan.FromSeconds(2), Backoff = TimeSpan.FromMilliseconds(250);

    private TaskCompletionSource _resumed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>They begin paused, because requests are what a life costs.</summary>
    public void Start()
    {
        foreach (var region in cluster.Regions.Count > 1 ? cluster.Regions : [])
        {
            cluster.Clock.Watch(RunAsync(region, readsUncommitted: false));
            cluster.Clock.Watch(RunAsync(region, readsUncommitted: true));
        }
    }

    public void Resume() => _resumed.TrySetResult();

    public void Pause() => _resumed = _resumed.Task.IsCompleted ? new(TaskCreationOptions.RunContinuationsAsynchronously) : _resumed;

    private async Task RunAsync(Region region, bool readsUncommitted)
    {
        var options = new ClientOptions { PinnedTo = region, RequestTimeout = TimeSpan.FromSeconds(10) };
        var client = new KafkaClient(cluster, $"tail.{region}.{(readsUncommitted ? "uncommitted" : "committed")}", options);
        var consumer = new Consumer(client) { ReadsUncommitted = readsUncommitted };
        Partition[] partitions =
        [
            topics.PartitionOf(Topics.Payments, 0), topics.PartitionOf(Topics.Payments, 1),
            topics.PartitionOf(Topics.Copy, 0), topics.PartitionOf(Topics.Orders, 1),
        ];
        while (client.Process.IsAlive)
        {
            await _resumed.Task;
            try
            {
                var polled = await consumer.PollAsync(partitions, FetchWait);
                polled.ForEach(readsUncommitted ? ledger.ReadUncommitted : ledger.Read);

                // One partition's error ends a fetch at once.
                await (polled.Count < partitions.Length ? client.Process.SleepAsync(Backoff) : Task.CompletedTask);
            }
            catch (IOException e)
            {
                await client.BackOffAsync(e, failures: e is KafkaException ? 1 : 3);
            }
        }
    }
}
