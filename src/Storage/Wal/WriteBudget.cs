namespace Baton.Storage.Wal;

/// <summary>This node's share of the cluster's billed writes, and what it uses of it.</summary>
public sealed class WriteBudget(WalOptions options, TimeProvider time)
{
    private readonly WriteRate _bytes = new(TimeSpan.FromMinutes(1), time);
    private readonly WriteRate _writes = new(TimeSpan.FromSeconds(5), time);

    /// <summary>How many nodes of the cluster lead partitions, and so share the budget.</summary>
    public int Leaders { get; set; } = WritePace.MaxShares;

    /// <summary>What the other leaders write together. Set by the metadata leader, and infinite on other nodes.</summary>
    public double OtherWritesPerSecond { get; set; } = double.PositiveInfinity;

    /// <summary>The pace of the metadata log. It is zero only if the node is not paced at all.</summary>
    public TimeSpan MetadataPace => WritePace.OfMetadata(options);

    /// <summary>The pace of this node's journal in blobs.</summary>
    public WritePace JournalPace => WritePace.OfJournal(options, Leaders, OtherWritesPerSecond);

    /// <summary>The batches that this node has written to its journal, averaged over about a minute.</summary>
    public long JournalBytesPerSecond => (long)_bytes.PerSecond;

    /// <summary>The blocks that this node has written to its journal, averaged over a few seconds.</summary>
    public double JournalWritesPerSecond => Math.Round(_writes.PerSecond, 1);

    internal void CountBlock(long batchBytes)
    {
        _writes.Add(1);
        _bytes.Add(batchBytes);
    }
}
