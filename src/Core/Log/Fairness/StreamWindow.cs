namespace Baton.Core.Log.Fairness;

/// <summary>
/// Bounds the bytes of a mirror stream that are being read, or were sent and are not acknowledged. A topic with less than a fair share
/// of the window may go beyond it, up to twice its size, so a light topic never waits for another's backlog. Not thread-safe.
/// </summary>
/// <param name="windowBytes">The size of the window.</param>
public sealed class StreamWindow(int windowBytes)
{
    /// <summary>The least that one partition reads at a time, so that a storage call returns several records.</summary>
    public const int LeastReadBytes = 256 * 1024;

    private readonly ByteShares<string> _topics = new();

    /// <summary>What all topics hold.</summary>
    public long Bytes => _topics.Total;

    /// <summary>How much a partition of <paramref name="topic"/> may read now; 0 if it must wait.</summary>
    /// <param name="topic">Its topic.</param>
    /// <param name="partitions">How many partitions have records to send.</param>
    public int RoomFor(string topic, int partitions)
    {
        var least = Math.Min(windowBytes, LeastReadBytes);
        if (Bytes < windowBytes)
        {
            // A quarter at most, so that reading, travelling and writing overlap.
            return Math.Max(least, windowBytes / Math.Max(4, partitions));
        }

        return Bytes < 2L * windowBytes && _topics.BudgetFor(topic, 0) < windowBytes ? least : 0;
    }

    /// <summary>The topic holds so many bytes more, or fewer if negative.</summary>
    public void Add(string topic, long bytes) => _topics.Add(topic, bytes);
}
