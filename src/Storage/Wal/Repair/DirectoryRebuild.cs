using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;
using Baton.Storage.Wal.Segments;

namespace Baton.Storage.Wal.Repair;

/// <summary>Rebuilds a lost journal directory by reading every journal. It loses no record. One use only.</summary>
/// <remarks>
/// A journal writes only what it holds, so each entry shows a tenure. As after a trim, a tenure begins at its first segment with a batch
/// that the channel's own log lacks. Earlier ones must stay out: the journals that followed them may be deleted, and a takeover would then
/// begin with a state that is older than the own log.
/// </remarks>
/// <param name="wal">The storage.</param>
/// <param name="seals">For a directory that will be written. A live writer must then roll, and learns that it holds nothing.</param>
internal sealed class DirectoryRebuild(WalDependencies wal, bool seals)
{
    private readonly Dictionary<string, long> _flushedLsns = new(StringComparer.Ordinal);
    private readonly Dictionary<(string Channel, long Term), Tenure> _tenures = [];

    /// <exception cref="InvalidDataException">A journal is damaged too.</exception>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task<JournalDirectory> RunAsync(CancellationToken ct)
    {
        var inBlobs = await ListAsync(wal.Storage.Segments, ct).ConfigureAwait(false);

        // A segment that the table refused has a blob of the same number.
        var inTable = (await ListAsync(wal.Storage.TableSegments, ct).ConfigureAwait(false)).Except(inBlobs).ToList();
        var segments = inBlobs.Concat(inTable).Order().ToList();
        foreach (var (journal, number) in segments)
        {
            var storage = inTable.Contains((journal, number)) ? SegmentRouter.ToTable(wal.Storage) : wal.Storage;
            await ReadAsync(storage, journal, number, ct).ConfigureAwait(false);
        }

        var journals = _tenures.Values.Select(tenure => tenure.Journal).Distinct().Order().Select(id => new JournalInfo(id, "", OpenId: "")
        {
            LastSegment = segments.Where(s => s.Journal == id).Max(s => s.Number),
            TableSegments = [.. inTable.Where(s => s.Journal == id).Select(s => s.Number)],
        });
        var channels = _tenures.GroupBy(pair => pair.Key.Channel, pair => pair.Value, StringComparer.Ordinal)
            .ToDictionary(g => g.Key, IReadOnlyList<Tenure> (g) => [.. g.OrderBy(tenure => tenure.Term)], StringComparer.Ordinal);

        // Processes keep the highest revision that they have seen, and no count of changes reaches the time.
        var revision = wal.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var nextJournal = segments.Select(s => s.Journal).DefaultIfEmpty().Max() + 1;
        return new JournalDirectory(revision, nextJournal, [.. journals], channels) { UsesTable = inTable.Count > 0 };
    }

    private async Task<List<(long Journal, long Number)>> ListAsync(IAppendBlobs segments, CancellationToken ct)
    {
        var names = await wal.Retry.RunAsync("list blobs", token => segments.ListAsync(JournalFormat.Folder, token), ct)
            .ConfigureAwait(false);
        return [.. names.Select(JournalFormat.ParseBlobName).OfType<(long, long)>()];
    }

    private async Task ReadAsync(IWalStorage storage, long journal, long number, CancellationToken ct)
    {
        var name = JournalFormat.NameOf(journal);
        var segment = JournalFormat.Segment(number);
        var blob = segment.BlobName(name);
        var reader = new WalSegmentReader(storage, wal.Retry, name, segment, new WalSegmentPlace(1, 0));
        await using var closing = reader.ConfigureAwait(false);
        try
        {
            if (seals)
            {
                await wal.Retry.RunAsync("seal a segment", token => storage.Segments.SealAsync(blob, token), ct).ConfigureAwait(false);
            }

            // Its writer may have died before the header.
            var isEmpty = await wal.Retry.RunAsync("read a segment", token => storage.Segments.ReadAsync(blob, 0, new byte[1], token), ct)
                .ConfigureAwait(false) == 0;
            while (!isEmpty && await reader.NextAsync(JournalFormat.Blocks, ct).ConfigureAwait(false) is { } block)
            {
                foreach (var entry in block.Entries.Where(entry => entry.Kind == JournalEntryKind.Batch))
                {
                    await AddAsync(entry, journal, number, ct).ConfigureAwait(false);
                }
            }
        }
        catch (Exception damage) when (damage is WalDamagedException or WalBlobMissingException)
        {
            throw new InvalidDataException(
                $"The journal directory is lost, and cannot be rebuilt because '{blob}' is damaged too. "
                + "Undelete that blob, promote the secondary, or export the flushed records with `baton wal dump --json`.",
                damage);
        }
    }

    private async Task AddAsync(JournalEntry batch, long journal, long segment, CancellationToken ct)
    {
        if (!_flushedLsns.TryGetValue(batch.Channel, out var flushedLsn))
        {
            flushedLsn = await ReadFlushedLsnAsync(batch.Channel, ct).ConfigureAwait(false);
            _flushedLsns[batch.Channel] = flushedLsn;
        }

        if (batch.LastLsn > flushedLsn)
        {
            var tenure = _tenures.GetValueOrDefault((batch.Channel, batch.Term)) ?? new Tenure(batch.Term, journal, segment);
            _tenures[(batch.Channel, batch.Term)] = tenure with { LastSegment = segment };
        }
    }

    /// <summary>The last LSN that the channel's own log is known to have.</summary>
    private async Task<long> ReadFlushedLsnAsync(string channel, CancellationToken ct)
    {
        var manifests = await wal.Retry.RunAsync("read manifests", token => wal.Storage.ReadManifestsAsync([channel], token), ct)
            .ConfigureAwait(false);
        if (manifests is not [var manifest])
        {
            return 0;
        }

        // A log that was erased is no longer journalled.
        var lastLsn = manifest.IsJournalled ? manifest.FirstLsnAfterSealed - 1 : long.MaxValue;
        if (manifest is { IsJournalled: true, Tail: { } tail })
        {
            await foreach (var scanned in new WalSegmentScan(wal.Storage, wal.Retry, channel, tail).RunAsync(ct).ConfigureAwait(false))
            {
                lastLsn = scanned.Batch?.LastLsn ?? lastLsn;
            }
        }

        return lastLsn;
    }
}
