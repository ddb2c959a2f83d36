using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Baton.Core.Api;
using Baton.Core.Groups;
using Baton.Core.Limits;
using Baton.Core.Metadata;
using Baton.Core.Status;
using Baton.Core.Transactions;
using Baton.Edge.Limits;
using Baton.Node.Channels;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Coordination.Store;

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

    /// <summary>The tables in which the last attempt to make room failed, with its time and their size then.</summary>
    private readonly ConcurrentDictionary<Limit, (long At, int Used)> _stuck = new();
    private readonly SemaphoreSlim _scanning = new(1, 1);

    /// <summary>Runs a write. If a table is full, evicts and runs it again.</summary>
    /// <param name="wanted">See <see cref="IdleState.MakeRoom"/>.</param>
    /// <param name="writeAsync">The write.</param>
    /// <param name="ct">Gives up.</param>
    /// <exception cref="ApiException">The write's own, if too little is idle; Unavailable if others took the room.</exception>
    public async Task<T> WithRoomAsync<T>(
        IReadOnlyList<MetadataCommand> wanted, Func<Task<T>> writeAsync, CancellationToken ct)
    {
        for (var attempt = 0; attempt < Attempts; attempt++)
        {
            try
            {
                var written = await writeAsync();
                ObserveTables();
                return written;
            }
            catch (ApiException e) when (e.Error.Limit is { } table && IdleState.Tables.Contains(table))
            {
                if (!await MakeRoomAsync(table, wanted, ct))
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
        if (set.OffsetsRetentionMinutes < int.MaxValue)
        {
            var retention = TimeSpan.FromMinutes(set.OffsetsRetentionMinutes);
            await DeleteAsync(idle.ExpiredGroups(now, retention), GroupCaps.Groups, "expired");
            await ExpireOffsetsAsync(subscribed, now, retention);
        }

        ObserveTables();
    }

    public IEnumerable<ServiceProblem> Problems() =>
        from stuck in _stuck
        let table = stuck.Key
        where time.GetElapsedTime(stuck.Value.At) < ProblemLifetime && IdleState.Used(store.Cached, table) >= stuck.Value.Used
        select new ServiceProblem(
            ServiceProblem.Limit, table.Name, $"The limit {table.Name} of {table.Max} is reached, and too little is idle.", table.Fix);

    // Observed and not tracked: a full table that can evict is not a problem for status to report.
    private void ObserveTables()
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
            var oldest = new IdleState(await store.ReadQueuedAsync(), isInUse).MakeRoom(table, wanted);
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
