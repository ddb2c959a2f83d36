using Baton.Core.Topics;
using Baton.Core.Wal;
using Baton.Storage.Wal.Pages;
using Baton.Storage.Wal.Reads;

namespace Baton.Storage.Wal.Writers;

/// <summary>The pages of the logs that this process leads. They take the time index of their segments over from the leader.</summary>
public sealed class LogPages
{
    private readonly WalLogReader _reader;
    private readonly PageWriter _writer;
    private readonly PageRebuild _rebuild;

    internal LogPages(WalLogReader reader, PageWriter writer, PageRebuild rebuild)
    {
        _reader = reader;
        _writer = writer;
        _rebuild = rebuild;
    }

    /// <summary>Says how the records of a lost page are indexed again.</summary>
    public void IndexBy(Func<long, WalRecord, TimeRange> rangeOf) => _rebuild.RangeOf = rangeOf;

    /// <summary>Whether the row has enough sealed segments through an LSN. It costs no call.</summary>
    public bool IsDue(IWalWriter log, long throughLsn) => log.IsListed && _writer.IsDue(log.Manifest, Pageable(log, throughLsn));

    /// <summary>Moves those segments to pages. If the manifest changes meanwhile, they stay due.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task PageAsync(IWalWriter log, long throughLsn, Func<WalSegment, IReadOnlyList<TimeRange>> rangesOf, CancellationToken ct)
    {
        if (await _writer.PageAsync(log.Channel, log.Term, Pageable(log, throughLsn), rangesOf, ct).ConfigureAwait(false) is { } now)
        {
            log.Segments?.Follow(now);
            _reader.Note(now.Manifest);
        }
    }

    /// <inheritdoc cref="PageReader.SplitAsync"/>
    public Task<IReadOnlyList<TimeRange>> SplitAsync(WalManifest manifest, TimeRange coarse, CancellationToken ct) =>
        _reader.Pages.SplitAsync(manifest, coarse, ct);

    // Outside a journal a takeover replays what follows the snapshot, and should need no page for that.
    private static long Pageable(IWalWriter log, long throughLsn) =>
        log.Manifest.IsJournalled ? throughLsn : Math.Min(throughLsn, log.Manifest.SnapshotLsn);
}
