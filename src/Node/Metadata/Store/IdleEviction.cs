using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Status;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Limits;
using Baton.Core.Runtime.Text;
using Baton.Edge.Limits;
using Baton.Node.Log.Channels;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Metadata.Store;

/// <summary>
/// Deletes idle groups and transactional ids on the metadata leader. <see cref="IdleState"/> chooses them outside the log's lock, and each
/// is checked again under it, so one that was used meanwhile stays. Each deletion stands alone: a crash leaves nothing to finish.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore holds no handle.")]
internal sealed partial class IdleEviction(
    MetadataStore store,
    Func<string, bool> isInUse,
    LimitMonitor limits,
    MetadataMetrics metrics,
    IOptions<MetadataSettings> settings,
    TimeProvider time,
    ILogger<IdleEviction> log)
{
    /// <summary>A write may need room in two tables, and concurrent writes may take it first.</summary>
    private const int Attempts = 5;

    private static readonly TimeSpan ProblemLifetime = TimeSpan.FromMinutes(5);

    /// <summary>After a scan that made no room. A scan reads every offset, and rejected clients retry.</summary>
    private static readonly TimeSpan ScanBackoff = TimeSpan.FromSeconds(5);

    /// <summary>The tables in which the last attempt to make room failed, with its time and their size then.</summary>
    private readonly ConcurrentDictionary<Limit, (long At, int Used)> _stuck = new();

    /// <summary>The <see cref="IdleState.Kept"/> entries of each table at the last sweep; 0 unless it was nearly full.</summary>
    private readonly ConcurrentDictionary<Limit, int> _kept = new();
    private readonly SemaphoreSlim _scanning = new(1, 1);

    /// <summary>Null if offsets never expire.</summary>
    private TimeSpan? Retention =>
        settings.Value.OffsetsRetentionMinutes is < int.MaxValue and var minutes ? TimeSpan.FromMinutes(minutes) : null;

    private TimeSpan MinOffsetAge => Retention ?? IdleState.MinOffsetAge;

    /// <summary>Runs a write. If a table is full, evicts and runs it again.</summary>
    /// <param name="wanted">After a refusal, what to make room for: see <see cref="IdleState.MakeRoom"/>.</param>
    /// <param name="writeAsync">The write.</param>
    /// <param name="ct">Gives up.</param>
    /// <exception cref="ApiException">The write's own, if too little may be evicted; Unavailable if others took the room.</exception>
    public async Task<T> WithRoomAsync<T>(
        Func<IReadOnlyList<MetadataCommand>> wanted, Func<Task<T>> writeAsync, CancellationToken ct)
    {
        for (var attempt = 0; attempt < Attempts; attempt++)
        {
            try
            {
                return await writeAsync();
            }
            catch (ApiException e) when (e.Error.Limit is { } table && IdleState.Tables.Contains(table))
            {
                var commands = wanted();
                if ((commands.Count == 0 && table != TransactionCaps.Ids) || !await MakeRoomAsync(table, commands, ct))
                {
                    throw;
                }
            }
        }

        throw new ApiException(ApiErrorCode.Unavailable, "other requests took the room that evictions made") { RetryAfterSeconds = 1 };
    }

    /// <summary>Deletes what has been idle for longer than its setting allows. It calls the storage only if there is something.</summary>
    /// <param name="subscribed">The topics that a group's members subscribe to, by its id; null if they may read any.</param>
    public async Task ExpireAsync(Func<MetadataState, string, IReadOnlySet<string>?> subscribed)
    {
        var (idle, now, set) = (new IdleState(store.Cached, isInUse), time.GetUtcNow(), settings.Value);
        var ids = idle.ExpiredIds(now, TimeSpan.FromMilliseconds(set.TransactionalIdExpirationMs));
        await DeleteAsync(ids, TransactionCaps.Ids, "expired");
        if (Retention is { } retention)
        {
            await DeleteAsync(idle.ExpiredGroups(now, retention), GroupCaps.Groups, "expired");
            await ExpireOffsetsAsync(subscribed, now, retention);
        }

        ObserveTables();
        CountKept(now);
    }

    public IEnumerable<ServiceProblem> Problems() => IdleState.Tables.Select(ProblemOf).OfType<ServiceProblem>();

    private static bool IsNearlyFull(Limit table, int used) => used >= table.Max * LimitMonitor.NearlyFull;

    private ServiceProblem? ProblemOf(Limit table)
    {
        var limit = FormattableString.Invariant($"The limit {table.Name} of {table.Max:N0}");
        if (HasFailedWithin(table, ProblemLifetime))
        {
            return new(ServiceProblem.Limit, table.Name, $"{limit} is reached, and new {table.Name} are rejected.", table.Fix);
        }

        var kept = Math.Min(_kept.GetValueOrDefault(table), IdleState.Used(store.Cached, table));
        if (!IsNearlyFull(table, kept) || store.CheckRole() is not null)
        {
            return null;
        }

        var usage = FormattableString.Invariant($"{kept:N0} are in use or too recent to make room");
        return new(ServiceProblem.Capacity, table.Name, $"{limit} is near: {usage}. At the limit, new ones are rejected.", table.Fix);
    }

    /// <summary>Whether an attempt to make room has failed in this time, and the table has not shrunk since.</summary>
    private bool HasFailedWithin(Limit table, TimeSpan period) => _stuck.TryGetValue(table, out var stuck)
        && time.GetElapsedTime(stuck.At) < period
        && IdleState.Used(store.Cached, table) >= stuck.Used;

    private void CountKept(DateTimeOffset now)
    {
        var state = store.Cached;
        foreach (var table in IdleState.Tables)
        {
            var isNearlyFull = IsNearlyFull(table, IdleState.Used(state, table));
            _kept[table] = isNearlyFull ? new IdleState(state, isInUse).Kept(table, now, MinOffsetAge) : 0;
        }
    }

    /// <summary>Observed and not tracked: a full table that can evict is not a problem for status to report.</summary>
    public void ObserveTables()
    {
        foreach (var table in IdleState.Tables)
        {
            limits.Observe(table, IdleState.Used(store.Cached, table));
        }
    }

    // One at a time: those who wait find the room that the first has made, without a scan.
    private async Task<bool> MakeRoomAsync(Limit table, IReadOnlyList<MetadataCommand> wanted, CancellationToken ct)
    {
        await _scanning.WaitAsync(ct);
        try
        {
            if (HasFailedWithin(table, ScanBackoff))
            {
                return false;
            }

            var idle = new IdleState(await store.ReadQueuedAsync(), isInUse);
            var oldest = idle.MakeRoom(table, wanted, time.GetUtcNow(), MinOffsetAge);
            if (oldest is null)
            {
                _stuck[table] = (time.GetTimestamp(), IdleState.Used(store.Cached, table));
                return false;
            }

            await DeleteAsync(oldest, table, "full");
            _stuck.TryRemove(table, out _);
            return true;
        }
        finally
        {
            _scanning.Release();
        }
    }

    // One write for each group. The next sweep takes what does not fit.
    private async Task ExpireOffsetsAsync(
        Func<MetadataState, string, IReadOnlySet<string>?> subscribed, DateTimeOffset now, TimeSpan retention)
    {
        var state = store.Cached;
        var idle = new IdleState(state, isInUse);
        foreach (var group in state.Groups.Values.Where(g => Expired(state, idle, g.GroupId).Count > 0))
        {
            List<CommitOffset> deleted = [];
            var deletion = MetadataWrite.Decided(head => deleted = Expired(head, new IdleState(head, isInUse), group.GroupId));
            await store.WriteAsync(deletion with { Level = WriteLevel.Durable }, CancellationToken.None);
            var name = Names.Shown(group.Name ?? group.GroupId);
            LogOffsetsExpired(log, deleted.Count, name);
        }

        List<CommitOffset> Expired(MetadataState at, IdleState rules, string id) =>
            [.. rules.ExpiredOffsets(id, () => subscribed(at, id), now, retention).Take(MetadataLimits.MaxCommandsPerRequest)];
    }

    private async Task DeleteAsync(IEnumerable<IdleEntry> entries, Limit table, string reason)
    {
        var batches = entries.Chunk(MetadataLimits.MaxCommandsPerRequest).SelectMany(some => MetadataBatches.Split(
            some, e => MetadataBatches.SizeOf(MetadataCodec.Encode(e.Delete).Length), MetadataBatches.WriteBytes.Max));
        foreach (var batch in batches)
        {
            var deleted = new List<IdleEntry>();
            var deletion = MetadataWrite.Decided(head =>
            {
                deleted.AddRange(batch.Where(new IdleState(head, isInUse).IsStillIdle));
                return deleted.ConvertAll(e => e.Delete);
            });
            await store.WriteAsync(deletion with { Level = WriteLevel.Durable }, CancellationToken.None);
            if (deleted.Count > 0)
            {
                metrics.Evicted(table, reason, deleted.Count);
                LogEvicted(log, deleted.Count, table.Name, table.Max, reason);
            }

            foreach (var group in deleted.Where(e => e.Offsets > 0))
            {
                LogOffsetsDeleted(log, Names.Shown(group.Name), group.Offsets, group.Since);
            }
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Expired {Count} offsets of group {Group} in topics that it no longer reads")]
    private static partial void LogOffsetsExpired(ILogger log, int count, string group);

    [LoggerMessage(Level = LogLevel.Information, Message = "Evicted {Count} idle entries of the table {Limit} (limit {Max}): {Reason}")]
    private static partial void LogEvicted(ILogger log, int count, string limit, long max, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "Evicted group {Group} with {Offsets} committed offsets, idle since {Since:u}")]
    private static partial void LogOffsetsDeleted(ILogger log, string group, int offsets, DateTimeOffset? since);
}
