using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Groups;
using Baton.Core.Metadata;
using Baton.Core.Transactions;
using Baton.Edge.Limits;
using Baton.Node.Channels;
using Baton.Node.Cluster;
using Baton.Node.Metadata;
using Baton.Node.Mirror;
using Microsoft.Extensions.Options;

namespace Baton.Node.Groups;

/// <summary>
/// Coordinates all groups of Kafka's clients where the catalogue is led. What members did last is in memory; how they last shared is in
/// the metadata, so that the next leader continues with it.
/// </summary>
internal sealed partial class GroupCoordinator(
    GroupSessions sessions,
    MetadataWriter writer,
    MetadataCopy copy,
    MirrorRole role,
    ClusterFeatures features,
    LimitMonitor monitor,
    IOptions<MetadataSettings> settings,
    TimeProvider time,
    ILogger<GroupCoordinator> log)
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

    /// <summary>The group. Unless <paramref name="create"/> is set, one without members is not loaded, and may be null.</summary>
    /// <exception cref="ApiException">NotLeader where the leadership has ended; the limit of groups.</exception>
    public GroupSession? Find(LedChannel led, string name, bool create)
    {
        if (role.IsCopy)
        {
            return create ? throw Core.Mirror.MirrorAccess.Changing.ToException() : null;
        }

        var present = sessions.Of(led);
        var groupId = KafkaNames.GroupOf(name);
        if (present.Sessions.TryGetValue(groupId, out var known))
        {
            return Renewed(known);
        }

        var kept = copy.State.Groups.GetValueOrDefault(groupId)?.Membership;
        if (kept is not { Members.Count: > 0 } && !create)
        {
            return null;
        }

        present.MakeRoom();
        var limits = new GroupLimits(TimeSpan.FromMilliseconds(settings.Value.GroupDelayMs), settings.Value.GroupMaxSize);
        GroupSession session;
        lock (_loading)
        {
            session = present.Sessions.GetOrAdd(groupId, _ => new GroupSession(
                GroupCoordination.Restore(name, limits, kept, time.GetElapsedTime(0), present.FirstSession),
                time,
                membership => PersistAsync(led, new SetGroupMembership(groupId, name, membership)),
                (failure, isNew) => Report(name, failure, isNew)));
        }

        // It may have ended while this one was made.
        if (led.Ended)
        {
            present.End();
        }

        return Renewed(session);
    }

    /// <summary>The cluster has become a secondary. When it is primary again, its groups go on from the mirrored metadata.</summary>
    public void EndAll() => sessions.EndAll();

    /// <summary>The cluster is about to become primary without a switchover, under this leadership.</summary>
    public void Promoting(LedChannel led)
    {
        var present = sessions.Of(led);
        (present.FirstSession, present.PromotedAt) = (SessionAfterPromotion, time.GetElapsedTime(0));
    }

    /// <summary>
    /// Unloads idle groups, and starts the session timers of all others. Members that died around a failover send nothing that would load
    /// their group, so it would never become idle.
    /// </summary>
    public void Sweep(LedChannel led)
    {
        var present = sessions.Of(led);
        present.Unload(session => session.Problem is null);
        var isDue = time.GetElapsedTime(present.BeganAt) >= LoadAllAfter;
        foreach (var group in copy.State.Groups.Values.Where(g => g.Membership?.Members.Count > 0))
        {
            monitor.Observe(GroupCaps.Members(settings.Value.GroupMaxSize), group.Members.Length);
            if (isDue && Find(led, group.Name!, create: false) is { } session)
            {
                monitor.Observe(GroupCaps.MetadataBytes, session.Ask((g, _) => g.MetadataBytes));
            }
        }
    }

    /// <summary>Null if every node can read a compressed membership; otherwise which one cannot.</summary>
    /// <exception cref="ApiException">Unavailable: the cluster state cannot be read.</exception>
    public async Task<ApiError?> CheckCompressionAsync(CancellationToken ct)
    {
        var error = copy.State.Groups.Values.Any(g => g.Membership?.Compressed is not null)
            ? null
            : await features.CheckAsync(Feature.LargeGroups, ct);
        return error?.Code == ApiErrorCode.Unavailable ? throw error.ToException() : error;
    }

    // A secondary that has not heard of the end of RPO 0 would let the members keep their positions, past output that it lacks.
    private GroupSession Renewed(GroupSession session)
    {
        if (role.Sync is { Phase: Core.Mirror.SyncPhase.Unconfirmed } sync)
        {
            session.Ask((group, now) => group.RequireGenerationSince(TransactionIds.TimeOf(sync.FenceId), now));
        }

        return session;
    }

    private async Task PersistAsync(LedChannel led, SetGroupMembership change)
    {
        var members = change.Membership.Members;
        if (members.Count == 0 && copy.State.Groups.ContainsKey(change.GroupId))
        {
            // Members of the consumer protocol may have taken the group meanwhile.
            await led.DecideAsync(head =>
                head.Groups.GetValueOrDefault(change.GroupId) is { Modern.Members.IsEmpty: false } ? [] : IdleState.Dated(head, change));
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

        await writer.WriteAsync(led, [change], producer: null, CancellationToken.None);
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
