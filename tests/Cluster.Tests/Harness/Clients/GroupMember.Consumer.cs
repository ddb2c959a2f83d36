using Baton.Core.Coordination.ModernGroups;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Harness.Clients;

/// <content>The consumer protocol (KIP-848). The application stops reading and calls <see cref="JoinAsync"/> after each change.</content>
internal sealed partial class GroupMember
{
    private IReadOnlyList<TopicIdPartitions> _assigned = [];

    /// <summary>Sends a heartbeat that confirms the last assignment. Returns whether there is a new one.</summary>
    private async Task<bool> ReconcileAsync()
    {
        (Id, Generation) = Id.Length == 0 ? (client.Random.GetHexString(32), MemberHeartbeat.Join) : (Id, Generation);
        var response = await CallAsync<ConsumerGroupHeartbeatResponse>(
            new ConsumerGroupHeartbeatRequest(group, Id, Generation, null, null, RebalanceTimeoutMs, [topic], null, null, _assigned));
        if (response.Error is KafkaError.UnknownMemberId or KafkaError.FencedMemberEpoch)
        {
            (Generation, _assigned) = (MemberHeartbeat.Join, []);
        }

        KafkaException.ThrowIf(response.Error);
        var before = _assigned;
        (Generation, _assigned) = (response.MemberEpoch, response.Assignment?.TopicPartitions ?? before);
        return !before.SelectMany(t => t.Partitions).SequenceEqual(_assigned.SelectMany(t => t.Partitions));
    }
}
