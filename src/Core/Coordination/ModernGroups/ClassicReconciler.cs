using Baton.Core.Coordination.Groups;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Coordination.ModernGroups;

/// <summary>The decision on a classic member's JoinGroup.</summary>
/// <param name="Response">What the member is told.</param>
/// <param name="Result">The group's next state; or the reason for an error, for which JoinGroup has no field.</param>
public sealed record ClassicJoinResult(GroupJoined Response, HeartbeatResult Result);

/// <summary>
/// Serves members of the classic protocol in a <see cref="ModernGroup"/>, by the rules of <see cref="Reconciler"/>. The group has no
/// leader, and no member waits for another. A member's generation is its epoch.
/// <code>
/// request     does                                                                       writes
/// JoinGroup   reports the owned partitions, and moves the member one step to its target  if that changes anything
/// SyncGroup   returns the partitions of that step                                        never
/// Heartbeat   returns REBALANCE_IN_PROGRESS if there is another step to take             never
/// </code>
/// An eager member owns nothing when it joins, so it releases at once. A cooperative one learns from SyncGroup what to revoke, and
/// confirms that with its next join.
/// <para>
/// Unlike in Kafka, a member rejoins only if its own partitions change, because each join stops an eager member. A missing SyncGroup does
/// not remove it, because a gateway's repeated join has none. JoinGroup names the assignor that most members prefer, because a downgrade
/// before SyncGroup would select that one. DescribeGroups does not show such a group.
/// </para>
/// </summary>
/// <param name="rules">The group's rules.</param>
/// <param name="catalog">Their topics.</param>
public sealed class ClassicReconciler(Reconciler rules, TopicCatalog catalog)
{
    /// <summary>Decides a JoinGroup.</summary>
    /// <param name="group">The group.</param>
    /// <param name="join">The request.</param>
    /// <param name="newId">An id that no member ever had, for a new one.</param>
    public ClassicJoinResult Join(ModernGroup group, GroupJoin join, string newId)
    {
        var id = join.MemberId.Length == 0 ? newId : join.MemberId;
        var subscription = join.Protocols.Count == 0 ? null : ConsumerProtocol.ReadSubscription(join.Protocols[0].Metadata);
        if (join.ProtocolType != ModernGroup.Type || subscription is null)
        {
            return Refused(new(GroupError.InconsistentProtocol, "It is not a consumer, or its subscription is malformed."));
        }

        var request = RequestOf(id, join, subscription);
        if ((CheckJoin(group, join) ?? request.Validate()) is { } refusal)
        {
            return Refused(refusal);
        }

        if (join is { MemberId: "", InstanceId: null, KnowsItsId: true })
        {
            return new(new(GroupError.MemberIdRequired, id), new(GroupError.MemberIdRequired));
        }

        // JoinGroup has no generation, so it counts as a heartbeat with the member's present epoch.
        var result = rules.Heartbeat(group, group.Members.TryGetValue(id, out var member)
            ? request with { Epoch = member.Epoch, Owned = catalog.IdsOf(subscription.Owned) }
            : request);
        return result.Error == GroupError.None
            ? new(new(GroupError.None, id, result.Epoch, ModernGroup.Type, (result.Next ?? group).ElectClassicProtocol()), result)
            : Refused(result);

        ClassicJoinResult Refused(HeartbeatResult why) => new(new(why.Error, join.MemberId), why);
    }

    /// <summary>Decides a SyncGroup. The assignments of a member that was the leader before the upgrade are ignored.</summary>
    public GroupSynced Sync(ModernGroup group, GroupSync sync)
    {
        if (CheckMember(group, sync.MemberId, sync.InstanceId, sync.Generation) is not GroupError.None and var error)
        {
            return new(error);
        }

        var member = group.Members[sync.MemberId];
        var classic = member.Classic!;
        if (sync.ProtocolType is not (null or ModernGroup.Type) || (sync.Protocol is { } name && !classic.Supports(name)))
        {
            return new(GroupError.InconsistentProtocol);
        }

        // A member that revokes needs this response to learn what it keeps.
        if (member.Revoking.Count == 0 && rules.HasNextStep(group, sync.MemberId))
        {
            return new(GroupError.RebalanceInProgress);
        }

        var assignment = ConsumerProtocol.WriteAssignment(classic.Version, group.NamesOf(member.Assigned));
        return new(GroupError.None, assignment, ModernGroup.Type, sync.Protocol);
    }

    /// <summary>Decides a Heartbeat.</summary>
    public GroupError Heartbeat(ModernGroup group, string memberId, string? instanceId, int generation)
    {
        var error = CheckMember(group, memberId, instanceId, generation);
        return error == GroupError.None && rules.HasNextStep(group, memberId) ? GroupError.RebalanceInProgress : error;
    }

    /// <summary>
    /// The leader of the classic group that a join leaves behind: that member, if nobody has a step to take. Then a rolling restart of
    /// static members ends without a rebalance. Null if the group must rebalance.
    /// </summary>
    public string? LeaderAfter(ModernGroup next, string memberId) =>
        next.IsAllClassic && next.IsStable && !next.Members.Keys.Any(id => rules.HasNextStep(next, id)) ? memberId : null;

    private static MemberHeartbeat RequestOf(string id, GroupJoin join, ClassicSubscription subscription) => new(id, MemberHeartbeat.Join)
    {
        InstanceId = join.InstanceId,
        RackId = subscription.RackId,
        RebalanceTimeoutMs = (int)join.RebalanceTimeout.TotalMilliseconds,
        Names = subscription.Topics,
        Pattern = "",
        Owned = new HashSet<PartitionId>(),
        ClientId = MemberHeartbeat.Shortened(join.ClientId),
        ClientHost = MemberHeartbeat.Shortened(join.ClientHost),
        Classic = new((int)join.SessionTimeout.TotalMilliseconds, [.. join.Protocols.Select(p => p.Name)], subscription.Version),
    };

    private static HeartbeatResult? CheckJoin(ModernGroup group, GroupJoin join)
    {
        if (join.SessionTimeout < GroupLimits.MinSession || join.SessionTimeout > GroupLimits.MaxSession)
        {
            return new(
                GroupError.InvalidSessionTimeout,
                $"Its session.timeout.ms is {(long)join.SessionTimeout.TotalMilliseconds}: "
                    + $"set it between {(long)GroupLimits.MinSession.TotalMilliseconds} and {GroupCaps.SessionTimeout.Max}.");
        }

        // A dynamic member may be new and have an id, from MEMBER_ID_REQUIRED.
        var isKnown = group.Members.ContainsKey(join.MemberId) || (join.MemberId.Length > 0 && join.InstanceId is not null);
        if (isKnown && Identify(group, join.MemberId, join.InstanceId) is not GroupError.None and var error)
        {
            return new(error, $"The group has no classic member '{Names.Shown(join.MemberId)}'.");
        }

        // The group may become classic again, and then needs an assignor that all of them have.
        var others = group.Members.Where(m => m.Key != join.MemberId && (join.InstanceId is null || m.Value.InstanceId != join.InstanceId))
            .Select(m => m.Value.Classic).OfType<ClassicMember>().ToList();
        if (join.Protocols.Any(p => others.TrueForAll(other => other.Supports(p.Name))))
        {
            return null;
        }

        return new(
            GroupError.InconsistentProtocol, "Its partition.assignment.strategy includes no assignor that all classic members have.");
    }

    private static GroupError Identify(ModernGroup group, string memberId, string? instanceId)
    {
        if (group.Members.TryGetValue(memberId, out var member) && (instanceId is null || instanceId == member.InstanceId))
        {
            return member.Classic is null ? GroupError.UnknownMember : GroupError.None;
        }

        // A member that has forgotten its id was not replaced, and joins again.
        var isReplaced = memberId.Length > 0 && instanceId is not null && group.FindInstance(instanceId) is not null;
        return isReplaced ? GroupError.FencedInstanceId : GroupError.UnknownMember;
    }

    private static GroupError CheckMember(ModernGroup group, string memberId, string? instanceId, int generation) =>
        Identify(group, memberId, instanceId) switch
        {
            GroupError.None when generation != group.Members[memberId].Epoch => GroupError.IllegalGeneration,

            // A later generation is that of a former primary, where this static member got a new id. Fencing would end its process.
            GroupError.FencedInstanceId when generation > group.Epoch => GroupError.UnknownMember,
            var error => error,
        };
}
