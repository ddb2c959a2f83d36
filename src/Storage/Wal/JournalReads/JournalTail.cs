using Baton.Storage.Wal.JournalFormats;

namespace Baton.Storage.Wal.JournalReads;

/// <summary>What is wanted of one channel from the journals, and what a <see cref="JournalReader"/> found.</summary>
/// <remarks>
/// A damaged block whose summary is known names the batches that it lost. Any other damage may have held the end of every channel that
/// the journal had then. That doubt is settled by a later batch of the channel, by any entry of a later term, or by the channel's state
/// in a later checkpoint. Another state settles nothing: it may have been captured before a batch that was written ahead of it.
/// </remarks>
/// <param name="channel">The channel.</param>
/// <param name="tenures">Where to look. Each has its last segment.</param>
/// <param name="afterLsn">Batches that end at it or before are skipped.</param>
/// <param name="beforeLsn">So are those that begin at it or later.</param>
internal sealed class JournalTail(string channel, IReadOnlyList<Tenure> tenures, long afterLsn = 0, long beforeLsn = long.MaxValue)
{
    private readonly Dictionary<long, (WalDamagedException Damage, bool IsBeforeCheckpoint)> _doubtsByTerm = [];

    // The LSNs of the batches that were found, kept or not. Only damage begins a new run.
    private readonly List<(long FirstLsn, long LastLsn)> _runs = [];
    private readonly Dictionary<(long Journal, long Segment), long> _lastLsnBySegment = [];
    private IReadOnlyList<Tenure>? _reading;
    private WalDamagedException? _cause;
    private long _lastTerm;

    public string Channel => channel;

    public IReadOnlyList<Tenure> Tenures => tenures;

    /// <summary>The memory for <see cref="Batches"/>. Null for a caller that reads one segment or less at a time.</summary>
    public BatchBudget? Budget { get; init; }

    /// <summary>The channel's own segments should have the batches through this LSN, so they are noted and not kept.</summary>
    public long FlushedLsn { get; init; }

    /// <summary>In order of their LSNs.</summary>
    public List<WalRawBatch> Batches { get; } = [];

    /// <summary>The window in which each was found, with the batch's first LSN.</summary>
    public List<(long FirstLsn, JournalWindow Window)> Windows { get; } = [];

    /// <summary>The budget ran out, so <see cref="Batches"/> is empty. Everything else is still noted.</summary>
    public bool IsOverBudget { get; private set; }

    /// <summary>The end of the last batch that was found; 0 if there is none.</summary>
    public long LastBatchLsn => _runs is [.., var run] ? run.LastLsn : 0;

    /// <summary>The batches that were found are not consecutive.</summary>
    public bool HasGap => _runs.Count > 1;

    /// <summary>The segment to read next, in the order of the tenures; null after the last.</summary>
    public (long Journal, long Segment)? NextSegment => Unread.TryPeek(out var next) ? (next.Tenure.Journal, next.Segment) : null;

    /// <summary>The newest state that can be read.</summary>
    public JournalEntry? State { get; private set; }

    /// <summary>The highest LSN that an entry names, readable or not; null if there is no entry.</summary>
    public long? LastLsn { get; private set; }

    /// <summary>Damage that may have held batches after <see cref="LastLsn"/>.</summary>
    public WalDamagedException? UnknownEnd => _doubtsByTerm.FirstOrDefault(d => d.Key >= _lastTerm).Value.Damage;

    /// <summary>It has met damage that may have held its entries.</summary>
    public bool HasDamage => _cause is not null;

    private Queue<(Tenure Tenure, long Segment)> Unread => field ??= new(tenures.SelectMany(t => t.Segments(), (t, s) => (t, s)));

    private IReadOnlyList<Tenure> Reading => _reading ?? tenures;

    /// <summary>Begins <see cref="NextSegment"/>. A channel that left a journal and came back reads it once for each stay.</summary>
    public void BeginSegment()
    {
        var (segment, reading) = (NextSegment, new List<Tenure>());
        while (Unread.Count > 0 && NextSegment == segment)
        {
            reading.Add(Unread.Dequeue().Tenure);
        }

        _reading = reading;
    }

    /// <summary>A tail that reads the batches from <paramref name="fromLsn"/> on again, and only the segments that have some.</summary>
    public JournalTail Again(long fromLsn)
    {
        Tenure[] needed =
        [
            .. tenures.SelectMany(t => t.Segments(), (t, segment) => t with { FirstSegment = segment, LastSegment = segment })
                .Where(t => _lastLsnBySegment.GetValueOrDefault((t.Journal, t.FirstSegment)) >= fromLsn),
        ];
        return new JournalTail(channel, needed, fromLsn - 1, LastBatchLsn + 1);
    }

    /// <summary>The LSNs of the batches that were found within a range.</summary>
    public IEnumerable<(long FirstLsn, long LastLsn)> FoundIn(long firstLsn, long lastLsn) => _runs
        .Select(run => (FirstLsn: Math.Max(run.FirstLsn, firstLsn), LastLsn: Math.Min(run.LastLsn, lastLsn)))
        .Where(run => run.FirstLsn <= run.LastLsn);

    /// <summary>Frees <see cref="Batches"/> and <see cref="Windows"/>.</summary>
    public void DropBatches()
    {
        Batches.Clear();
        Windows.Clear();
        (Batches.Capacity, Windows.Capacity) = (0, 0);
    }

    /// <summary>The error for LSNs that neither the channel's own log nor the journals have.</summary>
    public WalDamagedException Missing(long firstLsn, long lastLsn) => new(
        channel,
        _cause?.Segment ?? JournalFormat.Folder,
        _cause?.Offset ?? 0,
        firstLsn,
        lastLsn,
        _cause?.Problem ?? "neither the channel's segments nor the journals have these records");

    /// <summary>Null if every record of the log after <paramref name="lsn"/> was found.</summary>
    public WalDamagedException? DamageAfter(long lsn)
    {
        foreach (var run in _runs)
        {
            if (run.FirstLsn > lsn + 1)
            {
                return Missing(lsn + 1, run.FirstLsn - 1);
            }

            lsn = Math.Max(lsn, run.LastLsn);
        }

        return UnknownEnd is { } damage ? new WalDamagedException(channel, damage.Segment, damage.Offset, lsn + 1, null, damage.Problem)
            : LastLsn > lsn ? Missing(lsn + 1, LastLsn.Value)
            : null;
    }

    /// <summary>Takes an entry. With a <paramref name="damage"/>, only its header is known.</summary>
    public void Add(JournalWindow window, bool isBeforeCheckpoint, JournalEntry entry, WalDamagedException? damage)
    {
        if (!Reading.Any(t => t.Term == entry.Term && t.Covers(window.Journal, window.Start.Segment)))
        {
            return;
        }

        (LastLsn, _lastTerm) = (Math.Max(LastLsn ?? 0, entry.LastLsn), Math.Max(_lastTerm, entry.Term));
        if (entry.Kind == JournalEntryKind.Batch || (!isBeforeCheckpoint && _doubtsByTerm.GetValueOrDefault(entry.Term).IsBeforeCheckpoint))
        {
            _doubtsByTerm.Remove(entry.Term);
        }

        // Bodies are copied, so that a small entry does not keep its whole block in memory.
        if (damage is not null)
        {
            _cause ??= damage;
        }
        else if (entry.Kind == JournalEntryKind.State)
        {
            State = State?.Term > entry.Term ? State : entry with { Body = entry.Body.ToArray() };
        }
        else if (entry.LastLsn > afterLsn && entry.FirstLsn < beforeLsn)
        {
            AddBatch(window, entry);
        }
    }

    /// <summary>Takes damage whose content is not known.</summary>
    public void AddUnknown(long journal, long segment, bool isBeforeCheckpoint, WalDamagedException damage)
    {
        foreach (var tenure in Reading.Where(t => t.Covers(journal, segment)))
        {
            _doubtsByTerm[tenure.Term] = (damage, isBeforeCheckpoint);
            _cause ??= damage;
        }
    }

    private void AddBatch(JournalWindow window, JournalEntry entry)
    {
        if (_runs is [.., var run] && run.LastLsn + 1 == entry.FirstLsn)
        {
            _runs[^1] = (run.FirstLsn, entry.LastLsn);
        }
        else
        {
            _runs.Add((entry.FirstLsn, entry.LastLsn));
        }

        _lastLsnBySegment[(window.Journal, window.Start.Segment)] = entry.LastLsn;
        if (entry.LastLsn <= FlushedLsn)
        {
            return;
        }

        var batch = new WalRawBatch(entry.Term, entry.FirstLsn, entry.LastLsn, entry.Body);
        if (IsOverBudget || Budget?.TryTake(batch.MemoryBytes) == false)
        {
            IsOverBudget = true;
            DropBatches();
            return;
        }

        Batches.Add(batch with { Bytes = entry.Body.ToArray() });
        Windows.Add((entry.FirstLsn, window));
    }
}
