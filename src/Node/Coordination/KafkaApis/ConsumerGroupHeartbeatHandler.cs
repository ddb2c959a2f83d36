using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.ModernGroups;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Edge.Limits;
using Baton.Kafka.Messages;
using Baton.Node.Cluster;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Coordination.KafkaApis;

/// <summary>ConsumerGroupHeartbeat (KIP-848). A heartbeat that changes nothing costs no storage call.</summary>
internal sealed partial class ConsumerGroupHeartbeatHandler(
    MirrorRole role, LimitMonitor limits, IOptions<MetadataSettings> settings, ILogger<ConsumerGroupHeartbeatHandler> log)
    : IKafkaHandler<ConsumerGroupHeartbeatRequest>
{
    /// <summary>The heartbeat interval of a member that waits for partitions. Nobody reads them until it asks again.</summary>
    private const int WaitingIntervalMs = 1_000;

    // Members stay alive while writes are paused for a switchover, in case it is called off.
    public ValueTask<ApiError?> CheckRoleAsync(Coordinator coordinator, ConsumerGroupHeartbeatRequest request, CancellationToken ct) =>
        new(role.Mirror is { Handover: not null } ? null : coordinator.Store.CheckRole());

    public async Task<object> HandleAsync(
        Coordinator coordinator, ConsumerGroupHeartbeatRequest request, RequestContext context, CancellationToken ct)
    {
        var heartbeat = HeartbeatOf(request, context);
        var result = string.IsNullOrWhiteSpace(request.GroupId)
            ? new(GroupError.InvalidRequest, "GroupId must not be empty.")
            : heartbeat.Validate() ?? await coordinator.ConsumerGroups.HeartbeatAsync(request.GroupId, heartbeat, ct);
        Report(request, context, result);
        var intervalMs = result.IntervalMs ?? settings.Value.ConsumerHeartbeatIntervalMs;
        return new ConsumerGroupHeartbeatResponse(
            0,
            result.Error.ToKafka(),
            result.Message,
            request.MemberId,
            result.Epoch,
            result.IsWaiting ? Math.Min(intervalMs, WaitingIntervalMs) : intervalMs,
            result.Assignment is { } assigned ? new([.. assigned.Select(t => new TopicIdPartitions(t.TopicId, t.Partitions))]) : null);
    }

    private static MemberHeartbeat HeartbeatOf(ConsumerGroupHeartbeatRequest request, RequestContext client) =>
        new(request.MemberId, request.MemberEpoch)
        {
            InstanceId = request.InstanceId,
            RackId = request.RackId,
            RebalanceTimeoutMs = request.RebalanceTimeoutMs == -1 ? null : request.RebalanceTimeoutMs,
            Names = request.SubscribedTopicNames,
            Pattern = request.SubscribedTopicRegex,
            Assignor = request.ServerAssignor,
            Owned = request.TopicPartitions?.SelectMany(t => t.Partitions.Select(p => new PartitionId(t.TopicId, p))).ToHashSet(),
            ClientId = MemberHeartbeat.Shortened(client.ClientId),
            ClientHost = MemberHeartbeat.Shortened(client.ClientHost),
            Principals = client.Principals.Count == 0 ? null : [.. client.Principals.Order(StringComparer.Ordinal)],
        };

    private void Report(ConsumerGroupHeartbeatRequest request, RequestContext client, HeartbeatResult result)
    {
        limits.Observe(GroupCaps.PatternLength, request.SubscribedTopicRegex?.Length ?? 0);
        limits.Observe(GroupCaps.SubscriptionLength, request.SubscribedTopicNames?.Sum(n => (long)n.Length) ?? 0);
        limits.Observe(GroupCaps.Members(settings.Value.GroupMaxSize), result.Next?.Members.Count ?? 0);
        if (result.Limit is { } limit)
        {
            limits.Rejected(limit, $"group {Names.Shown(request.GroupId)} rejects client '{Names.Shown(client.ClientId)}'");
        }
        else if (result.Error is GroupError.GroupIdNotFound or GroupError.UnreleasedInstanceId)
        {
            LogRejected(log, Names.Shown(request.GroupId), Names.Shown(client.ClientId), Names.Shown(client.ClientHost), result.Message);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Group {Group} rejects client '{Client}' at {Host}. {Reason}")]
    private static partial void LogRejected(ILogger log, string group, string client, string host, string? reason);
}
