namespace Baton.Core.Log.Fairness;

/// <summary>
/// The order in which waiting batches get the room of a journal block. Topics share the first half equally, each with its smallest batches
/// first, so a light writer is in every block. The rest goes to the batches that have waited longest, so none starves.
/// </summary>
public static class BlockOrder
{
    /// <summary>What one topic gets out of turn. With more, heavy writers would overtake each other.</summary>
    private const int MaxShareBytes = 256 * 1024;

    /// <summary>Each index of <paramref name="waiting"/> once. The caller skips the batches that no longer fit.</summary>
    /// <param name="waiting">The next batch of each channel, the oldest first.</param>
    /// <param name="blockBytes">The room of a block.</param>
    /// <param name="isOldestOverdue">It was the oldest for the last block too, and did not fit beside the small batches.</param>
    public static IEnumerable<int> Of(IReadOnlyList<(string Topic, long Bytes)> waiting, long blockBytes, bool isOldestOverdue)
    {
        var byAge = Enumerable.Range(0, waiting.Count);
        if (waiting.Sum(batch => batch.Bytes) <= blockBytes / 2)
        {
            return byAge;
        }

        // A batch's rank is the share that its topic needs to get as far as that batch.
        var (ranks, ofTopics) = (new long[waiting.Count], new Dictionary<string, long>(StringComparer.Ordinal));
        foreach (var index in byAge.OrderBy(i => waiting[i].Bytes))
        {
            var (topic, bytes) = waiting[index];
            ranks[index] = ofTopics[topic] = ofTopics.GetValueOrDefault(topic) + bytes;
        }

        List<int> first = isOldestOverdue ? [0] : [];
        var left = blockBytes / 2;
        foreach (var index in byAge.Where(i => ranks[i] <= MaxShareBytes).OrderBy(i => ranks[i]))
        {
            if (waiting[index].Bytes <= left)
            {
                left -= waiting[index].Bytes;
                first.Add(index);
            }
        }

        return first.Union(byAge);
    }
}
