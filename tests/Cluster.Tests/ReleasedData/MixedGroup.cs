using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Coordination.Groups;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.ReleasedData;

/// <summary>A member of a <see cref="MixedGroup"/>.</summary>
/// <param name="Id">Its member id.</param>
/// <param name="Epoch">Its member epoch, or its generation.</param>
/// <param name="Partition">The one partition that it owns.</param>
internal sealed record MixedMember(string Id, int Epoch, int Partition);

/// <summary>A group with a classic member and one of the consumer protocol (KIP-848), which share the topic <c>tasks</c>.</summary>
/// <param name="Id">Its group id.</param>
/// <param name="Classic">The classic member, which founded it.</param>
/// <param name="Consumer">The other member.</param>
internal sealed record MixedGroup(string Id, MixedMember Classic, MixedMember Consumer)
{
    private const string Topic = "tasks";
    private const string Protocol = "range";
    private const string ProtocolType = "consumer";
    private const int TimeoutMs = 1_800_000;

    /// <summary>Has the classic member join and sync, and returns its partitions. As the leader it takes both.</summary>
    public async Task<IReadOnlyList<int>> JoinClassicAsync(RegionClient region)
    {
        // An eager member owns nothing when it joins.
        var subscription = ConsumerProtocol.WriteSubscription(new(1, [Topic], []));
        var request = new JoinGroupRequest(Id, TimeoutMs, TimeoutMs, Classic.Id, null, ProtocolType, [new(Protocol, subscription)]);
        var joined = await region.RequestAsync<JoinGroupResponse>(request, r => r.Error);
        var all = ConsumerProtocol.WriteAssignment(0, [new(Topic, [0, 1])]);
        return await SyncClassicAsync(region, joined.Generation, [.. joined.Members.Select(m => new SyncGroupAssignment(m.MemberId, all))]);
    }

    /// <summary>Sends the classic member's SyncGroup, and returns its partitions.</summary>
    public async Task<IReadOnlyList<int>> SyncClassicAsync(RegionClient region, int generation, SyncGroupAssignment[] assignments)
    {
        var request = new SyncGroupRequest(Id, generation, Classic.Id, null, ProtocolType, Protocol, assignments);
        var response = await region.RequestAsync<SyncGroupResponse>(request, r => r.Error);
        return ConsumerProtocol.ReadAssignment(response.Assignment)!.Partitions.Single().Partitions;
    }

    public async Task<KafkaError> HeartbeatClassicAsync(RegionClient region) =>
        (await region.TryRequestAsync<HeartbeatResponse>(new HeartbeatRequest(Id, Classic.Epoch, Classic.Id, null), r => r.Error)).Error;

    /// <summary>The epoch -1 leaves the group.</summary>
    public Task<ConsumerGroupHeartbeatResponse> HeartbeatConsumerAsync(RegionClient region, int epoch) =>
        region.RequestAsync<ConsumerGroupHeartbeatResponse>(new ConsumerGroupHeartbeatRequest(Id, Consumer.Id, epoch), r => r.Error);

    /// <summary>Has each member commit again what it had committed.</summary>
    public Task CommitAsync(RegionClient region) => Task.WhenAll(new[] { Classic, Consumer }.Select(member =>
        region.RequestAsync<OffsetCommitResponse>(
            new OffsetCommitRequest(Id, member.Epoch, member.Id, null, -1, [new(Topic, [new(member.Partition, 1)])]),
            r => r.Topics[0].Partitions[0].Error)));
}
