using System.Runtime.InteropServices;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;

namespace Baton.Core.Coordination.Groups;

/// <content>What the catalogue keeps of a group, so that another coordinator can go on with it.</content>
public sealed partial class GroupCoordination
{
    /// <summary>
    /// What the catalogue is to keep now, and as which change; null where it has all. A sharing counts when it has it: call <see
    /// cref="Kept"/> then, or <see cref="NotKept"/>. Between two sharings there is nothing to keep: a new coordinator has the members join
    /// again.
    /// </summary>
    public (long Change, GroupMembership Membership)? ToKeep =>
        _changes == _kept || State == GroupState.PreparingRebalance || (State == GroupState.CompletingRebalance && !_isAssigned)
            ? null
            : (_changes, Membership());

    /// <summary>
    /// A stored group. Its members have a whole session timeout from <paramref name="now"/> on, since their last heartbeats are not
    /// known. With <paramref name="firstSession"/>, a new member waits at most that long for their first heartbeat.
    /// </summary>
    public static GroupCoordination Restore(
        string groupId, GroupLimits limits, GroupMembership? kept, TimeSpan now, TimeSpan? firstSession = null)
    {
        var group = new GroupCoordination(groupId, limits) { _firstSession = firstSession };
        if (kept is null)
        {
            return group;
        }

        group.Generation = kept.Generation;
        (group.ProtocolType, group.Protocol, group.Leader) = (kept.ProtocolType, kept.Protocol, kept.Leader);
        foreach (var member in kept.Expand().Members)
        {
            var join = new GroupJoin(
                member.MemberId,
                member.InstanceId,
                member.ClientId,
                member.ClientHost,
                TimeSpan.FromMilliseconds(member.SessionTimeoutMs),
                TimeSpan.FromMilliseconds(member.RebalanceTimeoutMs),
                kept.ProtocolType ?? "",
                [.. member.Protocols.Select(p => new GroupProtocol(p.Name, p.Metadata))],
                KnowsItsId: true);
            var restored = new Member(member.MemberId, join, now) { Assignment = member.Assignment, IsRestored = true };
            restored.FormerGeneration = member.FormerGeneration;
            group._members.Add(member.MemberId, restored);
        }

        group.State = group._members.Count == 0 ? GroupState.Empty : GroupState.Stable;
        if (group.Count > limits.MaxMembers || group is { Count: > 0, Leader: null })
        {
            // The limit was lowered, or the group was downgraded from the consumer protocol. The members can commit before they join.
            group.Prepare(now);
        }

        return group;
    }

    /// <summary>The catalogue has <paramref name="change"/>, as <see cref="ToKeep"/> gave it.</summary>
    public void Kept(long change, TimeSpan now)
    {
        _kept = Math.Max(_kept, change);
        _failed = _failed?.Failure.Error == GroupError.RebalanceInProgress ? null : _failed;
        foreach (var member in _members.Values.Where(m => m.Waits == Waiting.ForStoredId && m.Change <= change))
        {
            Respond(member, ReturnResponse(member, member.Join), now);
        }

        if (State != GroupState.CompletingRebalance || !_isAssigned || _kept < _changes)
        {
            return;
        }

        // A member that was rejected during this rebalance is still outside.
        (State, _failed) = (GroupState.Stable, _failed?.At >= _rebalanceBegan.At && _rejecting is null ? _failed : null);
        _rejecting = null;
        foreach (var member in _members.Values.Where(m => m.Waits == Waiting.ForAssignment))
        {
            Respond(member, SyncResponse(member), now);
        }
    }

    /// <summary>
    /// The metadata did not accept <paramref name="change"/>. Members that wait for their assignments are asked to join again. If
    /// <paramref name="error"/> is permanent they get an error instead, and so do joins for a while.
    /// </summary>
    public void NotKept(long change, ApiError error, TimeSpan now)
    {
        var isPermanent = error.Code is ApiErrorCode.InvalidArgument or ApiErrorCode.PayloadTooLarge;
        var failure = new GroupFailure(
            !isPermanent ? GroupError.RebalanceInProgress
                : error.Code == ApiErrorCode.PayloadTooLarge ? GroupError.GroupMaxSizeReached
                : GroupError.PolicyViolation,
            $"cannot persist its assignment: {error.Detail.TrimEnd('.')}",
            error.Limit?.Fix ?? "Remove that cause. The group forms when its members join again.",
            error.Limit);
        Fail(failure, now);
        if (isPermanent)
        {
            _kept = Math.Max(_kept, change);
            _rejecting = (failure, now + RejectJoinsFor);
        }

        if (change == _changes && (State == GroupState.CompletingRebalance || (isPermanent && State == GroupState.Stable)))
        {
            Prepare(now, failure.Error);
        }
    }

    // Members' bytes never change. Copying those of a large group would hold up its heartbeats.
    private static byte[] ArrayOf(ReadOnlyMemory<byte> bytes) =>
        MemoryMarshal.TryGetArray(bytes, out var part) && part.Array is { } array && array.Length == part.Count ? array : bytes.ToArray();

    /// <summary>The group as it is now, which may not be persisted yet.</summary>
    public GroupMembership Membership() => new(
        Generation,
        ProtocolType,
        Protocol,
        Leader,
        [
            .. _members.Values.Select(m => new KeptMember(
                m.Id,
                m.InstanceId,
                m.Join.ClientId,
                m.Join.ClientHost,
                (long)m.Join.SessionTimeout.TotalMilliseconds,
                (long)m.Join.RebalanceTimeout.TotalMilliseconds,
                [.. m.Join.Protocols.Select(p => new KeptProtocol(p.Name, ArrayOf(p.Metadata)))],
                ArrayOf(m.Assignment))
            {
                FormerGeneration = m.FormerGeneration,
            }),
        ]);
}
