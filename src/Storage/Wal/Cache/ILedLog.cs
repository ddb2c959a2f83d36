namespace Baton.Storage.Wal.Cache;

/// <summary>A log that this process leads, as its readers see it.</summary>
public interface ILedLog
{
    /// <summary>The channel.</summary>
    public string Channel { get; }

    /// <summary>The term under which it is written.</summary>
    public long Term { get; }

    /// <summary>The last LSN that storage has; 0 when the log is empty.</summary>
    public long LastDurableLsn { get; }

    /// <summary>The manifest as the writer last knew it.</summary>
    public WalManifest Manifest { get; }

    /// <summary>Completes, and never fails, when the writer has ended. Its owner must then stop serving the channel.</summary>
    public Task<WalEnd> Ended { get; }
}

/// <summary>The end of a led log that is in journals, and not yet in its own segments.</summary>
internal interface IJournalledReads
{
    /// <summary>The own segments reach at least this far.</summary>
    public long FlushedLsn { get; }

    /// <summary>The unflushed batch that holds an LSN, if it is in memory.</summary>
    public WalRawBatch? Find(long lsn);

    /// <summary>Whether the last leader flushed an LSN of the backlog and trimmed its journal, after it wrote its state.</summary>
    public bool HasLeftJournal(long lsn);

    /// <summary>Unflushed batches from the disk or from windows of a journal. They lack the LSN if its window is unknown or bad.</summary>
    public Task<IReadOnlyList<WalRawBatch>> ReadAsync(long lsn, long throughLsn, int bytes, bool isContinued);

    /// <summary>The same without windows, by a load of the whole backlog. None if the caller must try again.</summary>
    public Task<IReadOnlyList<WalRawBatch>> LoadAsync(long lsn);

    /// <summary>A manifest of the channel was read or written in this process.</summary>
    public void Note(WalManifest manifest);
}
