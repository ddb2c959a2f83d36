using System.Runtime.CompilerServices;
using Baton.Core.Cluster;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Json;
using Baton.Node.Cluster;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Repair;

namespace Baton.Node.Repair;

/// <summary>The next LSNs of a <see cref="RestoredLog"/>.</summary>
/// <param name="Term">Their term.</param>
/// <param name="Range">The LSNs. Only a skip may be empty.</param>
/// <param name="Batch">Their records; null if they are lost.</param>
/// <param name="Source">Where the records were found, if not in the log.</param>
/// <param name="IsSkip">They follow an unknown end, so they may never have been used.</param>
internal sealed record LogPiece(long Term, LsnRange Range, WalBatch? Batch = null, RecordSource? Source = null, bool IsSkip = false);

/// <summary>A log with every LSN accounted for: read from storage, restored from a copy, or lost. One caller at a time.</summary>
internal sealed class RestoredLog(LogRemains remains, ChannelMachine state, RecordSources sources, bool withoutSecondary)
{
    /// <summary>
    /// Skipped after an unknown end, so that no LSN is used twice. It exceeds the bytes of an open segment and the unflushed batches, at
    /// the default limits, and stays well below <see cref="LogGap.LsnsPerEpoch"/>.
    /// </summary>
    private const long SkippedLsns = 1L << 29;

    private List<RecordSource>? _sources;
    private long _nextLsn;
    private long _term;

    /// <summary>The time tick of the last record. A caller that leaves parts out sets it.</summary>
    public long Tick { get; set; }

    /// <summary>The epochs that are known so far. A caller that leaves parts out sets them.</summary>
    public IReadOnlyList<EpochStart> Epochs { get; set; } = state.End.Epochs;

    /// <summary>The sources that failed, and why. They are not asked again.</summary>
    public List<string> Unreachable { get; } = [];

    private string Channel => remains.Manifest.Channel;

    public async IAsyncEnumerable<LogPiece> ReadAsync(LogPart part, [EnumeratorCancellation] CancellationToken ct)
    {
        // Compacted segments may reach beyond the beginning of the others.
        (Tick, _nextLsn, _term) = (part.Segment.FirstLsn < _nextLsn ? 0 : Tick, part.Segment.FirstLsn, part.Segment.RecordTerm);
        await foreach (var (term, batch) in remains.ReadAsync(part, ct))
        {
            await foreach (var piece in RestoreAsync(part, batch.FirstLsn - 1, ct))
            {
                yield return piece;
            }

            yield return Take(term, batch, source: null);
        }

        await foreach (var piece in RestoreAsync(part, part.HasUnknownEnd ? Math.Max(part.LastLsn, state.LastLsn) : part.LastLsn, ct))
        {
            yield return piece;
        }

        if (part.HasUnknownEnd)
        {
            await foreach (var piece in RestoreAsync(part, throughLsn: null, ct))
            {
                yield return piece;
            }

            // A secondary fetches the rest again. The metadata's followers cannot pass a gap.
            var skipped = sources.IsMirrorOfPrimary(Channel) || MetadataChannel.Is(Channel) ? 0 : SkippedLsns;
            yield return Lose(_nextLsn - 1 + skipped) with { IsSkip = true };
        }
    }

    /// <summary>The pieces through an LSN, or else as far as any copy goes.</summary>
    private async IAsyncEnumerable<LogPiece> RestoreAsync(LogPart part, long? throughLsn, [EnumeratorCancellation] CancellationToken ct)
    {
        while (throughLsn is null || _nextLsn <= throughLsn)
        {
            // Replay begins behind the state, so no record may span its LSN.
            var endLsn = _nextLsn <= state.LastLsn && state.LastLsn < throughLsn ? state.LastLsn : throughLsn;
            if (_nextLsn == state.LastLsn + 1)
            {
                Tick = state.LastTimeTick;
            }

            if (await FindAsync(part, endLsn, ct) is not var (source, entries))
            {
                if (endLsn is null)
                {
                    yield break;
                }

                yield return Lose(endLsn.Value);
                continue;
            }

            if (entries[0].FirstLsn > _nextLsn)
            {
                yield return Lose(entries[0].FirstLsn - 1);
            }

            foreach (var entry in entries.TakeWhile(e => e.FirstLsn == _nextLsn))
            {
                // A hole may have been cut to the range. A record without a tick of its own gets the lowest that can follow.
                var lacksTick = entry.Record.Type == WalRecordType.Hole
                    || (source.HasCommitTicks && entry.Record.Type is WalRecordType.TxnBegin or WalRecordType.TxnBody);
                var record = lacksTick ? entry.Record with { TimeTick = Tick + entry.Record.Positions } : entry.Record;
                yield return Take(source.IsReplica ? entry.Term : _term, new WalBatch(entry.FirstLsn, [record]), source);
            }
        }
    }

    /// <summary>The records of the source that has the earliest.</summary>
    private async Task<(RecordSource Source, List<WalEntry> Entries)?> FindAsync(LogPart part, long? throughLsn, CancellationToken ct)
    {
        (RecordSource Source, List<WalEntry> Entries)? best = null;
        var end = new LogEnd(throughLsn ?? ExactNumbers.End - 1, 0, Epochs);
        _sources ??= await sources.OfAsync(Channel, withoutSecondary, ct);

        // A replica has values that compaction has removed. A primary has no end to read to.
        var asksClusters = throughLsn is not null || !sources.IsMirrorOfPrimary(Channel);
        foreach (var source in _sources.FindAll(s => s.IsReplica ? !part.IsCompacted : asksClusters))
        {
            try
            {
                var entries = (await source.ReadAsync(_nextLsn, end, ct))
                    .SelectMany(copy => WalBatchCodec.Decode(copy.Batch).Entries.Select(e => new WalEntry(e.Lsn, copy.Term, e.Record)))
                    .Where(e => e.FirstLsn >= _nextLsn && e.Lsn <= end.Lsn && Fits(part, source, e))
                    .ToList();
                if (entries.Count > 0 && entries[0].FirstLsn < (best?.Entries[0].FirstLsn ?? long.MaxValue))
                {
                    best = (source, entries);
                }
            }
            catch (PeerException e)
            {
                _sources.Remove(source);
                Unreachable.Add($"{source.Name}: {e.Message}");
            }

            if (best?.Entries[0].FirstLsn == _nextLsn)
            {
                break;
            }
        }

        return best;
    }

    // A disk may hold an earlier log of the same name, whose terms are lower.
    private bool Fits(LogPart part, RecordSource source, WalEntry entry) =>
        (!source.IsReplica || (part.Segment.Sealed ? entry.Term == _term : entry.Term >= _term))
        && (entry.Record.Type is WalRecordType.Gap or WalRecordType.Hole || entry.Record.TimeTick >= Tick + entry.Record.Positions);

    private LogPiece Take(long term, WalBatch batch, RecordSource? source)
    {
        (_term, _nextLsn, Tick) = (term, batch.LastLsn + 1, batch.Records[^1].TimeTick);
        foreach (var gap in batch.Records.Where(r => r.Type == WalRecordType.Gap).Select(LogGap.Of))
        {
            if (gap.Epochs.Count > Epochs.Count)
            {
                Epochs = gap.Epochs;
            }
        }

        return new LogPiece(term, new LsnRange(batch.FirstLsn, batch.LastLsn), batch, source);
    }

    private LogPiece Lose(long throughLsn)
    {
        var lost = new LogPiece(_term, new LsnRange(_nextLsn, throughLsn));
        _nextLsn = throughLsn + 1;
        return lost;
    }
}
