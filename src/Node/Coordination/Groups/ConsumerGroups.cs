using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.ModernGroups;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Protection;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Edge.Limits;
using Baton.Kafka.Messages;
using Baton.Node.Cluster;
using Baton.Node.Metadata.Store;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Coordination.Groups;

/// <summary>
/// One coordinator's groups of the consumer protocol (KIP-848). <see cref="Reconciler"/> has the rules and the crash
/// table. A group's state is the metadata itself; only its members' deadlines are in memory.
/// <para>
/// A group's changes are decided one at a time, outside the metadata log's lock, so other groups wait behind one append of a busy group at
/// most. Only a change that creates, converts or empties a group is decided under the lock. A group of more than 32 members gets one target
/// for all its changes, at most once a second, and follows the previous one meanwhile.
/// </para>
/// </summary>
internal sealed partial class ConsumerGroups(
    MetadataStore store,
    GroupSessions sessions,
    ClassicGroups classic,
    TopicCatalogs catalogs,
    MirrorRole role,
    LimitMonitor limits,
    IOptions<MetadataSettings> settings,
    TimeProvider time,
    ILogger<ConsumerGroups> log)
{
    /// <summary>The least time between two assignments of a large group.</summary>
    private static readonly TimeSpan AssignmentInterval = TimeSpan.FromSeconds(1);

    private TimeSpan Now => time.GetElapsedTime(0);

    private TimeSpan SessionTimeout => TimeSpan.FromMilliseconds(settings.Value.ConsumerSessionTimeoutMs);

    /// <summary>Decides a valid heartbeat, and returns when what the member is told is durable.</summary>
    /// <exception cref="ApiException">NotLeader or Unavailable: the gateway retries.</exception>
    public async Task<HeartbeatResult> HeartbeatAsync(string name, MemberHeartbeat request, CancellationToken ct)
    {
        var (state, groupId) = (store.Cached, KafkaNames.GroupOf(name));
        // Compiles a new pattern outside the log's lock.
        if (request.Pattern is { Length: > 0 } pattern)
        {
            _ = catalogs.Current.CheckPattern(pattern);
        }

        if (request.Epoch == MemberHeartbeat.Join)
        {
            _ = SessionOf(groupId);
        }

        using var pause = PauseSession(groupId, request.MemberId);
        var result = request.Epoch > 0 ? Decide(state, groupId, request) : null;
        if (result is null or { Next: not null })
        {
            // A member that leaves need not wait for the response.
            result = await WriteAsync(name, request, request.Epoch < 0 ? CancellationToken.None : ct);
        }
        else if (result.Error == GroupError.None && (result.Epoch != request.Epoch || result.Assignment is not null))
        {
            // Another request wrote this, and may not have been confirmed yet.
            await store.ReadConfirmedAsync(Confirmation.Replicated, ct);
        }

        // A leader that was replaced does not know the latest members and epochs, and must not fence them.
        if (result.Error != GroupError.None)
        {
            await store.ReadConfirmedAsync(Confirmation.Leader, ct);
        }

        return result;
    }

    /// <summary>The group if it has members of the consumer protocol. Their timeouts run from now on, so that dead ones go.</summary>
    public ModernGroup? Find(MetadataState state, string groupId)
    {
        if (state.Groups.GetValueOrDefault(groupId)?.Modern is not { Members.IsEmpty: false } group)
        {
            return null;
        }

        if (!role.IsCopy)
        {
            _ = SessionOf(groupId);
        }

        return group;
    }

    /// <summary>Stops a member's session clock while the coordinator has its request. Null for a classic group.</summary>
    public IDisposable? PauseSession(string groupId, string memberId)
    {
        if (FindSession(groupId) is not { } session)
        {
            return null;
        }

        session.Deadlines.Pause(memberId, Now);
        return new SessionPause(session.Deadlines, memberId, time);
    }

    /// <summary>Whether a member may commit these offsets; null unless the group has members of the consumer protocol.</summary>
    public GroupError? CheckCommit(
        MetadataState state, string groupId, string memberId, int epoch, IEnumerable<OffsetCommitTopic> topics)
    {
        var partitions = from topic in topics
                         let known = catalogs.Current.Find(topic.Name)
                         where known is not null
                         from partition in topic.Partitions
                         select new PartitionId(known.Id, partition.Index);
        return Find(state, groupId)?.CheckCommit(memberId, epoch, partitions);
    }

    /// <summary>Removes the members that <paramref name="choose"/> finds in the latest state of the group.</summary>
    /// <returns>False if the group has become classic meanwhile.</returns>
    public async Task<bool> RemoveAsync(
        string groupId, Func<ModernGroup, IReadOnlyList<(string MemberId, string Reason)>> choose, CancellationToken ct)
    {
        var (name, removed, isModern) = (groupId, (IReadOnlyList<(string MemberId, string Reason)>)[], false);
        await WriteGroupAsync(groupId, MetadataWrite.Decided(Without), ct);
        foreach (var (memberId, reason) in removed)
        {
            LogRemoved(log, Names.Shown(memberId), Names.Shown(name), reason);
        }

        return isModern;

        IReadOnlyList<MetadataCommand> Without(MetadataState head)
        {
            var stored = head.Groups.GetValueOrDefault(groupId);
            isModern = stored?.Modern is not null;
            removed = [];
            if (stored?.Modern is not { } group || (removed = choose(group)).Count == 0)
            {
                return [];
            }

            name = stored.Name!;
            return CommandsOf(head, name, Rules(head).Remove(group, removed.Select(r => r.MemberId)));
        }
    }

    /// <summary>Removes expired members, computes deferred assignments, and forgets the deadlines of empty groups.</summary>
    public async Task TickAsync(CancellationToken ct)
    {
        if (store.CheckRole() is not null)
        {
            return;
        }

        var (present, writes) = (sessions.Present, new List<Task>());
        if (present.ShouldStartModern(Now))
        {
            // Dead members send nothing that would start their timeouts.
            var state = store.Cached;
            foreach (var groupId in state.Groups.Keys)
            {
                _ = Find(state, groupId);
            }
        }

        foreach (var (groupId, session) in present.Modern)
        {
            if (store.Cached.Groups.GetValueOrDefault(groupId)?.Modern is not { Members.IsEmpty: false } group)
            {
                if (Now - session.LoadedAt > SessionTimeout)
                {
                    present.Modern.TryRemove(groupId, out _);
                }

                continue;
            }

            if (session.Deadlines.Expired(group, Now).Count > 0)
            {
                writes.Add(RemoveAsync(groupId, latest => session.Deadlines.Expired(latest, Now), ct));
            }

            if (group.IsAssigning && Now >= session.NextAssignmentAt)
            {
                writes.Add(session.WriteAsync(store, MetadataWrite.Decided(head => Assign(head, groupId, session)), ct));
            }
        }

        await Task.WhenAll(writes);
    }

    /// <summary>Starts the timeouts of all groups, as <see cref="ClassicGroups.Sweep"/> does for classic ones.</summary>
    public void Sweep()
    {
        if (time.GetElapsedTime(sessions.Present.BeganAt) < ClassicGroups.LoadAllAfter)
        {
            return;
        }

        var state = store.Cached;
        foreach (var groupId in state.Groups.Keys)
        {
            limits.Observe(GroupCaps.Members(settings.Value.GroupMaxSize), Find(state, groupId)?.Members.Count ?? 0);
        }
    }

    private IReadOnlyList<MetadataCommand> Assign(MetadataState head, string groupId, ModernSession session)
    {
        if (head.Groups.GetValueOrDefault(groupId) is not { Modern: { IsAssigning: true } group, Name: { } name })
        {
            return [];
        }

        var commands = CommandsOf(head, name, Rules(head).Assign(group));
        session.NextAssignmentAt = Now + AssignmentInterval;
        return commands;
    }

    private Task WriteGroupAsync(string groupId, MetadataWrite write, CancellationToken ct) =>
        FindSession(groupId) is { } session ? session.WriteAsync(store, write, ct) : store.WriteAsync(write, ct);

    private ModernSession? FindSession(string groupId)
    {
        _ = Find(store.Cached, groupId);
        return sessions.Present.Modern.GetValueOrDefault(groupId);
    }

    private async Task<HeartbeatResult> WriteAsync(string name, MemberHeartbeat request, CancellationToken ct)
    {
        var (groupId, wanted, result) = (KafkaNames.GroupOf(name), new List<MetadataCommand>(), (HeartbeatResult)null!);
        GroupSession? upgraded = null;
        try
        {
            await WriteGroupAsync(groupId, MetadataWrite.Decided(Commands) with { RoomFor = wanted }, ct);
            return result;
        }
        catch (ApiException e) when (e.Error.Limit is { } limit)
        {
            return HeartbeatResult.Exceeds(GroupError.GroupMaxSizeReached, limit);
        }
        finally
        {
            if (upgraded is not null)
            {
                sessions.Present.Classic.TryRemove(new(groupId, upgraded));
            }
        }

        IReadOnlyList<MetadataCommand> Commands(MetadataState head)
        {
            wanted.Clear();
            result = request.Epoch == MemberHeartbeat.Join && Find(head, groupId) is null
                ? DecideFirstJoin(head, name, request, ref upgraded)
                : Decide(head, groupId, request);
            wanted.AddRange(result.Next is { } next ? CommandsOf(head, name, next) : []);
            return wanted;
        }
    }

    private HeartbeatResult Decide(MetadataState state, string groupId, MemberHeartbeat request, ModernGroup? upgraded = null)
    {
        // An empty classic group continues from its generation.
        var stored = state.Groups.GetValueOrDefault(groupId);
        var group = upgraded ?? stored?.Modern ?? ModernGroup.Empty with { Epoch = stored?.Membership?.Generation ?? 0 };
        var session = request.Epoch == MemberHeartbeat.Join || !group.Members.IsEmpty ? SessionOf(groupId) : null;
        var result = Rules(state, withholds: Now < session?.WithholdsUntil).Heartbeat(group, request);
        if (result.Error == GroupError.None)
        {
            var timeouts = TimeoutsOf(state, groupId);
            session!.Deadlines.Heard(request.MemberId, Now, timeouts.SessionTimeout);
            result = result with { IntervalMs = timeouts.HeartbeatIntervalMs };
        }

        return result;
    }

    private Reconciler Rules(MetadataState state, bool withholds = false) => new(catalogs.Current, settings.Value.GroupMaxSize)
    {
        WithholdsPartitions = withholds,
        MinEpoch = state.Mirror?.Sync is { Phase: SyncPhase.Unconfirmed } sync
            ? GroupCoordination.GenerationAt(TransactionIds.TimeOf(sync.FenceId))
            : 0,
    };

    private GroupTimeouts TimeoutsOf(MetadataState state, string groupId) =>
        new GroupTimeouts(settings.Value.ConsumerSessionTimeoutMs, settings.Value.ConsumerHeartbeatIntervalMs)
            .With(state.GroupConfigs.GetValueOrDefault(groupId));

    private ModernSession SessionOf(string groupId)
    {
        var present = sessions.Present;
        if (present.Modern.TryGetValue(groupId, out var known))
        {
            return known;
        }

        // Stored groups fill half of it at most. The rest is for groups that were just deleted or rejected.
        if (present.Modern.Count >= 2 * GroupCaps.Groups.Max)
        {
            throw new ApiException(ApiErrorCode.Unavailable, "too many new groups within one session timeout: retry");
        }

        // A fenced member reads on until its next heartbeat, so the first to rejoin must not get its partitions at once.
        var timeouts = TimeoutsOf(store.Cached, groupId);
        var followsLoss = Now - present.PromotedAt < timeouts.SessionTimeout
            && store.Cached.Mirror?.Promotion?.Mode != PromotionMode.Lossless;
        var withholdsUntil = followsLoss ? Now + TimeSpan.FromMilliseconds(timeouts.HeartbeatIntervalMs) : TimeSpan.Zero;
        return present.Modern.GetOrAdd(groupId, new ModernSession(groupId, new(timeouts.SessionTimeout), Now, withholdsUntil));
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Removed member {Member} from group {Group}: {Reason}")]
    private static partial void LogRemoved(ILogger log, string member, string group, string reason);

    private sealed class SessionPause(MemberDeadlines deadlines, string memberId, TimeProvider time) : IDisposable
    {
        public void Dispose() => deadlines.Resume(memberId, time.GetElapsedTime(0));
    }
}
