using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.ReleasedData;

/// <summary>The member of the KIP-848 group <c>packing</c>, which reads <c>orders</c>.</summary>
/// <param name="Id">Its member id.</param>
/// <param name="Epoch">Its member epoch.</param>
/// <param name="Owned">Its partitions.</param>
internal sealed record PackingMember(string Id, int Epoch, IReadOnlyList<TopicIdPartitions> Owned)
{
    private const string Group = "packing";

    /// <summary>Sends a full heartbeat, and returns the member as the response leaves it.</summary>
    public async Task<PackingMember> HeartbeatAsync(RegionClient region)
    {
        var request = new ConsumerGroupHeartbeatRequest(
            Group, Id, Epoch, RebalanceTimeoutMs: 60_000, SubscribedTopicNames: ["orders"], TopicPartitions: Owned);
        var response = await region.RequestAsync<ConsumerGroupHeartbeatResponse>(request, r => r.Error);
        return new(Id, response.MemberEpoch, response.Assignment?.TopicPartitions ?? Owned);
    }

    /// <summary>It keeps its epoch and its partition. When it leaves, a successor gets that partition, and reads this value next.</summary>
    public async Task AssertContinuesAsync(RegionClient region, string next)
    {
        Assert.Equivalent(this, await HeartbeatAsync(region), strict: true);

        var leave = new ConsumerGroupHeartbeatRequest(Group, Id, MemberEpoch: -1);
        await region.RequestAsync<ConsumerGroupHeartbeatResponse>(leave, r => r.Error);
        var successor = new PackingMember("successor", 0, []);
        await region.Cluster.EventuallyAsync(
            "the successor has a partition", async () => (successor = await successor.HeartbeatAsync(region)).Owned.Count > 0);

        Assert.Equivalent(Owned, successor.Owned, strict: true);
        Assert.Equal(next, await region.NextOfAsync(Group, "orders-0"));
    }
}
