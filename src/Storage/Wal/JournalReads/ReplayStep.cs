using Baton.Core.Log.Wal;
using Baton.Storage.Wal.JournalFormats;

namespace Baton.Storage.Wal.JournalReads;

/// <summary>Consecutive changes of a channel that a takeover has read: outlines of one tenure, and then the batches of a tail.</summary>
internal sealed record ReplayStep(IReadOnlyList<BatchOutline> Outlines, JournalTail Tail)
{
    /// <summary>0 if it is empty.</summary>
    public long LastLsn => Tail.Batches is [.., var batch] ? batch.LastLsn : Outlines is [.., var outline] ? outline.LastLsn : 0;

    /// <inheritdoc cref="JournalTail.Windows"/>
    public IEnumerable<(long FirstLsn, JournalWindow Window)> Windows => Outlines.Select(o => (o.FirstLsn, o.Window)).Concat(Tail.Windows);

    /// <summary>Hands on a batch's records after <paramref name="afterLsn"/>.</summary>
    public static async ValueTask ReplayAsync(WalReplay replay, WalRawBatch batch, long afterLsn)
    {
        foreach (var entry in WalBatchCodec.Decode(batch.Bytes).Between(afterLsn + 1, long.MaxValue, batch.Term))
        {
            await replay.OnRecord(entry).ConfigureAwait(false);
        }
    }

    public async Task ReplayAsync(WalReplay replay, long afterLsn)
    {
        foreach (var outline in Outlines)
        {
            replay.OnOutline!(Tail.Tenures[0].Term, outline.Content);
        }

        foreach (var batch in Tail.Batches.Where(b => b.LastLsn > afterLsn))
        {
            await ReplayAsync(replay, batch, afterLsn).ConfigureAwait(false);
        }
    }
}
