using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Baton.Storage.Wal.Journals;

/// <summary>Reads a journal back, and flushes its channels from memory if it is damaged.</summary>
/// <remarks>
/// A node that stops checks the few blocks that a takeover reads, hands its channels over, and checks the rest afterwards. It then flushes
/// as a deposed leader, which <see cref="NodeJournal"/> allows at any time.
/// <code>
/// the damage is                  and                                       so
/// in what a takeover reads       is found before the hand-over             a new checkpoint in a new segment replaces it
/// before that                    this node flushes first                   the successor finds the records in the own log
/// before that                    the successor reads them first            its replica serves them, or that read fails until the flush
/// before that                    the successor must flush first            the channel closes, and gets a new term after the flush
/// anywhere                       this node dies, or runs out of time       the channel closes until a repair, as after a crash
/// </code>
/// </remarks>
internal sealed class JournalRescue(Journal journal, WalStore store)
{
    private const int ReadsAtOnce = 16;

    private readonly ConcurrentQueue<JournalledWriter> _handedOver = new();
    private volatile bool _isLeaving;
    private volatile bool _hasFoundDamage;
    private long _checkedSegment;

    /// <summary>An append has found its segment missing since the last run.</summary>
    public bool IsDue => journal.Appender.MissedSegment > _checkedSegment;

    /// <summary>Damage was found. Only then do the writers that were handed over load and flush again.</summary>
    public bool HasFoundDamage => _hasFoundDamage;

    /// <summary>Takes a writer that was fenced. False unless the node is stopping: the writer then frees its batches.</summary>
    public bool TryKeep(JournalledWriter writer)
    {
        if (!_isLeaving)
        {
            return false;
        }

        _handedOver.Enqueue(writer);
        return true;
    }

    /// <summary>See <see cref="NodeJournal.PrepareHandOverAsync"/>.</summary>
    public async Task PrepareHandOverAsync(CancellationToken ct)
    {
        _isLeaving = true;
        var known = store.Directory.Known;
        if (known.Find(journal.Id) is { } listed
            && !await new CheckpointReader(store, known, new BatchBudget(0), ct).IsIntactAsync(listed).ConfigureAwait(false))
        {
            await FlushAsync([.. journal.Writers], damage: null, ct).ConfigureAwait(false);
        }
    }

    /// <summary>See <see cref="NodeJournal.RescueAsync"/>.</summary>
    public async Task<WalDamagedException?> RunAsync(CancellationToken ct)
    {
        journal.DropHandedOver();
        var (known, missed) = (store.Directory.Known, journal.Appender.MissedSegment);
        var writers = journal.Writers.Union(_handedOver).ToList();
        var tails = writers.ConvertAll(
            w => new JournalTail(w.Channel, [.. known.TenuresOf(w.Channel).Where(t => IsChecked(t, w))], afterLsn: long.MaxValue));
        var damage = await store.Journals.InParallel(ReadsAtOnce).ScanAsync(tails, startOf: null, skipsTrimmed: true, ct)
            .ConfigureAwait(false);
        if (damage is not null)
        {
            // The damaged ones first, in case the time runs out.
            await FlushAsync([.. writers.Zip(tails).OrderBy(c => !c.Second.HasDamage).Select(c => c.First)], damage, ct)
                .ConfigureAwait(false);
        }

        _checkedSegment = missed;
        return damage;
    }

    // A stopping node has little time, and has verified what it has of earlier terms when it loaded that.
    private bool IsChecked(Tenure tenure, JournalledWriter writer) =>
        tenure.Term == writer.Term || (tenure.Term < writer.Term && !_isLeaving);

    private async Task FlushAsync(List<JournalledWriter> writers, WalDamagedException? damage, CancellationToken ct)
    {
        store.Logger.LogError(damage, "A journal is damaged; flushing {Channels} channels from memory", writers.Count);
        _hasFoundDamage = true;

        // The roll comes first, so that no later batch keeps the damaged segment.
        await CheckpointAsync(rolls: true).ConfigureAwait(false);
        await journal.Upkeep.Flushes.FlushAllAsync(writers.Union(journal.Writers), ct).ConfigureAwait(false);
        await CheckpointAsync(rolls: false).ConfigureAwait(false);
    }

    // A checkpoint without channels would only hide the last one, which has the states of those that were handed over.
    private Task CheckpointAsync(bool rolls) => journal.Writers.Count > 0 ? journal.Upkeep.CheckpointAsync(rolls) : Task.CompletedTask;
}
