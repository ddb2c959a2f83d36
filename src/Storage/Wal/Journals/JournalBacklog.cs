using System.Runtime.ExceptionServices;

namespace Baton.Storage.Wal.Journals;

/// <summary>
/// Loads the unflushed batches that only the journals have: what a successor has not read, and what its own disk has lost. Writes do not
/// need them. One pass serves all channels, a segment at a time, and spills or flushes in between, so the backlog may exceed the memory.
/// </summary>
internal sealed class JournalBacklog(Journal journal, WalStore store, JournalFlushes flushes)
{
    private const int ChecksAtOnce = 32;

    /// <summary>Few, since this node serves clients meanwhile.</summary>
    private const int ReadsAtOnce = 4;

    private readonly Lock _gate = new();
    private readonly Dictionary<JournalledWriter, Load> _loads = [];

    // They join this pass again only on request, or it would never end.
    private readonly HashSet<JournalledWriter> _failed = [];
    private bool _isRunning;

    /// <summary>Loads what is backlog of a channel, or finds that it is flushed. More may have been dropped when this returns.</summary>
    /// <exception cref="WalFencedException">A later term has the channel, and has deleted the backlog's segments.</exception>
    /// <exception cref="WalDamagedException">The backlog cannot be read.</exception>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task LoadAsync(JournalledWriter wanted)
    {
        if (wanted is { BacklogLoss: WalDamagedException, Unflushed.Backlog.AfterLsn: var afterLsn })
        {
            // The last leader may have rescued it from its memory since.
            await NoteOwnLogAsync(wanted).ConfigureAwait(false);
            wanted.BacklogLoss = wanted.Unflushed.FlushedLsn > afterLsn ? null : wanted.BacklogLoss;
        }

        Load? load;
        lock (_gate)
        {
            load = Join(wanted);
            if (load is not null && !_isRunning)
            {
                _isRunning = true;
                _failed.Clear();
                _ = RunAsync();
            }
        }

        if ((load is null ? wanted.BacklogLoss : await load.Failure.Task.ConfigureAwait(false)) is { } failure)
        {
            ExceptionDispatchInfo.Throw(failure);
        }
    }

    private Load? Join(JournalledWriter writer) => _loads.GetValueOrDefault(writer)
        ?? (writer is { BacklogLoss: null, Unflushed.Backlog: not null } ? _loads[writer] = new Load(writer, journal.Id) : null);

    // Never fails: the loads get what it meets.
    private async Task RunAsync()
    {
        // Leaves the caller's lock.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            while (NextStep() is [var first, ..] loads)
            {
                await (first.Next is null ? Task.CompletedTask : ScanAsync(loads)).ConfigureAwait(false);
                foreach (var some in loads.Chunk(ChecksAtOnce))
                {
                    await Task.WhenAll(some.Select(CheckAsync)).ConfigureAwait(false);
                }

                await flushes.MakeRoomAsync().ConfigureAwait(false);
            }
        }
        catch (Exception failure)
        {
            lock (_gate)
            {
                _loads.Values.ToList().ForEach(load => End(load, failure));
                _isRunning = false;
            }
        }
    }

    /// <summary>The loads that need the same segment next. None ends the pass.</summary>
    private List<Load> NextStep()
    {
        lock (_gate)
        {
            foreach (var writer in journal.Writers.Except(_failed))
            {
                Join(writer);
            }

            // A busy channel goes first: its backlog is in the last segments, and its writes would soon have to wait.
            var next = _loads.Values.MinBy(l => (-(l.Writer.Unflushed.Bytes / (2 * flushes.FlushBytes)), l.Next))?.Next;
            _isRunning = _loads.Count > 0;

            // The load of an ended writer may still be here beside that of the channel's next term.
            return [.. _loads.Values.Where(l => l.Next == next).DistinctBy(l => l.Writer.Channel, StringComparer.Ordinal)];
        }
    }

    private async Task ScanAsync(List<Load> loads)
    {
        var tails = loads.ConvertAll(load => load.TakeNext());
        await store.Journals.InParallel(ReadsAtOnce).ScanAsync(tails, startOf: null, skipsTrimmed: false, journal.Stop)
            .ConfigureAwait(false);
        foreach (var (load, tail) in loads.Zip(tails))
        {
            load.Writer.Unflushed.Fill(tail.Batches);
            load.HasSkipped |= load.Missing?.FirstLsn < tail.Batches.LastOrDefault()?.LastLsn;
            load.Damaged ??= tail.HasDamage ? tail : null;
            tail.DropBatches();
        }
    }

    /// <summary>Ends a load that has everything, or has read its last segment. One channel's failure stops no other.</summary>
    private async Task CheckAsync(Load load)
    {
        var writer = load.Writer;
        try
        {
            if (load.Missing is not null && (load.Next is null || load is { HasSkipped: true, HasReadOwnLog: false }))
            {
                // The last leader may have flushed and trimmed since it wrote its state.
                await NoteOwnLogAsync(writer).ConfigureAwait(false);
                load.HasReadOwnLog = true;
            }

            if (load.Missing is not { } missing)
            {
                End(load, failure: null);
            }
            else if (load.Next is null)
            {
                var isHeld = (await store.Directory.ReadAsync(journal.Stop).ConfigureAwait(false)).TermOf(writer.Channel) == writer.Term;
                var tail = load.Damaged ?? new JournalTail(writer.Channel, []);
                End(load, isHeld ? tail.Missing(missing.FirstLsn, missing.LastLsn) : writer.HandedOver());
            }
        }
        catch (Exception failure)
        {
            End(load, failure);
        }
    }

    private async Task NoteOwnLogAsync(JournalledWriter writer)
    {
        var (own, _) = await store.ReadOwnHistoryAsync(writer.Channel, journal.Stop).ConfigureAwait(false);
        writer.Unflushed.Flushed(own?.CommittedLsn ?? 0);
    }

    private void End(Load load, Exception? failure)
    {
        lock (_gate)
        {
            _loads.Remove(load.Writer);
            _failed.UnionWith(failure is null ? [] : [load.Writer]);
            load.Writer.BacklogLoss = failure is WalDamagedException or WalFencedException ? failure : null;
            load.Failure.SetResult(
                failure is OperationCanceledException ? new WalFaultedException($"Journal {journal.Id} has ended.", failure) : failure);
        }
    }

    /// <summary>One channel's way through the segments that held its backlog when it joined the pass.</summary>
    private sealed class Load
    {
        private readonly List<Tenure> _segments;
        private readonly long _drops;

        public Load(JournalledWriter writer, long journal)
        {
            // Read first: a drop after this is left to the next load.
            (Writer, _drops) = (writer, writer.Unflushed.Drops);
            List<Tenure> tenures = Missing is { Mark: null } ? [.. writer.EarlierTenures] : [];
            if (writer.Unflushed.DroppedSegments is var (first, last))
            {
                tenures.Add(new Tenure(writer.Term, journal, first, last));
            }

            _segments = tenures.FindAll(t => !t.IsEmpty());
        }

        public JournalledWriter Writer { get; }

        public TaskCompletionSource<Exception?> Failure { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public UnflushedPart? Missing => Writer.MayFlush ? Writer.Unflushed.FirstBacklog(_drops) : null;

        public (long Journal, long Segment)? Next => _segments is [var next, ..] ? (next.Journal, next.FirstSegment) : null;

        /// <summary>A batch was found behind one that is still missing.</summary>
        public bool HasSkipped { get; set; }

        public bool HasReadOwnLog { get; set; }

        /// <summary>The first scan that met damage, for the error.</summary>
        public JournalTail? Damaged { get; set; }

        public JournalTail TakeNext()
        {
            var next = _segments[0];
            _segments[0] = next with { FirstSegment = next.FirstSegment + 1 };
            _segments.RemoveAll(t => t.IsEmpty());
            var (afterLsn, beforeLsn) = Writer.Unflushed.Backlog.GetValueOrDefault();
            return new JournalTail(Writer.Channel, [next with { LastSegment = next.FirstSegment }], afterLsn, beforeLsn);
        }
    }
}
