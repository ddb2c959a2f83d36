using Baton.Core.Metadata;

namespace Baton.Core.Coordination.Groups;

/// <content>JoinGroup.</content>
public sealed partial class GroupCoordination
{
    /// <summary>A new member cannot send heartbeats, so this is how long a client that has given up stays in a rebalance.</summary>
    private static readonly TimeSpan NewMemberTimeout = TimeSpan.FromMinutes(5);

    /// <summary>JoinGroup. Null: the response comes later.</summary>
    /// <param name="join">The request.</param>
    /// <param name="newId">The id for a member without one. It is the same for all attempts of a request, and for no other.</param>
    /// <param name="now">The present.</param>
    public GroupJoined? Join(GroupJoin join, string newId, TimeSpan now)
    {
        ArgumentNullException.ThrowIfNull(join);
        var id = join.MemberId.Length == 0 ? newId : join.MemberId;
        var known = _members.GetValueOrDefault(id) ?? FindInstance(join.InstanceId);
        if (CheckJoin(join, known, now) is { } failure)
        {
            return Reject(join, failure, now);
        }

        if (join.MemberId.Length == 0)
        {
            return JoinWithoutId(join, newId, known, now);
        }

        if (join.InstanceId is null && _pendingIds.Remove(id))
        {
            return Add(new Member(id, join, now), now);
        }

        var error = Validate(id, join.InstanceId, generation: null);
        return error == GroupError.None ? Rejoin(known!, join, now) : new GroupJoined(error, id);
    }

    /// <summary>
    /// No request waits for the member's JoinGroup response any more, as when a gateway has told its client to join again. A member of an
    /// earlier generation still counts as joined. A new one is left out unless it asks again in time: its client may not know the id.
    /// </summary>
    public void AbandonJoin(string memberId)
    {
        if (_members.TryGetValue(memberId, out var member))
        {
            member.IsAbandoned = member.IsNew;
        }
    }

    private GroupJoined Reject(GroupJoin join, GroupFailure failure, TimeSpan now)
    {
        // This is how a group shrinks to a lowered limit.
        if (failure.Limit == GroupCaps.Members(limits.MaxMembers) && _members.TryGetValue(join.MemberId, out var last))
        {
            Remove(last, failure.Error);
        }

        _pendingIds.Remove(join.MemberId);
        CompleteIfAllJoined(now);
        return new GroupJoined(Fail(failure, now), join.MemberId);
    }

    private GroupJoined? JoinWithoutId(GroupJoin join, string newId, Member? known, TimeSpan now)
    {
        if (join.InstanceId is null && join.KnowsItsId)
        {
            if (known is null)
            {
                _pendingIds[newId] = now + join.SessionTimeout;
            }

            return new GroupJoined(GroupError.MemberIdRequired, newId);
        }

        if (known is null)
        {
            return Add(new Member(newId, join, now), now);
        }

        if (known.Id == newId)
        {
            return Repeat(known, join, now);
        }

        // A late attempt of the process that was replaced must not fence its successor.
        return known.FormerId == newId
            ? new GroupJoined(GroupError.FencedInstanceId, "")
            : Replace(known, new Member(newId, join, now) { FormerId = known.Id, Assignment = known.Assignment }, now);
    }

    private GroupJoined? Add(Member member, TimeSpan now)
    {
        if (_members.Count == 0)
        {
            ProtocolType = member.Join.ProtocolType;
        }

        ShortenFirstSessions(now);
        (member.IsNew, member.SessionEnds) = (true, now + NewMemberTimeout);
        _members.Add(member.Id, member);
        _isDelayExtended = _delayEnds is not null;
        return AwaitMembers(member, now);
    }

    private GroupJoined? Rejoin(Member member, GroupJoin join, TimeSpan now)
    {
        var isSame = member.Join.Protocols.SequenceEqual(join.Protocols);
        member.Join = join;
        member.Heard(now);
        return State switch
        {
            // Its response was lost.
            GroupState.CompletingRebalance when isSame => JoinResponse(member),

            // The leader joins again when the partitions have changed, which its metadata does not show.
            GroupState.Stable when isSame && member.Id != Leader => JoinResponse(member),
            _ => AwaitMembers(member, now),
        };
    }

    // A gateway has sent the join again that created this member.
    private GroupJoined? Repeat(Member member, GroupJoin join, TimeSpan now)
    {
        // If that join has downgraded the group, the stored subscription is only a rebuilt one.
        member.Join = join;
        member.Heard(now);
        return State switch
        {
            GroupState.CompletingRebalance => JoinResponse(member),
            GroupState.Stable => member.Waits == Waiting.ForStoredId ? null : ReturnResponse(member, join),
            _ => AwaitMembers(member, now),
        };
    }

    // A static member has restarted. While the group completes a rebalance, the leader assigns to the former id, so another one follows.
    private GroupJoined? Replace(Member former, Member member, TimeSpan now)
    {
        Remove(former, GroupError.FencedInstanceId);
        _members.Add(member.Id, member);
        Leader = Leader == former.Id ? member.Id : Leader;
        if (State != GroupState.Stable || SelectProtocol() != Protocol || HasOtherTopics(former, member)
            || (member.Id == Leader && HasUnassignedPartitions()))
        {
            return AwaitMembers(member, now);
        }

        // It is told its id only when the next coordinator would know it.
        (member.Waits, member.Change) = (Waiting.ForStoredId, ++_changes);
        return null;
    }

    private GroupJoined? AwaitMembers(Member member, TimeSpan now)
    {
        Prepare(now);
        member.Waits = Waiting.ForMembers;
        member.IsAbandoned = false;
        CompleteIfAllJoined(now);
        CompleteIfDue(now);
        return null;
    }

    private GroupJoined JoinResponse(Member member) => new(
        GroupError.None,
        member.Id,
        Generation,
        ProtocolType,
        Protocol,
        Leader ?? "",
        member.Id == Leader ? [.. _members.Values.Select(m => new GroupShare(m.Id, m.InstanceId, m.MetadataOf(Protocol)))] : null);

    // A leader that has restarted must watch the members' topics, and must not assign. An older client cannot be told that (KIP-814), so
    // it takes itself for a follower.
    private GroupJoined ReturnResponse(Member member, GroupJoin join)
    {
        var response = JoinResponse(member);
        if (member.Id != Leader)
        {
            return response;
        }

        return join.CanSkipAssignment
            ? response with { SkipAssignment = true }
            : response with { Leader = member.FormerId ?? "", Members = null };
    }
}
