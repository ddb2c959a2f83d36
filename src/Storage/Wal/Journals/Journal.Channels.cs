using System.Collections.Concurrent;
using Baton.Core.Log.Journals;
using Baton.Storage.Wal.JournalFormats;

namespace Baton.Storage.Wal.Journals;

/// <content>The channels that a journal holds, and what it tells the directory of them.</content>
internal sealed partial class Journal
{
    private readonly ConcurrentDictionary<string, JournalledWriter> _writers = new(StringComparer.Ordinal);
    private readonly ConcurrentQueue<JournalledWriter> _kept = new();
    private volatile bool _isLeaving;
    private JournalDirectory? _checked;

    /// <summary>The channels that it holds, closed ones included until they are flushed or handed over.</summary>
    public ICollection<JournalledWriter> Writers => _writers.Values;

    /// <summary>The writers that were handed over since <see cref="BeginLeaving"/>.</summary>
    public IEnumerable<JournalledWriter> Kept => _kept;

    /// <summary>The node is stopping, so writers that are handed over keep their batches.</summary>
    public bool IsLeaving => _isLeaving;

    /// <summary>How many journals share the directory.</summary>
    public int ListedJournals => _directory.Known.Journals.Count;

    public void BeginLeaving() => _isLeaving = true;

    /// <exception cref="WalFaultedException">The journal has ended.</exception>
    /// <exception cref="WalFencedException">The channel was opened here at a higher term meanwhile.</exception>
    public void Attach(JournalledWriter writer)
    {
        JournalledWriter? before;
        lock (_gate)
        {
            before = _writers.GetValueOrDefault(writer.Channel);
            if (_fault is not null || before?.Term > writer.Term)
            {
                throw _fault is null ? writer.HandedOver() : new WalFaultedException(_fault.Message, _fault);
            }

            _writers[writer.Channel] = writer;
        }

        Appender.ListFirstSegment();
        before?.End(before.HandedOver());
    }

    /// <summary>Lets go of a writer that was fenced or has failed.</summary>
    public void Detach(JournalledWriter writer)
    {
        if (writer.State != WriterState.Ended)
        {
            _kept.Enqueue(writer);
        }

        _writers.TryRemove(KeyValuePair.Create(writer.Channel, writer));
        Backlog.Forget(writer);
        Trims.Abandon(writer.Channel, writer.Term);
    }

    /// <summary>Ends the writers whose channels the directory no longer assigns to this journal.</summary>
    public void DropHandedOver()
    {
        var directory = _directory.Known;
        if (!ReferenceEquals(Interlocked.Exchange(ref _checked, directory), directory))
        {
            // Asked anew for each: a writer that was attached just now is newer than that revision.
            foreach (var writer in Writers.Where(w => !_directory.Known.Holds(Id, w.Channel, w.Term)))
            {
                writer.End(writer.HandedOver());
            }
        }
    }

    /// <summary>A full checkpoint: writes the state of every open channel, and then notes the place before them.</summary>
    /// <param name="rolls">Begins a new segment, so that the present one can be deleted.</param>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task CheckpointAsync(bool rolls)
    {
        if (rolls)
        {
            await Appender.RollBeforeNextBlockAsync(Stop).ConfigureAwait(false);
        }

        Growth.CheckpointBegan(rolls);
        var place = Appender.End;
        Growth.CheckpointWritten((await Task.WhenAll(Writers.Select(w => w.WriteStateAsync())).ConfigureAwait(false)).Sum());
        Checkpoints.FollowFull(place);
        await TrimAsync(place).ConfigureAwait(false);
    }

    /// <summary>See <c>JournalTrims.TrimAsync</c>.</summary>
    public async Task TrimAsync(JournalPlace? checkpoint)
    {
        await Trims.TrimAsync(checkpoint, [.. Writers.Select(w => w.Progress)]).ConfigureAwait(false);
        DropHandedOver();
    }
}
