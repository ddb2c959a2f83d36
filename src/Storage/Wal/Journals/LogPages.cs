using Baton.Core.Log.Retention;
using Baton.Core.Log.Wal;
using Baton.Storage.Wal.Pages;
using Baton.Storage.Wal.Reads;

namespace Baton.Storage.Wal.Journals;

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
    public static bool IsDue(JournalledWriter log, long throughLsn) => PageWriter.IsDue(log.Manifest, throughLsn);

    /// <summary>Moves those segments to pages. If the manifest changes meanwhile, they stay due.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task PageAsync(
        JournalledWriter log, long throughLsn, Func<WalSegment, IReadOnlyList<TimeRange>> rangesOf, CancellationToken ct)
    {
        if (await _writer.PageAsync(log.Channel, log.Term, throughLsn, rangesOf, ct).ConfigureAwait(false) is { } now)
        {
            log.Segments?.Follow(now);
            _reader.Note(now.Manifest);
        }
    }

    /// <inheritdoc cref="PageReader.SplitAsync"/>
    public Task<IReadOnlyList<TimeRange>> SplitAsync(WalManifest manifest, TimeRange coarse, CancellationToken ct) =>
        _reader.Pages.SplitAsync(manifest, coarse, ct);

    /// <summary>The manifest, or a later one, in which each page lies wholly below or wholly from each of these LSNs on.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public Task<WalManifest> UnfoldAtAsync(WalManifest manifest, IReadOnlyList<long> lsns, CancellationToken ct) =>
        _reader.Pages.UnfoldAsync(manifest, new() { Boundaries = lsns, NeedsIndexes = false }, ct);

    /// <summary>The first sealed segments that end at or after an LSN, without their indexes. Compacted ones are not among them.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task<IReadOnlyList<WalSegment>> SegmentsFromAsync(WalManifest manifest, long fromLsn, int max, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(manifest);
        List<WalSegment> segments = [];
        for (long? next = fromLsn; next is { } lsn && segments.Count < max;)
        {
            var unfolded = await _reader.Pages.UnfoldAsync(manifest, new(lsn, lsn, SegmentList.Written), ct).ConfigureAwait(false);
            var rest = unfolded.Segments.Where(s => s.LastLsn >= lsn).ToList();
            segments.AddRange(rest.TakeWhile(s => s is WalSegment).Select(s => (WalSegment)s with { Places = null, Ranges = null }));
            next = rest.Find(s => s is WalPage)?.FirstLsn;
        }

        return [.. segments.Take(max)];
    }
}
