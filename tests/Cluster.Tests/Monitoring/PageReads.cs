using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Monitoring.Overview;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Monitoring;

/// <summary>What the status page reads, and the traffic that gives it something to show.</summary>
internal static class PageReads
{
    /// <summary>After this long a write is in a finished step, and no earlier survey is shared any more.</summary>
    public static TimeSpan Step { get; } = TimeSpan.FromMilliseconds(WriteCounts.StepMs);

    public static async Task<T> PageAsync<T>(this Region region, string path) =>
        (await region.Gateways[0].GetAsync<T>($"status/{path}")).Value;

    public static async Task ProduceAsync(this TestCluster cluster, string topic, int partition, int count)
    {
        var (producer, _) = await Producer.InitAsync(new KafkaClient(cluster, "producer", new ClientOptions()));
        await producer.SendAsync(topic, partition, [.. Enumerable.Repeat(new Message(-1, "key", new string('v', 100)), count)]);
    }

    public static async Task CommitAsync(
        this KafkaScenario s, string group, string topic, int partition, long offset, GroupMember? member = null)
    {
        OffsetCommitTopic[] offsets = [new(topic, [new(partition, offset)])];
        var request = new OffsetCommitRequest(group, member?.Generation ?? -1, member?.Id ?? "", null, -1, offsets);
        Assert.Empty(await s.Client.ErrorsAsync(request));
    }
}
