using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Runtime;
using Baton.Cluster.Tests.Kafka;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Life;

/// <summary>
/// At each gateway a client starts again and again, and reads up to the end offset, as one that restores its state does. An attempt may
/// fail, but each audit waits for one that has not. The audit also compares what was read with the log.
/// </summary>
internal sealed class BarrierReaders(TestCluster cluster, Ledger ledger, Topics topics, Pace pace)
{
    private static readonly ClientOptions Options = new() { RequestTimeout = TimeSpan.FromSeconds(10) };

    private readonly Dictionary<Guid, (int Count, TimeSpan At)> _toldPartitions = [];

    public void Start()
    {
        foreach (var gateway in cluster.Regions.SelectMany(region => region.Gateways))
        {
            cluster.Clock.Watch(RunAsync(gateway));
        }
    }

    private async Task RunAsync(Server gateway)
    {
        var leader = gateway.Region;
        var client = new KafkaClient(cluster, $"restorer.{gateway}", Options with { PointedAt = () => leader });
        pace.Track(client.Name);
        while (client.Process.IsAlive)
        {
            await pace.WaitAsync(client);
            var (began, partition) = (cluster.Now, topics.PartitionOf(Topics.Orders, 0));
            try
            {
                using var first = await KafkaConnection.OpenAsync(cluster.Network, client.Process, gateway.Address, Options);
                leader = await FindLeaderAsync(first, gateway);
                var (last, checkEnd) = ledger.ExpectEnd(partition);

                // A client with older metadata would ask this gateway, whichever cluster leads.
                var (by, end) = (gateway.Region, await first.ListOffsetAsync(Topics.Orders, timeout: Options.RequestTimeout));
                if (end.Error != KafkaError.None && leader != by)
                {
                    var second = await client.BrokerAsync(0);
                    (by, end) = (leader, await second.ListOffsetAsync(Topics.Orders, timeout: Options.RequestTimeout));
                }

                KafkaException.ThrowIf(end.Error);
                checkEnd(by, end.Offset);
                if (await ReachesAsync(client, partition, last?.Message.Offset ?? end.Offset, end.Offset))
                {
                    pace.Finished(client.Name, began);
                }
            }
            catch (IOException e) when (e is not KafkaException { IsRetriable: false })
            {
                await client.BackOffAsync(e, failures: 1);
            }
        }
    }

    private async Task<Region> FindLeaderAsync(KafkaConnection connection, Server gateway)
    {
        var began = cluster.Now;
        var metadata = await connection.CallAsync<MetadataResponse>(new MetadataRequest(null, false), Options.RequestTimeout);
        CheckPartitions(metadata, gateway, began);
        var id = metadata.Topics.FirstOrDefault(t => t.Name == Topics.Orders)?.Partitions[0].LeaderId
            ?? throw new KafkaException(KafkaError.LeaderNotAvailable);
        return cluster.RegionAt(metadata.Brokers.Single(broker => broker.NodeId == id).Host);
    }

    // A cluster that is cut off cannot know of new partitions, and a promotion may lose them.
    private void CheckPartitions(MetadataResponse metadata, Server gateway, TimeSpan began)
    {
        if (ledger.HasOutage)
        {
            _toldPartitions.Clear();
            return;
        }

        foreach (var topic in metadata.Topics)
        {
            var (count, told) = (topic.Partitions.Count, _toldPartitions.GetValueOrDefault(topic.TopicId));
            if (count < told.Count && told.At < began)
            {
                throw new ViolationException(Promise.Barrier, $"{gateway} gives {topic.Name} {count} partitions, after {told}");
            }

            if (count > told.Count)
            {
                _toldPartitions[topic.TopicId] = (count, cluster.Now);
            }
        }
    }

    private async Task<bool> ReachesAsync(KafkaClient client, Partition partition, long from, long end)
    {
        var consumer = new Consumer(client) { Positions = { [partition] = from } };
        while (consumer.Positions[partition] < end)
        {
            var polled = (await consumer.PollAsync([partition], TimeSpan.FromSeconds(1)))[0];
            ledger.Read(polled);
            if (polled.Range.To == polled.Range.From)
            {
                return false;
            }
        }

        return true;
    }
}
