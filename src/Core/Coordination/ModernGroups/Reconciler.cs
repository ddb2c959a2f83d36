using Baton.Core.Coordination.Groups;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Coordination.ModernGroups;

/// <summary>
/// The rules of Kafka's consumer protocol (KIP-848), without I/O and clock. A partition has one owner: it goes to its target member only
/// after the previous owner has confirmed its revocation, has left, or was removed.
/// <code>
/// member       it has                          ends when                                     its epoch then
/// reconciled   its target                      the target changes                            stays
/// revoking     partitions outside its target   a heartbeat reports them as no longer owned   is new
/// waiting      less than its target            a heartbeat finds some of the rest free       is new
/// away         its partitions, unused          its instance id joins again                   is new
/// </code>
/// A member in any state is removed when it leaves or <see cref="MemberDeadlines"/> expires it. The caller decides on the latest
/// queued state, writes the next state in one append, and responds when that is durable.
/// <code>
/// a crash                            leaves                     the member
/// before the append is durable       the earlier state          repeats its heartbeat, which is decided again
/// before the response arrives        the new state              sends its previous epoch, and is told the new state
/// before a deferred assignment       a group that is assigning  gets its target from the next coordinator
/// between heartbeats                 the same state             notices nothing; its deadlines start again
/// with a lossy promotion behind it   a group without members    is unknown, gives up its partitions and joins again
/// </code>
/// Unlike in Kafka, every gain and release takes a new epoch. So a request's epoch proves which assignment its sender knew, and a late
/// copy of an earlier request cannot confirm a revocation.
/// </summary>
/// <param name="catalog">The topics and ACLs.</param>
/// <param name="maxMembers">Members of one group.</param>
public sealed class Reconciler(TopicCatalog catalog, int maxMembers)
{
    /// <summary>Members with a lower epoch get a new one: see <see cref="GroupCoordination.RequireGenerationSince"/>.</summary>
    public int MinEpoch { get; init; }

    /// <summary>No member gains partitions, because fenced members may not have noticed yet.</summary>
    public bool WithholdsPartitions { get; init; }

    /// <summary>Up to this size a group gets new targets with each change. A larger one waits for <see cref="Assign"/>.</summary>
    public int SmallGroupSize { get; init; } = 32;

    /// <summary>Decides a heartbeat that has passed <see cref="MemberHeartbeat.Validate"/>.</summary>
    public HeartbeatResult Heartbeat(ModernGroup group, MemberHeartbeat request)
    {
        if (request.Pattern is { Length: > 0 } pattern && catalog.CheckPattern(pattern) is { } problem)
        {
            return new(GroupError.InvalidRegularExpression, $"The pattern '{Names.Shown(pattern)}' is not supported: {problem}");
        }

        return request.Epoch == MemberHeartbeat.Join
            ? Join(group, request)
            : CheckIdentity(group, request) ?? (request.Epoch < 0 ? Leave(group, request) : Continue(group, request));
    }

    /// <summary>The group without these members. Their partitions are free at once.</summary>
    public ModernGroup Remove(ModernGroup group, IEnumerable<string> memberIds)
    {
        var ids = memberIds.ToList();
        return Reassign(group with
        {
            Epoch = NextEpoch(group),
            Members = group.Members.RemoveRange(ids),
            Targets = group.Targets.RemoveRange(ids),
        });
    }

    /// <summary>The group with targets for all changes since it became <see cref="ModernGroup.IsAssigning"/>.</summary>
    public ModernGroup Assign(ModernGroup group) => TargetAssignment.Compute(group with { Epoch = NextEpoch(group) }, catalog);

    /// <summary>
    /// Whether a join would move a classic member. As in Kafka, one that waits is not called before all of its target is free: each join
    /// costs an eager member all its partitions.
    /// </summary>
    internal bool HasNextStep(ModernGroup group, string memberId)
    {
        var member = group.Members[memberId];
        if (member.Revoking.Count > 0 || member.Epoch < Math.Max(1, MinEpoch) || HaveTopicsChanged(group, member.Subscription))
        {
            return true;
        }

        if (group.IsReconciled(memberId))
        {
            return false;
        }

        var target = TopicAssignment.Flatten(group.TargetOf(memberId)).ToHashSet();
        var assigned = TopicAssignment.Flatten(member.Assigned).ToHashSet();
        return !assigned.IsSubsetOf(target) || assigned.Count + Free(group, memberId, member.Assigned).Count == target.Count;
    }

    private static HeartbeatResult? CheckIdentity(ModernGroup group, MemberHeartbeat request)
    {
        var member = group.Members.GetValueOrDefault(request.MemberId);
        if (member is not null && (request.InstanceId is null || request.InstanceId == member.InstanceId)
            && (member.Classic is null) == (request.Classic is null))
        {
            return null;
        }

        return request.InstanceId is { } instance && group.FindInstance(instance) is not null
            ? new(GroupError.FencedInstanceId, $"Another member has joined with instance id '{Names.Shown(instance)}'.")
            : new(GroupError.UnknownMember, $"The group has no member '{Names.Shown(request.MemberId)}'.");
    }

    private static HeartbeatResult Respond(ModernGroup before, ModernGroup after, MemberHeartbeat request)
    {
        var member = after.Members[request.MemberId];
        var (assigned, isReconciled) = (TopicAssignment.Flatten(member.Assigned), after.IsReconciled(request.MemberId));
        var mayNotKnow = request.Epoch < member.Epoch || member.Revoking.Count > 0 || request.IsFull
            || request.Owned?.SetEquals(assigned) == false;
        return new(GroupError.None)
        {
            Epoch = isReconciled && member.Classic is null ? after.Epoch : Math.Max(request.Epoch, member.Epoch),
            Assignment = mayNotKnow ? TopicAssignment.Of(assigned) : null,
            IsWaiting = member.Revoking.Count == 0 && (!isReconciled || (member.Assigned.Count == 0 && after.IsAssigning)),
            Next = ReferenceEquals(before, after) ? null : after,
        };
    }

    private static ModernGroup With(ModernGroup group, string memberId, ModernMember member) =>
        group.Members.GetValueOrDefault(memberId) == member ? group : group with { Members = group.Members.SetItem(memberId, member) };

    private int NextEpoch(ModernGroup group) => Math.Max(group.Epoch + 1, MinEpoch);

    private HeartbeatResult Join(ModernGroup group, MemberHeartbeat request)
    {
        var id = request.MemberId;
        var formerId = request.InstanceId is { } instance ? group.FindInstance(instance) ?? id : id;
        var former = group.Members.GetValueOrDefault(formerId);

        // A classic member does not say that it stops, and replaces its former self without asking.
        if (formerId != id && former is { IsAway: false, Classic: null } && request.Classic is null)
        {
            return new(
                GroupError.UnreleasedInstanceId,
                $"Instance id '{Names.Shown(request.InstanceId)}' belongs to a member that has not left. "
                    + "Stop that consumer, wait for its session to expire, or choose another group.instance.id.");
        }

        if (former is null && group.Members.Count >= maxMembers)
        {
            return HeartbeatResult.Exceeds(GroupError.GroupMaxSizeReached, GroupCaps.Members(maxMembers));
        }

        // The join may be a late copy, whose sender has used its partitions since. So they stay with the member if they can.
        var stays = formerId == id && former is { IsAway: false, Revoking.Count: 0 } && former.InstanceId == request.InstanceId;

        // A static member that is back with the same subscription needs no new targets.
        var subscription = formerId != id && former!.Assignor == request.Assignor ? former.Subscription : "";
        var next = stays ? group : group with
        {
            Members = group.Members.Remove(formerId).SetItem(id, new(request.ClientId, request.ClientHost, subscription, 0)
            {
                InstanceId = request.InstanceId,
                Assignor = request.Assignor,
            }),
            Targets = group.Targets.Remove(formerId).SetItem(id, group.TargetOf(formerId)),
        };
        next = Subscribe(next, request with { Names = request.Names ?? [], Pattern = request.Pattern ?? "" }, NextEpoch(group));
        return CheckSize(group, next) ?? Respond(group, Reconcile(next, request, NextEpoch(group)), request);
    }

    private HeartbeatResult Leave(ModernGroup group, MemberHeartbeat request)
    {
        var member = group.Members[request.MemberId];
        var next = request.Epoch == MemberHeartbeat.Leave ? Remove(group, [request.MemberId])
            : member.IsAway ? null
            : With(group, request.MemberId, member with { Epoch = MemberHeartbeat.LeaveStatic, Revoking = [] });
        return new(GroupError.None) { Epoch = request.Epoch, Next = next };
    }

    private HeartbeatResult Continue(ModernGroup group, MemberHeartbeat request)
    {
        // A gateway repeats a request whose response it has lost. Unlike a client's retry, that need not list the owned partitions.
        var member = group.Members[request.MemberId];
        var missedResponse = request.Epoch < member.Epoch;
        if (member.IsAway || request.Epoch > group.Epoch || request.Epoch < member.PreviousEpoch
            || (missedResponse && request.Owned?.IsSubsetOf(TopicAssignment.Flatten(member.Owned())) == false))
        {
            return new(
                GroupError.FencedMemberEpoch,
                $"The member sent epoch {request.Epoch}, and its epoch is {group.EpochOf(request.MemberId)}. "
                    + "It must give up its partitions and join again.");
        }

        var next = Subscribe(group, request, NextEpoch(group));
        return CheckSize(group, next) ?? Respond(group, missedResponse ? next : Reconcile(next, request, NextEpoch(group)), request);
    }

    private static HeartbeatResult? CheckSize(ModernGroup before, ModernGroup after) =>
        after.Subscriptions.Count > before.Subscriptions.Count
        && after.Subscriptions.Values.Sum(s => s.Names.Sum(n => (long)n.Length)) > GroupCaps.MetadataBytes.Max
            ? HeartbeatResult.Exceeds(GroupError.GroupMaxSizeReached, GroupCaps.MetadataBytes)
            : null;

    // Takes over what the member says of itself, and asks for new targets if that or its topics have changed.
    private ModernGroup Subscribe(ModernGroup group, MemberHeartbeat request, int epoch)
    {
        var before = group.Members[request.MemberId];
        var (key, known) = (before.Subscription, group.Subscriptions.GetValueOrDefault(before.Subscription));
        var subscription = known!;
        if (request.Names is not null || request.Pattern is not null || known?.Pattern is not null)
        {
            var pattern = request.Pattern is "" ? null : request.Pattern ?? known?.Pattern;
            var names = request.Names?.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal).ToList() ?? known!.Names;
            subscription = new(names, pattern, pattern is null ? null : request.Principals);
            key = subscription.Key();
        }

        var member = before with
        {
            Subscription = key,
            RebalanceTimeoutMs = request.RebalanceTimeoutMs ?? before.RebalanceTimeoutMs,
            RackId = request.RackId ?? before.RackId,
            Assignor = request.Assignor ?? before.Assignor,
            Classic = request.Classic,
        };
        var next = With(group, request.MemberId, member);
        if ((key, member.Assignor) == (before.Subscription, before.Assignor) && !HaveTopicsChanged(group, key))
        {
            return next;
        }

        // Topics that it no longer subscribes to leave its target at once, also if the assignment is deferred.
        var target = TopicAssignment.Where(next.TargetOf(request.MemberId), catalog.Resolve(key, subscription).Contains);
        return Reassign(next with
        {
            Epoch = epoch,
            Subscriptions = next.Subscriptions.ContainsKey(key) ? next.Subscriptions : next.Subscriptions.Add(key, subscription),
            Targets = next.Targets.SetItem(request.MemberId, target),
        });
    }

    private ModernGroup Reassign(ModernGroup group)
    {
        if (group.Members.Count <= SmallGroupSize)
        {
            return TargetAssignment.Compute(group, catalog);
        }

        var key = group.Members.First().Value.Subscription;
        return group with { Subscriptions = group.Subscriptions.SetItem(key, group.Subscriptions[key] with { TopicsHash = null }) };
    }

    // A deferred assignment will see the change anyway.
    private bool HaveTopicsChanged(ModernGroup group, string key) =>
        group.Subscriptions[key].TopicsHash != catalog.Resolve(key, group.Subscriptions[key]).Hash && !group.IsAssigning;

    // What the member lacks of its target, and nobody owns. Each waiting member asks once a second, so the scan allocates nothing.
    private HashSet<PartitionId> Free(ModernGroup group, string memberId, IReadOnlyList<TopicAssignment> kept)
    {
        var free = TopicAssignment.Flatten(WithholdsPartitions ? [] : group.TargetOf(memberId)).ToHashSet();
        Exclude(kept);
        foreach (var (id, other) in group.Members)
        {
            if (free.Count == 0)
            {
                break;
            }

            if (id != memberId)
            {
                Exclude(other.Assigned);
                Exclude(other.Revoking);
            }
        }

        return free;

        void Exclude(IReadOnlyList<TopicAssignment> owned)
        {
            for (var t = 0; t < owned.Count; t++)
            {
                for (var p = 0; p < owned[t].Partitions.Count; p++)
                {
                    free.Remove(new(owned[t].TopicId, owned[t].Partitions[p]));
                }
            }
        }
    }

    private HashSet<PartitionId> Available(ModernGroup group, MemberHeartbeat request, IReadOnlyList<TopicAssignment> kept)
    {
        var free = Free(group, request.MemberId, kept);

        // Kafka resolves a pattern in the background, so named topics come first. librdkafka's tests rely on that order.
        if (request is { Epoch: MemberHeartbeat.Join, Names: { Count: > 0 } names, Pattern.Length: > 0 })
        {
            var named = names.ToHashSet(StringComparer.Ordinal);
            free.RemoveWhere(p => !named.Contains(group.Topics[p.TopicId]));
        }

        return free;
    }

    // Moves the member one step towards its target.
    private ModernGroup Reconcile(ModernGroup group, MemberHeartbeat request, int epoch)
    {
        var (id, before) = (request.MemberId, group.Members[request.MemberId]);
        var (member, needsEpoch) = (before, before.Epoch < Math.Max(1, MinEpoch));
        if (!StillOwns(before.Revoking) && !group.IsReconciled(id))
        {
            var target = TopicAssignment.Flatten(group.TargetOf(id)).ToHashSet();
            var kept = TopicAssignment.Where(before.Assigned, target.Contains);
            var lost = TopicAssignment.Where(before.Assigned, p => !target.Contains(p));
            if (StillOwns(lost))
            {
                (member, needsEpoch) = (before with { Assigned = kept, Revoking = lost }, needsEpoch || before.Revoking.Count > 0);
            }
            else
            {
                var gained = TopicAssignment.Of(Available(group, request, kept), epoch);
                if (before.Revoking.Count + lost.Count + gained.Count > 0)
                {
                    (member, needsEpoch) = (before with { Assigned = [.. kept, .. gained], Revoking = [] }, true);
                }
            }
        }

        // After a join no earlier epoch is valid: its holder is a former incarnation.
        var previous = request.Epoch == MemberHeartbeat.Join ? epoch : request.Epoch;
        return needsEpoch
            ? With(group with { Epoch = epoch }, id, member with { Epoch = epoch, PreviousEpoch = previous })
            : With(group, id, member);

        bool StillOwns(IReadOnlyList<TopicAssignment> partitions) =>
            partitions.Count > 0 && request.Owned?.Overlaps(TopicAssignment.Flatten(partitions)) != false;
    }
}
