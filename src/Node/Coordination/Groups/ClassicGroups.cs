using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Groups;
using Baton.Core.Metadata;
using Baton.Core.Mirror;
using Baton.Core.Transactions;
using Baton.Edge.Limits;
using Baton.Node.Cluster;
using Baton.Node.Coordination.Store;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Coordination.Groups;

/// <summary>
/// One coordinator's groups of the classic protocol. Their members' sessions are in memory. Their last assignments are in the metadata,
/// so that the next coordinator continues with them.
/// </summary>
internal sealed partial class ClassicGroups(
    MetadataStore store,
    GroupSessions sessions,
    MirrorRole role,
    ClusterFeatures features,
    LimitMonitor monitor,
    IOptions<MetadataSettings> settings,
    TimeProvider time,
    ILogger<ClassicGroups> log)
{
    /// <summary>
    /// After a forced promotion, how long a new member waits for the mirrored members that have not been heard yet. Those that live send
    /// a heartbeat every 3 s by default.
    /// </summary>
    private static readonly TimeSpan SessionAfterPromotion = TimeSpan.FromSeconds(10);

    /// <summary>How long members have to find a new coordinator before their sessions start without them.</summary>
    public static readonly TimeSpan LoadAllAfter = TimeSpan.FromMinutes(10);

    /// <summary>After a failover all members of a large group ask at once. Only one of them decompresses it.</summary>
    private readonly Lock _loading = new();

    /// <summary>The group, if it is in memory or has stored members. A secondary has none.</summary>
    /// <exception cref="ApiException">NotLeader; the limit of groups.</exception>
    public GroupSession? Find(string name) => role.IsCopy ? null : Load(name, create: false);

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
    public GroupError CheckCommit(string name, string memberId, string? instanceId, int generation)
    {
        if (Find(name) is { } session)
        {
            return session.Ask((group, now) => group.CheckCommit(memberId, instanceId, generation, now));
        }

        return generation < 0 ? GroupError.None : GroupError.UnknownMember;
    }

    /// <summary>The state of a stored group, by Kafka's name.</summary>
    public string StateOf(ConsumerGroup stored) =>
        (Find(stored.Name ?? stored.GroupId)?.Ask((group, _) => group.State) ?? stored.State).ToString();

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
    /// Unloads idle groups, and starts the session timers of all others. Members that died around a failover send nothing that would load
    /// their group, so it would never become idle.
    /// </summary>
    public void Sweep()
    {
        var present = sessions.Present;
        present.Unload(session => session.Problem is null);
        var isDue = time.GetElapsedTime(present.BeganAt) >= LoadAllAfter;
        foreach (var group in store.Cached.Groups.Values.Where(g => g.Membership?.Members.Count > 0))
        {
            monitor.Observe(GroupCaps.Members(settings.Value.GroupMaxSize), group.Members.Length);
            if (isDue && Find(group.Name!) is { } session)
            {
                monitor.Observe(GroupCaps.MetadataBytes, session.Ask((g, _) => g.MetadataBytes));
            }
        }
    }

    /// <summary>Null if every node can read a compressed membership; otherwise which one cannot.</summary>
    /// <exception cref="ApiException">Unavailable: the cluster state cannot be read.</exception>
    public async Task<ApiError?> CheckCompressionAsync(CancellationToken ct)
    {
        if (store.Cached.Groups.Values.Any(g => g.Membership?.Compressed is not null))
        {
            return null;
        }

        var error = await features.CheckAsync(Feature.LargeGroups, ct);
        if (error?.Code == ApiErrorCode.Unavailable)
        {
            throw error.ToException();
        }

        return error;
    }

    private GroupSession? Load(string name, bool create)
    {
        var (present, groupId) = (sessions.Present, KafkaNames.GroupOf(name));
        if (present.Classic.TryGetValue(groupId, out var known))
        {
            return Renewed(known);
        }

        var stored = store.Cached.Groups.GetValueOrDefault(groupId)?.Membership;
        if (stored is not { Members.Count: > 0 } && !create)
        {
            return null;
        }

        present.MakeRoom();
        var limits = new GroupLimits(TimeSpan.FromMilliseconds(settings.Value.GroupDelayMs), settings.Value.GroupMaxSize);
        TimeSpan? firstSession = present.PromotedAt is null ? null : SessionAfterPromotion;
        GroupSession session;
        lock (_loading)
        {
            session = present.Classic.GetOrAdd(groupId, _ => new GroupSession(
                GroupCoordination.Restore(name, limits, stored, time.GetElapsedTime(0), firstSession),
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
        var stored = await Task.Factory.StartNew(
            change.Membership.CompressIfLarge, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)
            .ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        change = change with { Membership = stored };
        monitor.Observe(GroupCaps.Members(settings.Value.GroupMaxSize), members.Count);
        monitor.Observe(GroupCaps.MetadataBytes, members.Sum(m => m.Protocols.Sum(p => (long)p.Metadata.Length)));
        monitor.Observe(MetadataBatches.WriteBytes, MetadataBatches.SizeOf(MetadataCodec.Encode(change).Length));
        if (change.Membership.Compressed is not null && await CheckCompressionAsync(CancellationToken.None) is { } unsupported)
        {
            throw unsupported.ToException();
        }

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
