using Baton.Core.Log.Retention;
using Baton.Core.Log.Wal;
using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;
using Baton.Core.Monitoring.Status;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Text;
using Baton.Node.Pairs.Protection;
using Baton.Storage.Wal;

namespace Baton.Node.Log.Partitions;

/// <summary>How far a partition may be cleaned now.</summary>
/// <param name="NeededFromLsn">The lowest LSN that an open transaction, a secondary or a write in flight needs.</param>
/// <param name="Expires">It applies retention itself. A mirrored copy starts where its primary does instead.</param>
/// <param name="Compacts">It may be compacted. A copy may have a tail to void until it has heard from its primary.</param>
internal sealed record CleanupBounds(long NeededFromLsn, bool Expires, bool Compacts);

/// <summary>
/// Applies a topic's policy to one led partition. One caller at a time. Every step is worked out from the manifest and the time index, so
/// a later leader continues wherever this one stops.
/// <code>
/// step                                    changes                                 a crash behind it leaves
/// expire: move the start                  the manifest, as DeleteRecords does     records that no reader is shown
/// roll a segment that is due              the manifest                            one more sealed segment
/// compact                                 see WalCompaction                       segments that no reader is shown
/// snapshot at the end, drop older ones    the manifest, then blobs                segments that nothing needs
/// trim                                    the manifest, then blobs                blobs that the next sweep deletes
/// </code>
/// </summary>
internal sealed partial class PartitionCleanup(
    ChannelLog log,
    ChannelMirror mirror,
    KafkaLog kafka,
    PartitionCompaction compaction,
    SalvageHold salvage,
    Func<CancellationToken, Task> writeSnapshotAsync,
    CleanupDependencies shared) : IChannelObserver
{
    /// <summary>With a longer tolerance, topics that set a short one would always go first.</summary>
    private const long MaxToleranceMs = 60 * 60 * 1_000;

    /// <summary>A trim ends at the end of a page. So many cover what one plan of compaction sees.</summary>
    private const int MaxTrimmedPages = 9;

    /// <summary>
    /// A sweep has followed the last change. An earlier leader may have died between the two, and a quiet partition takes no snapshot.
    /// </summary>
    private bool _isSwept = log.Storage.Manifest is { FirstLsn: 1, Compacted: null };

    /// <summary>Since when erasure or compaction has been due without an attempt. A new leader counts anew.</summary>
    private long? _dueAt;
    private long _appendedBytes;

    /// <summary>What the last <see cref="CheckAsync"/> has left for the node's budget.</summary>
    public CleanupRequest? Waiting { get; private set; }

    /// <summary>Kept by the node's log cleaner. A run may wait for the compactions of all other partitions.</summary>
    public JobHealth Health { get; } = new(
        "retention-compaction", "Check that the node may write and delete blobs. Expired and deleted records stay stored.", shared.Time)
    {
        Channel = log.Name,
        HungAfter = TimeSpan.FromHours(6),
    };

    /// <summary>Its compaction.</summary>
    public PartitionCompaction Compaction => compaction;

    /// <summary>Its bytes in the storage account. A leader knows the size of its last segment only after a flush.</summary>
    public long SizeBytes => Math.Max(log.Storage.SizeBytes, log.Index.Read(i => i.Bytes));

    /// <summary>When it was first opened after a version that did not apply topic configs had written it.</summary>
    public DateTimeOffset? UpgradedAt => log.Storage.Manifest.UpgradedAt;

    /// <summary>Its topic gets a <see cref="CleanupHold"/>, and has no policy until then.</summary>
    public bool NeedsHold => log.Storage.Manifest.HoldsCleanup;

    /// <summary>Null where nothing may be deleted now.</summary>
    public Task<CleanupBounds?> BoundsAsync() => log.LockedAsync(() =>
    {
        var primary = shared.Role.PlaceOf(log.Name).Kind == ChannelKind.Mirrored
            ? (shared.Role.Mirror as PairRole.Secondary)?.Source.ClusterId
            : null;
        if (log.NeededFromLsn() is not { } needed)
        {
            return null;
        }

        // Until the cutover the source decides what is kept, so that the two can be compared.
        if (shared.Role.Metadata.FindImporting(log.Name) is not null)
        {
            return new CleanupBounds(needed, Expires: false, Compacts: false);
        }

        return new CleanupBounds(
            needed, Expires: primary is null, Compacts: primary is null || mirror.Copy.LinkTo(primary).Problem is null);
    });

    public void OnAppended(IReadOnlyList<WalRecord> records) => Interlocked.Add(ref _appendedBytes, records.Sum(r => r.Payload.Length));

    /// <summary>The payload that was appended since the last call.</summary>
    public long TakeAppendedBytes() => Interlocked.Exchange(ref _appendedBytes, 0);

    /// <summary>
    /// Moves the start, which needs no blob write, and leaves the rest <see cref="Waiting"/>. Only <c>max.compaction.lag.ms</c> is
    /// applied at once.
    /// </summary>
    public async Task CheckAsync(Func<TopicPolicy?> currentPolicy, CancellationToken ct)
    {
        if (await ReadAsync(currentPolicy, ct) is not var (policy, bounds))
        {
            Waiting = null;
            return;
        }

        var pass = PlanCompaction(policy, bounds);
        if (pass.IsOverdue)
        {
            await RunAsync(currentPolicy, ct);
            return;
        }

        if (IsErasureOverdue(policy, bounds))
        {
            await InSlotAsync(shared.Limits.Deletions, currentPolicy, IsErasureOverdue, (_, b) => EraseAsync(b.NeededFromLsn, ct), ct);
        }

        Waiting = Request(policy, bounds, pass);
        if (IsExpiryDue(policy, bounds))
        {
            await InSlotAsync(shared.Limits.Deletions, currentPolicy, IsExpiryDue, (p, b) => DeleteAsync(p, b, erases: false, ct), ct);
        }
    }

    /// <summary>Does what is due. That costs no call where nothing is.</summary>
    /// <param name="currentPolicy">The topic's policy; null while it is not known to be current.</param>
    /// <param name="ct">Gives up.</param>
    public async Task RunAsync(Func<TopicPolicy?> currentPolicy, CancellationToken ct)
    {
        Waiting = null;
        await InSlotAsync(shared.Limits.Deletions, currentPolicy, IsDeletionDue, (p, b) => DeleteAsync(p, b, erases: true, ct), ct);
        await CompactAsync(currentPolicy, ct);
    }

    /// <summary>Trims what is removed already, whatever the topic's policy is.</summary>
    public async Task EraseNowAsync(CancellationToken ct)
    {
        await shared.Limits.Deletions.WaitAsync(ct);
        try
        {
            if (await BoundsAsync() is { } bounds)
            {
                await EraseAsync(bounds.NeededFromLsn, ct);
            }
        }
        finally
        {
            shared.Limits.Deletions.Release();
        }
    }

    /// <summary>Runs the passes that one plan needs. Each queues for a slot anew, so that other partitions get in between.</summary>
    private async Task CompactAsync(Func<TopicPolicy?> currentPolicy, CancellationToken ct)
    {
        long throughLsn = 0;
        TopicPolicy? planned = null;
        var continues = false;
        await InCompactionSlotAsync(currentPolicy, IsCompactionDue, BeginAsync, ct);
        while (continues)
        {
            continues = false;
            await InCompactionSlotAsync(currentPolicy, (p, b) => p == planned && b.Compacts && throughLsn < b.NeededFromLsn, PassAsync, ct);
        }

        async Task BeginAsync(TopicPolicy policy, CleanupBounds bounds)
        {
            _dueAt = null;
            if (Compaction.Plan(policy, bounds.NeededFromLsn).Rolls)
            {
                await log.Storage.RollAsync();
            }

            if (await BoundsAsync() is { } now && PlanCompaction(policy, now) is { ThroughLsn: > 0 } plan)
            {
                throughLsn = plan.ThroughLsn;
                planned = policy;
                await PassAsync(policy, now);
            }
        }

        async Task PassAsync(TopicPolicy policy, CleanupBounds bounds)
        {
            var (began, before) = (shared.Time.GetTimestamp(), SizeBytes);
            _isSwept = false;
            continues = await Compaction.CompactAsync(throughLsn, salvage, policy, currentPolicy, ct);
            _isSwept = true;
            await EraseAsync(bounds.NeededFromLsn, ct);
            var elapsedMs = (long)shared.Time.GetElapsedTime(began).TotalMilliseconds;
            var last = new ShownPosition(log.Storage.Manifest.CompactedLsn, InOffsets: true);
            LogCompacted(shared.Logger, log.Name, last, before, SizeBytes, elapsedMs);
        }
    }

    private Task InCompactionSlotAsync(
        Func<TopicPolicy?> currentPolicy,
        Func<TopicPolicy, CleanupBounds, bool> isDue,
        Func<TopicPolicy, CleanupBounds, Task> workAsync,
        CancellationToken ct)
    {
        return currentPolicy() is { HasCompactionDeadline: true }
            ? QueueAsync()
            : InSlotAsync(shared.Limits.CompactionsWithoutDeadline, currentPolicy, isDue, (_, _) => QueueAsync(), ct);

        Task QueueAsync() => InSlotAsync(shared.Limits.Compactions, currentPolicy, isDue, workAsync, ct);
    }

    /// <summary>The policy and the bounds are read again behind the wait, which may be long.</summary>
    private async Task InSlotAsync(
        SemaphoreSlim slots,
        Func<TopicPolicy?> currentPolicy,
        Func<TopicPolicy, CleanupBounds, bool> isDue,
        Func<TopicPolicy, CleanupBounds, Task> workAsync,
        CancellationToken ct)
    {
        if (await DueAsync() is null)
        {
            return;
        }

        await slots.WaitAsync(ct);
        try
        {
            if (await DueAsync() is var (policy, bounds))
            {
                await workAsync(policy, bounds);
            }
        }
        finally
        {
            slots.Release();
        }

        async Task<(TopicPolicy, CleanupBounds)?> DueAsync() =>
            await ReadAsync(currentPolicy, ct) is { } now && isDue(now.Policy, now.Bounds) ? now : null;
    }

    private async Task<(TopicPolicy Policy, CleanupBounds Bounds)?> ReadAsync(Func<TopicPolicy?> currentPolicy, CancellationToken ct)
    {
        await salvage.CountAsync(ct);
        await LoadPagesAsync(currentPolicy(), ct);
        return await BoundsAsync() is { } bounds && currentPolicy() is { } policy ? (policy, bounds) : null;
    }

    /// <summary>
    /// Loads the pages whose sums would mislead a plan: at the first needed record, at the first uncompacted one, at the minimum lag,
    /// and where the active segment may begin. Paging folds the index again, so this precedes every plan.
    /// </summary>
    private async Task LoadPagesAsync(TopicPolicy? policy, CancellationToken ct)
    {
        var manifest = log.Storage.Manifest;
        if (policy is null || !manifest.HasPages || await BoundsAsync() is not { NeededFromLsn: var neededLsn })
        {
            return;
        }

        var firstLsn = Math.Max(manifest.CompactedLsn + 1, log.StartLsn);
        var readyMs = shared.Time.GetUtcNow().ToUnixTimeMilliseconds() - policy.MinCompactionLagMs;
        await (policy.RunsCompaction ? Compaction.PrepareAsync(ct) : Task.CompletedTask);
        await log.Index.RefinePagedAsync(
            r => r.LastLsn >= firstLsn && (IsPartlyNeeded(r) || HasEstimatedSize(r) || (policy.RunsCompaction && BoundsPass(r))), ct);

        bool IsPartlyNeeded(TimeRange range) => range.FirstLsn < neededLsn && neededLsn <= range.LastLsn;

        bool HasEstimatedSize(TimeRange range) => manifest.FirstLsn < range.FirstLsn && range.FirstLsn == manifest.CompactedLsn + 1;

        bool BoundsPass(TimeRange range) => range.FirstLsn <= firstLsn
            || (range.FirstAppendMs <= readyMs && readyMs < range.LastAppendMs)
            || (range.LastLsn == manifest.Segments[0].LastLsn && range.Bytes > policy.SegmentBytes);
    }

    private CleanupRequest? Request(TopicPolicy policy, CleanupBounds bounds, CompactionPlan pass)
    {
        var runs = (IsErasureDue(bounds) ? 1 : 0) + (pass.IsDue ? 1 : 0);
        if (runs == 0 && _isSwept)
        {
            _dueAt = null;
            return null;
        }

        _dueAt ??= shared.Time.GetTimestamp();
        var throughLsn = log.Storage.ObsoleteThroughLsn(bounds.NeededFromLsn, KeptFromLsn);
        var sealedBytes = log.Storage.Manifest.Segments.Sum(s => s.EstimateBytesBelow(throughLsn + 1));
        var erasableBytes = sealedBytes + (OpenSegmentHasDeleted ? log.Storage.OpenSegment.LengthBytes ?? 0 : 0);
        return new CleanupRequest(
            Math.Max(runs * CleanupBudget.RunWrites, CleanupBudget.SweepWrites),
            Math.Max(erasableBytes, pass.IsDue ? pass.CleanableBytes : 0),
            shared.Time.GetElapsedTime(_dueAt.Value),
            TimeSpan.FromMilliseconds(Math.Min(MaxToleranceMs, Math.Min(policy.SegmentMs, policy.RetentionMs ?? long.MaxValue))));
    }

    private bool IsDeletionDue(TopicPolicy policy, CleanupBounds bounds) =>
        !_isSwept || IsErasureDue(bounds) || IsExpiryDue(policy, bounds);

    private bool IsErasureDue(CleanupBounds bounds) => OpenSegmentHasDeleted || HasObsolete(bounds.NeededFromLsn, KeptFromLsn);

    /// <summary>A failover, a failure or a pin may have come between a pass and the erasure of what it removed.</summary>
    private bool IsErasureOverdue(TopicPolicy policy, CleanupBounds bounds) =>
        policy.HasCompactionDeadline && log.Storage.Manifest is { Compacted: not null } manifest
        && (!_isSwept || (manifest.FirstLsn <= manifest.CompactedLsn && HasObsolete(bounds.NeededFromLsn, KeptFromLsn)));

    private bool IsExpiryDue(TopicPolicy policy, CleanupBounds bounds) =>
        PlanRetention(policy, bounds) is var plan && (plan.StartLsn > log.StartLsn || plan.ToRefine is not null);

    private bool IsCompactionDue(TopicPolicy policy, CleanupBounds bounds) => PlanCompaction(policy, bounds).IsDue;

    private CompactionPlan PlanCompaction(TopicPolicy policy, CleanupBounds bounds) =>
        bounds.Compacts ? Compaction.Plan(policy, bounds.NeededFromLsn) : CompactionPlan.None;

    private RetentionPlan PlanRetention(TopicPolicy policy, CleanupBounds bounds)
    {
        var (upgradedAtMs, nowMs) = (UpgradedAt?.ToUnixTimeMilliseconds() ?? 0, shared.Time.GetUtcNow().ToUnixTimeMilliseconds());
        return bounds.Expires
            ? log.Index.Read(index => RetentionPlan.Of(index, policy, log.StartLsn, bounds.NeededFromLsn, upgradedAtMs, nowMs))
            : new RetentionPlan(log.StartLsn, null);
    }

    private ErasureRule RuleWith(params IEnumerable<ErasureHold> holds) =>
        log.Storage.Manifest.ErasureRuleAt(shared.Time.GetUtcNow(), holds.Concat(salvage.Holds));

    private long KeptFromLsn => RuleWith().RetainedFromLsn;

    private bool OpenSegmentHasDeleted => log.Storage.OpenSegment.FirstLsn < KeptFromLsn;

    private bool HasObsolete(long neededFromLsn, long keptFromLsn)
    {
        var rule = RuleWith(new ErasureHold(KeepReason.Reader, neededFromLsn)) with { StartLsn = keptFromLsn };
        return !log.Removals.IsFull && (log.Storage.ObsoleteThroughLsn(neededFromLsn, keptFromLsn) > 0
            || log.Storage.Manifest.Compacted?.Segments[0].FirstEndLsn < rule.ErasableBelowLsn(isCompacted: true));
    }

    private async Task DeleteAsync(TopicPolicy policy, CleanupBounds bounds, bool erases, CancellationToken ct)
    {
        if (erases)
        {
            _dueAt = null;
        }

        var plan = PlanRetention(policy, bounds);
        while (plan.ToRefine is { } paged && log.Index.IsPaged(paged) && plan.StartLsn == log.StartLsn)
        {
            await log.Index.RefineAsync(paged, ct);
            plan = PlanRetention(policy, bounds);
        }

        if (plan.StartLsn > log.StartLsn)
        {
            await kafka.MoveStartAsync(plan.StartLsn, ct);
            LogExpired(shared.Logger, log.Name, new ShownPosition(plan.StartLsn, InOffsets: true));
        }

        if (erases)
        {
            await EraseAsync(bounds.NeededFromLsn, ct);
        }

        if (plan.ToRefine is { } coarse)
        {
            await log.Index.RefineAsync(coarse, ct);
        }
    }

    /// <summary>Deletes the bytes of what is expired, deleted by a client, or compacted.</summary>
    private async Task EraseAsync(long neededFromLsn, CancellationToken ct)
    {
        // Read first: a later start may have come with a void tail that the hold has not seen.
        var startLsn = log.Storage.WantedFromLsn;
        await salvage.RefreshAsync(ct);
        var keptFromLsn = (RuleWith() with { StartLsn = startLsn }).RetainedFromLsn;
        if (OpenSegmentHasDeleted)
        {
            await log.Storage.RollAsync();
        }

        var wasSwept = _isSwept;
        _isSwept = false;
        if (log.Storage.ObsoleteThroughLsn(neededFromLsn, keptFromLsn) > log.Storage.Manifest.SnapshotLsn)
        {
            await writeSnapshotAsync(ct);
        }

        for (var pages = 0; pages < MaxTrimmedPages && HasObsolete(neededFromLsn, keptFromLsn); pages++)
        {
            var before = (log.Storage.Manifest.FirstLsn, log.FirstLsn);
            await log.Storage.EraseAsync(neededFromLsn, keptFromLsn, ct);
            log.Index.FollowManifest();
            if (before == (log.Storage.Manifest.FirstLsn, log.FirstLsn))
            {
                break;
            }
        }

        if (!wasSwept)
        {
            await shared.Store.SweepAsync(log.Name, LogProfile.Default, ct);
        }

        _isSwept = true;
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Retention moved the start of channel {Channel} to {Start}")]
    private static partial void LogExpired(ILogger log, string channel, ShownPosition start);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Compacted channel {Channel} through {Last}, from {BytesBefore} to {BytesAfter} bytes, in {ElapsedMs} ms")]
    private static partial void LogCompacted(
        ILogger log, string channel, ShownPosition last, long bytesBefore, long bytesAfter, long elapsedMs);
}
