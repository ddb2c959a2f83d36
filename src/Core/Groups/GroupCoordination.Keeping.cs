using Baton.Core.Metadata;

namespace Baton.Core.Groups;

/// <content>What the catalogue keeps of a group, so that another coordinator can go on with it.</content>
public sealed partial class GroupCoordination
{
    /// <summary>
    /// What the catalogue is to keep now, and as which change; null where it has all. A sharing counts when it has it: call <see
    /// cref="Kept"/> then, or <see cref="NotKept"/>. Between two sharings there is nothing to keep: a new coordinator has the members join
    /// again.
    /// </summary>
    public (long Change, GroupMembership Membership)? ToKeep =>
        _changes == _kept || State == GroupState.PreparingRebalance || (State == GroupState.CompletingRebalance && !_isShared)
            ? null
            : (_changes, Membership());

    /// <summary>
    /// A group that the catalogue has kept. Its members have their whole session timeout from now on: nobody knows what they said to the
    /// coordinator before. With <paramref name="firstSession"/>, they have at most that long for their first heartbeat.
    /// </summary>
    public static GroupCoordination Restore(
        string groupId, GroupLimits limits, GroupMembership? kept, TimeSpan now, TimeSpan? firstSession = null)
    {
        var group = new GroupCoordination(groupId, limits);
        if (kept is null)
        {
            return group;
        }

        group.Generation = kept.Generation;
        (group.ProtocolType, group.Protocol, group.Leader) = (kept.ProtocolType, kept.Protocol, kept.Leader);
        foreach (var member in kept.Members)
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
            var heard = firstSession < join.SessionTimeout ? now + firstSession.Value - join.SessionTimeout : now;
            group._members.Add(member.MemberId, new Member(member.MemberId, join, heard) { Assignment = member.Assignment });
        }

        group.State = group._members.Count == 0 ? GroupState.Empty : GroupState.Stable;
        return group;
    }

    /// <summary>The catalogue has <paramref name="change"/>, as <see cref="ToKeep"/> gave it.</summary>
    public void Kept(long change)
    {
        _kept = Math.Max(_kept, change);
        if (_kept == _changes)
        {
            AnswerReturned();
        }

        if (State != GroupState.CompletingRebalance || !_isShared || _kept < _changes)
        {
            return;
        }

        State = GroupState.Stable;
        foreach (var member in _members.Values.Where(m => m.Syncs))
        {
            member.Syncs = false;
            _synced.Add((member.Id, Share(member)));
        }
    }

    /// <summary>
    /// The catalogue could not take <paramref name="change"/>. Members that wait for their shares are asked to join again.
    /// </summary>
    public void NotKept(long change, TimeSpan now)
    {
        if (change == _changes && State == GroupState.CompletingRebalance)
        {
            Prepare(now);
        }
    }

    private void AnswerReturned()
    {
        _joined.AddRange(_returned);
        _returned.Clear();
    }

    private GroupMembership Membership() => new(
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
                [.. m.Join.Protocols.Select(p => new KeptProtocol(p.Name, p.Metadata.ToArray()))],
                m.Assignment.ToArray())),
        ]);
}
