using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.ModernGroups;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Harness.Clients;

/// <summary>Who commits. The defaults are those of a consumer that assigns its own partitions.</summary>
internal sealed record GroupMetadata(string Group, int Generation = -1, string MemberId = "", string? InstanceId = null);

/// <summary>A group member that consumes one topic. With the classic protocol, the leader deals the partitions out in turn.</summary>
internal sealed partial class GroupMember(KafkaClient client, string group, string topic)
{
    private const string Protocol = "roundrobin", ProtocolType = "consumer";
    private const int RebalanceTimeoutMs = 20_000;

    public int SessionTimeoutMs { get; init; } = 15_000;

    /// <summary>Makes it a static member.</summary>
    public string? InstanceId { get; init; }

    /// <summary>Stands for the owned partitions, which make a subscription differ after a restart.</summary>
    public byte UserData { get; init; }

    public string Id { get; private set; } = "";

    public int Generation { get; private set; } = -1;

    public GroupMetadata Metadata => new(group, Generation, Id, InstanceId);

    /// <summary>Joins or rejoins, and returns its partitions.</summary>
    /// <exception cref="KafkaException">The group has moved on, and the member must join again.</exception>
    public async Task<Partition[]> JoinAsync()
    {
        var partitions = Partition.Of(await client.RetryAsync(() => client.TopicAsync(topic))).ToArray();
        if (client.UsesConsumerProtocol)
        {
            await client.RetryAsync(ReconcileAsync);
            return Array.FindAll(partitions, p => _assigned.Any(t => t.Partitions.Contains(p.Index)));
        }

        var joined = await client.RetryAsync(JoinOnceAsync);
        SyncGroupAssignment[] assignments =
        [
            .. joined.Members.Select((member, place) => new SyncGroupAssignment(
                member.MemberId,
                ConsumerProtocol.WriteAssignment(
                    0, [new(topic, [.. partitions.Select(p => p.Index).Where(index => index % joined.Members.Count == place)])]))),
        ];
        var request = new SyncGroupRequest(group, Generation, Id, InstanceId, ProtocolType, Protocol, assignments);
        var synced = await CallAsync<SyncGroupResponse>(request, TimeSpan.FromMilliseconds(RebalanceTimeoutMs));
        KafkaException.ThrowIf(synced.Error);
        var assigned = ConsumerProtocol.ReadAssignment(synced.Assignment)!.Partitions;
        return Array.FindAll(partitions, p => assigned.Any(t => t.Partitions.Contains(p.Index)));
    }

    /// <exception cref="KafkaException">The member must join again.</exception>
    public Task HeartbeatAsync() => client.InsistAsync(async () => client.UsesConsumerProtocol
        ? await ReconcileAsync() ? KafkaError.RebalanceInProgress : KafkaError.None
        : (await CallAsync<HeartbeatResponse>(new HeartbeatRequest(group, Generation, Id, null))).Error);

    public Task LeaveAsync() => client.UsesConsumerProtocol
        ? CallAsync<ConsumerGroupHeartbeatResponse>(new ConsumerGroupHeartbeatRequest(group, Id, MemberHeartbeat.Leave))
        : CallAsync<LeaveGroupResponse>(new LeaveGroupRequest(group, "", [new(Id, null)]));

    /// <summary>One attempt to commit an offset.</summary>
    public Task<KafkaError> CommitAsync(int partition, long offset) => CommitAsync([(partition, offset)]);

    /// <summary>The same for several.</summary>
    public async Task<KafkaError> CommitAsync(IEnumerable<(int Partition, long Offset)> offsets)
    {
        OffsetCommitPartition[] partitions = [.. offsets.Select(offset => new OffsetCommitPartition(offset.Partition, offset.Offset))];
        var request = new OffsetCommitRequest(group, Generation, Id, InstanceId, -1, [new(topic, partitions)]);
        return KafkaException.FirstOf((await CallAsync<OffsetCommitResponse>(request)).Topics);
    }

    /// <summary>The stable committed offsets; -1 where there is none.</summary>
    public async Task<Dictionary<int, long>> FetchOffsetsAsync(IEnumerable<Partition> partitions) =>
        (await FetchCommitsAsync(partitions.Select(p => p.Index))).ToDictionary(offset => offset.Index, offset => offset.Offset);

    /// <summary>The same with their metadata.</summary>
    public Task<List<FetchedOffset>> FetchCommitsAsync(IEnumerable<int> partitions) => client.RetryAsync(async () =>
    {
        TopicPartitions[] wanted = [new(topic, [.. partitions])];
        var response = await CallAsync<OffsetFetchResponse>(new OffsetFetchRequest("", null, [new(group, wanted)], RequireStable: true));
        KafkaException.ThrowIf(response.Groups[0].Error);
        var offsets = response.Groups[0].Topics.SelectMany(t => t.Partitions).ToList();
        offsets.ForEach(offset => KafkaException.ThrowIf(offset.Error));
        return offsets;
    });

    private async Task<JoinGroupResponse> JoinOnceAsync()
    {
        // Version 0 of Kafka's subscription: one topic, and user data.
        byte[] subscription = [0, 0, 0, 0, 0, 1, 0, (byte)topic.Length, .. topic.Select(c => (byte)c), 0, 0, 0, 1, UserData];
        while (true)
        {
            var request = new JoinGroupRequest(
                group, SessionTimeoutMs, RebalanceTimeoutMs, Id, InstanceId, ProtocolType, [new(Protocol, subscription)]);
            var joined = await CallAsync<JoinGroupResponse>(request, TimeSpan.FromMilliseconds(RebalanceTimeoutMs));
            if (joined.Error is KafkaError.MemberIdRequired or KafkaError.UnknownMemberId)
            {
                Id = joined.Error == KafkaError.MemberIdRequired ? joined.MemberId : "";
                continue;
            }

            KafkaException.ThrowIf(joined.Error);
            (Id, Generation) = (joined.MemberId, joined.Generation);
            return joined;
        }
    }

    private Task<TResponse> CallAsync<TResponse>(object request, TimeSpan wait = default) =>
        client.CallCoordinatorAsync<TResponse>(KafkaClient.GroupKey, group, request, wait);
}
