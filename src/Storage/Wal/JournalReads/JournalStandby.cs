using System.Collections.Concurrent;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;

namespace Baton.Storage.Wal.JournalReads;

/// <summary>
/// Does the part of a takeover that can be done before it: reads the incremental checkpoints of other nodes' journals, and restores
/// channels from them. That part grows with the channels and their age. The rest is the fence and a few blocks.
/// </summary>
/// <remarks>
/// It is a cache of durable bytes, and of what follows from them. A takeover still finds the checkpoint in storage, after its fence.
/// <code>
/// the takeover finds                                   and
/// a range that was read here, with the same CRC        does not read it again
/// the very state from which a channel was restored     continues after the last outline that was applied here
/// another state, term or journal                       restores the channel as if there were no standby
/// a channel that is being refreshed, or has failed     the same: a refresh removes the channel while it changes it
/// </code>
/// </remarks>
public sealed class JournalStandby
{
    private const int ChannelsPerYield = 64;

    private readonly WalDependencies _wal;
    private readonly DirectoryClient _directory;
    private readonly JournalReader _journals;
    private readonly ConcurrentDictionary<string, StandbyLog> _logs = new(StringComparer.Ordinal);
    private volatile Dictionary<(long Journal, JournalRange Range), RangeEntries> _ranges = [];

    internal JournalStandby(
        WalDependencies wal,
        DirectoryClient directory,
        JournalReader journals)
    {
        _wal = wal;
        _directory = directory;
        _journals = journals;
    }

    /// <summary>What the last refresh has left out for lack of memory; null if nothing.</summary>
    public StandbyShortage? Shortage { get; private set; }

    /// <summary>The channels that are restored now.</summary>
    internal ICollection<StandbyLog> Logs => _logs.Values;

    /// <summary>Follows the latest checkpoints of these channels, and forgets all others. One caller at a time.</summary>
    /// <param name="terms">The term at which another node leads each.</param>
    /// <param name="newReplay">Makes an empty state for a channel. It must take snapshots and outlines.</param>
    /// <param name="ct">Gives up.</param>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task RefreshAsync(IReadOnlyDictionary<string, long> terms, Func<string, WalReplay> newReplay, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(terms);
        ArgumentNullException.ThrowIfNull(newReplay);
        foreach (var (channel, _) in _logs.Where(log => terms.GetValueOrDefault(log.Key) != log.Value.State.Term))
        {
            _logs.TryRemove(channel, out _);
        }

        var known = _directory.Known;
        var directory = terms.Any(c => known.TermOf(c.Key) < c.Value) ? await _directory.ReadAsync(ct).ConfigureAwait(false) : known;
        List<(string Channel, Tenure Tenure)> tenures =
            [.. terms.Where(c => directory.TermOf(c.Key) == c.Value).Select(c => (c.Key, directory.Channels[c.Key][^1]))];
        _ranges = await ReadRangesAsync(directory, tenures.CountBy(t => t.Tenure.Journal), ct).ConfigureAwait(false);
        var ranges = _ranges.ToLookup(r => r.Key.Journal, r => r.Value);
        foreach (var some in tenures.Chunk(ChannelsPerYield))
        {
            // Replicas and pings share the thread pool.
            await Task.Yield();
            ct.ThrowIfCancellationRequested();
            foreach (var (channel, tenure) in some)
            {
                await AdvanceAsync(TenureEnd.Of(new JournalTail(channel, [tenure]), ranges[tenure.Journal]), newReplay)
                    .ConfigureAwait(false);
            }
        }
    }

    internal RangeEntries? Find(long journal, JournalRange range) => _ranges.GetValueOrDefault((journal, range));

    /// <summary>Removes a channel, and returns it if it was restored from the newest state of this checkpoint.</summary>
    internal StandbyLog? Take(TenureEnd end) =>
        _logs.TryRemove(end.Tail.Channel, out var log) && end is { Checkpointed: not null, State: { } state }
        && (state.Term, state.LastLsn) == (log.State.Term, log.State.LastLsn) && state.Body.Span.SequenceEqual(log.State.Body.Span)
            ? log
            : null;

    // A journal is left out if a range cannot be read, or the memory is used up.
    private async Task<Dictionary<(long, JournalRange), RangeEntries>> ReadRangesAsync(
        JournalDirectory directory, IEnumerable<KeyValuePair<long, int>> channelsByJournal, CancellationToken ct)
    {
        var reader = new CheckpointReader(_wal, _journals, directory, new BatchBudget(0), ct) { Standby = this };
        var (ranges, roomBytes) = (new Dictionary<(long, JournalRange), RangeEntries>(), _wal.Options.MaxScannedBytes);
        var leftOut = 0;
        var neededBytes = 0L;
        foreach (var (journal, channels) in channelsByJournal)
        {
            if (await reader.ReadRowAsync(directory.Find(journal)!).ConfigureAwait(false) is not { } row)
            {
                continue;
            }

            var bytes = row.Ranges.Sum(r => (long)r.LengthBytes);
            neededBytes += bytes;
            if (bytes > roomBytes)
            {
                leftOut += channels;
            }
            else if (await reader.ReadRangesAsync(journal, row).ConfigureAwait(false) is { } read)
            {
                roomBytes -= bytes;
                foreach (var (range, entries) in row.Ranges.Zip(read))
                {
                    ranges[(journal, range)] = entries;
                }
            }
        }

        Shortage = leftOut > 0 ? new StandbyShortage(leftOut, neededBytes, _wal.Options.MaxScannedBytes) : null;
        return ranges;
    }

    // Each new state replaces the channel's: the leader drops from it what no record tells of, such as trimmed index entries.
    private async ValueTask AdvanceAsync(TenureEnd end, Func<string, WalReplay> newReplay)
    {
        var log = Take(end);
        if (end.State is not { } state || end.OutlinesAfter(log?.LastLsn ?? state.LastLsn) is not { } outlines)
        {
            return;
        }

        if (log is null)
        {
            var replay = newReplay(state.Channel);
            if (!await replay.OnSnapshot!(new WalSnapshot(state.LastLsn, state.Body)).ConfigureAwait(false))
            {
                return;
            }

            log = new StandbyLog(replay, state, state.LastLsn, new JournalWindows(replay.SeekIndex?.Invoke()?.Windows));
        }

        var step = new ReplayStep(outlines, end.Tail);
        await step.ReplayAsync(log.Replay, log.LastLsn).ConfigureAwait(false);
        log.Windows.AddRead(step.Windows);
        _logs[state.Channel] = log with { State = state, LastLsn = Math.Max(log.LastLsn, step.LastLsn) };
    }
}

/// <summary>The checkpoints that a standby follows exceed its memory.</summary>
/// <param name="Channels">How many channels have no standby.</param>
/// <param name="NeededBytes">The size of all checkpoints.</param>
/// <param name="MaxBytes">The memory.</param>
public sealed record StandbyShortage(int Channels, long NeededBytes, long MaxBytes);

/// <summary>A channel whose <paramref name="Replay"/> has taken a state, and the outlines through <paramref name="LastLsn"/>.</summary>
internal sealed record StandbyLog(WalReplay Replay, JournalEntry State, long LastLsn, JournalWindows Windows);
