using Baton.Core.Coordination.Groups;
using Baton.DevHost.Clusters;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.ReleasedData;

/// <summary>A member of a <see cref="MixedGroup"/>.</summary>
/// <param name="Id">Its member id.</param>
/// <param name="Epoch">Its member epoch, or its generation.</param>
/// <param name="Partition">The one partition of <see cref="ImportingPair.Tasks"/> that it owns.</param>
public sealed record MixedMember(string Id, int Epoch, int Partition);

/// <summary>A group with a classic member and one of the consumer protocol (KIP-848), whose state outlives its process.</summary>
/// <param name="Id">Its group id.</param>
/// <param name="Classic">The classic member, which founded it.</param>
/// <param name="Consumer">The other member.</param>
public sealed record MixedGroup(string Id, MixedMember Classic, MixedMember Consumer)
{
    /// <summary>The offset that each member has committed.</summary>
    public const long CommittedOffset = 1;

    private const string Protocol = "range";
    private const string ProtocolType = "consumer";
    private const int TimeoutMs = 1_800_000;

    private static string Topic => ImportingPair.Tasks[0].Topic;

    /// <summary>Has the classic member join and sync. As the leader it takes all partitions.</summary>
    public async Task<(int Generation, IReadOnlyList<int> Partitions)> JoinClassicAsync(LocalCluster cluster)
    {
        var joined = await RawCall.SendAsync<JoinGroupResponse>(cluster, JoinRequest(Id, Classic.Id), r => r.Error);
        var all = ConsumerProtocol.WriteAssignment(0, [new(Topic, [.. ImportingPair.Tasks.Select(p => p.Partition.Value)])]);
        var assignments = joined.Members.Select(member => new SyncGroupAssignment(member.MemberId, all));
        return (joined.Generation, await SyncClassicAsync(cluster, joined.Generation, [.. assignments]));
    }

    /// <summary>Sends the classic member's SyncGroup, and returns its partitions.</summary>
    public async Task<IReadOnlyList<int>> SyncClassicAsync(
        LocalCluster cluster, int generation, IReadOnlyList<SyncGroupAssignment> assignments)
    {
        var request = new SyncGroupRequest(Id, generation, Classic.Id, null, ProtocolType, Protocol, assignments);
        var response = await RawCall.SendAsync<SyncGroupResponse>(cluster, request, r => r.Error);
        return ConsumerProtocol.ReadAssignment(response.Assignment)!.Partitions.Single().Partitions;
    }

    /// <summary>Sends the classic member's heartbeat, and returns whether it must join again.</summary>
    public async Task<bool> HeartbeatClassicAsync(LocalCluster cluster)
    {
        var request = new HeartbeatRequest(Id, Classic.Epoch, Classic.Id, null);
        var response = await RawCall.SendAsync<HeartbeatResponse>(
            cluster, request, r => r.Error == KafkaError.RebalanceInProgress ? KafkaError.None : r.Error);
        return response.Error == KafkaError.RebalanceInProgress;
    }

    /// <summary>Sends the other member's heartbeat. With <paramref name="owned"/> it is a full one.</summary>
    public Task<ConsumerGroupHeartbeatResponse> HeartbeatConsumerAsync(LocalCluster cluster, IReadOnlyList<TopicIdPartitions>? owned)
    {
        var request = new ConsumerGroupHeartbeatRequest(Id, Consumer.Id, Consumer.Epoch);
        var full = request with { RebalanceTimeoutMs = TimeoutMs, SubscribedTopicNames = [Topic], TopicPartitions = owned };
        return RawCall.SendAsync<ConsumerGroupHeartbeatResponse>(cluster, owned is null ? request : full, r => r.Error);
    }

    /// <summary>Has the member of the consumer protocol leave.</summary>
    public Task LeaveConsumerAsync(LocalCluster cluster) =>
        (this with { Consumer = Consumer with { Epoch = -1 } }).HeartbeatConsumerAsync(cluster, owned: null);

    /// <summary>Has each member commit <see cref="CommittedOffset"/> for its partition.</summary>
    public Task CommitAsync(LocalCluster cluster) => Task.WhenAll(new[] { Classic, Consumer }.Select(member =>
        RawCall.SendAsync<OffsetCommitResponse>(
            cluster,
            new OffsetCommitRequest(Id, member.Epoch, member.Id, null, -1, [new(Topic, [new(member.Partition, CommittedOffset)])]),
            r => r.Topics[0].Partitions[0].Error)));

    // An eager member owns nothing when it joins.
    private static JoinGroupRequest JoinRequest(string id, string memberId) => new(
        id, TimeoutMs, TimeoutMs, memberId, null, ProtocolType, [new(Protocol, ConsumerProtocol.WriteSubscription(new(1, [Topic], [])))]);
}
