using Baton.Core.Metadata;
using Baton.Gateway.Cluster;
using Baton.Gateway.Metadata;

namespace Baton.Gateway.Pairs;

/// <summary>
/// Joins the topics with less than <see cref="VirtualBrokers.RunLength"/> partitions into runs, so that many of them are spread as one
/// large topic is. They join in the order of their names, since those of one application mostly have a prefix. A hash would give some
/// brokers too many partitions, and others too few to keep their threads from spinning. Gateways with the same route agree.
/// </summary>
internal sealed class SmallTopics(RouteTable routes)
{
    private volatile Runs _runs = new(-1, [with(StringComparer.Ordinal)]);

    /// <summary>The number of a topic's run; null if it is not small, or not in the route yet.</summary>
    public int? RunOf(KnownTopic topic)
    {
        if (topic.Partitions.Count is 0 or >= VirtualBrokers.RunLength)
        {
            return null;
        }

        var (runs, version) = (_runs, routes.Version);
        if (runs.RouteVersion != version)
        {
            _runs = runs = new Runs(version, Join(routes.ChannelNames));
        }

        return runs.ByChannel.TryGetValue(topic.Partitions[0].Channel, out var run) ? run : null;
    }

    /// <summary>The run of each channel of a small topic. No topic is split.</summary>
    public static Dictionary<string, int> Join(IEnumerable<string> channels)
    {
        var topics = from channel in channels.Order(StringComparer.Ordinal)
                     let owner = PartitionChannels.OwnerOf(channel)
                     where owner is not null
                     group channel by (owner.Value.Topic, owner.Value.Generation);
        var (runs, run, length) = (new Dictionary<string, int>(StringComparer.Ordinal), 0, 0);
        foreach (var partitions in topics.Select(topic => topic.ToList()).Where(topic => topic.Count < VirtualBrokers.RunLength))
        {
            partitions.ForEach(channel => runs[channel] = run);
            length += partitions.Count;
            if (length >= VirtualBrokers.RunLength)
            {
                (run, length) = (run + 1, 0);
            }
        }

        return runs;
    }

    private sealed record Runs(long RouteVersion, Dictionary<string, int> ByChannel);
}
