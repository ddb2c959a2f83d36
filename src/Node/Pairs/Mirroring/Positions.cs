using Baton.Core.Metadata;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Runtime.Errors;
using Baton.Node.Log.Partitions;

namespace Baton.Node.Pairs.Mirroring;

/// <summary>The positions of partitions, grouped by topic as requests to other clusters have them.</summary>
internal static class Positions
{
    /// <summary>The topics of a request, and the partitions in the request's order. One that is no longer led here is left out.</summary>
    public static async Task<(List<T> Asked, List<TopicPositions> Topics)> OfAsync<T>(
        IEnumerable<T> partitions, Func<T, (Partition Led, string Topic, TopicOrigin Origin, int Partition)> describe)
    {
        var (asked, topics) = (new List<T>(), new List<TopicPositions>());
        foreach (var topic in partitions.Select(p => (Item: p, Is: describe(p))).GroupBy(p => (p.Is.Topic, p.Is.Origin)))
        {
            var positions = new List<PartitionPosition>();
            foreach (var (item, (led, _, _, partition)) in topic)
            {
                try
                {
                    positions.Add(await led.PositionAsync(partition));
                    asked.Add(item);
                }
                catch (ApiException e) when (e.Error.Code == ApiErrorCode.NotLeader)
                {
                    // Its next leader asks for it.
                }
            }

            topics.Add(new TopicPositions(topic.Key.Topic, topic.Key.Origin, positions));
        }

        return (asked, topics);
    }
}
