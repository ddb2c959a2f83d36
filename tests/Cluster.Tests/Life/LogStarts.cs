using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Core.Metadata;
using Baton.Kafka;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;

namespace Baton.Cluster.Tests.Life;

/// <summary>Has the ledger check each move of a log's start. By the next audit, a record that went early would be due anyway.</summary>
/// <remarks>It reads the leaders' memory, because so many requests would cost more than the rest of a life.</remarks>
internal sealed class LogStarts(TestCluster cluster, Ledger ledger)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    private readonly Dictionary<(Server Node, string Channel), long> _checkedLsns = [];

    public void Watch()
    {
        foreach (var node in cluster.Regions.SelectMany(region => region.Nodes).Where(node => node.IsStarted))
        {
            foreach (var led in node.Service<ChannelTable>().Held())
            {
                Check(node, led.Name, led.Log.StartLsn);
            }
        }

        cluster.Clock.Schedule(Interval, Watch);
    }

    private void Check(Server node, string channel, long startLsn)
    {
        if (startLsn == _checkedLsns.GetValueOrDefault((node, channel))
            || node.Service<MetadataCopy>().State.FindPartition(channel) is not var (topic, index))
        {
            return;
        }

        var origin = topic.OriginIn(node.Region.Id);
        ledger.CheckStart(new Partition(TopicIds.Of(origin.ClusterId, origin.TopicId), topic.Name, index), node.Region, startLsn - 1);
        _checkedLsns[(node, channel)] = startLsn;
    }
}
