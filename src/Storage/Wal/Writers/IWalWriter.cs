using Baton.Core.Wal;
using Baton.Storage.Wal.Cache;

namespace Baton.Storage.Wal.Writers;

/// <summary>
/// The one writer of a channel at its term, to its own segments or to a journal. Safe for use by many threads.
/// <see cref="WalWriterHistory"/> has its snapshots, retention and compaction.
/// </summary>
public interface IWalWriter : ILedLog, IAsyncDisposable
{
    /// <summary>Bytes of records that wait for storage, including those in flight.</summary>
    public long QueuedBytes { get; }

    /// <summary>What the channel holds now.</summary>
    public WalHistory History { get; }

    /// <summary>The segment that takes appends, as it will be when it has everything that is durable.</summary>
    public WalSegment OpenSegment { get; }

    /// <summary>
    /// The blob that every successor so far had to seal before its first write; null while the writer changes segments, or has ended.
    /// <see cref="Store.WalStore.IsOpenAsync"/> therefore confirms the term without a table, as a successful append would.
    /// </summary>
    public string? AppendBlob { get; }

    /// <summary>The bytes of all segments, compacted or not, and of unflushed batches.</summary>
    public long SizeBytes { get; }

    /// <summary>The opening has made its last change to the manifest.</summary>
    public bool IsListed { get; }

    /// <summary>Storage has accepted an append of this node. An opening in a journal appends nothing, so it does not show that.</summary>
    public bool HasWritten { get; }

    /// <summary>Has <paramref name="observer"/> see every batch from the next one on; null ends it.</summary>
    public void Observe(IWalBatchObserver? observer);

    /// <summary>Gives records the next LSNs, in the order of the calls, and queues them. All become durable, or none.</summary>
    /// <remarks>Encodes at once: the records and their payloads may be changed or reused when this returns. Allocates nothing.</remarks>
    /// <exception cref="ArgumentException">No records, too many bytes for one batch, or a text that is no valid Unicode.</exception>
    /// <exception cref="WalOverloadedException">Too much is waiting; nothing was queued. <see cref="WaitForRoomAsync"/> first.</exception>
    /// <exception cref="WalFencedException">The writer has ended: another has the channel.</exception>
    /// <exception cref="WalFaultedException">The writer has ended: the storage failed.</exception>
    /// <exception cref="ObjectDisposedException">The writer was closed.</exception>
    public WalAppend Append(IReadOnlyList<WalRecord> records);

    /// <summary>Waits while too many bytes are queued. Of many that wait, the next <see cref="Append"/> may still come too late.</summary>
    /// <exception cref="WalOverloadedException">There was no room within <see cref="WalOptions.QueueWaitMs"/>.</exception>
    public ValueTask WaitForRoomAsync(CancellationToken cancellationToken);

    /// <summary>Halves the wait of a journal's next block, for a producer that can send no more until that is written.</summary>
    public void Hurry();

    /// <summary>Offers the channel's state to a journal, which writes it soon, and whenever a checkpoint needs it.</summary>
    /// <param name="capture">The state as of a durable LSN that covers every append before the call; null if there is none.</param>
    public void OfferState(Func<CancellationToken, Task<WalSnapshot?>> capture);

    /// <summary>Has a journal write that state now. False where only a snapshot can hold it. Never fails.</summary>
    public Task<bool> TrySaveStateAsync();

    /// <summary>How many earlier segments an opening reads after a snapshot at <paramref name="lsn"/>. Each is a call.</summary>
    public int SegmentsBehind(long lsn);

    /// <summary>
    /// Where a read from <paramref name="lsn"/> should pause. A journal's backlog lies between the batches of all other channels, so one
    /// fetch could otherwise read a whole journal before it responds.
    /// </summary>
    public long LastLsnNear(long lsn);

    /// <summary>What the channel's state must carry, so that the next leader finds any LSN with a short read.</summary>
    public WalSeekIndex? CaptureSeekIndex();

    /// <summary>A batch at or before <paramref name="lsn"/> and its offset in its segment, as far as this process knows.</summary>
    public (long Lsn, long Offset) PlaceBefore(long lsn);

    /// <summary>Lets reads start at what <see cref="PlaceBefore"/> gave an earlier leader.</summary>
    public void NotePlace(long lsn, long offset);

    /// <summary>The last LSN of the segments that an erasure deletes once a snapshot covers it; 0 where there are none.</summary>
    public long ObsoleteThroughLsn(long neededFromLsn, long heldFromLsn);

    /// <summary>Seals the open segment, unless it is empty, so that it can be compacted or deleted.</summary>
    /// <exception cref="WalFencedException">Another opener has the channel.</exception>
    /// <exception cref="WalFaultedException">Storage did not respond. The writer may have ended.</exception>
    /// <exception cref="ObjectDisposedException">The writer was closed.</exception>
    public Task RollAsync();

    /// <summary>The channel's own segments, if they are open at this term.</summary>
    internal SegmentLog? Segments { get; }

    /// <summary>The channel's own segments, once they are listed.</summary>
    /// <param name="isWhole">They must have everything that is durable now. That may cost a flush.</param>
    /// <param name="ct">Ends the wait.</param>
    internal Task<SegmentLog> SegmentsAsync(bool isWhole, CancellationToken ct);

    /// <summary>Changes the manifest so that every successor sees the change, or fails as fenced.</summary>
    internal Task ChangeAsync(Func<WalManifest, WalManifest> change, CancellationToken ct);
}
