using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Edge.Limits;
using Baton.Node.Cluster;
using Baton.Node.Metadata.Store;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Coordination.Groups;

/// <summary>
/// One coordinator's groups of the classic protocol. Their members' sessions are in memory. Their last assignments are in the metadata,
/// so that the next coordinator continues with them.
/// <para>
/// A new coordinator restarts sessions by noting the time, so a failover costs nothing per group. It loads a group at its first request, or
/// within 90 s. Under RPO 0 a write waits up to 30 s for a secondary that still fetches, and the group rebalances if that fails.
/// </para>
/// </summary>
internal sealed partial class ClassicGroups(
    MetadataStore store,
    GroupSessions sessions,
    MirrorRole role,
    LimitMonitor monitor,
    IOptions<MetadataSettings> settings,
    TimeProvider time,
    TaskScheduler scheduler,
    ILogger<ClassicGroups> log)
{
    /// <summary>A membership with more subscriptions and assignments than this is compressed on a thread of its own.</summary>
    private const int OwnThreadBytes = 1024 * 1024;

    /// <summary>
    /// After a forced promotion, how long a new member waits for the mirrored members that have not been heard yet. Those that live send
    /// a heartbeat every 3 s by default.
    /// </summary>
    private static readonly TimeSpan SessionAfterPromotion = TimeSpan.FromSeconds(10);

    /// <summary>How long members have to find a new primary before their sessions start without them.</summary>
    public static readonly TimeSpan LoadAllAfter = TimeSpan.FromMinutes(10);

    /// <summary>Loading all groups at once must not compete with a failover.</summary>
    private static readonly TimeSpan LoadInheritedAfter = TimeSpan.FromSeconds(30);

    /// <summary>After a failover all members of a large group ask at once. Only one of them decompresses it.</summary>
    private readonly Lock _loading = new();

    /// <summary>What a member is told if <see cref="Find"/> has no group.</summary>
    public static GroupError ErrorWithout(string name) => name.Length == 0 ? GroupError.InvalidGroupId : GroupError.UnknownMember;

    /// <summary>For a request that meets an upgrade or a downgrade of its group. The gateway repeats it.</summary>
    public static ApiException ChangesProtocol() => new(ApiErrorCode.Unavailable, "the group is changing its protocol: retry");

    /// <summary>The group, if it is in memory or has stored members. A secondary has none.</summary>
    /// <exception cref="ApiException">NotLeader; the limit of groups.</exception>
    public GroupSession? Find(string name) => role.IsCopy ? null : Load(name, create: false);

    /// <summary>The group, by its id, if it has members or expects some. The metadata is up to date for any other.</summary>
    public GroupSession? FindInUse(string groupId)
    {
        if (store.Cached.Groups.GetValueOrDefault(groupId) is { Membership.Members.Count: > 0 } stored)
        {
            return Find(stored.Name!);
        }

        return !role.IsCopy && sessions.Present.Classic.GetValueOrDefault(groupId) is { IsIdle: false } session ? session : null;
    }

    /// <summary>The group, for a member that joins.</summary>
    /// <exception cref="ApiException">NotLeader; Unavailable on a secondary; the limit of groups.</exception>
    public GroupSession FindOrCreate(string name)
    {
        if (role.IsCopy)
        {
            throw MirrorAccess.Changing.ToException();
        }

        return Load(name, create: true)!;
    }

    /// <summary>Whether a member may commit offsets. A generation below 0 is that of a client outside any group.</summary>
    public GroupError CheckCommit(string name, string memberId, string? instanceId, int generation, bool isTransactional = false)
    {
        if (Find(name) is { } session)
        {
            return session.Ask((group, now) => group.CheckCommit(memberId, instanceId, generation, now, isTransactional));
        }

        return generation < 0 ? GroupError.None : GroupError.UnknownMember;
    }

    /// <summary>The group as it is now, with the members that are joining. Null if there is no classic group of that name.</summary>
    public (GroupState State, GroupMembership Membership)? Describe(string name)
    {
        var groupId = KafkaNames.GroupOf(name);
        var (session, stored) = (FindInUse(groupId), store.Cached.Groups.GetValueOrDefault(groupId));
        if (session is not null && stored is not { Modern.Members.IsEmpty: false })
        {
            return session.Ask((group, _) => (group.State, group.Membership()));
        }

        return stored is { Modern: null } ? (stored.State, stored.Membership?.Expand() ?? new(0, stored.Protocol, null, null, [])) : null;
    }

    /// <summary>For views: the metadata with one group, or all for null, as DescribeGroups has them.</summary>
    public MetadataState WithLiveGroups(MetadataState state, string? groupId)
    {
        foreach (var id in groupId is null ? sessions.InUse().Union(state.Groups.Keys, StringComparer.Ordinal) : [groupId])
        {
            if (state.Groups.GetValueOrDefault(id) is not { Modern.Members.IsEmpty: false } && FindInUse(id) is { } session)
            {
                var (name, groupState, membership) = session.Ask((group, _) => (group.GroupId, group.State, group.Membership()));
                state = MetadataViews.WithLiveGroup(state, name, groupState, membership);
            }
        }

        return state;
    }

    /// <summary>Starts the sessions of all stored members, once this coordinator may serve them. Their groups are loaded later.</summary>
    public void TakeOver()
    {
        if (store.CheckRole() is null)
        {
            sessions.Present.Serves(store.Cached, time.GetElapsedTime(0));
        }
    }

    /// <summary>The cluster has become a secondary. When it is primary again, its groups go on from the mirrored metadata.</summary>
    public void EndAll() => sessions.Restart();

    /// <summary>
    /// The cluster is about to become primary without a switchover. A replaced primary forgets the members of its last epoch.
    /// </summary>
    public void Promoting()
    {
        sessions.Restart();
        sessions.Present.PromotedAt = time.GetElapsedTime(0);
    }

    /// <summary>
    /// Unloads idle groups, and loads all others. Members that died around a failover send nothing that would load their group, so it
    /// would never become idle.
    /// </summary>
    public void Sweep()
    {
        var present = sessions.Present;
        present.Unload(session => session.Problem is null);
        var isDue = time.GetElapsedTime(present.BeganAt) >= (present.RoleChanged ? LoadAllAfter : LoadInheritedAfter);
        foreach (var group in store.Cached.Groups.Values.Where(g => g.Membership?.Members.Count > 0))
        {
            monitor.Observe(GroupCaps.Members(settings.Value.GroupMaxSize), group.Members.Length);
            if (isDue && Find(group.Name!) is { } session)
            {
                monitor.Observe(GroupCaps.MetadataBytes, session.Ask((g, _) => g.MetadataBytes));
            }
        }

        if (isDue)
        {
            present.LoadedAll();
        }
    }

    private GroupSession? Load(string name, bool create)
    {
        var (present, groupId) = (sessions.Present, KafkaNames.GroupOf(name));
        if (present.Classic.TryGetValue(groupId, out var known))
        {
            return Renewed(known);
        }

        var (queued, durable) = (store.Queued.Groups.GetValueOrDefault(groupId), store.Cached.Groups.GetValueOrDefault(groupId));
        if (queued is { Modern.Members.IsEmpty: false } || durable is { Modern.Members.IsEmpty: false })
        {
            throw ChangesProtocol();
        }

        var stored = durable?.Membership;
        if (stored is not { Members.Count: > 0 } && !create)
        {
            return null;
        }

        present.MakeRoom();
        GroupSession session;
        lock (_loading)
        {
            session = present.Classic.GetOrAdd(groupId, _ => new GroupSession(
                Restore(present, name, stored),
                time,
                membership => PersistAsync(new SetGroupMembership(groupId, name, membership)),
                (failure, isNew) => Report(name, failure, isNew)));
        }

        // The term or the role may have ended while the session was created.
        if (store.Ended || present != sessions.Present)
        {
            present.End();
        }

        return Renewed(session);
    }

    private GroupCoordination Restore(LoadedGroups present, string name, GroupMembership? stored)
    {
        var now = time.GetElapsedTime(0);
        var since = present.SessionsBegan(KafkaNames.GroupOf(name), now);
        var limits = new GroupLimits(TimeSpan.FromMilliseconds(settings.Value.GroupDelayMs), settings.Value.GroupMaxSize);
        var group = GroupCoordination.Restore(name, limits, stored, since, present.PromotedAt is null ? null : SessionAfterPromotion);
        group.PartitionsOf = topic => store.Cached.Topics.GetValueOrDefault(KafkaNames.TopicOf(topic))?.PartitionCount ?? 0;
        group.Tick(now);
        return group;
    }

    // A secondary that has not heard of the end of RPO 0 would let the members keep their positions, past output that it lacks.
    private GroupSession Renewed(GroupSession session)
    {
        if (role.Sync is { Phase: SyncPhase.Unconfirmed } sync)
        {
            session.Ask((group, now) => group.RequireGenerationSince(TransactionIds.TimeOf(sync.FenceId), now));
        }

        return session;
    }

    private async Task PersistAsync(SetGroupMembership change)
    {
        var members = change.Membership.Members;
        if (members.Count == 0 && store.Cached.Groups.ContainsKey(change.GroupId))
        {
            // Members of the consumer protocol may have taken the group meanwhile.
            var emptying = MetadataWrite.Decided(head =>
                head.Groups.GetValueOrDefault(change.GroupId) is { Modern.Members.IsEmpty: false } ? [] : IdleState.Dated(head, change));
            await store.WriteAsync(emptying with { Level = WriteLevel.Durable }, CancellationToken.None);
            return;
        }

        // This is called under the group's lock, and a large group would keep a pool thread for longer than a ping may take.
        var bytes = members.Sum(m => m.Assignment.Length + m.Protocols.Sum(p => (long)p.Metadata.Length));
        var thread = bytes > OwnThreadBytes ? TaskCreationOptions.LongRunning : TaskCreationOptions.None;
        var stored = await Task.Factory.StartNew(change.Membership.CompressIfLarge, CancellationToken.None, thread, scheduler)
            .ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        change = change with { Membership = stored };
        monitor.Observe(GroupCaps.Members(settings.Value.GroupMaxSize), members.Count);
        monitor.Observe(GroupCaps.MetadataBytes, members.Sum(m => m.Protocols.Sum(p => (long)p.Metadata.Length)));
        monitor.Observe(MetadataBatches.WriteBytes, MetadataBatches.SizeOf(MetadataCodec.Encode(change).Length));
        await store.WriteAsync(MetadataWrite.Of(change), CancellationToken.None);
    }

    private void Report(string name, GroupFailure failure, bool isNew)
    {
        if (failure.Limit is { } limit)
        {
            monitor.Rejected(limit, $"group {Names.Shown(name)} {failure.Cause}");
        }
        else if (isNew)
        {
            LogFailure(log, Names.Shown(name), failure.Cause, failure.Fix);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Group {Group} {Cause}. {Fix}")]
    private static partial void LogFailure(ILogger log, string group, string cause, string fix);
}
