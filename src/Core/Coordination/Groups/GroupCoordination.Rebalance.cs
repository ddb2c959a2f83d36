using Baton.Core.Metadata;

namespace Baton.Core.Coordination.Groups;

/// <content>How a rebalance begins, and how its join phase ends.</content>
public sealed partial class GroupCoordination
{
    private TimeSpan _joinBy;
    private TimeSpan _syncBy;

    /// <summary>Set during the first rebalance of an empty group, which waits for more members although all have joined.</summary>
    private TimeSpan? _delayEnds;

    /// <summary>A member was added during the delay, so another delay follows.</summary>
    private bool _isDelayExtended;

    private TimeSpan RebalanceTimeout => _members.Count == 0 ? TimeSpan.Zero : _members.Values.Max(m => m.Join.RebalanceTimeout);

    private void Prepare(TimeSpan now, GroupError told = GroupError.RebalanceInProgress)
    {
        if (State == GroupState.PreparingRebalance)
        {
            return;
        }

        foreach (var member in _members.Values)
        {
            member.OwesSync = false;
            if (State == GroupState.CompletingRebalance)
            {
                member.Assignment = default;
            }

            if (member.Waits == Waiting.ForAssignment)
            {
                Respond(member, new GroupSynced(told), now);
            }
            else if (member.Waits == Waiting.ForStoredId)
            {
                member.Waits = Waiting.ForMembers;
            }
        }

        _isAssigned = false;
        _rebalanceBegan = State == GroupState.CompletingRebalance ? _rebalanceBegan : (now, Generation);
        _joinBy = now + RebalanceTimeout;
        _delayEnds = State == GroupState.Empty ? now + limits.FirstDelay : null;
        State = GroupState.PreparingRebalance;
    }

    private void CompleteIfAllJoined(TimeSpan now)
    {
        if (State == GroupState.PreparingRebalance && _delayEnds is null && _pendingIds.Count == 0
            && _members.Values.All(m => m.Waits == Waiting.ForMembers))
        {
            Complete(now);
        }
    }

    private void CompleteIfDue(TimeSpan now)
    {
        if (State != GroupState.PreparingRebalance || now < (_delayEnds ?? _joinBy))
        {
            return;
        }

        if (_isDelayExtended && now < _joinBy)
        {
            (_delayEnds, _isDelayExtended) = (Earlier(now + limits.FirstDelay, _joinBy), false);
            return;
        }

        Complete(now);
    }

    // A static member that has not joined stays, and gets an assignment. Its session tells whether it comes back.
    private void Complete(TimeSpan now)
    {
        (_delayEnds, _isDelayExtended) = (null, false);
        foreach (var late in _members.Values.Where(m => m.IsAbandoned || (m.Waits != Waiting.ForMembers && m.InstanceId is null)).ToArray())
        {
            _members.Remove(late.Id);
        }

        var joined = _members.Values.Where(m => m.Waits == Waiting.ForMembers).ToList();
        if (_members.Count > 0 && joined.Count == 0)
        {
            // Nobody could lead.
            _joinBy = now + RebalanceTimeout;
            return;
        }

        Generation = Math.Max(Generation + 1, _lowestGeneration);
        if (_members.Count == 0)
        {
            (State, Protocol, Leader) = (GroupState.Empty, null, null);
            _changes++;
            return;
        }

        Protocol = SelectProtocol();
        Leader = (joined.Find(m => m.Id == Leader) ?? joined[0]).Id;
        (State, _syncBy) = (GroupState.CompletingRebalance, now + RebalanceTimeout);
        foreach (var member in _members.Values)
        {
            (member.OwesSync, member.FormerGeneration) = (true, null);
            member.RestartSession(now);
        }

        joined.ForEach(member => Respond(member, JoinResponse(member), now));
    }

    // Each member votes for the first of its protocols that all support. A tie does not change the group's protocol.
    private string SelectProtocol()
    {
        var members = _members.Values.ToArray();
        var own = members[0].Join.Protocols.Select(p => p.Name).ToArray();
        var common = Array.FindAll(own, name => Array.TrueForAll(members, m => m.Join.Protocols.Any(p => p.Name == name)));
        return common.MaxBy(name => (Votes(name), name == Protocol)) ?? own[0];

        int Votes(string name) => members.Count(m => m.Join.Protocols.First(p => common.Contains(p.Name)).Name == name);
    }
}
