using Baton.Core.Log.Channels;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Promotion;
using Baton.Kafka.Records;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Repair;

namespace Baton.Node.Repair;

/// <summary>
/// Keeps deleted keys out of a log that is repaired from another cluster. Each cluster compacts by itself, so a log that is pieced
/// together from both could have a value without its tombstone.
/// <code>
/// the other cluster is   its records                            so the repair removes
/// behind                 have values that were removed here     those that its own log replaces, as far as this one is compacted
/// ahead                  may lack tombstones that have expired  the earlier messages of this log that it has removed too
/// </code>
/// The scan does the reading, while the partition is open. The rewrite only applies the result.
/// A cluster that still has a value also has its tombstone, even if that has expired here.
/// <para>
/// A deleted key can return only if its tombstone is in a range that is lost here, or that a repair of the other cluster gave up. If the
/// other log cannot be read far enough, the scan names the offsets at risk, and the operator must confirm.
/// </para>
/// </summary>
internal sealed class DeletedKeys(LogRemains remains, ChannelMachine state)
{
    /// <summary>One read of the other cluster's log decides so many messages, in about 100 MB.</summary>
    private const int MaxMessages = 1_000_000;

    /// <summary>Above so many separate runs of removed messages, 64 MB, the rest is <see cref="Unchecked"/>.</summary>
    private const int MaxRuns = 4_000_000;

    private readonly List<(long FirstLsn, long LastLsn)> _removed = [];
    private readonly IReadOnlySet<long> _producerLsns = state.ProducerLsns();
    private readonly List<(RecordSource Source, LsnRange Range)> _compacted = [];

    /// <summary>Transactions that a promotion may have taken from readers. The other cluster's compaction does not keep them.</summary>
    private readonly HashSet<long> _salvagedTxnIds = [];
    private RecordSource? _ahead;

    /// <summary>The last LSN that is not compacted here, and of which the other cluster has removed something; 0 for none.</summary>
    private long _removedThereLsn;

    /// <summary>Where values of deleted keys may be left, because the other cluster could not be read far enough.</summary>
    public LsnRange? Unchecked { get; private set; }

    /// <summary>The reads that failed.</summary>
    public List<string> Failures { get; } = [];

    /// <summary>The last LSN that may have been the tombstone of a message that this log loses now; 0 for none.</summary>
    public long RemovedTombstoneLsn { get; private set; }

    private WalManifest Manifest => remains.Manifest;

    /// <summary>The scan's next piece.</summary>
    public void Add(LogPart part, LogPiece piece)
    {
        foreach (var (lsn, record) in piece.Batch?.Entries ?? [])
        {
            if (record.Type == WalRecordType.Gap)
            {
                _salvagedTxnIds.UnionWith(LogGap.Of(record).Open?.Select(t => t.TxnId) ?? []);
            }
            else if (record.TxnId != 0 && IsVoid(lsn))
            {
                _salvagedTxnIds.Add(record.TxnId);
            }

            if (piece.Source is { IsReplica: false } && lsn > Manifest.CompactedLsn && LacksMessages(record))
            {
                (_ahead, _removedThereLsn) = (piece.Source, lsn);
            }
        }

        if (part.IsCompacted && piece.Source is { } source)
        {
            if (_compacted is [.., var last] && last.Source == source && last.Range.LastLsn + 1 == piece.Range.FirstLsn)
            {
                _compacted[^1] = (source, last.Range with { LastLsn = piece.Range.LastLsn });
            }
            else
            {
                _compacted.Add((source, piece.Range));
            }
        }
    }

    /// <summary>Finds the messages to remove, once the whole log is added.</summary>
    public async Task FindAsync(IReadOnlyList<EpochStart> epochs, CancellationToken ct)
    {
        foreach (var restored in _compacted.GroupBy(c => c.Source, c => c.Range))
        {
            for (long lsn = 0; restored.FirstOrDefault(r => r.LastLsn > lsn) is { } range;)
            {
                var copy = new CopyCursor(restored.Key, epochs);
                lsn = await FindRemovedHereAsync(copy, Math.Max(lsn + 1, range.FirstLsn), [.. restored], ct);
            }
        }

        if (_ahead is not null)
        {
            await FindRemovedThereAsync(new CopyCursor(_ahead, epochs), ct);
        }

        _removed.Sort();
    }

    /// <summary>Whether the scan has seen what the rewrite is about to take from another cluster.</summary>
    public bool HasChecked(LogPart part, LogPiece piece) => piece.Source switch
    {
        null or { IsReplica: true } => true,
        var source when part.IsCompacted => _compacted.Exists(c =>
            c.Source.Name == source.Name && c.Range.FirstLsn <= piece.Range.FirstLsn && piece.Range.LastLsn <= c.Range.LastLsn),
        _ => piece.Range.LastLsn <= Math.Max(_removedThereLsn, Manifest.CompactedLsn) || !piece.Batch!.Records.Any(LacksMessages),
    };

    /// <summary>Whether a sealed part must be rewritten although it is not damaged.</summary>
    public bool RemovesFrom(LogPart part) =>
        RemovesAny(Math.Max(part.Segment.FirstLsn, part.IsCompacted ? 0 : Manifest.CompactedLsn + 1), part.LastLsn);

    /// <summary>A batch without the messages that were found.</summary>
    public WalBatch Filter(WalBatch batch) => _removed.Count == 0 ? batch : new WalBatch(
        batch.FirstLsn,
        [
            .. batch.Entries.Select(e =>
                RecordMessages.Without(new(e.Lsn, 0, e.Record), IsRemoved, e.Lsn > state.LastLsn || _producerLsns.Contains(e.Lsn))),
        ]);

    private static bool LacksMessages(WalRecord record) => record.Type == WalRecordType.Hole
        || (record.Type == WalRecordType.KafkaBatch && RecordBatch.First(record.Payload).Count < record.Positions);

    /// <summary>Returns the last LSN that it has decided.</summary>
    private async Task<long> FindRemovedHereAsync(CopyCursor copy, long fromLsn, List<LsnRange> restored, CancellationToken ct)
    {
        var unmarkedLsn = Manifest.Compacted!.Tombstones is [var oldest, ..] ? oldest.FirstLsn - 1 : Manifest.CompactedLsn;
        var expiredLsn = Math.Min(unmarkedLsn, Manifest.RemovedTombstoneLsn);
        var messages = new RemovedMessages(Manifest.CompactedLsn, expiredLsn, MaxMessages);
        while (!messages.IsComplete && await copy.SeekAsync(Math.Max(fromLsn, messages.ReadLsn + 1), ct) is { } entry)
        {
            messages.Add(entry);
        }

        // Where the other log ends, this one has the later records, except for expired tombstones and further restored ranges.
        var copiedLsn = Math.Max(fromLsn - 1, messages.ReadLsn);
        foreach (var part in remains.Parts.Where(p => !messages.IsComplete && p.Segment.LastLsn > copiedLsn))
        {
            await foreach (var entry in OwnAsync(part, ct).Where(e => e.FirstLsn > Math.Max(copiedLsn, messages.ReadLsn)))
            {
                messages.Add(entry);
            }
        }

        if (copiedLsn < Math.Max(expiredLsn, _compacted[^1].Range.LastLsn))
        {
            GiveUp(fromLsn, Math.Min(messages.ThroughLsn, restored[^1].LastLsn), copy.Failure);
        }

        Remove(messages.Lsns().Where(lsn => restored.Exists(r => r.FirstLsn <= lsn && lsn <= r.LastLsn)));
        return messages.ThroughLsn;
    }

    private async Task FindRemovedThereAsync(CopyCursor copy, CancellationToken ct)
    {
        foreach (var part in remains.Parts.Where(p => p.Segment.FirstLsn < _removedThereLsn))
        {
            var fromLsn = Math.Max(Manifest.FirstWantedLsn, part.IsCompacted ? 0 : Manifest.CompactedLsn + 1);
            await foreach (var own in OwnAsync(part, ct).TakeWhile(e => e.Lsn < _removedThereLsn).Where(e => e.Lsn >= fromLsn))
            {
                var lsns = RecordMessages.Of(own).Where(m => m.Key is not null).Select(m => m.Lsn).ToList();
                if (lsns.Count == 0 || _salvagedTxnIds.Contains(own.Record.TxnId))
                {
                    continue;
                }

                if (await copy.SeekAsync(own.FirstLsn, ct) is not { } theirs || theirs.FirstLsn > own.FirstLsn || theirs.Lsn < own.Lsn)
                {
                    GiveUp(own.FirstLsn, own.Lsn, copy.Failure);
                }
                else if (LacksMessages(theirs.Record) && lsns.Except(RecordMessages.Of(theirs).Select(m => m.Lsn)).ToList() is [_, ..] gone)
                {
                    Remove(gone);
                    RemovedTombstoneLsn = _removedThereLsn;
                }
            }
        }
    }

    private IAsyncEnumerable<WalEntry> OwnAsync(LogPart part, CancellationToken ct) => remains.ReadAsync(part, ct)
        .SelectMany(read => read.Batch.Entries.Select(e => new WalEntry(e.Lsn, read.Term, e.Record)))
        .Where(e => !IsVoid(e.Lsn));

    private bool IsVoid(long lsn) => state.Voids.Any(v => v.FirstLsn <= lsn && lsn <= v.LastLsn);

    private bool IsRemoved(long lsn) => RemovesAny(lsn, lsn);

    private bool RemovesAny(long firstLsn, long lastLsn) =>
        firstLsn <= lastLsn && ~_removed.BinarySearch((lastLsn, long.MaxValue)) is > 0 and var at && _removed[at - 1].LastLsn >= firstLsn;

    private void Remove(IEnumerable<long> lsns)
    {
        foreach (var lsn in lsns)
        {
            if (_removed.Count >= MaxRuns)
            {
                GiveUp(lsn, lsn, failure: null);
            }
            else if (_removed is [.., var last] && last.LastLsn + 1 == lsn)
            {
                _removed[^1] = (last.FirstLsn, lsn);
            }
            else
            {
                _removed.Add((lsn, lsn));
            }
        }
    }

    private void GiveUp(long firstLsn, long lastLsn, string? failure)
    {
        Unchecked = new LsnRange(Math.Min(firstLsn, Unchecked?.FirstLsn ?? firstLsn), Math.Max(lastLsn, Unchecked?.LastLsn ?? 0));
        if (failure is not null && !Failures.Contains(failure, StringComparer.Ordinal))
        {
            Failures.Add(failure);
        }
    }
}
