using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.ModernGroups;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Node.Metadata.Store;

namespace Baton.Node.Coordination.Groups;

/// <content>
/// Classic members in groups of the consumer protocol, and the hand-over of a group between this class and <see cref="ClassicGroups"/>.
/// <code>
/// the group is   a classic request                               a crash leaves
/// classic        goes to its session                             the classic group
/// upgrading      is retried by the gateway: the session ended    the classic group, as after any failover; or the upgraded one
/// upgraded       is served here                                  the upgraded group
/// downgrading    is served here; a join waits, and goes on       the upgraded group; or the classic one, which knows if it must rebalance
/// </code>
/// </content>
internal sealed partial class ConsumerGroups
{
    /// <summary>Serves JoinGroup. Null if the group is classic, perhaps because of this join: its session then serves it.</summary>
    /// <exception cref="ApiException">NotLeader or Unavailable: the gateway retries.</exception>
    public async Task<GroupJoined?> JoinAsync(string name, GroupJoin join, string newId, CancellationToken ct)
    {
        var (groupId, decided) = (KafkaNames.GroupOf(name), (ClassicJoinResult?)null);
        if (Find(store.Cached, groupId) is null)
        {
            return null;
        }

        using var pause = PauseSession(groupId, join.MemberId.Length > 0 ? join.MemberId : newId);
        try
        {
            await WriteGroupAsync(groupId, MetadataWrite.Decided(Commands), ct);
        }
        catch (ApiException e) when (e.Error.Limit is { } limit)
        {
            decided = Refused(join, HeartbeatResult.Exceeds(GroupError.GroupMaxSizeReached, limit));
        }

        if (decided?.Result is { Error: not (GroupError.None or GroupError.MemberIdRequired) } refusal)
        {
            await store.ReadConfirmedAsync(Confirmation.Leader, ct);
            Report(name, join, refusal);
        }

        return decided?.Result.Next is { IsAllClassic: true } ? null : decided?.Response;

        IReadOnlyList<MetadataCommand> Commands(MetadataState head)
        {
            decided = Find(head, groupId) is { } group ? DecideJoin(head, groupId, group, join, newId) : null;
            return decided?.Result.Next is { } next
                ? CommandsOf(head, name, next, ClassicRules(head, groupId).LeaderAfter(next, decided.Response.MemberId))
                : [];
        }
    }

    /// <summary>Serves SyncGroup, without a write. Null if the group is classic.</summary>
    public async Task<GroupSynced?> SyncAsync(string name, GroupSync sync, CancellationToken ct)
    {
        var (state, groupId) = (store.Cached, KafkaNames.GroupOf(name));
        if (Find(state, groupId) is not { } group)
        {
            return null;
        }

        var synced = ClassicRules(state, groupId).Sync(group, sync);
        await HeardAsync(groupId, sync.MemberId, synced.Error, ct);
        return synced;
    }

    /// <summary>Serves the classic protocol's Heartbeat, from memory. Null if the group is classic.</summary>
    public async Task<GroupError?> HeartbeatAsync(string name, string memberId, string? instanceId, int generation, CancellationToken ct)
    {
        var (state, groupId) = (store.Cached, KafkaNames.GroupOf(name));
        if (Find(state, groupId) is not { } group)
        {
            return null;
        }

        var error = ClassicRules(state, groupId).Heartbeat(group, memberId, instanceId, generation);
        await HeardAsync(groupId, memberId, error, ct);
        return error;
    }

    private static ClassicJoinResult Refused(GroupJoin join, HeartbeatResult why) => new(new(why.Error, join.MemberId), why);

    private static HeartbeatResult CannotUpgrade(string name, string reason) => new(
        GroupError.GroupIdNotFound,
        $"Group '{Names.Shown(name)}' cannot change to the consumer protocol while it has members, because {reason}. "
            + "Stop them all first, or use group.protocol=classic.");

    private ClassicReconciler ClassicRules(MetadataState state, string groupId) =>
        new(Rules(state, withholds: Now < SessionOf(groupId).WithholdsUntil), catalogs.Current);

    private ClassicJoinResult DecideJoin(MetadataState head, string groupId, ModernGroup group, GroupJoin join, string newId)
    {
        var decided = ClassicRules(head, groupId).Join(group, join, newId);
        if (decided.Result.Error == GroupError.None)
        {
            SessionOf(groupId).Deadlines.Heard(decided.Response.MemberId, Now);
        }

        return decided;
    }

    private async Task HeardAsync(string groupId, string memberId, GroupError error, CancellationToken ct)
    {
        if (error is GroupError.None or GroupError.RebalanceInProgress)
        {
            SessionOf(groupId).Deadlines.Heard(memberId, Now, mustRejoin: error == GroupError.RebalanceInProgress);
        }
        else
        {
            // A leader that was replaced does not know the latest members and epochs, and must not fence them.
            await store.ReadConfirmedAsync(Confirmation.Leader, ct);
        }
    }

    /// <summary>
    /// Decides the join of a group's first member of the consumer protocol, under the log's lock. If it is accepted, the classic session
    /// ends with the state that it was decided on. The caller unloads it after the write, so that the group is not loaded again before.
    /// </summary>
    private HeartbeatResult DecideFirstJoin(MetadataState head, string name, MemberHeartbeat request, ref GroupSession? ended)
    {
        var (groupId, result) = (KafkaNames.GroupOf(name), (HeartbeatResult?)null);
        var stored = head.Groups.GetValueOrDefault(groupId);
        if (stored is { Membership: null, Members.IsEmpty: false })
        {
            return CannotUpgrade(name, "they are not Kafka clients");
        }

        var session = stored?.Modern is null ? classic.Find(name) : sessions.Present.Classic.GetValueOrDefault(groupId);
        if (session?.EndIf(Upgrade, ClassicGroups.ChangesProtocol()) == true)
        {
            ended = session;
        }

        return result ?? Decide(head, groupId, request);

        bool Upgrade(GroupCoordination live)
        {
            result = live.Count == 0 ? Decide(head, groupId, request) : DecideUpgrade(head, name, request, live);
            return result.Next is not null;
        }
    }

    private HeartbeatResult DecideUpgrade(MetadataState head, string name, MemberHeartbeat request, GroupCoordination live)
    {
        // Deadlines from before the group was classic are outdated.
        var groupId = KafkaNames.GroupOf(name);
        sessions.Present.Modern.TryRemove(groupId, out _);
        var (group, refusal) = GroupConversion.Upgrade(live.Membership(), live.State == GroupState.Stable, catalogs.Current);
        return group is null ? CannotUpgrade(name, refusal!) : Decide(head, groupId, request, group);
    }

    private IReadOnlyList<MetadataCommand> CommandsOf(MetadataState head, string name, ModernGroup next, string? leader = null)
    {
        // A join that raced with the upgrade may have left a session, which knows nothing of these members.
        var groupId = KafkaNames.GroupOf(name);
        if (next.IsAllClassic && sessions.Present.Classic.TryGetValue(groupId, out var stale))
        {
            stale.End(ClassicGroups.ChangesProtocol());
            sessions.Present.Classic.TryRemove(new(groupId, stale));
        }

        return GroupConversion.Commands(head, name, next, leader);
    }

    private void Report(string name, GroupJoin join, HeartbeatResult refusal)
    {
        if (refusal.Limit is { } limit)
        {
            limits.Rejected(limit, $"group {Names.Shown(name)} rejects client '{Names.Shown(join.ClientId)}'");
        }
        else if (refusal.Error is not (GroupError.UnknownMember or GroupError.FencedInstanceId))
        {
            LogRejected(log, Names.Shown(name), Names.Shown(join.ClientId), Names.Shown(join.ClientHost), refusal.Message);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Group {Group} rejects classic client '{Client}' at {Host}. {Reason}")]
    private static partial void LogRejected(ILogger log, string group, string client, string host, string? reason);
}
