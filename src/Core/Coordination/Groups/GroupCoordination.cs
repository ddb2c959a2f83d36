using Baton.Core.Metadata;

namespace Baton.Core.Coordination.Groups;

/// <summary>
/// One group of Kafka's classic protocol, without I/O and clock. Not thread-safe. docs/design/consumer-groups.md has its rules as a
/// table of states and events.
/// <para>
/// JoinGroup waits until all members have joined, or the rebalance timeout has passed. Then a generation begins, and its leader sends the
/// assignment. The members get it when it is persisted (<see cref="ToKeep"/>, then <see cref="Kept"/>). So a new coordinator finds the
/// group as its members know it.
/// </para>
/// <para>
/// After every call, the caller sends the responses in <see cref="TakeJoined"/> and <see cref="TakeSynced"/>, persists
/// <see cref="ToKeep"/>, and sets its timer to <see cref="NextTick"/>.
/// </para>
/// <code>
/// timer                       lasts                                               then
/// session                     the member's timeout, except while a request waits  the member is removed
/// new member                  5 minutes from its first JoinGroup                  it is removed, although its request waits
/// id from MEMBER_ID_REQUIRED  one session timeout                                 a rebalance no longer waits for it
/// an empty group's rebalance  Metadata:GroupDelayMs, again while members arrive   the generation begins, within the rebalance timeout
/// join                        the members' longest rebalance timeout              absent members go, or if static stay without leading
/// sync                        the same                                            members without a SyncGroup are removed
/// </code>
/// <code>
/// unlike in Kafka                                             why
/// all attempts of a JoinGroup get the same member id          gateways retry, and a second id would fence a static member
/// a static member's new id stays if its write fails           the write may have taken effect
/// an id that a failover may have lost gets UNKNOWN_MEMBER_ID  FENCED_INSTANCE_ID would end the client's process
/// so does librdkafka's empty id after a session timeout       the same (librdkafka issue 3437)
/// so does a member's commit to a missing group                a promoted secondary may lack the group, and members then rejoin
/// at a new primary, sessions start with the first request     clients must first find it. Else they start after 10 minutes
/// after a promotion, a new member waits 10 s for silent ones  it is usually one of them, under a new id
/// a member may switch to entirely new protocols               Kafka counts the member's former self against it
/// a static member gets back into a full group                 the same
/// </code>
/// </summary>
public sealed partial class GroupCoordination(string groupId, GroupLimits limits)
{
    private readonly Dictionary<string, Member> _members = new(StringComparer.Ordinal);

    /// <summary>Ids that were given out with MEMBER_ID_REQUIRED, and when each expires.</summary>
    private readonly Dictionary<string, TimeSpan> _pendingIds = new(StringComparer.Ordinal);
    private readonly List<GroupJoined> _joined = [];
    private readonly List<(string MemberId, GroupSynced Answer)> _synced = [];
    private long _changes;
    private long _kept;

    /// <summary>The leader has sent the assignment of this generation.</summary>
    private bool _isAssigned;

    /// <summary>The group.</summary>
    public string GroupId { get; } = groupId;

    /// <summary>Its state.</summary>
    public GroupState State { get; private set; } = GroupState.Empty;

    /// <summary>Rises with each rebalance.</summary>
    public int Generation { get; private set; }

    /// <summary>What kind of group it is; null before the first member.</summary>
    public string? ProtocolType { get; private set; }

    /// <summary>The protocol that the members have selected, such as an assignor.</summary>
    public string? Protocol { get; private set; }

    /// <summary>The member that computes the assignment.</summary>
    public string? Leader { get; private set; }

    /// <summary>How many members there are.</summary>
    public int Count => _members.Count;

    /// <summary>When <see cref="Tick"/> has something to do at the earliest; null while nothing ends by itself.</summary>
    public TimeSpan? NextTick
    {
        get
        {
            TimeSpan? next = State == GroupState.PreparingRebalance ? _delayEnds ?? _joinBy : null;
            foreach (var member in _members.Values)
            {
                next = Earlier(next, DeadlineOf(member));
            }

            foreach (var until in _pendingIds.Values)
            {
                next = Earlier(next, until);
            }

            return next;
        }
    }

    /// <summary>SyncGroup. Null: the response comes when the leader's assignment is persisted.</summary>
    public GroupSynced? Sync(GroupSync sync, TimeSpan now)
    {
        ArgumentNullException.ThrowIfNull(sync);
        var error = Validate(sync.MemberId, sync.InstanceId, sync.Generation);
        if (error != GroupError.None)
        {
            return new GroupSynced(error);
        }

        if ((sync.ProtocolType is { } type && type != ProtocolType) || (sync.Protocol is { } protocol && protocol != Protocol))
        {
            return new GroupSynced(GroupError.InconsistentProtocol);
        }

        var member = _members[sync.MemberId];
        member.Heard(now);
        member.OwesSync = false;
        if (State != GroupState.CompletingRebalance)
        {
            return State == GroupState.Stable ? SyncResponse(member) : new GroupSynced(GroupError.RebalanceInProgress);
        }

        member.Waits = Waiting.ForAssignment;
        if (member.Id == Leader && !_isAssigned)
        {
            foreach (var one in _members.Values)
            {
                one.Assignment = sync.Assignments.GetValueOrDefault(one.Id);
            }

            _isAssigned = true;
            _changes++;
        }

        return null;
    }

    /// <summary>Heartbeat. Its response tells the member of a rebalance.</summary>
    public GroupError Heartbeat(string memberId, string? instanceId, int generation, TimeSpan now)
    {
        var error = Validate(memberId, instanceId, generation);
        if (error != GroupError.None)
        {
            return error;
        }

        _members[memberId].Heard(now);
        return State == GroupState.PreparingRebalance ? GroupError.RebalanceInProgress : GroupError.None;
    }

    /// <summary>LeaveGroup for one member.</summary>
    public GroupError Leave(string memberId, string? instanceId, TimeSpan now) => Leave([(memberId, instanceId)], now)[0];

    /// <summary>LeaveGroup. One rebalance follows for all. An admin names a static member by its instance id alone.</summary>
    /// <returns>The result for each member.</returns>
    public IReadOnlyList<GroupError> Leave(IEnumerable<(string MemberId, string? InstanceId)> members, TimeSpan now)
    {
        var before = Count;
        var results = members.Select(m => RemoveLeaving(m.MemberId, m.InstanceId)).ToList();
        if (Count < before)
        {
            Prepare(now);
        }

        CompleteIfAllJoined(now);
        return results;
    }

    /// <summary>
    /// Whether offsets may be committed. A client without a generation, which chooses its partitions itself, may commit to an empty group.
    /// </summary>
    public GroupError CheckCommit(string memberId, string? instanceId, int generation, TimeSpan now, bool isTransactional = false)
    {
        if (generation < 0 && State == GroupState.Empty)
        {
            return GroupError.None;
        }

        var error = Validate(memberId, instanceId, generation);

        // A producer sends a transactional commit. It proves nothing about the consumer, and may precede the consumer's assignment.
        if (error != GroupError.None || isTransactional)
        {
            return error;
        }

        if (State == GroupState.CompletingRebalance)
        {
            return GroupError.RebalanceInProgress;
        }

        _members[memberId].Heard(now);
        return GroupError.None;
    }

    /// <summary>DeleteGroups: forgets the pending member ids of an empty group. The caller deletes what is stored.</summary>
    public GroupError Delete()
    {
        if (State != GroupState.Empty)
        {
            return GroupError.NonEmptyGroup;
        }

        _pendingIds.Clear();
        return GroupError.None;
    }

    /// <summary>Removes the members whose time is up, and ends a wait that has lasted long enough.</summary>
    public void Tick(TimeSpan now)
    {
        foreach (var id in _pendingIds.Where(p => p.Value <= now).Select(p => p.Key).ToArray())
        {
            _pendingIds.Remove(id);
        }

        var expired = _members.Values.Where(m => DeadlineOf(m) <= now).ToList();
        expired.ForEach(member => Remove(member, GroupError.UnknownMember));
        if (expired.Count > 0)
        {
            Prepare(now);
        }

        CompleteIfDue(now);
        CompleteIfAllJoined(now);
    }

    /// <summary>Responses to JoinGroup requests that had waited, each once.</summary>
    public IReadOnlyList<GroupJoined> TakeJoined()
    {
        GroupJoined[] taken = [.. _joined];
        _joined.Clear();
        return taken;
    }

    /// <summary>Responses to SyncGroup requests that had waited, each once.</summary>
    public IReadOnlyList<(string MemberId, GroupSynced Answer)> TakeSynced()
    {
        (string, GroupSynced)[] taken = [.. _synced];
        _synced.Clear();
        return taken;
    }

    private static TimeSpan? Earlier(TimeSpan? a, TimeSpan? b) => a is null || b < a ? b : a;

    private TimeSpan? DeadlineOf(Member member) => Earlier(member.ExpiresAt, member.OwesSync ? _syncBy : null);

    private GroupSynced SyncResponse(Member member) => new(GroupError.None, member.Assignment, ProtocolType, Protocol);

    private Member? FindInstance(string? instanceId) =>
        instanceId is null ? null : _members.Values.FirstOrDefault(m => m.InstanceId == instanceId);

    /// <summary>Whether a request is of a present member. Only JoinGroup has no generation.</summary>
    private GroupError Validate(string memberId, string? instanceId, int? generation)
    {
        if (_members.TryGetValue(memberId, out var member) && (instanceId is null || member.InstanceId == instanceId))
        {
            var isCurrent = generation is null || generation == Generation || generation == member.FormerGeneration;
            return isCurrent ? GroupError.None : GroupError.IllegalGeneration;
        }

        // librdkafka forgets its id when its session times out, and sends heartbeats until it joins again. Nobody has replaced it.
        if (memberId.Length == 0 || FindInstance(instanceId) is not { } holder || (member is null && MayHaveReplaced(holder, generation)))
        {
            return GroupError.UnknownMember;
        }

        return GroupError.FencedInstanceId;
    }

    private GroupError RemoveLeaving(string memberId, string? instanceId)
    {
        if (_pendingIds.Remove(memberId))
        {
            return GroupError.None;
        }

        var id = memberId.Length == 0 ? FindInstance(instanceId)?.Id ?? "" : memberId;
        var error = Validate(id, instanceId, Generation);
        if (error == GroupError.None)
        {
            Remove(_members[id], GroupError.UnknownMember);
        }

        return error;
    }

    private void Remove(Member member, GroupError told)
    {
        _members.Remove(member.Id);
        if (member.Waits == Waiting.ForAssignment)
        {
            _synced.Add((member.Id, new GroupSynced(told)));
        }
        else if (member.Waits != Waiting.None)
        {
            _joined.Add(new GroupJoined(told, member.Id));
        }
    }

    // The member can send heartbeats again from now on, however long it has waited.
    private void Respond(Member member, GroupJoined response, TimeSpan now)
    {
        (member.Waits, member.IsNew) = (Waiting.None, false);
        member.RestartSession(now);
        _joined.Add(response);
    }

    private void Respond(Member member, GroupSynced response, TimeSpan now)
    {
        member.Waits = Waiting.None;
        member.RestartSession(now);
        _synced.Add((member.Id, response));
    }
}
