using Baton.Core.Log.Channels;
using Baton.Core.Log.Wal;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Time;
using Baton.Node.Cluster;
using Baton.Node.Log;

namespace Baton.Node.Pairs.Protection;

/// <summary>Who writes to a channel. That decides what the write is checked against, and what it waits for.</summary>
internal enum WriteKind
{
    /// <summary>A client's messages.</summary>
    Client,

    /// <summary>A source's batches, in an importing partition.</summary>
    Import,

    /// <summary>The gap over the offsets that a restored partition must not reuse. Its restore waits for the secondaries.</summary>
    Skip,

    /// <summary>The marker of a decided Kafka transaction. Neither lag nor pchannel replication may keep it from completing.</summary>
    Marker,

    /// <summary>The control plane's record of a broadcast.</summary>
    Broadcast,

    /// <summary>A replicate configuration, which every role accepts.</summary>
    Configuration,
}

/// <summary>
/// What replication asks of each write to a partition or pchannel. <see cref="WriteAsync"/> enforces all of it, so no caller can forget a
/// step. The rules are in <see cref="MirrorAccess"/>, <see cref="SmallGapBound"/> and <see cref="UnconfirmedSync"/>.
/// </summary>
/// <remarks>
/// <code>
/// step                                                        Client   Import   Marker   Broadcast   Configuration
/// wait while a secondary exceeds maxLagMs                     yes      yes
/// under RPO 0, wait until the secondaries have room           batches
/// check the role, and write the epoch's gap if it is due      yes      yes      yes      yes
/// the topic must be importing                                 no       yes               no
/// stay within the small gap of a promotion under RPO 0        yes               yes      yes         yes
/// wait until the clock has reached the write's time ticks     yes      yes
/// append, and wait for storage                                yes      yes      yes      yes         yes
/// under RPO 0, wait until every promotion would keep it       yes      yes
/// under RPO 0 for the whole pair, wait until it has arrived                     yes
/// </code>
/// A marker need not be kept: the coordinator waits for the cut that has the decision, from which a promotion commits.
/// An import may skip more offsets at once than the small gap has. It needs no bound, because a promotion ends it.
/// A skip has the steps of an import without its waits: the secondary's cut cannot have the partition before the skip is done.
/// A topic that is not mirrored gets its markers and skips in every role, since no other cluster sends them.
/// An added topic has no waits and no bound until it has caught up: a promotion gives it the large gap.
/// A retry that writes nothing is checked and waits as well, so that no client is told too early that its write is safe.
/// </remarks>
internal sealed partial class WritePolicy(
    ChannelLog log, ChannelMirror mirror, MirrorRole role, MirrorAdmission admission, ImportGuard imports, ILogger logger)
{
    private readonly SmallGapBound _gapBound = new();

    private bool IsExcluded => role.PlaceOf(log.Name).Kind == ChannelKind.Excluded;

    private bool TakesWrites => mirror.CheckRole() is null && role.Standing?.Superseded is null;

    /// <summary>How far every cluster that may rely on RPO 0 is known to have the log.</summary>
    private long ReplicatedLsn => UnconfirmedSync.IsDetached(role.Sync, role.Mirror) ? 0 : mirror.Secondaries.AckedLsn;

    /// <summary>Appends what <paramref name="prepare"/> decides under the log's lock. Returns when the response is safe to send.</summary>
    /// <param name="kind">Who writes.</param>
    /// <param name="prepare">Decides.</param>
    /// <param name="deadline">Is cancelled when the caller gives up. Without one, a slow secondary soon fails the write.</param>
    /// <param name="load">Set for a producer's batch.</param>
    /// <exception cref="ApiException">The role or the decision rejects it; the log or a secondary fails.</exception>
    public async Task<TAnswer> WriteAsync<TAnswer>(
        WriteKind kind, Func<Moment, Prepared<TAnswer>> prepare, CancellationToken? deadline = null, MirrorLoad? load = null)
        where TAnswer : class
    {
        if (kind != WriteKind.Configuration)
        {
            await imports.RefreshAsync(log.Name, isEmpty: log.LastDurableLsn == 0);
        }

        // A client that belongs elsewhere is told so, not kept waiting.
        var (before, hasRecords) = (role.Snapshot(), kind is WriteKind.Client or WriteKind.Import);
        var isLimited = hasRecords && (before.Mirror?.MaxLagMs > 0 || HasRpoZero(before)) && !IsExcluded && TakesWrites;
        if (isLimited)
        {
            await mirror.Secondaries.AdmitAsync(IsAwaited);
        }

        using var ticket = load is not null && isLimited && HasRpoZero(before) ? admission.Enter(load, mirror.Secondaries) : null;
        if (ticket is { IsAdmitted: false })
        {
            await AwaitRoomAsync(ticket, IsAwaited, deadline.GetValueOrDefault());
        }

        var (prepared, durable) = await log.WriteLockedAsync(
            () => QueueAsync(kind, (before = role.Snapshot()).Mirror, prepare), deadline.GetValueOrDefault());
        ticket?.Written(prepared.Records.Count > 0 ? prepared.DurableLsn : null);
        await log.SettledAsync(durable);

        // The role is read again now that the write is durable: the barrier that confirms RPO 0 covers only what was durable before it.
        if (hasRecords && role.Mirror is not null)
        {
            await mirror.Secondaries.ConfirmAsync(before, HasRpoZero, ack => ack.KeptLsn >= prepared.DurableLsn, IsStillAwaited);
        }
        else if (kind == WriteKind.Marker && before.Mirror is not null && !IsExcluded)
        {
            await mirror.Secondaries.ConfirmAsync(
                before, now => now.IsSynchronous && !now.IsCopying(log.Name), ack => ack.Lsn >= prepared.DurableLsn, IsAwaited);
        }

        return prepared.Answer!;

        bool IsAwaited() => deadline is { IsCancellationRequested: false } && !log.Ended && TakesWrites;

        bool IsStillAwaited()
        {
            ticket?.EndUnlessInFlight();
            return IsAwaited();
        }
    }

    /// <summary>Before a client moves the start: waits while a secondary exceeds the lag limit.</summary>
    /// <exception cref="ApiException">Unavailable: one still does.</exception>
    public Task AdmitDeletionAsync() =>
        role.Mirror?.MaxLagMs > 0 && !IsExcluded && TakesWrites ? mirror.Secondaries.AdmitAsync() : Task.CompletedTask;

    /// <summary>After a client has moved the start: the secondaries that lack that; null if none does.</summary>
    /// <param name="startLsn">The start.</param>
    /// <param name="before">The role before the move.</param>
    /// <param name="waits">See <see cref="RemovalProgress.FindUnawareAsync"/>. Under RPO 0 it always waits.</param>
    /// <param name="ct">Gives up.</param>
    /// <exception cref="ApiException">Unavailable: the partition has RPO 0, and a secondary lacks it.</exception>
    public async Task<IReadOnlyList<string>?> ConfirmStartAsync(long startLsn, RoleSnapshot before, bool waits, CancellationToken ct)
    {
        if (startLsn <= 1 || before.PlaceOf(log.Name).Kind != ChannelKind.Mirrored)
        {
            return null;
        }

        await mirror.Secondaries.ConfirmAsync(before, HasRpoZero, ack => ack.StartLsn >= startLsn, isAwaited: null);
        return await mirror.Removals.FindUnawareAsync(startLsn, waits, ct);
    }

    /// <summary>Writes the gap of the cluster's epoch, if the log lacks it.</summary>
    /// <exception cref="ApiException">The partition accepts no writes now.</exception>
    public async Task BeginEpochAsync()
    {
        var durable = await log.WriteLockedAsync(async () =>
        {
            await EnterEpochAsync(hasMessages: false);
            return log.Tail;
        });
        await log.SettledAsync(durable);
    }

    /// <summary>Under the lock, before this node appends up to <paramref name="count"/> records that no request waits for.</summary>
    /// <exception cref="ApiException">The channel accepts no writes now.</exception>
    public async Task AdmitOwnRecordsAsync(int count)
    {
        await EnterEpochAsync(hasMessages: false);
        await JumpIfDueAsync(log.Machine.LastLsn + count);
    }

    /// <summary>Appends a batch of the primary. Returns when it is queued, with the task that completes when it is durable.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="version">The configuration version under which it was fetched.</param>
    /// <exception cref="ApiException">It does not continue the log, or the configuration has changed since.</exception>
    public Task<Task> AppendMirroredAsync(WalBatch batch, long version) => log.WriteLockedAsync(async () =>
    {
        mirror.ThrowUnlessSecondary(version);
        mirror.Secondaries.Forget();
        return log.SettledAsync(await log.QueueAsync(log.Machine.PrepareMirrored(batch)));
    });

    /// <summary>Returns if neither another leader nor, under RPO 0, a promoted secondary has records that this log lacks.</summary>
    /// <param name="before">The role when the request began.</param>
    /// <exception cref="ApiException">NotLeader; Unavailable.</exception>
    public async Task ConfirmCurrentAsync(RoleSnapshot before)
    {
        await log.SettledAsync(log.ConfirmTermAsync(CancellationToken.None));
        await mirror.Secondaries.ConfirmPrimaryAsync(before, HasRpoZero);
    }

    /// <summary>Rejects a batch that a secondary lacks, and without which that secondary would let its transaction commit.</summary>
    /// <exception cref="ApiException">ReplicateViolation.</exception>
    public void ThrowIfFenced(long txnId, long lsn)
    {
        if (role.Sync?.Fences(txnId) == true && !IsExcluded && ReplicatedLsn < lsn)
        {
            throw UnconfirmedSync.Fenced(txnId, role.ClusterId).ToException();
        }
    }

    private bool HasRpoZero(RoleSnapshot snapshot) => snapshot.HasRpoZero(log.Name);

    private async Task AwaitRoomAsync(MirrorAdmission.Ticket ticket, Func<bool> isAwaited, CancellationToken ct)
    {
        if (await log.LockedAsync(() => ticket.Load.IsRepeat(log.Now), ct: ct))
        {
            return;
        }

        do
        {
            if (!await admission.WaitAsync(ticket, TimeoutStreak.Wait, ct) && !isAwaited())
            {
                var why = $"channel {log.Name}: producers send more than a secondary confirms under RPO 0, so nothing was written";
                throw new ApiException(ApiErrorCode.Unavailable, why) { RetryAfterSeconds = 1 };
            }

            // A secondary that goes away frees the window too.
            await mirror.Secondaries.AdmitAsync(isAwaited);
        }
        while (!ticket.IsAdmitted);
    }

    private async Task<(Prepared<TAnswer> Prepared, Task Durable)> QueueAsync<TAnswer>(
        WriteKind kind, PairRole? before, Func<Moment, Prepared<TAnswer>> prepare)
        where TAnswer : class
    {
        if (kind != WriteKind.Configuration)
        {
            var isPlain = await EnterEpochAsync(hasMessages: kind is not (WriteKind.Marker or WriteKind.Skip)) == ChannelKind.Plain;
            var isOfCluster = kind == WriteKind.Broadcast || (kind == WriteKind.Marker && before is null);
            if (isPlain && !isOfCluster && log.Machine.CheckClient(role.Standing) is { } violation)
            {
                throw violation.ToException();
            }

            ThrowUnlessImportAllows(kind);
        }

        var prepared = prepare(log.Now);
        if (prepared.Records.Count > 0 && kind is not (WriteKind.Import or WriteKind.Skip) && await JumpIfDueAsync(prepared.DurableLsn))
        {
            prepared = prepare(log.Now);
        }

        await log.AwaitClockAsync(prepared.Records);
        return (prepared, await log.QueueAsync(prepared));
    }

    /// <summary>Under the lock. The metadata only moves forward, so no write of an import follows a client's.</summary>
    private void ThrowUnlessImportAllows(WriteKind kind)
    {
        var metadata = role.Metadata;
        var (importing, awaitsSkip) = (metadata.FindImporting(log.Name), metadata.AwaitsSkip(log.Name));
        if (awaitsSkip && kind is WriteKind.Client or WriteKind.Broadcast)
        {
            throw new ApiException(ApiErrorCode.Unavailable, $"channel {log.Name} is being restored: retry") { RetryAfterSeconds = 1 };
        }

        if (importing is not null && kind is WriteKind.Client or WriteKind.Broadcast)
        {
            throw TopicImport.ReadOnly(importing).ToException();
        }

        if (importing is null && (kind == WriteKind.Import || (kind == WriteKind.Skip && !awaitsSkip)))
        {
            var why = $"channel {log.Name} is not being imported: its cutover is done, or `baton import` did not create it";
            throw new ApiException(ApiErrorCode.Conflict, why);
        }
    }

    /// <summary>Under the lock: checks the role, and writes the epoch's gap if it is due.</summary>
    private async ValueTask<ChannelKind> EnterEpochAsync(bool hasMessages)
    {
        var (machine, place) = (log.Machine, role.PlaceOf(log.Name));
        var needsRole = hasMessages || place.Kind != ChannelKind.Excluded;
        if (needsRole && role.CheckWrite(log.Name, place, machine.Epoch) is { } refusal)
        {
            throw refusal.ToExceptionWithRetryAfter();
        }

        if (place.Epoch > machine.Epoch)
        {
            var isSmall = EpochChange.HasSmallGap(place.State, place.Topic, machine.Epoch);
            var gap = machine.PrepareEpoch(place.Epoch, await mirror.Cut.FindAsync(), isSmall, log.Storage.Manifest.PrimaryBaseLsn)!;
            mirror.RolledBackByGap = machine.OpenTransactionCount - machine.OpenKafkaTransactions.Count;
            _ = await log.QueueAsync(gap);
        }

        return place.Kind;
    }

    /// <summary>Under the lock, before the log grows to <paramref name="lsn"/>. After a jump the caller must decide again.</summary>
    /// <exception cref="ApiException">Unavailable: the secondaries must catch up first.</exception>
    private async ValueTask<bool> JumpIfDueAsync(long lsn)
    {
        if (role.Sync is not { MayBeReliedOn: true } sync || role.PlaceOf(log.Name).Topic is not { } topic
            || role.Snapshot().IsCopying(log.Name) || UnconfirmedSync.IsOutOfReach(sync, role.Mirror, topic, log.Machine.HasJumped))
        {
            return false;
        }

        switch (_gapBound.Next(sync, log.Machine.LastLsn, lsn, Math.Min(ReplicatedLsn, lsn)))
        {
            case GapStep.Wait:
                var why = $"channel {log.Name}: a secondary is too many offsets behind for RPO 0, so nothing was written";
                throw new ApiException(ApiErrorCode.Unavailable, why) { RetryAfterSeconds = 1 };
            case GapStep.Jump:
                _ = await log.QueueAsync(log.Machine.PrepareJump());
                _gapBound.Jumped(sync, log.Machine.LastLsn);
                LogJumped(logger, log.Name, log.Machine.LastLsn);
                return true;
            default:
                return false;
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Channel {Channel} skips to offset {Offset}, because a secondary has not heard that RPO 0 is off")]
    private static partial void LogJumped(ILogger log, string channel, long offset);
}
