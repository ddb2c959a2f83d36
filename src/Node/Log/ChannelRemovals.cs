using Baton.Core.Log.Retention;
using Baton.Core.Metadata.Topics;
using Baton.Core.Restore;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Journals;
using Baton.Storage.Wal.Store;

namespace Baton.Node.Log;

/// <summary>
/// The restore window of a led partition. It records each removal before the manifest changes, and erases the records when their window
/// ends. docs/design/restore.md has the crash table. Its methods fail as those of <see cref="JournalledWriter"/> do.
/// <para>
/// With a deadline, a pass ends <c>max.compaction.lag.ms</c> after the oldest record that was uncompacted when it began, because no value
/// that it has removed was replaced earlier. A search costs about the reads of a pass, and a damaged blob counts as a replaced value. A
/// secondary keeps its own row. Its window begins anew when it receives a hole, a compacted batch, or a gap in place of deleted records.
/// </para>
/// </summary>
/// <remarks>
/// A move of the start may have removed the only copy of rows that nobody replaced. So the deadline ends it, or a later removal, only after
/// a <see cref="ReplacementSearch"/> has found a value that is due. The result is not stored: a new leader searches again.
/// If a search finds no replaced value, the removal stays, and the leader searches again when the next new record reaches the deadline.
/// </remarks>
internal sealed class ChannelRemovals(JournalledWriter log, ChannelTimeIndex index, WalStore store, TimeProvider time)
{
    private readonly Lock _gate = new();
    private Task _changing = Task.CompletedTask;
    private volatile RestoreWindow _window = new(TopicDefaults.Standard.RestoreWindowMs);

    /// <summary>Null until the row is read, and after a failure. A log that has removed nothing needs no read.</summary>
    private volatile Summary? _known =
        log.Manifest is { FirstWantedLsn: 1, Compacted: null } ? new([], null, (1, 1, 0), 0, 0, false) : null;
    private volatile Search? _search;
    private bool _mayHaveOrphans;

    /// <summary>What only the window keeps, as of the last change; null if that is nothing.</summary>
    public (long FromLsn, long Bytes, DateTimeOffset Until)? Kept => _known is { Bytes: > 0, Removals.Length: > 0 } known
        ? (known.FromLsn,
            known.Bytes,
            DateTimeOffset.FromUnixTimeMilliseconds(known.Removals.Max(r => _window.EndMs(r, ReplacedMs(known, r)))))
        : null;

    /// <inheritdoc cref="WalRemovals.IsFull"/>
    public bool IsFull => _known is { IsFull: true };

    /// <summary>Whether a restore can undo a removal, as of the last change.</summary>
    public bool CanUndo => _known is { Removals.Length: > 0 };

    /// <summary>Whether the deadline may have come for a removal, and only <see cref="SearchAsync"/> can tell.</summary>
    public bool IsSearchDue => _known is { } known
        && known.Removals.Any(r => ReplacedMs(known, r) is null && _window.DueMs(Math.Max(r.DirtySinceMs, UnreplacedUntilMs())) <= NowMs);

    private long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>How long a new removal is expected to last.</summary>
    private long WindowMs => _known is { FirstStartMs: not null } && _search is { Found.ReplacedMs: null }
        ? _window.LengthMs
        : Math.Min(_window.LengthMs, _window.DeadlineMs ?? long.MaxValue);

    /// <summary>Moves the start. Nothing here is cancellable: this leader must know what the storage has accepted.</summary>
    /// <param name="start">The new start.</param>
    /// <param name="mayGoBack">For a mirrored log, which begins where its source does.</param>
    public async Task MoveStartAsync(LogStart start, bool mayGoBack = false)
    {
        if (start.Lsn > log.FirstWantedLsn)
        {
            await ChangeAsync(() => store.Removed.RecordStartAsync(log, start.Lsn, NewRemoval(), WindowMs, CancellationToken.None));
        }

        await (mayGoBack ? log.BeginAtAsync(start, CancellationToken.None) : log.GiveUpBelowAsync(start, CancellationToken.None));
    }

    /// <summary>Call it before a pass of compaction through <paramref name="lsn"/> is listed.</summary>
    public Task RecordPassAsync(long lsn, CancellationToken ct) =>
        ChangeAsync(() => store.Removed.RecordPassAsync(log, lsn, NewRemoval(), WindowMs, ct));

    /// <summary>Makes now the earliest time that can be restored.</summary>
    public Task RestartAsync(CancellationToken ct) => ChangeAsync(() => store.Removed.RestartAsync(log, ct));

    /// <summary>Takes the topic's current window, and returns whether <see cref="ExpireAsync"/> has work. It costs no call.</summary>
    public bool Follow(RestoreWindow window)
    {
        _window = window;
        return _known is not { } known || known.Listed != ListedBy(log.Manifest) || known.Removals.Any(r => IsOver(known, r));
    }

    /// <summary>Erases the records whose window has ended.</summary>
    public async Task ExpireAsync(CancellationToken ct)
    {
        var known = _known ?? await EraseAsync(_ => false, ct);

        // A client may move the start meanwhile.
        await EraseAsync(removal => known.Removals.Contains(removal) && IsOver(known, removal), ct);
    }

    /// <summary>Reads the log's blobs to learn when a value was first replaced. No cleanup of the log may run meanwhile.</summary>
    public async Task SearchAsync(int maxKeys, CancellationToken ct)
    {
        if (_known is { Removals: [_, ..] removals })
        {
            var lastLsn = log.LastDurableLsn;
            var found = await ReplacementSearch.RunAsync(store, log.Channel, lastLsn, maxKeys, ct);
            _search = new Search(found ?? new Replacement(ReplacedMs: 0, 0), lastLsn, removals.Max(r => r.AtMs));
        }
    }

    /// <summary>Brings <see cref="Kept"/> up to date.</summary>
    public Task RefreshAsync(CancellationToken ct) => EraseAsync(_ => false, ct);

    /// <summary>Ends the window of all removals so far, and returns the size of the blobs that only it had kept.</summary>
    public async Task<long> EraseAllAsync(CancellationToken ct)
    {
        var before = await EraseAsync(_ => false, ct);
        await EraseAsync(_ => true, ct);
        return before.Bytes;
    }

    // These change with every trim and pass.
    private static (long, long, long) ListedBy(WalManifest manifest) => (manifest.FirstLsn, manifest.FirstStoredLsn, manifest.CompactedLsn);

    private bool IsOver(Summary known, Removal removal) => _window.IsOver(removal, ReplacedMs(known, removal), NowMs);

    /// <summary>The time from which the deadline of a removal counts; null while no replaced value is known.</summary>
    private long? ReplacedMs(Summary known, Removal removal) => !(known.FirstStartMs <= removal.AtMs) ? removal.DirtySinceMs
        : _search is { Found.ReplacedMs: { } ms } search && removal.AtMs <= search.LastRemovalMs ? Math.Max(removal.DirtySinceMs, ms)
        : null;

    /// <summary>No stored value was replaced before this time.</summary>
    private long UnreplacedUntilMs()
    {
        if (_search is not { Found.ReplacedMs: null } search)
        {
            return _search?.Found.ReplacedMs ?? 0;
        }

        var next = index.Read(i => i.From(search.LastLsn + 1).Where(r => !r.IsGap).Select(r => r.FirstAppendMs).FirstOrDefault(NowMs));
        return log.LastDurableLsn > search.LastLsn ? Math.Max(next, search.Found.LastAppendMs) : long.MaxValue;
    }

    private Task<Summary> EraseAsync(Func<Removal, bool> isOver, CancellationToken ct) => ChangeAsync(async () =>
    {
        if (_mayHaveOrphans)
        {
            await store.SweepAsync(log.Channel, LogProfiles.Of(log.Channel), ct);
        }

        _mayHaveOrphans = true;
        var row = await store.Removed.EraseAsync(log, isOver, ct);
        _mayHaveOrphans = false;
        return row;
    });

    private Removal NewRemoval()
    {
        var (manifest, nowMs) = (log.Manifest, NowMs);
        var dirtyLsn = Math.Max(manifest.CompactedLsn + 1, manifest.FirstWantedLsn);
        var dirtyMs = index.Read(i => i.From(dirtyLsn).Where(r => !r.IsGap).Select(r => r.FirstAppendMs).FirstOrDefault(nowMs));
        return new Removal(nowMs, Math.Min(dirtyMs, manifest.Compacted?.UnerasedSinceMs ?? nowMs));
    }

    /// <summary>One at a time, so that the summary is that of the last change.</summary>
    private Task<Summary> ChangeAsync(Func<Task<WalRemovals>> change)
    {
        lock (_gate)
        {
            var next = AfterAsync(_changing);
            _changing = next;
            return next;
        }

        async Task<Summary> AfterAsync(Task previous)
        {
            await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
            Summary? summary = null;
            try
            {
                var manifest = log.Manifest;
                var row = await change();
                var kept = await store.Removed.UnlistedAsync(manifest, [.. row.Blobs], CancellationToken.None);
                var fromLsn = kept.Select(s => s.FirstLsn).DefaultIfEmpty().Min();
                var firstStartMs = row.Starts is [var first, ..] ? first.Until.AtMs : (long?)null;
                summary = new Summary([.. row.All], firstStartMs, ListedBy(manifest), fromLsn, kept.Sum(s => s.Bytes), row.IsFull);
                return summary;
            }
            finally
            {
                _known = _mayHaveOrphans ? null : summary;
            }
        }
    }

    /// <summary>What a leader remembers of the row. The lists of segments stay in storage.</summary>
    private sealed record Summary(Removal[] Removals, long? FirstStartMs, (long, long, long) Listed, long FromLsn, long Bytes, bool IsFull);

    /// <summary>The last search, with the log's end and its last removal at that time.</summary>
    private sealed record Search(Replacement Found, long LastLsn, long LastRemovalMs);
}
