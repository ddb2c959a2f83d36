using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Log.Partitions;

/// <summary>Bounds what the retention and compaction of all partitions take of a node and its storage account at the same time.</summary>
internal sealed class CleanupLimits(IOptions<NodeSettings> node, IOptions<MirrorSettings> mirror) : IDisposable
{
    /// <summary>For moving a start, sealing and deleting: a few calls each.</summary>
    public SemaphoreSlim Deletions { get; } = new(4);

    /// <summary>For passes of compaction, each with its keys in memory. With two, a long one does not hold up all others.</summary>
    public SemaphoreSlim Compactions { get; } = new(2);

    /// <summary>Taken before <see cref="Compactions"/>, so that a topic with a maximum lag waits for at most two such passes.</summary>
    public SemaphoreSlim CompactionsWithoutDeadline { get; } = new(2);

    /// <summary>For reading lost tails.</summary>
    public SemaphoreSlim SalvageScans { get; } = new(8);

    /// <summary>How long lost messages are kept at least.</summary>
    public long RetainSalvageMs => mirror.Value.RetainRetiredMs;

    /// <summary>Keys of one pass.</summary>
    public int MaxKeys => node.Value.MaxCompactionKeys;

    public void Dispose()
    {
        Deletions.Dispose();
        Compactions.Dispose();
        CompactionsWithoutDeadline.Dispose();
        SalvageScans.Dispose();
    }
}
