using System.Collections.ObjectModel;
using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.OffsetResets;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Audit;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;
using Baton.Node.Metadata.Store;

namespace Baton.Node.Coordination.Groups;

/// <summary>
/// An operator's resets and deletions of groups, which must have no members. That is checked under the log's lock. A member gets its
/// partitions only when its membership is in the log, so it either makes the change fail, or starts from its result.
/// </summary>
internal sealed class GroupAdmin(
    MetadataStore store,
    GroupSessions sessions,
    ClassicGroups classic,
    ConsumerGroups consumers,
    TopicCatalogs catalogs,
    AuditTrail audit)
{
    /// <summary>Makes the checks of <see cref="ResetAsync"/>, and returns the group as it would be.</summary>
    /// <exception cref="ApiException">As <see cref="ResetAsync"/>.</exception>
    public ConsumerGroup PreviewReset(MetadataState state, OffsetResetRequest request)
    {
        var plan = Plan(state, request);
        return CheckReset(state, plan) is { } refusal ? throw refusal.ToException() : plan.Preview(state);
    }

    /// <summary>Commits the offsets.</summary>
    /// <exception cref="ApiException">As <see cref="MetadataStore.WriteAsync"/>; InvalidArgument; Conflict: it is in use.</exception>
    public Task ResetAsync(OffsetResetRequest request, ProducerStamp? producer, Author author, CancellationToken ct)
    {
        var plan = Plan(store.Cached, request);
        var write = MetadataWrite.Of(plan.Commands) with { Producer = producer, Check = head => CheckReset(head, plan) };
        return store.WriteAsync(write.AuditedBy(audit, author, (before, at) => [plan.Describe(before, at)]), ct);
    }

    /// <summary>Makes a Kafka client's write report its deletions and resets to the audit trail.</summary>
    public MetadataWrite Audited(MetadataWrite write, Author? author) =>
        author is null ? write : write.AuditedBy(audit, author, (before, at) => GroupChanges.OfClient(before, write.Commands!, at));

    /// <summary>Waits for the write that empties a group whose last member has just left. It would create the group again.</summary>
    public async Task PrepareDeletionsAsync(IEnumerable<DeleteConsumerGroup> deletions, CancellationToken ct)
    {
        foreach (var deletion in deletions)
        {
            if (classic.FindInUse(deletion.GroupId) is { } live)
            {
                // If it has members, CheckDeletion says so.
                _ = await live.DeleteAsync(ct);
            }
        }
    }

    /// <summary>Why the group cannot be deleted after <paramref name="head"/>; null if no Kafka client uses it.</summary>
    public ApiError? CheckDeletion(MetadataState head, string groupId)
    {
        if (CheckNoMembers(head, groupId, head.Groups.GetValueOrDefault(groupId)?.Name ?? groupId) is { } refusal)
        {
            return refusal;
        }

        return sessions.IsInUse(groupId) ? new(ApiErrorCode.Unavailable, "a member is joining or leaving the group: retry") : null;
    }

    /// <summary>The Kafka names that a group's members subscribe to, also joining ones. Null if they may read any topic.</summary>
    public IReadOnlySet<string>? SubscribedTopics(MetadataState state, string groupId)
    {
        if (consumers.Find(state, groupId) is { } modern)
        {
            var topics = modern.Subscriptions.SelectMany(s => catalogs.Current.Resolve(s.Key, s.Value).Topics);
            return topics.Select(t => t.Name).ToHashSet(StringComparer.Ordinal);
        }

        return classic.FindInUse(groupId) is { } live
            ? live.Ask((g, _) => g.CheckOffsetDelete() == GroupError.None ? g.SubscribedTopics() : null)
            : ReadOnlySet<string>.Empty;
    }

    /// <summary>How many members a group has, with joining ones and those that HTTP clients have stored.</summary>
    public int CountMembers(MetadataState head, string groupId) =>
        head.Groups.GetValueOrDefault(groupId) is { Membership: null, Members: { IsEmpty: false } stored }
            ? stored.Length
            : CountKafkaMembers(head, groupId);

    private OffsetResetPlan Plan(MetadataState state, OffsetResetRequest request) =>
        store.CheckRole() is { } refusal ? throw refusal.ToExceptionWithRetryAfter() : OffsetResetPlan.Of(state, request);

    private ApiError? CheckReset(MetadataState head, OffsetResetPlan plan)
    {
        var inUse = plan.Deletes && SubscribedTopics(head, plan.GroupId) is { } subscribed
            ? plan.CheckNotSubscribed(subscribed)
            : CheckNoMembers(head, plan.GroupId, plan.Name);
        return inUse ?? plan.Check(head);
    }

    private ApiError? CheckNoMembers(MetadataState head, string groupId, string name) =>
        CountKafkaMembers(head, groupId) is > 0 and var members ? OffsetResetPlan.HasMembers(name, members) : null;

    private int CountKafkaMembers(MetadataState head, string groupId) =>
        consumers.Find(head, groupId)?.Members.Count ?? classic.FindInUse(groupId)?.Ask((group, _) => group.Count) ?? 0;
}
