using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Metadata.Store;

/// <summary>
/// The coordinator's one way to the metadata, for one term. <see cref="WriteAsync"/> is the only writer of metadata commands, and does all
/// that makes a write safe. A read says in its name how current it is.
/// </summary>
/// <remarks>
/// <code>
/// read                    the state has                                  costs
/// Cached                  what is durable, unless this node is replaced  nothing
/// ReadConfirmedAsync      the same, with the proof that is asked for     see Confirmation
/// Queued, ReadQueuedAsync also what may never become durable             nothing, or the log's lock
/// FlushAsync              all that was queued, once it is durable        the wait for that write
/// </code>
/// </remarks>
internal sealed class MetadataStore
{
    /// <summary>An idle secondary fetches once a second.</summary>
    private static readonly TimeSpan Recently = TimeSpan.FromSeconds(2);

    /// <summary>The default request timeout of Kafka's clients.</summary>
    private static readonly TimeSpan SlowSecondaryTimeout = TimeSpan.FromSeconds(30);

    private readonly MetadataLog _log;
    private readonly MetadataCopy _copy;
    private readonly MirrorRole _role;
    private readonly MetadataMetrics _metrics;
    private readonly MetadataSettings _settings;
    private readonly string _nodeId;
    private readonly IdSource _ids;
    private readonly TimeProvider _time;

    public MetadataStore(
        MetadataLog log,
        Func<MetadataStore, IdleEviction> createEviction,
        MetadataCopy copy,
        MirrorRole role,
        MetadataMetrics metrics,
        IOptions<MetadataSettings> settings,
        IOptions<NodeSettings> node,
        IdSource ids,
        TimeProvider time)
    {
        (_log, _copy, _role, _metrics, _settings, _nodeId) = (log, copy, role, metrics, settings.Value, node.Value.Id);
        _ids = ids;
        _time = time;
        Eviction = createEviction(this);
    }

    public long Term => _log.Log.Term;

    /// <summary>The term is over.</summary>
    public bool Ended => _log.Log.Ended;

    /// <summary>Deletes idle groups and transactional ids.</summary>
    public IdleEviction Eviction { get; }

    /// <summary>The durable state, from memory. A leader that has been replaced does not know that it is old.</summary>
    public MetadataState Cached => _copy.State;

    /// <summary>The state with every queued command. No response may rest on it.</summary>
    public MetadataState Queued => _log.Head;

    /// <summary>Null if this cluster coordinates groups and transactions; otherwise where clients belong.</summary>
    public ApiError? CheckRole() => _role.CheckGroups();

    /// <summary>Whether the commands have a client's change of something that a secondary mirrors.</summary>
    public bool IsMirrored(IReadOnlyList<MetadataCommand> commands) =>
        _role.Mirror is { } mirror && commands.Any(c => MirrorAccess.IsClientChange(c, Cached, mirror.Topics!));

    /// <summary>Waits until <see cref="Cached"/> meets a condition. False if it does not within <paramref name="timeout"/>.</summary>
    public Task<bool> WaitCachedAsync(Func<MetadataState, bool> condition, TimeSpan timeout, CancellationToken ct) =>
        _copy.WaitAsync(condition, timeout, ct);

    /// <summary><see cref="Queued"/>, after the writes that hold or await the log's lock.</summary>
    /// <exception cref="ApiException">NotLeader.</exception>
    public Task<MetadataState> ReadQueuedAsync() => _log.Log.LockedAsync(() => _log.Head);

    /// <summary><see cref="Cached"/> as of the call, once <paramref name="proof"/> holds for it.</summary>
    /// <exception cref="ApiException">NotLeader; Unavailable: a secondary is silent, or this cluster has become one.</exception>
    public async Task<MetadataState> ReadConfirmedAsync(Confirmation proof, CancellationToken ct)
    {
        // The cluster has stopped being the primary since the request was admitted. It has no secondary that could confirm anything.
        var role = _role.Snapshot();
        if (proof.HasFlag(Confirmation.Replicated) && role.Mirror is PairRole.Secondary)
        {
            throw MirrorAccess.Changing.ToExceptionWithRetryAfter();
        }

        var (state, checks) = (Cached, new List<Task>());
        if (proof.HasFlag(Confirmation.Leader))
        {
            checks.Add(_log.Log.ConfirmTermAsync(ct));
        }

        if (proof.HasFlag(Confirmation.Replicated))
        {
            checks.Add(WaitUntilKeptAsync(state.LastLsn, role, topics: [], ct));
        }

        if (proof.HasFlag(Confirmation.Primary) || proof.HasFlag(Confirmation.RecentlyPrimary))
        {
            checks.Add(_log.RoundTrips.ConfirmPrimaryAsync(proof.HasFlag(Confirmation.Primary) ? TimeSpan.Zero : Recently));
        }

        await Task.WhenAll(checks);
        return state;
    }

    /// <summary>Returns when everything that is queued is in <see cref="Cached"/>.</summary>
    public Task FlushAsync() => WriteAsync(MetadataWrite.Decided(_ => []) with { Level = WriteLevel.Durable }, CancellationToken.None);

    /// <summary>Call it before acting on topics that another call has written, so that a lost blob cannot take them back.</summary>
    /// <exception cref="ApiException">Unavailable.</exception>
    public Task CopyDefinitionsAsync() => _log.CopyDefinitionsAsync();

    /// <summary>Writes commands, if the cluster's role and the state allow them.</summary>
    /// <remarks>A confirmed write is dropped if it is cancelled before it is queued: its client has gone, or will retry.</remarks>
    /// <exception cref="ApiException">
    /// The role or the state rejects a command; NotLeader; Unavailable: the log, the quorum or a secondary has failed, and the write may
    /// have taken effect.
    /// </exception>
    public async Task<MetadataAppend> WriteAsync(MetadataWrite write, CancellationToken ct)
    {
        if (write.Level != WriteLevel.Confirmed)
        {
            var written = await AppendAsync(write, awaitedBy: null, CancellationToken.None);
            await (write.Level == WriteLevel.Durable && written.ChangesDefinitions ? CopyDefinitionsAsync() : Task.CompletedTask);
            return written;
        }

        // A decision tells its client of the whole state, so it waits for the secondaries whatever it writes.
        RoleSnapshot? awaitedBy = write.Commands is null || IsMirrored(write.Commands) ? _role.Snapshot() : null;

        // Groups and transactions would retry or rebalance, and wait as long again. An operator is told the reason instead.
        var isAwaited = write.Commands is null or [.., CommitOffset or SetGroupMembership] ? WhileOnlySlow(ct) : null;

        // Under RPO 0 the wait comes after the write. A client that belongs elsewhere is told so, not kept waiting.
        if (write.WaitsForLag && awaitedBy?.Mirror?.MaxLagMs > 0 && CheckRole() is null)
        {
            await _log.Mirror.Secondaries.AdmitAsync(isAwaited);
        }

        var append = await AppendAsync(write, awaitedBy, ct);
        Eviction.ObserveTables();
        _metrics.Written(append.Commands);
        if (write.WhenDurable is { } whenDurable)
        {
            await whenDurable(append);
        }

        if (append.ChangesDefinitions)
        {
            await CopyDefinitionsAsync();
        }

        if (_settings.Commit == MetadataCommit.Quorum)
        {
            await WaitForQuorumAsync(append.LastLsn, ct);
        }

        await ConfirmAsync(write, append.LastLsn, awaitedBy, isAwaited, ct);
        return append;
    }

    /// <summary>Under RPO 0, waits until every promotion would keep the metadata through <paramref name="lsn"/>.</summary>
    /// <param name="lsn">The LSN.</param>
    /// <param name="before">The role before the write.</param>
    /// <param name="topics">The topics that the write concerns. Without any, only RPO 0 for the whole pair counts.</param>
    /// <param name="ct">Ends the wait for a slow secondary.</param>
    /// <exception cref="ApiException">Unavailable: a secondary's cut lacks it.</exception>
    public Task WaitUntilKeptAsync(long lsn, RoleSnapshot before, IEnumerable<string> topics, CancellationToken ct) =>
        WaitUntilKeptAsync(lsn, before, topics, WhileOnlySlow(ct));

    /// <summary>The secondaries that do not soon confirm the removal at <paramref name="lsn"/>; null if all do.</summary>
    public Task<IReadOnlyList<string>?> ConfirmRemovalAsync(long lsn, CancellationToken ct) =>
        _log.Mirror.Removals.FindUnawareAsync(lsn, waits: true, ct);

    /// <summary>Waits for a write of <see cref="WriteLevel.Queued"/>.</summary>
    /// <exception cref="ApiException">NotLeader; Unavailable.</exception>
    public Task SettledAsync(Task durable) => _log.Log.SettledAsync(durable);

    /// <summary>
    /// Queues the record of a new producer id, which is no command and needs no role. The id may be given out when that record, or a later
    /// one, is durable.
    /// </summary>
    public Task<(long ProducerId, Task Durable)> QueueProducerIdAsync() => _log.AppendProducerIdAsync(() => _role.Standing, _ids);

    private async Task<MetadataAppend> AppendAsync(MetadataWrite write, RoleSnapshot? awaitedBy, CancellationToken ct)
    {
        var encoded = write.Commands is { } known ? new EncodedCommands(known, write.Producer) : null;
        IReadOnlyList<MetadataCommand> implied = [];
        MetadataAppend append;
        try
        {
            append = await Eviction.WithRoomAsync(Wanted, () => _log.AppendAsync(Decide, write.Audit, ct), ct);
        }
        catch (ApiException e) when (e.Error is { Code: ApiErrorCode.Conflict or ApiErrorCode.NotFound, Limit: null })
        {
            // To a client that retries, "exists" and "not found" say that its first attempt has succeeded.
            if (write.Commands?.Any(command => command.ChangesDefinitions) == true)
            {
                await CopyDefinitionsAsync();
            }

            if (awaitedBy?.Mirror is not null)
            {
                await ConfirmAsync(write, (await ReadQueuedAsync()).LastLsn, awaitedBy, isAwaited: null, ct);
            }

            throw;
        }

        write.WhenQueued?.Invoke();
        if (write.Level != WriteLevel.Queued)
        {
            await SettledAsync(append.Durable);
        }

        return append;

        IReadOnlyList<MetadataCommand> Wanted() => write.MirroredUnder is null ? [.. write.RoomFor, .. implied] : [];

        EncodedCommands? Decide(MetadataState head)
        {
            var commands = write.Decide(head);
            if (commands.Count == 0)
            {
                return null;
            }

            if ((CheckRole(write, commands, head) ?? write.Check?.Invoke(head)) is { } refusal)
            {
                throw refusal.ToExceptionWithRetryAfter();
            }

            implied = ImpliedBy(write, commands, head);
            return implied.Count == 0 && ReferenceEquals(commands, write.Commands)
                ? encoded
                : new EncodedCommands([.. commands, .. implied], write.Producer);
        }
    }

    /// <summary>The changes of groups' offsets that belong into the same append. A secondary gets those from its primary.</summary>
    private static IReadOnlyList<MetadataCommand> ImpliedBy(
        MetadataWrite write, IReadOnlyList<MetadataCommand> commands, MetadataState head)
    {
        if (write.MirroredUnder is not null)
        {
            return [];
        }

        var superseded = write.Commands is null ? [] : PendingOffsets.SupersededBy(head, commands);
        return [.. superseded, .. GroupPositions.ImpliedBy(head, commands)];
    }

    private ApiError? CheckRole(MetadataWrite write, IReadOnlyList<MetadataCommand> commands, MetadataState head)
    {
        if (write.MirroredUnder is { } version)
        {
            return _role.Standing?.Version == version ? null : MirrorAccess.Changing;
        }

        return _role.CheckCommands(commands, head);
    }

    private Task ConfirmAsync(MetadataWrite write, long lsn, RoleSnapshot? awaitedBy, Func<bool>? isAwaited, CancellationToken ct)
    {
        if (awaitedBy is not { } before)
        {
            return Task.CompletedTask;
        }

        // The cut of an asynchronous pair waits for every topic, so it may well take longer than a round trip.
        var topics = (write.Commands ?? []).Select(c => MirrorAccess.TopicChangedBy(c, before.Metadata)).OfType<string>();
        return WaitUntilKeptAsync(lsn, before, topics, before.IsSynchronous ? isAwaited : WhileOnlySlow(ct));
    }

    private Task WaitUntilKeptAsync(long lsn, RoleSnapshot before, IEnumerable<string> topics, Func<bool>? isAwaited) =>
        before.Mirror is null ? Task.CompletedTask
        : _log.Mirror.Secondaries.ConfirmAsync(before, now => now.HasRpoZero(topics), ack => ack.KeptLsn >= lsn, isAwaited);

    /// <summary>Holds while every secondary still fetches, and the caller still waits for this coordinator.</summary>
    private Func<bool> WhileOnlySlow(CancellationToken ct)
    {
        var began = _time.GetTimestamp();
        return () => !ct.IsCancellationRequested && !Ended && CheckRole() is null && _time.GetElapsedTime(began) < SlowSecondaryTimeout
            && _role.Mirror?.Secondaries.All(s => _log.Mirror.Secondaries.ProblemOf(s.ClusterId) is null) == true;
    }

    private async Task WaitForQuorumAsync(long lsn, CancellationToken ct)
    {
        // This node is one of the majority.
        var nodes = Cached.Nodes;
        var others = nodes.Count / 2;
        var timeout = TimeSpan.FromMilliseconds(_settings.QuorumTimeoutMs);
        if (!await _log.Replicas.WaitForFollowersAsync(lsn, others, n => n != _nodeId && nodes.ContainsKey(n), timeout, ct))
        {
            throw new ApiException(
                ApiErrorCode.Unavailable,
                $"the commands are in the log, but {others} other nodes have not confirmed LSN {lsn} within "
                + $"{_settings.QuorumTimeoutMs} ms (Metadata:QuorumTimeoutMs): check before you retry, or set Metadata:Commit to Wal")
            {
                RetryAfterSeconds = 1,
            };
        }
    }
}
