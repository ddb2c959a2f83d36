using Baton.Core.Log.Journals;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;

namespace Baton.Storage.Wal.JournalWrites;

/// <summary>Shortens a journal's tenures in the directory, and deletes the segments that nobody needs any more.</summary>
internal sealed class JournalTrims(long journal, DirectoryClient directory, CancellationToken stop)
{
    private readonly Lock _gate = new();
    private readonly HashSet<(string Channel, long Term)> _abandoned = [];
    private readonly HashSet<(string Channel, long Term)> _unused = [];
    private bool _isUnfinished;
    private string? _sweptAt;

    /// <inheritdoc cref="JournalView.HasUnusedTenures"/>
    public bool HasUnusedTenures
    {
        get
        {
            lock (_gate)
            {
                return _unused.Any(IsHeld);
            }
        }
    }

    /// <summary>Nothing more is written at this term. If the journal still holds the channel, the next trim ends its tenure.</summary>
    public void Abandon(string channel, long term)
    {
        lock (_gate)
        {
            _abandoned.Add((channel, term));
        }
    }

    /// <summary>These openings have failed. The next trim empties their tenures.</summary>
    public void AbandonUnused(IEnumerable<(string Channel, long Term)> channels)
    {
        lock (_gate)
        {
            _unused.UnionWith(channels);
        }
    }

    /// <summary>Costs no call if nothing has changed.</summary>
    /// <param name="checkpoint">The place of a full checkpoint that has just been written, if any.</param>
    /// <param name="progress">How far the channels are flushed.</param>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task TrimAsync(JournalPlace? checkpoint, FlushProgress[] progress)
    {
        stop.ThrowIfCancellationRequested();
        var trim = TrimOf(checkpoint, progress);
        var known = directory.Known;
        if (!_isUnfinished && ReferenceEquals(trim(known), known))
        {
            return;
        }

        // A trim that fails may have changed the directory, and left the segments.
        _isUnfinished = true;
        var now = await directory.ChangeAsync(trim, stop).ConfigureAwait(false);

        // Listing blobs is billed like a write, so it is left out while the same segments are needed.
        var needed = string.Join(
            ' ', now.Channels.Values.SelectMany(t => t).Select(t => (t.Journal, t.FirstSegment, t.LastSegment)).Distinct().Order());
        if (needed != _sweptAt)
        {
            await directory.SweepAsync(stop).ConfigureAwait(false);
            _sweptAt = needed;
        }

        _isUnfinished = false;
    }

    private bool IsHeld((string Channel, long Term) tenure) => directory.Known.Holds(journal, tenure.Channel, tenure.Term);

    private Func<JournalDirectory, JournalDirectory> TrimOf(JournalPlace? checkpoint, FlushProgress[] progress)
    {
        lock (_gate)
        {
            _abandoned.RemoveWhere(tenure => !IsHeld(tenure));
            _unused.RemoveWhere(tenure => !IsHeld(tenure));
            (string, long)[] abandoned = [.. _abandoned], unused = [.. _unused];
            return from => from.Trim(journal, checkpoint, progress).AbandonUnused(journal, unused).Abandon(journal, abandoned);
        }
    }
}
