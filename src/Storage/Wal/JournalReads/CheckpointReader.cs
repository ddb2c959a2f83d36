using Baton.Core.Log.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;
using Microsoft.Extensions.Logging;

namespace Baton.Storage.Wal.JournalReads;

/// <summary>Seals tenures that have ended, and reads them from the checkpoints of their journals.</summary>
/// <param name="wal">The storage.</param>
/// <param name="journals">Reads the segments.</param>
/// <param name="directory">A revision that lists the tenures.</param>
/// <param name="budget">The memory for the batches after the checkpoints.</param>
/// <param name="ct">Gives up.</param>
internal sealed class CheckpointReader(
    WalDependencies wal, JournalReader journals, JournalDirectory directory, BatchBudget budget, CancellationToken ct)
{
    /// <summary>Has ranges that need not be read again.</summary>
    public JournalStandby? Standby { get; init; }

    /// <summary>False for a reader that takes nothing over. The tenures may then go on.</summary>
    public bool Seals { get; init; } = true;

    /// <summary>The channels with an <see cref="UnflushedTail"/>. The budget does not bind them, since a tail must be whole.</summary>
    public IReadOnlyList<string> WithTails { get; init; } = [];

    /// <summary>Reads one tenure of each channel, all journals at once.</summary>
    /// <param name="tenures">The tenures.</param>
    /// <param name="isIncremental">False to begin at the full checkpoints.</param>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task<Dictionary<string, TenureEnd>> ReadAsync(IEnumerable<(string Channel, Tenure Tenure)> tenures, bool isIncremental)
    {
        var reads = tenures.GroupBy(t => t.Tenure.Journal).Select(g => ReadAsync(directory.Find(g.Key)!, [.. g], isIncremental));
        var ends = await Task.WhenAll(reads).ConfigureAwait(false);
        return ends.SelectMany(ofJournal => ofJournal).ToDictionary(end => end.Tail.Channel, StringComparer.Ordinal);
    }

    /// <summary>Whether all that a takeover would read of a journal is readable now. It seals nothing, and keeps nothing.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task<bool> IsIntactAsync(JournalInfo journal)
    {
        var row = await FindRowAsync(journal).ConfigureAwait(false);
        var start = row?.Place ?? journal.Checkpoint;

        // A scan verifies every block, so the tail needs no channel.
        var nobody = new JournalTail("", [new Tenure(Term: 0, journal.Id, Math.Max(1, start?.Segment ?? 0), journal.LastSegment)]);
        var scanning = journals.ScanAsync([nobody], _ => start, skipsTrimmed: true, ct);
        var reading = ReadRangesAsync(journal.Id, row);
        await Task.WhenAll(scanning, reading).ConfigureAwait(false);
        return await scanning.ConfigureAwait(false) is null && await reading.ConfigureAwait(false) is not null;
    }

    /// <summary>The journal's row, whatever its revision; null if it has none.</summary>
    public async Task<CheckpointRow?> ReadRowAsync(JournalInfo journal)
    {
        var row = await wal.Retry.RunAsync("read a checkpoint", token => wal.Storage.Checkpoints.ReadAsync(journal.Id, token), ct)
            .ConfigureAwait(false);
        return row?.OpenId == journal.OpenId ? row : null;
    }

    /// <summary>All ranges of a row, at once. Null if one is damaged or deleted.</summary>
    public async Task<RangeEntries[]?> ReadRangesAsync(long journal, CheckpointRow? row)
    {
        var ranges = await Task.WhenAll((row?.Ranges ?? []).Select(range => ReadRangeAsync(journal, range))).ConfigureAwait(false);
        return ranges.Contains(null) ? null : [.. ranges.OfType<RangeEntries>()];
    }

    private async Task<TenureEnd[]> ReadAsync(JournalInfo journal, List<(string Channel, Tenure Tenure)> tenures, bool isIncremental)
    {
        var finding = isIncremental ? FindRowAsync(journal) : Task.FromResult<CheckpointRow?>(null);
        await Task.WhenAll(finding, journals.SealAsync(Seals ? tenures.Select(t => t.Tenure) : [], ct)).ConfigureAwait(false);
        if (await finding.ConfigureAwait(false) is { } row)
        {
            var scanning = ScanAsync(tenures, row.Place);
            var reading = ReadRangesAsync(journal.Id, row);
            await Task.WhenAll(scanning, reading).ConfigureAwait(false);
            var (tails, ranges) = (await scanning.ConfigureAwait(false), await reading.ConfigureAwait(false));
            if (ranges is not null)
            {
                return [.. tails.Select(tail => TenureEnd.Of(tail, ranges))];
            }

            wal.Logger.LogWarning("Failed to read the incremental checkpoint of journal {Journal}; using its full one", journal.Id);
        }

        // A trim moves a tenure's first segment no further than to that of the full checkpoint.
        var sinceFull = await ScanAsync(tenures, journal.Checkpoint).ConfigureAwait(false);
        return [.. sinceFull.Select(t => new TenureEnd(t, null, IsWhole: t.Tenures[0].FirstSegment > (journal.Checkpoint?.Segment ?? 0)))];
    }

    private async Task<CheckpointRow?> FindRowAsync(JournalInfo journal)
    {
        var row = await ReadRowAsync(journal).ConfigureAwait(false);
        return row is null || row.Revision > directory.Revision
            || (journal.Checkpoint is { } full && (row.Place.Segment, row.Place.Block).CompareTo((full.Segment, full.Block)) < 0)
            ? null
            : row;
    }

    private async Task<JournalTail[]> ScanAsync(List<(string Channel, Tenure Tenure)> tenures, JournalPlace? start)
    {
        JournalTail[] tails = [.. tenures.Select(t => new JournalTail(t.Channel, [FromStart(t.Tenure)]) { Budget = BudgetOf(t.Channel) })];
        if (await journals.ScanAsync(tails, _ => start, skipsTrimmed: false, ct).ConfigureAwait(false) is { } damage)
        {
            wal.Logger.LogWarning(damage, "Failed to read a part of a journal; channels that do not need it are opened");
        }

        return tails;

        BatchBudget? BudgetOf(string channel) => WithTails.Contains(channel, StringComparer.Ordinal) ? null : budget;

        Tenure FromStart(Tenure tenure) => tenure with { FirstSegment = Math.Max(tenure.FirstSegment, start?.Segment ?? 0) };
    }

    /// <summary>Null if it is damaged or deleted.</summary>
    private async Task<RangeEntries?> ReadRangeAsync(long journal, JournalRange range)
    {
        if (Standby?.Find(journal, range) is { } known)
        {
            return known;
        }

        var blob = JournalFormat.Segment(range.Segment).BlobName(JournalFormat.NameOf(journal));
        try
        {
            var bytes = await wal.Retry.RunAsync("read a checkpoint", FetchAsync, ct).ConfigureAwait(false);
            return bytes.Length == range.LengthBytes && Crc32C.Compute(bytes.Span) == range.Crc
                && JournalFormat.ReadRange(bytes) is { } entries
                ? new RangeEntries(entries)
                : null;
        }
        catch (WalBlobMissingException)
        {
            return null;
        }

        async Task<Memory<byte>> FetchAsync(CancellationToken token)
        {
            var buffer = GC.AllocateUninitializedArray<byte>(range.LengthBytes);
            return buffer.AsMemory(0, await wal.Storage.Segments.ReadAsync(blob, range.Offset, buffer, token).ConfigureAwait(false));
        }
    }
}
