using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Json;
using Baton.Node.Cluster;
using Baton.Storage.Wal;

namespace Baton.Node.Repair;

/// <summary>Reads another cluster's copy of a log forwards, with one page in memory.</summary>
internal sealed class CopyCursor(RecordSource source, IReadOnlyList<EpochStart> epochs)
{
    private Queue<WalEntry> _page = new();
    private bool _hasEnded;

    /// <summary>Why the read ended before the copy did.</summary>
    public string? Failure { get; private set; }

    /// <summary>The first record that ends at or after an LSN; null at the end, or after a <see cref="Failure"/>.</summary>
    public async Task<WalEntry?> SeekAsync(long lsn, CancellationToken ct)
    {
        while (_page.TryPeek(out var passed) && passed.Lsn < lsn)
        {
            _page.Dequeue();
        }

        if (_page.Count == 0 && !_hasEnded)
        {
            try
            {
                _page = new((await source.ReadAsync(lsn, new LogEnd(ExactNumbers.End - 1, 0, epochs), ct))
                    .SelectMany(copy => WalBatchCodec.Decode(copy.Batch).Entries.Select(e => new WalEntry(e.Lsn, copy.Term, e.Record)))
                    .Where(e => e.Lsn >= lsn));
            }
            catch (PeerException e)
            {
                Failure = $"{source.Name}: {e.Message}";
            }

            _hasEnded = _page.Count == 0;
        }

        return _page.TryPeek(out var entry) ? entry : null;
    }
}
