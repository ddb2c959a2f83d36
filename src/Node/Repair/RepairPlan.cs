using Baton.Core.Cluster;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Channels;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Promotion;
using Baton.Core.Repair;
using Baton.Storage.Wal.Repair;

namespace Baton.Node.Repair;

/// <summary>What a scan of one whole log found. Carrying it out reads only the damaged parts and the end again.</summary>
internal sealed class RepairPlan(RecordSources sources, bool withoutSecondary = false)
{
    private readonly Dictionary<(bool IsCompacted, long FirstLsn), (long Tick, IReadOnlyList<EpochStart> Epochs)> _damagedParts = [];
    private readonly List<RestoredRange> _restored = [];
    private readonly List<LsnRange> _lost = [];
    private GapPlanner _gaps = null!;
    private long _firstWantedLsn;
    private LsnRange? _skipped;
    private DeletedKeys _deleted = null!;

    /// <summary>The metadata to go on from, if no listed snapshot will do; null for any other log.</summary>
    public RebuiltMetadata? Rebuilt { get; init; }

    /// <summary>Whether the log gets a gap.</summary>
    public bool HasGaps => _gaps.HasLosses;

    /// <summary>About how many bytes of records the rewrite copies.</summary>
    public long CopiedBytes { get; private set; }

    /// <summary>The readable parts of the transactions that the gaps abort.</summary>
    public IReadOnlyList<LsnRange> Aborted => [.. _gaps.Aborted.Where(range => range.LastLsn >= _firstWantedLsn)];

    /// <inheritdoc cref="GapPlanner.PartsOf"/>
    public IEnumerable<LsnRange> PartsOf(long txnId) => _gaps.PartsOf(txnId);

    /// <inheritdoc cref="GapPlanner.Consult"/>
    public IReadOnlyList<KafkaTransaction> Consult(MetadataState metadata) => _gaps.Consult(metadata);

    public async Task<ChannelRepair> ScanAsync(LogRemains remains, ChannelMachine state, CancellationToken ct)
    {
        var log = new RestoredLog(remains, state, sources, withoutSecondary);
        var (gaps, manifest) = (new GapPlanner(state), remains.Manifest);
        _deleted = new DeletedKeys(remains, state);
        var endBytes = 0L;
        foreach (var part in remains.Parts)
        {
            var before = (part.Segment.FirstLsn <= manifest.CompactedLsn && !part.IsCompacted ? 0 : log.Tick, log.Epochs);
            await foreach (var piece in log.ReadAsync(part, ct))
            {
                _deleted.Add(part, piece);
                Report(piece, Math.Max(manifest.FirstWantedLsn, part.IsCompacted ? 0 : manifest.CompactedLsn + 1));
                foreach (var (lsn, record) in piece.Batch?.Entries ?? [])
                {
                    gaps.Add(lsn, record);
                    endBytes += part.Segment.Sealed ? 0 : record.Payload.Length;
                }

                if (piece.Batch is null && piece.Range.LastLsn >= piece.Range.FirstLsn)
                {
                    gaps.Add(piece.Range, log.Epochs);
                }
            }

            if (part.IsDamaged)
            {
                _damagedParts[(part.IsCompacted, part.Segment.FirstLsn)] = before;
            }
        }

        await _deleted.FindAsync(log.Epochs, ct);
        CopiedBytes = endBytes + remains.Parts.Where(p => p.IsDamaged || _deleted.RemovesFrom(p)).Sum(p => p.Segment.LengthBytes ?? 0);
        _gaps = gaps;
        _firstWantedLsn = manifest.FirstWantedLsn;
        return new ChannelRepair(manifest.Channel, RepairStatus.Damaged)
        {
            Damage = [.. remains.Damage.Distinct(StringComparer.Ordinal)],
            Restored = _restored,
            Lost = _lost,
            Skipped = _skipped,
            Aborted = Aborted,
            UncheckedKeys = _deleted.Unchecked,
            Unreachable = [.. log.Unreachable, .. _deleted.Failures],
        };
    }

    /// <summary>Writes the new segments. Returns the LSN at which the log must begin, or 0.</summary>
    /// <exception cref="InvalidDataException">It would lose something that the scan has not reported.</exception>
    public async Task<long> WriteAsync(LogRewrite rewrite, ChannelMachine state, CancellationToken ct)
    {
        var (log, firstLsn) = (new RestoredLog(rewrite.Remains, state, sources, withoutSecondary), 0L);
        var replacements = _gaps.Replacements();
        rewrite.RemovedTombstoneLsn = _deleted.RemovedTombstoneLsn;
        foreach (var part in rewrite.Remains.Parts)
        {
            if (!_damagedParts.TryGetValue((part.IsCompacted, part.Segment.FirstLsn), out var before) && part.Segment.Sealed
                && !_deleted.RemovesFrom(part))
            {
                continue;
            }

            (log.Tick, log.Epochs) = (before.Tick, before.Epochs ?? log.Epochs);
            await foreach (var piece in log.ReadAsync(part, ct))
            {
                var (term, range, batch, _, isSkip) = piece;
                if ((batch is null && (isSkip ? range != _skipped : !replacements.ContainsKey(range))) || !_deleted.HasChecked(part, piece))
                {
                    throw new InvalidDataException("The damage or the copies have changed since the scan. Run the repair again.");
                }

                if (batch is null && !isSkip && MetadataChannel.Is(state.Channel))
                {
                    // Followers would pass a gap without its commands. Below the log's beginning they load the snapshot.
                    if (range.LastLsn > state.LastLsn)
                    {
                        throw new InvalidDataException("The metadata's snapshot has changed since the scan. Run the repair again.");
                    }

                    firstLsn = range.LastLsn + 1;
                }
                else if (range.LastLsn >= range.FirstLsn)
                {
                    foreach (var kept in batch is null ? replacements[range] : [_deleted.Filter(batch)])
                    {
                        await rewrite.AddAsync(part, term, kept, ct);
                    }
                }
            }
        }

        return firstLsn;
    }

    private void Report(LogPiece piece, long readFromLsn)
    {
        var (firstLsn, lastLsn) = (Math.Max(piece.Range.FirstLsn, readFromLsn), piece.Range.LastLsn);
        if (piece.IsSkip)
        {
            _skipped = piece.Range;
        }
        else if (firstLsn <= lastLsn && piece.Batch is null)
        {
            var joins = _lost is [.., var last] && last.LastLsn + 1 == firstLsn;
            Put(_lost, new LsnRange(joins ? _lost[^1].FirstLsn : firstLsn, lastLsn), joins);
        }
        else if (firstLsn <= lastLsn && piece.Source?.Name is { } from)
        {
            var joins = _restored is [.., var last] && last.LastLsn + 1 == firstLsn && last.From == from;
            Put(_restored, new RestoredRange(joins ? _restored[^1].FirstLsn : firstLsn, lastLsn, from), joins);
        }

        static void Put<T>(List<T> ranges, T range, bool replacesLast)
        {
            if (replacesLast)
            {
                ranges.RemoveAt(ranges.Count - 1);
            }

            ranges.Add(range);
        }
    }
}
