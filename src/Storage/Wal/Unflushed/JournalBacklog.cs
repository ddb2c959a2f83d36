using System.Runtime.ExceptionServices;
using Baton.Core.Log.Journals;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;
using Baton.Storage.Wal.JournalReads;
using Baton.Storage.Wal.Writers;

namespace Baton.Storage.Wal.Unflushed;

/// <summary>
/// Loads the unflushed batches that only the journals have: what a successor has not read, and what its own disk has lost. Writes do not
/// need them. One pass serves all channels, in steps. The planner frees memory between them, so the backlog may exceed the memory.
/// <para>A step takes 16 MiB more memory than the batches that it keeps of its segment.</para>
/// </summary>
/// <param name="journal">The journal that holds the channels.</param>
/// <param name="logs">Its channels.</param>
/// <param name="journals">Reads the journals.</param>
/// <param name="segments">Finds the ends of the channels' own logs.</param>
/// <param name="directory">Tells damage from a hand-over.</param>
/// <param name="wake">Has <see cref="StepAsync"/> planned soon.</param>
/// <param name="stop">The journal has ended.</param>
internal sealed class JournalBacklog(
    long journal,
    Func<IEnumerable<IUnflushedLog>> logs,
    JournalReader journals,
    SegmentLogs segments,
    DirectoryClient directory,
    Action wake,
    CancellationToken stop)
{
    /// <summary>Each takes up to three calls.</summary>
    private const int OwnLogsPerStep = JournalBudget.LoadCalls / 3;

    /// <summary>Few, since this node serves clients meanwhile.</summary>
    private const int RequiredReadsAtOnce = 4;

    private readonly Lock _gate = new();
    private readonly Dictionary<IUnflushedLog, Load> _loads = [];

    // Why the journals cannot give a channel's backlog at its term.
    private readonly Dictionary<IUnflushedLog, Exception> _losses = [];

    // They join this pass again only on request, or it would never end.
    private readonly HashSet<IUnflushedLog> _failed = [];

    /// <summary>Somebody waits in <see cref="LoadAsync"/>.</summary>
    public bool IsAwaited
    {
        get
        {
            lock (_gate)
            {
                return _loads.Values.Any(load => load.IsAwaited);
            }
        }
    }

    public BacklogState StateOf(IUnflushedLog log) => log.Unflushed switch
    {
        { Backlog: null } => BacklogState.None,
        _ when LossOf(log) is not null => BacklogState.Lost,
        { Drops: > 0 } => BacklogState.Dropped,
        _ => BacklogState.Inherited,
    };

    /// <summary>Waits until a channel's backlog is loaded, or found to be flushed. More may have been dropped when this returns.</summary>
    /// <exception cref="WalFencedException">A later term has the channel, and has deleted the backlog's segments.</exception>
    /// <exception cref="WalDamagedException">The backlog cannot be read.</exception>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task LoadAsync(IUnflushedLog wanted)
    {
        if (LossOf(wanted) is { } loss && !await IsRescuedAsync(wanted, loss).ConfigureAwait(false))
        {
            ExceptionDispatchInfo.Throw(loss);
        }

        Load? load;
        lock (_gate)
        {
            _losses.Remove(wanted);
            load = Join(wanted);
            load?.IsAwaited = true;
        }

        wake();
        try
        {
            if (load is not null && await load.Failure.Task.WaitAsync(stop).ConfigureAwait(false) is { } failure)
            {
                ExceptionDispatchInfo.Throw(failure);
            }
        }
        catch (OperationCanceledException ended)
        {
            throw new WalFaultedException($"Journal {journal} has ended.", ended);
        }
    }

    /// <summary>Reads one journal segment, or the ends of a few own logs. One caller at a time.</summary>
    /// <param name="isRequired">It reads in parallel.</param>
    /// <param name="busyBytes">A channel with so much goes first: its backlog is in the last segments, and its writes would wait.</param>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task StepAsync(bool isRequired, long busyBytes)
    {
        var loads = NextStep(busyBytes);
        if (loads is [{ NeedsOwnLog: true }, ..])
        {
            await Task.WhenAll(loads.Select(load => OrFailAsync(CheckOwnLogAsync(load), [load]))).ConfigureAwait(false);
        }
        else
        {
            await OrFailAsync(ScanAsync(loads, isRequired ? RequiredReadsAtOnce : 1), loads).ConfigureAwait(false);
        }
    }

    /// <summary>The channel's writer has ended.</summary>
    public void Forget(IUnflushedLog log)
    {
        lock (_gate)
        {
            _losses.Remove(log);
            _failed.Remove(log);
            if (_loads.TryGetValue(log, out var load))
            {
                End(load, failure: null);
            }
        }
    }

    private Exception? LossOf(IUnflushedLog log)
    {
        lock (_gate)
        {
            return _losses.GetValueOrDefault(log);
        }
    }

    // The last leader may have flushed it from its memory since.
    private async Task<bool> IsRescuedAsync(IUnflushedLog log, Exception loss)
    {
        var afterLsn = log.Unflushed.Backlog?.AfterLsn;
        if (loss is WalDamagedException)
        {
            await NoteOwnLogAsync(log).ConfigureAwait(false);
        }

        return afterLsn is null || log.Unflushed.FlushedLsn > afterLsn;
    }

    private Load? Join(IUnflushedLog log) => _loads.GetValueOrDefault(log)
        ?? (log.Unflushed.Backlog is not null && !_losses.ContainsKey(log) ? _loads[log] = new Load(log, journal) : null);

    /// <summary>Loads that need their own logs, or that need the same segment next.</summary>
    private List<Load> NextStep(long busyBytes)
    {
        lock (_gate)
        {
            EndComplete([.. _loads.Values]);
            if (_loads.Count == 0)
            {
                _failed.Clear();
            }

            foreach (var log in logs().Except(_failed))
            {
                Join(log);
            }

            if (_loads.Values.Any(l => l.NeedsOwnLog))
            {
                return [.. _loads.Values.Where(l => l.NeedsOwnLog).OrderBy(l => !l.IsAwaited).Take(OwnLogsPerStep)];
            }

            // The load of a writer that was handed over may still be here beside that of the channel's next term.
            var next = _loads.Values.MinBy(l => (-(l.Writer.Unflushed.Bytes / busyBytes), l.Next))?.Next;
            return [.. _loads.Values.Where(l => l.Next == next).DistinctBy(l => l.Writer.Channel, StringComparer.Ordinal)];
        }
    }

    private async Task OrFailAsync(Task step, List<Load> loads)
    {
        try
        {
            await step.ConfigureAwait(false);
            EndComplete(loads);
        }
        catch (Exception failure)
        {
            loads.ForEach(load => End(load, failure));
            if (!IsLoss(failure))
            {
                throw;
            }
        }
    }

    private async Task ScanAsync(List<Load> loads, int readsAtOnce)
    {
        var tails = loads.ConvertAll(load => load.TakeNext());
        await journals.InParallel(readsAtOnce).ScanAsync(tails, startOf: null, skipsTrimmed: false, stop).ConfigureAwait(false);
        foreach (var (load, tail) in loads.Zip(tails))
        {
            load.Writer.Unflushed.Fill(tail.Batches);
            load.HasSkipped |= load.Missing?.FirstLsn < tail.Batches.LastOrDefault()?.LastLsn;
            load.Damaged ??= tail.HasDamage ? tail : null;
            tail.DropBatches();
        }
    }

    private async Task CheckOwnLogAsync(Load load)
    {
        var log = load.Writer;
        await NoteOwnLogAsync(log).ConfigureAwait(false);
        load.HasReadOwnLog = true;
        if (load is { Missing: { } missing, Next: null })
        {
            var isHeld = (await directory.ReadAsync(stop).ConfigureAwait(false)).TermOf(log.Channel) == log.Term;
            throw isHeld
                ? (load.Damaged ?? new JournalTail(log.Channel, [])).Missing(missing.FirstLsn, missing.LastLsn)
                : new WalFencedException(log.Channel, log.Term, "it was handed over to a later term");
        }
    }

    private async Task NoteOwnLogAsync(IUnflushedLog log)
    {
        var (own, _) = await segments.ReadOwnHistoryAsync(log.Channel, stop).ConfigureAwait(false);
        log.Unflushed.Flushed(own?.CommittedLsn ?? 0);
    }

    private static bool IsLoss(Exception failure) => failure is WalDamagedException or WalFencedException;

    private void EndComplete(List<Load> loads) => loads.FindAll(load => load.Missing is null).ForEach(load => End(load, failure: null));

    private void End(Load load, Exception? failure)
    {
        lock (_gate)
        {
            if (!load.Failure.TrySetResult(failure))
            {
                return;
            }

            _loads.Remove(load.Writer);
            if (failure is not null && IsLoss(failure))
            {
                _losses[load.Writer] = failure;
            }
            else if (failure is not null)
            {
                _failed.Add(load.Writer);
            }
        }
    }

    /// <summary>One channel's way through the segments that held its backlog when it joined the pass.</summary>
    private sealed class Load
    {
        private readonly List<Tenure> _segments;
        private readonly long _drops;

        public Load(IUnflushedLog writer, long journal)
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

        public IUnflushedLog Writer { get; }

        public TaskCompletionSource<Exception?> Failure { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public UnflushedPart? Missing => Writer.MayFlush ? Writer.Unflushed.FirstBacklog(_drops) : null;

        public (long Journal, long Segment)? Next => _segments is [var next, ..] ? (next.Journal, next.FirstSegment) : null;

        /// <summary>A batch was found behind one that is still missing.</summary>
        public bool HasSkipped { get; set; }

        public bool HasReadOwnLog { get; set; }

        /// <summary>The last leader may have flushed and trimmed what is missing, since it wrote its state.</summary>
        public bool NeedsOwnLog => Next is null || (HasSkipped && !HasReadOwnLog);

        public bool IsAwaited { get; set; }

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
