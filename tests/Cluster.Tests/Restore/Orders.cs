using Baton.Cli.Runtime.Text;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.Kafka;
using GroupMember = Baton.Cluster.Tests.Harness.Clients.GroupMember;

namespace Baton.Cluster.Tests.Restore;

/// <summary>The topic <c>orders</c>. At the time <see cref="At"/> it had a, b and c, and the group <c>billing</c> was at 2.</summary>
internal sealed class Orders(TestCluster cluster)
{
    private int _clients;

    public string At { get; private set; } = "";

    public static async Task<Orders> CreateAsync(TestCluster cluster, params string[] configs)
    {
        var orders = new Orders(cluster);
        await new AdminClient(orders.NewClient()).CreateTopicAsync("orders", 1, configs);
        await orders.WriteAsync("orders", "a", "b", "c");
        await orders.CommitAsync(2);
        orders.At = await orders.MarkAsync();
        return orders;
    }

    /// <summary>Also writes offsets 3 and 4, commits them, and deletes all records.</summary>
    public static async Task<Orders> CreateAndSpoilAsync(TestCluster cluster, params string[] configs)
    {
        var orders = await CreateAsync(cluster, configs);
        await orders.WriteAsync("orders", "d", "e");
        await orders.CommitAsync(5);
        await new AdminClient(orders.NewClient()).DeleteRecordsAsync(await orders.PartitionAsync("orders"), 5);
        return orders;
    }

    public KafkaClient NewClient() => new(cluster, $"app{++_clients}", new() { PointedAt = () => Primary.Region });

    public RegionClient Primary => cluster.Regions.Count == 1 ? cluster.A.Client : cluster.Pair.Primary;

    public string Restore(string options) => $"topics restore orders --at {At} {options} --yes -c {Primary}";

    /// <summary>A time that no clock's skew confuses with the events around it.</summary>
    public async Task<string> MarkAsync()
    {
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(3));
        var at = TimeText.Exact(cluster.Test.GetUtcNow());
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(3));
        return at;
    }

    /// <summary>The keys are the values' indexes. Returns the first offset.</summary>
    public async Task<long> WriteAsync(string topic, params string[] values) =>
        (await new Producer(NewClient(), null).SendAsync(topic, 0, [.. values.Select((v, key) => new Message(-1, $"{key}", v))])).Offset;

    public async Task<string> ReadAsync(string topic) => string.Join(
        ' ', (await Consumer.ReadAllAsync(NewClient(), await PartitionAsync(topic))).Messages.Select(m => $"{m.Offset}:{m.Value}"));

    public async Task<Partition> PartitionAsync(string topic)
    {
        var client = NewClient();
        return Partition.Of(await client.RetryAsync(() => client.TopicAsync(topic))).First();
    }

    public async Task<string[]> TopicsAsync() => [.. (await Primary.TopicsAsync()).Select(KafkaNames.Of).Order(StringComparer.Ordinal)];

    /// <summary>The topic is as it was, no temporary one is left, and a new message gets an unused offset, which is returned.</summary>
    public async Task<long> AssertRestoredAsync(string topic, long usedOffsets = 5, bool withGroups = false)
    {
        Assert.Equal("0:a 1:b 2:c", await ReadAsync(topic));
        var committed = await new GroupMember(NewClient(), "billing", topic).FetchOffsetsAsync([await PartitionAsync(topic)]);
        Assert.Equal(topic == "orders" || withGroups ? 2 : -1, committed[0]);
        Assert.DoesNotContain(await TopicsAsync(), RestoreRun.IsStagingName);
        var offset = await WriteAsync(topic, "new");
        Assert.InRange(offset, usedOffsets, long.MaxValue);
        return offset;
    }

    private async Task CommitAsync(long offset) =>
        Assert.Equal(KafkaError.None, await new GroupMember(NewClient(), "billing", "orders").CommitAsync(0, offset));
}
