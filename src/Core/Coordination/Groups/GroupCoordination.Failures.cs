using Baton.Core.Metadata;
using Baton.Core.Runtime.Limits;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Coordination.Groups;

/// <summary>Why a group cannot form, or rejects a member.</summary>
/// <param name="Error">What the member is told.</param>
/// <param name="Cause">A clause that follows the group's name.</param>
/// <param name="Fix">The operator's next step, as a sentence.</param>
/// <param name="Limit">The limit that was exceeded, if that is the cause.</param>
public sealed record GroupFailure(GroupError Error, string Cause, string Fix, Limit? Limit = null);

/// <content>What keeps a group from forming.</content>
public sealed partial class GroupCoordination
{
    /// <summary>Pending ids take no place in the group, so they have a bound of their own.</summary>
    private const int PendingIdsPerMember = 2;

    /// <summary>A rejected Java consumer exits, and Kubernetes waits up to this long before it starts it again.</summary>
    private static readonly TimeSpan FailureLifetime = TimeSpan.FromMinutes(5);

    /// <summary>Well above the 45 s that a rebalance waits for a dead member by default.</summary>
    private static readonly TimeSpan SlowRebalance = TimeSpan.FromMinutes(2);

    /// <summary>After a failed SyncGroup librdkafka rejoins silently. It tells the application only about a failed JoinGroup.</summary>
    private static readonly TimeSpan RejectJoinsFor = TimeSpan.FromSeconds(10);

    private (GroupFailure Failure, TimeSpan At)? _failed;
    private (GroupFailure Failure, TimeSpan Until)? _rejecting;
    private (TimeSpan At, int Generation) _rebalanceBegan;
    private GroupFailure? _unreported;

    /// <summary>Bytes of all members' subscriptions and user data.</summary>
    public long MetadataBytes => _members.Values.Sum(m => m.MetadataBytes);

    /// <summary>The latest failure, once.</summary>
    public GroupFailure? TakeFailure()
    {
        var failure = _unreported;
        _unreported = null;
        return failure;
    }

    /// <summary>A recent failure since the last assignment, or a rebalance that does not end; null if there is neither.</summary>
    public GroupFailure? Diagnose(TimeSpan now)
    {
        if (_failed is var (failure, at) && now - at < FailureLifetime)
        {
            return failure;
        }

        if (State is GroupState.Empty or GroupState.Stable || now - _rebalanceBegan.At < SlowRebalance)
        {
            return null;
        }

        var awaited = _members.Values.FirstOrDefault(
            m => State == GroupState.PreparingRebalance ? m.Waits == Waiting.None : m.Id == Leader);
        return new GroupFailure(
            GroupError.RebalanceInProgress,
            $"has been rebalancing for {(long)(now - _rebalanceBegan.At).TotalSeconds} s, since generation {_rebalanceBegan.Generation}, "
                + $"and waits for {(awaited is null ? "new members" : Shown(awaited.Join))}",
            "Check that the consumer polls and does not keep restarting, or stop it.");
    }

    private static string Shown(GroupJoin join) => $"client '{Names.Shown(join.ClientId)}' at {Names.Shown(join.ClientHost)}";

    private static string ProtocolsOf(GroupJoin join) =>
        Names.Shown($"{join.ProtocolType}: {string.Join(", ", join.Protocols.Select(p => p.Name))}");

    private GroupError Fail(GroupFailure failure, TimeSpan now)
    {
        (_failed, _unreported) = ((failure, now), failure);
        return failure.Error;
    }

    private GroupFailure? CheckJoin(GroupJoin join, Member? known, TimeSpan now)
    {
        if (join.SessionTimeout < GroupLimits.MinSession || join.SessionTimeout > GroupLimits.MaxSession)
        {
            return new GroupFailure(
                GroupError.InvalidSessionTimeout,
                $"rejects {Shown(join)}, whose session timeout is {(long)join.SessionTimeout.TotalMilliseconds} ms",
                $"Set session.timeout.ms between {(long)GroupLimits.MinSession.TotalMilliseconds} and {GroupCaps.SessionTimeout.Max}.",
                join.SessionTimeout > GroupLimits.MaxSession ? GroupCaps.SessionTimeout : null);
        }

        var others = _members.Values.Where(m => m != known).ToArray();
        if (join.ProtocolType.Length == 0 || (Count > 0 && join.ProtocolType != ProtocolType)
            || !join.Protocols.Any(p => Array.TrueForAll(others, o => o.Join.Protocols.Any(q => q.Name == p.Name))))
        {
            return new GroupFailure(
                GroupError.InconsistentProtocol,
                $"rejects {Shown(join)}, whose protocols ({ProtocolsOf(join)}) include none that all members have",
                "Give all consumers of the group a common partition.assignment.strategy, or give this one another group.id.");
        }

        var exceeded = !HasRoom(join, known) ? GroupCaps.Members(limits.MaxMembers)
            : others.Sum(o => o.MetadataBytes) + Member.BytesOf(join) > GroupCaps.MetadataBytes.Max ? GroupCaps.MetadataBytes
            : null;
        return exceeded is { } limit
            ? new(GroupError.GroupMaxSizeReached, $"rejects {Shown(join)} at the limit {limit.Name} of {limit.Max}", limit.Fix, limit)
            : _rejecting is var (failure, until) && now < until ? failure : null;
    }

    private bool HasRoom(GroupJoin join, Member? known)
    {
        if (known is null && join.MemberId.Length == 0 && _pendingIds.Count >= PendingIdsPerMember * limits.MaxMembers)
        {
            return false;
        }

        // In a rebalance the first to join get the places, since some members may be dead.
        if (State == GroupState.PreparingRebalance)
        {
            return known?.Waits == Waiting.ForMembers || _members.Values.Count(m => m.Waits == Waiting.ForMembers) < limits.MaxMembers;
        }

        return known is not null || Count < limits.MaxMembers;
    }
}
