namespace Baton.Storage.Wal.Journals;

/// <summary>What is wanted of one channel from the journals, and what a <see cref="JournalReader"/> found.</summary>
/// <param name="channel">The channel.</param>
/// <param name="tenures">Where to look. Each has its last segment.</param>
/// <param name="afterLsn">Batches that end at it or before are skipped.</param>
/// <param name="beforeLsn">So are those that begin at it or later.</param>
internal sealed class JournalTail(string channel, IReadOnlyList<Tenure> tenures, long afterLsn = 0, long beforeLsn = long.MaxValue)
{
    public string Channel => channel;

    public IReadOnlyList<Tenure> Tenures => tenures;

    /// <summary>In order of their LSNs.</summary>
    public List<WalRawBatch> Batches { get; } = [];

    /// <summary>The last state that was written.</summary>
    public JournalEntry? State { get; private set; }

    /// <summary>Why a segment of its tenures could not be read. Batches may then be missing, also at the end.</summary>
    public WalDamagedException? Damage { get; set; }

    /// <summary>The first LSN from which <see cref="Batches"/> has no gap; null if it is empty.</summary>
    public long? ContiguousFromLsn =>
        Batches.Where((batch, i) => i == 0 || Batches[i - 1].LastLsn + 1 != batch.FirstLsn).LastOrDefault()?.FirstLsn;

    /// <summary>The error for LSNs that neither the channel's own log nor the journals have.</summary>
    public WalDamagedException Missing(long firstLsn, long lastLsn) =>
        new(channel, JournalFormat.Folder, 0, firstLsn, lastLsn, "neither the channel's segments nor the journals have these records");

    public void Add(long journal, long segment, JournalEntry entry)
    {
        if (!tenures.Any(t => t.Term == entry.Term && t.Covers(journal, segment)))
        {
            return;
        }

        // Copied, so that a small entry does not keep its whole block in memory.
        if (entry.Kind == JournalEntryKind.State)
        {
            State = entry with { Body = entry.Body.ToArray() };
        }
        else if (entry.LastLsn > afterLsn && entry.FirstLsn < beforeLsn)
        {
            Batches.Add(new WalRawBatch(entry.Term, entry.FirstLsn, entry.LastLsn, entry.Body.ToArray()));
        }
    }
}

/// <summary>Reads the entries of many channels in one pass over the journals.</summary>
internal sealed class JournalReader(IWalStorage storage, WalRetry retry, DirectoryClient directory)
{
    /// <summary>Settles the end of these tenures for ever.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public Task SealAsync(IEnumerable<Tenure> tenures, CancellationToken ct) => Task.WhenAll(tenures
        .Where(t => t.LastSegment >= t.FirstSegment)
        .Select(t => JournalFormat.Segment(t.LastSegment!.Value).BlobName(JournalFormat.NameOf(t.Journal)))
        .Distinct(StringComparer.Ordinal)
        .Select(blob => SealAsync(blob, ct)));

    /// <summary>Fills <paramref name="tails"/>.</summary>
    /// <param name="tails">One for each channel.</param>
    /// <param name="startOf">The place in a journal at which its segment of that number is read from; null for its beginning.</param>
    /// <param name="skipsTrimmed">For a reader that does not hold the channels: a segment that was flushed meanwhile is no damage.</param>
    /// <param name="ct">Gives up.</param>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task ScanAsync(
        IReadOnlyList<JournalTail> tails, Func<long, JournalPlace?>? startOf, bool skipsTrimmed, CancellationToken ct)
    {
        var byChannel = tails.ToDictionary(t => t.Channel, StringComparer.Ordinal);
        var segments = tails.SelectMany(t => t.Tenures).DistinctBy(t => (t.Journal, t.FirstSegment, t.LastSegment))
            .SelectMany(t => Enumerable.Range(0, (int)Math.Max(0, t.LastSegment!.Value - t.FirstSegment + 1))
                .Select(n => (t.Journal, Segment: t.FirstSegment + n)))
            .Distinct()
            .Order();
        foreach (var (journal, segment) in segments)
        {
            try
            {
                var start = startOf?.Invoke(journal) is { } place && place.Segment == segment ? place : new JournalPlace(segment, 1, 0);
                await ScanAsync(journal, start, byChannel, ct).ConfigureAwait(false);
            }
            catch (WalDamagedException damage)
            {
                if (!skipsTrimmed || !(await directory.ReadAsync(ct).ConfigureAwait(false)).IsObsolete(journal, segment))
                {
                    foreach (var tail in tails.Where(t => t.Tenures.Any(tenure => tenure.Covers(journal, segment))))
                    {
                        tail.Damage ??= damage;
                    }
                }
            }
        }

        foreach (var tail in tails)
        {
            tail.Batches.Sort((a, b) => a.FirstLsn.CompareTo(b.FirstLsn));
        }
    }

    /// <summary>
    /// The journalled batches of channels that this process does not hold. Read their own logs afterwards: what is flushed meanwhile may
    /// be missing here.
    /// </summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task<IReadOnlyList<JournalTail>> ReadAsync(IEnumerable<WalManifest> manifests, long afterLsn, CancellationToken ct)
    {
        var now = await directory.ReadAsync(ct).ConfigureAwait(false);
        JournalTail[] tails =
        [
            .. manifests.Select(m => new JournalTail(
                m.Channel,
                [.. now.TenuresOf(m.Channel).Where(t => t.Term >= m.JournalTerm)],
                Math.Max(afterLsn, m.FirstLsnAfterSealed - 1))),
        ];
        await ScanAsync(tails, startOf: null, skipsTrimmed: true, ct).ConfigureAwait(false);
        return tails;
    }

    private async Task ScanAsync(long journal, JournalPlace start, Dictionary<string, JournalTail> tails, CancellationToken ct)
    {
        var reader = new WalSegmentReader(
            storage, retry, JournalFormat.NameOf(journal), JournalFormat.Segment(start.Segment), new(start.Block, start.Offset))
        {
            FirstRangeBytes = WalOptions.DefaultReadRangeBytes,
        };
        await using var closing = reader.ConfigureAwait(false);
        while (await reader.NextAsync(JournalFormat.Blocks, ct).ConfigureAwait(false) is { } block)
        {
            foreach (var entry in block.Entries)
            {
                tails.GetValueOrDefault(entry.Channel)?.Add(journal, start.Segment, entry);
            }
        }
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
