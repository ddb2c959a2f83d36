namespace Baton.Storage.Wal;

/// <summary>
/// This node's share of the cluster's billed writes, and what it uses of it.
/// <para>
/// The metadata leader polls all heartbeats, so it also takes what the other leaders leave unused, and an idle topic on another node slows
/// nothing. A node that leads nothing but the metadata gets a third of the budget, on top of what the others share.
/// </para>
/// </summary>
public sealed class WriteBudget(WalOptions options, TimeProvider time)
{
    /// <summary>A journal saves its unused share for this long at most.</summary>
    public static readonly TimeSpan SavedFor = TimeSpan.FromMinutes(3);

    private readonly WriteRate _bytes = new(TimeSpan.FromMinutes(1), time);
    private readonly WriteRate _writes = new(TimeSpan.FromSeconds(5), time);
    private long _othersSetAt = time.GetTimestamp();

    // The other leaders also save what they leave to this node. When they spend it, this node keeps to its share until that is made up.
    private double _writesSpentTwice;

    /// <summary>How many nodes of the cluster lead partitions, and so share the budget.</summary>
    public int Leaders { get; set; } = WritePace.MaxShares;

    /// <summary>What the other leaders write together. Set by the metadata leader, and infinite on other nodes.</summary>
    public double OtherWritesPerSecond
    {
        get;
        set
        {
            var theirShares = options.WritesPerSecond - Share;
            var excess = double.IsFinite(field) ? (field - theirShares) * time.GetElapsedTime(_othersSetAt).TotalSeconds : 0;
            _writesSpentTwice = Math.Clamp(_writesSpentTwice + excess, 0, theirShares * SavedFor.TotalSeconds);
            (field, _othersSetAt) = (value, time.GetTimestamp());
        }
    } = double.PositiveInfinity;

    /// <inheritdoc cref="WritePace.Slowest"/>
    public TimeSpan SlowestPace => WritePace.Slowest(options);

    /// <summary>The pace of this node's journal in blobs.</summary>
    public WritePace JournalPace =>
        WritePace.OfJournal(options, Leaders, _writesSpentTwice > 0 ? double.PositiveInfinity : OtherWritesPerSecond);

    /// <summary>The batches that this node has written to its journal, averaged over about a minute.</summary>
    public long JournalBytesPerSecond => (long)_bytes.PerSecond;

    /// <summary>The blocks that this node has written to its journal, averaged over a few seconds.</summary>
    public double JournalWritesPerSecond => Math.Round(_writes.PerSecond, 1);

    /// <summary>What an idle journal saves. A fixed <see cref="WalOptions.PaceMs"/> is no budget, and saves nothing.</summary>
    internal double SavedWritesPerSecond => options.PaceMs is null ? Share : 0;

    private double Share => (double)options.WritesPerSecond / Math.Clamp(Leaders, 1, WritePace.MaxShares);

    internal void CountBlock(long batchBytes)
    {
        _writes.Add(1);
        _bytes.Add(batchBytes);
    }
}
