using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;
using Baton.Storage.Wal.Segments;

namespace Baton.Storage.Wal.JournalReads;

/// <summary>Reads the entries of many channels in one pass over the journals.</summary>
internal sealed class JournalReader(IWalStorage storage, WalRetry retry, DirectoryClient directory, int readsAtOnce = 1)
{
    /// <summary>A reader for whole segments. See <see cref="JournalSegmentScan.ReadsAtOnce"/>.</summary>
    public JournalReader InParallel(int reads) => new(storage, retry, directory, reads);

    /// <summary>The tails that wait for the lowest segment, one of each channel. None if all have been read.</summary>
    public static List<JournalTail> NextOf(IReadOnlyList<JournalTail> tails) => tails.Min(t => t.NextSegment) is { } segment
        ? [.. tails.Where(t => t.NextSegment == segment).DistinctBy(t => t.Channel, StringComparer.Ordinal)]
        : [];

    /// <summary>Settles the end of these tenures for ever.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public Task SealAsync(IEnumerable<Tenure> tenures, CancellationToken ct) => Task.WhenAll(tenures
        .Where(t => !t.IsEmpty())
        .Select(t => JournalFormat.Segment(t.LastSegment!.Value).BlobName(JournalFormat.NameOf(t.Journal)))
        .Distinct(StringComparer.Ordinal)
        .Select(blob => SealAsync(blob, ct)));

    /// <summary>Fills <paramref name="tails"/>. Returns the first damage that it met, even if that cost no record.</summary>
    /// <param name="tails">One for each channel.</param>
    /// <param name="startOf">The place in a journal at which its segment of that number is read from; null for its beginning.</param>
    /// <param name="skipsTrimmed">For a reader that does not hold the channels: a segment that was flushed meanwhile is no damage.</param>
    /// <param name="ct">Gives up.</param>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task<WalDamagedException?> ScanAsync(
        IReadOnlyList<JournalTail> tails, Func<long, JournalPlace?>? startOf, bool skipsTrimmed, CancellationToken ct)
    {
        var known = directory.Known;
        WalDamagedException? first = null;
        while (NextOf(tails) is [_, ..] next)
        {
            var damage = await ScanSegmentAsync(next, known, startOf, skipsTrimmed, ct).ConfigureAwait(false);
            first ??= damage;
        }

        return first;
    }

    /// <summary>One step of <see cref="ScanAsync"/>, for tails that <see cref="NextOf"/> has chosen.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public Task<WalDamagedException?> ScanNextAsync(List<JournalTail> tails, bool skipsTrimmed, CancellationToken ct) =>
        ScanSegmentAsync(tails, directory.Known, startOf: null, skipsTrimmed, ct);

    /// <summary>The tails of channels that this process need not hold. See <c>JournalSurvey</c>.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task<IReadOnlyList<JournalTail>> ReadAsync(
        IEnumerable<WalManifest> manifests, long afterLsn, Func<string, long> flushedLsnOf, BatchBudget budget, CancellationToken ct)
    {
        var now = await directory.ReadAsync(ct).ConfigureAwait(false);
        JournalTail[] tails =
        [
            .. manifests.Select(m => new JournalTail(
                m.Channel,
                [.. now.TenuresOf(m.Channel).Where(t => t.Term >= m.JournalTerm)],
                Math.Max(afterLsn, m.FirstLsnAfterSealed - 1))
            {
                Budget = budget,
                FlushedLsn = flushedLsnOf(m.Channel),
            }),
        ];
        await ScanAsync(tails, startOf: null, skipsTrimmed: true, ct).ConfigureAwait(false);
        return tails;
    }

    private Task<WalDamagedException?> ScanSegmentAsync(
        List<JournalTail> tails, JournalDirectory known, Func<long, JournalPlace?>? startOf, bool skipsTrimmed, CancellationToken ct)
    {
        var (journal, segment) = tails[0].NextSegment!.Value;
        var start = startOf?.Invoke(journal) is { } place && place.Segment == segment ? place : new JournalPlace(segment, 1, 0);
        var byChannel = tails.ToDictionary(t => t.Channel, StringComparer.Ordinal);
        tails.ForEach(t => t.BeginSegment());
        var scan = new JournalSegmentScan(storage, retry, journal, segment, known.Find(journal)?.Checkpoint, byChannel)
        {
            ReadsAtOnce = readsAtOnce,
        };
        return scan.RunAsync(
            new WalSegmentPlace(start.Block, start.Offset),
            async () => skipsTrimmed && (await directory.ReadAsync(ct).ConfigureAwait(false)).IsObsolete(journal, segment),
            ct);
    }

    private async Task SealAsync(string blob, CancellationToken ct)
    {
        try
        {
            await retry.RunAsync("seal a segment", token => storage.Segments.SealAsync(blob, token), ct).ConfigureAwait(false);
        }
        catch (WalBlobMissingException)
        {
            // Nothing can be appended to it either. The scan that follows reports it, for the channels that need it.
        }
    }
}
