namespace Baton.Core.Fairness;

/// <summary>
/// How large a journal's blocks are under a backlog. A write waits for the block in flight and for its own, and a full block takes several
/// intervals. So while a light topic writes beside a heavy one, blocks keep the pace, and hold what a journal carries in one interval.
/// </summary>
public sealed class BlockSize
{
    /// <summary>The throughput for which a journal is sized.</summary>
    private const int BytesPerSecond = 28_000_000;

    /// <summary>Just under a default producer's largest batch, so that one such batch fills a block.</summary>
    private const int MinBytes = 900_000;

    /// <summary>A light topic has at most this fraction of the heaviest one's backlog.</summary>
    private const int LightFraction = 16;

    /// <summary>The short blocks after a light write. A producer that awaits its acknowledgements is not in every block.</summary>
    private const int ShortBlocks = 8;

    private int _shortBlocksLeft;

    /// <summary>The size at which the next block is closed; <see cref="int.MaxValue"/> for a full block.</summary>
    /// <param name="backlogs">The bytes that wait in each channel.</param>
    /// <param name="interval">The journal's pace.</param>
    /// <param name="fullBytes">The size of a full block.</param>
    public int Next(IEnumerable<(string Topic, long Bytes)> backlogs, TimeSpan interval, int fullBytes)
    {
        var topics = backlogs.Where(b => b.Bytes > 0).AggregateBy(b => b.Topic, 0L, (sum, b) => sum + b.Bytes, StringComparer.Ordinal)
            .Select(topic => topic.Value).ToList();
        var isMixed = topics.Sum() >= fullBytes && topics.Min() <= topics.Max() / LightFraction;
        _shortBlocksLeft = isMixed ? ShortBlocks : Math.Max(0, _shortBlocksLeft - 1);
        var bytes = (int)Math.Max(MinBytes, interval.TotalSeconds * BytesPerSecond);
        return _shortBlocksLeft > 0 && bytes < fullBytes ? bytes : int.MaxValue;
    }
}
