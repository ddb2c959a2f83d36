namespace Baton.Core.Log.Fairness;

/// <summary>
/// How large a journal's blocks are under a backlog. A write waits for the block in flight and for its own, and a full block takes several
/// intervals. So while a light topic writes beside a heavy one, blocks keep the pace, and hold what storage has lately taken in one
/// interval. They grow with a long backlog, so that a journal keeps its reserve for catching up.
/// </summary>
public sealed class BlockSize
{
    /// <summary>A short block takes at least this fraction of the backlog.</summary>
    private const int BacklogFraction = 16;

    /// <summary>The time of a smaller append is mostly latency, and says little about throughput.</summary>
    private const int MinSampleBytes = 512 * 1024;

    /// <summary>The weight of the newest append in the moving average.</summary>
    private const double SampleWeight = 0.25;

    /// <summary>Just under a default producer's largest batch, so that one such batch fills a block.</summary>
    private const int MinBytes = 900_000;

    /// <summary>A light topic has at most this fraction of the heaviest one's backlog.</summary>
    private const int LightFraction = 16;

    /// <summary>The short blocks after a light write. A producer that awaits its acknowledgements is not in every block.</summary>
    private const int ShortBlocks = 8;

    /// <summary>Storage that takes less is slow to respond, whatever the size. Shorter blocks would only cost it throughput.</summary>
    private const int LeastBytesPerSecond = 8 * 1024 * 1024;

    private int _shortBlocksLeft;
    private double? _secondsPerAppend;
    private double? _secondsPerByte;

    /// <summary>Takes the time of an append.</summary>
    public void Appended(long bytes, TimeSpan elapsed)
    {
        if (bytes >= MinSampleBytes && elapsed > TimeSpan.Zero)
        {
            var sample = elapsed.TotalSeconds / bytes;
            _secondsPerByte = double.Lerp(_secondsPerByte ?? sample, sample, SampleWeight);
            _secondsPerAppend = double.Lerp(_secondsPerAppend ?? elapsed.TotalSeconds, elapsed.TotalSeconds, SampleWeight);
        }
    }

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
        var bytes = Math.Max(Math.Max(MinBytes, topics.Sum() / BacklogFraction), interval.TotalSeconds / _secondsPerByte ?? 0);
        bytes = Math.Max(bytes, _secondsPerAppend * LeastBytesPerSecond ?? 0);
        return _shortBlocksLeft > 0 && bytes < fullBytes ? (int)bytes : int.MaxValue;
    }
}
