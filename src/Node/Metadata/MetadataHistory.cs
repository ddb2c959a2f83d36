using Baton.Core.Cluster;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Wal;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Core.Runtime.Time;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Reads;
using Baton.Storage.Wal.Store;

namespace Baton.Node.Metadata;

/// <summary>
/// The metadata as of an earlier time. It reads only storage, so it works on every node.
/// <para>
/// A repair leaves out the times from the last record before a lost one to the next snapshot.
/// </para>
/// </summary>
internal sealed class MetadataHistory(WalStore store, ReplayStarts starts, TimeProvider time) : IDisposable
{
    /// <summary>The log before the oldest snapshot is replayed only up to this length, which is a minute or so of reading.</summary>
    private const long MaxRecordsFromBeginning = 250_000;

    /// <summary>Some seconds of reading.</summary>
    private const long MaxRecordsScannedAfter = 100_000;

    private readonly ReplayQueue _replays = new(time);

    /// <summary>The state with every command that was appended up to that millisecond.</summary>
    /// <param name="at">The time, by the metadata leader's clock.</param>
    /// <param name="ct">Ends the wait, not the replay. A retry with the same time gets its result.</param>
    /// <exception cref="ApiException">InvalidArgument: in the future. Conflict: too early, or lost. Unavailable: retry.</exception>
    public async Task<MetadataState> AtAsync(DateTimeOffset at, CancellationToken ct) => (await FindAsync(at, ct)).Exact();

    /// <summary>As <see cref="AtAsync"/>, but null for a time whose commands are lost.</summary>
    public async Task<MetadataState?> TryAtAsync(DateTimeOffset at, CancellationToken ct) =>
        await FindAsync(at, ct) is { Loss: null } past ? past.State : null;

    /// <summary>
    /// As <see cref="AtAsync"/>, and also for a time whose lost commands have changed no topic and decided no transaction. Groups then
    /// have the last offsets from before the loss.
    /// </summary>
    public async Task<MetadataState> TopicsAtAsync(DateTimeOffset at, CancellationToken ct)
    {
        var past = await FindAsync(at, ct);
        return past.Loss is { SparesTopics: true } ? past.State : past.Exact();
    }

    /// <summary>The earliest time that <see cref="AtAsync"/> accepts, in whole milliseconds, and why it accepts no earlier one.</summary>
    /// <exception cref="ApiException">Unavailable: retry.</exception>
    public Task<(DateTimeOffset At, string Cause)> BeginningAsync(CancellationToken ct) => WithApiErrorsAsync(FindBeginningAsync(ct));

    /// <summary>The time of <see cref="BeginningAsync"/>.</summary>
    public async Task<DateTimeOffset> EarliestAsync(CancellationToken ct) => (await BeginningAsync(ct)).At;

    /// <summary>
    /// Shows the commands around a time to <paramref name="visit"/>, each with the time of its append: those since the snapshot before
    /// it, and up to <see cref="MaxRecordsScannedAfter"/> later records.
    /// </summary>
    /// <exception cref="ApiException">Conflict: damaged. Unavailable: retry.</exception>
    public Task ScanAsync(DateTimeOffset at, Action<MetadataCommand, DateTimeOffset> visit, CancellationToken ct) =>
        WithApiErrorsAsync(CountScannedAsync(at, visit, ct));

    /// <summary>What the history tells about transactions. As with <see cref="AtAsync"/>, a retry gets the same replay's result.</summary>
    /// <exception cref="ApiException">Conflict: damaged. Unavailable: retry.</exception>
    public Task<IReadOnlyList<PastTransaction>> TransactionsAsync(PastTransactionsRequest request, CancellationToken ct) =>
        _replays.RunAsync(
            (request.Epoch, string.Join(',', request.TxnIds)),
            stop => WithApiErrorsAsync(SearchAsync(new PastTransactionSearch(request), stop)),
            ct);

    public void Dispose() => _replays.Dispose();

    private static async Task<T> WithApiErrorsAsync<T>(Task<T> read)
    {
        try
        {
            return await read;
        }
        catch (Exception e) when (e is WalFaultedException or WalTrimmedException)
        {
            throw new ApiException(ApiErrorCode.Unavailable, $"Failed to read the metadata's history: {e.Message} Retry.");
        }
        catch (WalDamagedException e)
        {
            throw new ApiException(
                ApiErrorCode.Conflict, $"The metadata's history is damaged. {e.Message} Undelete the blob, or give another time.");
        }
    }

    private static bool HasSameTopics(MetadataState before, MetadataState after) => before.Topics.Count == after.Topics.Count
        && before.Topics.Values.Zip(after.Topics.Values).All(pair => pair.First.TopicId == pair.Second.TopicId
            && pair.First.PartitionCount == pair.Second.PartitionCount && pair.First.Config.SequenceEqual(pair.Second.Config));

    private async Task<Past> FindAsync(DateTimeOffset at, CancellationToken ct)
    {
        if (time.GetUtcNow() is var now && at > now)
        {
            throw new ApiException(
                ApiErrorCode.InvalidArgument,
                $"{InWords.Time(at)} is in the future: the cluster's time is {InWords.Time(now)}. A time without a zone is UTC.");
        }

        return await _replays.RunAsync(at, stop => WithApiErrorsAsync(ReplayAsync(at, stop)), ct);
    }

    private async Task<(DateTimeOffset At, string Cause)> FindBeginningAsync(CancellationToken ct)
    {
        var (log, snapshots) = await ListAsync(ct);
        var (first, at) = await FindFirstUsableAsync(log, snapshots, ct);
        var cause = first?.Lsn >= log.FirstLostLsn
            ? "the cluster's earlier history was lost to damage, which a repair has found"
            : "the cluster's history begins later (Wal:RetainRemovedMs)";
        return (DateTimeOffset.FromUnixTimeMilliseconds(at.ToUnixTimeMilliseconds()), cause);
    }

    /// <summary>The first of the snapshots that a replay can start from, and its time; null and the present if there is none.</summary>
    private async Task<(SnapshotId? Id, DateTimeOffset At)> FindFirstUsableAsync(
        ArchivedLog log, IEnumerable<SnapshotId> snapshots, CancellationToken ct)
    {
        foreach (var id in snapshots)
        {
            if (await starts.TimeOfAsync(log, id, ct) is { } at)
            {
                return (id, at);
            }
        }

        return (null, time.GetUtcNow());
    }

    private async Task<Past> ReplayAsync(DateTimeOffset at, CancellationToken ct)
    {
        var (log, snapshots) = await ListAsync(ct);
        if (await FindStartAsync(log, [.. snapshots], at, ct) is not var (state, tick, place))
        {
            var (earliest, cause) = await FindBeginningAsync(ct);
            throw new ApiException(
                ApiErrorCode.Conflict,
                $"The metadata's history does not reach back to {InWords.Time(at)}: {cause}. "
                + $"The earliest possible time is {InWords.Time(earliest.AddMilliseconds(999))}.");
        }

        var endsAtLoss = log.IsBeforeLoss(state.LastLsn + 1);
        await foreach (var (lsn, record) in store.ArchiveOf(MetadataChannel.Name).ReadAsync(log, state.LastLsn + 1, place, ct))
        {
            // An append is atomic. Its ticks are consecutive, and those of a large one run into the next milliseconds.
            if (TimeTicks.ToInstant(record.TimeTick) > at && record.TimeTick > tick + 1)
            {
                return new Past(state, Loss: null);
            }

            (state, tick) = (state.Apply(lsn, record), record.TimeTick);
        }

        var lastAt = TimeTicks.ToInstant(tick);
        if (!endsAtLoss || at <= lastAt)
        {
            return new Past(state, Loss: null);
        }

        var (next, nextAt) = await FindFirstUsableAsync(log, snapshots.Where(id => id.Lsn > state.LastLsn), ct);
        var after = next is null ? null : (await starts.LoadAsync(next, ct))?.State;
        var sparesTopics = after is { Transactions.Producers.IsEmpty: true } && state.Transactions.Producers.IsEmpty
            && HasSameTopics(state, after);
        return new Past(state, new Loss(lastAt, nextAt, sparesTopics));
    }

    private async Task<long> CountScannedAsync(DateTimeOffset at, Action<MetadataCommand, DateTimeOffset> visit, CancellationToken ct)
    {
        var (log, snapshots) = await ListAsync(ct);
        if (await FindStartAsync(log, snapshots, at, ct) is not var (state, _, place))
        {
            return 0;
        }

        var later = 0L;
        await foreach (var (_, record) in store.ArchiveOf(MetadataChannel.Name).ReadAsync(log, state.LastLsn + 1, place, ct))
        {
            var appendedAt = TimeTicks.ToInstant(record.TimeTick);
            if (appendedAt > at && ++later > MaxRecordsScannedAfter)
            {
                break;
            }

            if (record.Type == WalRecordType.Message)
            {
                visit(MetadataCodec.Decode(record.Payload.Span), appendedAt);
            }
        }

        return later;
    }

    private async Task<IReadOnlyList<PastTransaction>> SearchAsync(PastTransactionSearch search, CancellationToken ct)
    {
        var (log, snapshots) = await ListAsync(ct);

        // A replay from before a repair would end before the transactions.
        snapshots.RemoveAll(id => log.IsBeforeLoss(id.Lsn + 1));

        // A loss is recent, so the newest snapshots come first. If none is early enough, the oldest still tells about later transactions.
        ReplayStart? start = null;
        for (var i = snapshots.Count - 1; i >= 0 && (start is null || !search.CanStartAt(start.State)); i--)
        {
            start = await starts.LoadAsync(snapshots[i], ct) ?? start;
        }

        if (start is not var (state, _, place))
        {
            return [];
        }

        await foreach (var (lsn, record) in store.ArchiveOf(MetadataChannel.Name).ReadAsync(log, state.LastLsn + 1, place, ct))
        {
            if (record.Type == WalRecordType.Message)
            {
                search.Visit(state, MetadataCodec.Decode(record.Payload.Span));
            }

            if (search.IsDone)
            {
                break;
            }

            state = state.Apply(lsn, record);
        }

        return search.Found;
    }

    /// <summary>The newest readable snapshot that is not after <paramref name="at"/>, by binary search.</summary>
    private async Task<ReplayStart?> FindStartAsync(
        ArchivedLog log, List<SnapshotId> snapshots, DateTimeOffset at, CancellationToken ct)
    {
        // The first `older` are not after that time.
        for (var older = 0; older < snapshots.Count;)
        {
            var middle = (older + snapshots.Count) / 2;
            var takenAt = await starts.TimeOfAsync(log, snapshots[middle], ct);
            if (takenAt <= at)
            {
                older = middle + 1;
            }
            else
            {
                snapshots.RemoveRange(middle, takenAt is null ? 1 : snapshots.Count - middle);
            }
        }

        // The leader may have deleted one since the listing.
        foreach (var id in Enumerable.Reverse(snapshots))
        {
            if (await starts.LoadAsync(id, ct) is { } start)
            {
                return start;
            }
        }

        return null;
    }

    private async Task<(ArchivedLog Log, List<SnapshotId> Snapshots)> ListAsync(CancellationToken ct)
    {
        var stored = await store.ArchiveOf(MetadataChannel.Name).ListAsync(ct);
        var manifest = await store.ReadManifestAsync(MetadataChannel.Name, ct)
            ?? throw new ApiException(ApiErrorCode.Unavailable, "The cluster has no metadata yet. Retry.");
        var log = await store.ArchiveOf(MetadataChannel.Name).OpenAsync(manifest, ct);
        var snapshots = HistorySnapshots.Replayable(stored, log.FirstLsn).Where(s => s.Lsn <= manifest.SnapshotLsn).ToList();
        if (log.FirstLsn == 1
            && Math.Min(snapshots.FirstOrDefault()?.Lsn ?? 0, log.FirstLostLsn ?? long.MaxValue) <= MaxRecordsFromBeginning)
        {
            snapshots.Insert(0, ReplayStarts.Beginning);
        }

        return (log, snapshots);
    }

    /// <summary>Times whose commands are lost.</summary>
    /// <param name="After">The last time before them.</param>
    /// <param name="Until">The first time after them.</param>
    /// <param name="SparesTopics">The cluster has the same topics at both times, and no transactional producer.</param>
    private sealed record Loss(DateTimeOffset After, DateTimeOffset Until, bool SparesTopics);

    /// <summary>The state at a time. With a <paramref name="Loss"/>, it is the last one before that.</summary>
    private sealed record Past(MetadataState State, Loss? Loss)
    {
        public MetadataState Exact() => Loss is null ? State : throw new ApiException(
            ApiErrorCode.Conflict,
            "The metadata's history of that time was lost to damage, which a repair has found. "
            + $"Give a time up to {InWords.ExactTime(Loss.After)}, or from {InWords.Time(Loss.Until.AddMilliseconds(999))} on.");
    }
}
