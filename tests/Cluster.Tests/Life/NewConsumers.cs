using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Runtime;
using Baton.Cluster.Tests.Kafka;
using Baton.Kafka;

namespace Baton.Cluster.Tests.Life;

/// <summary>During a fault, consumers start at the end of a partition. They may fail only while its writes or fetches fail too.</summary>
internal sealed class NewConsumers(TestCluster cluster, Ledger ledger, Topics topics, Pace pace)
{
    /// <summary>A gateway takes a moment to notice that an outage is over, so one failure proves nothing.</summary>
    private const int MaxFailures = 3;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);
    private static readonly ClientOptions Options = new() { RequestTimeout = TimeSpan.FromSeconds(10) };

    public Task StartUntilAsync(Region region, TimeSpan end) => Task.WhenAll(region.Gateways.Select(gateway => RunAsync(gateway, end)));

    private async Task RunAsync(Server gateway, TimeSpan end)
    {
        var (failures, fetched) = (0, -1L);
        while (cluster.Now < end)
        {
            var newest = await FetchAfterFailedStartAsync(gateway);
            (failures, fetched) = (newest > fetched ? failures + 1 : 0, Math.Max(fetched, newest ?? -1));
            if (failures > MaxFailures)
            {
                throw new ViolationException(
                    Promise.NewConsumersStart, $"{gateway} gives no end offset of {Topics.Orders}, and serves its new messages: {fetched}");
            }

            await cluster.AdvanceAsync(Interval);
        }
    }

    /// <summary>The last acknowledged offset, if the gateway serves that message but no end offset; otherwise null.</summary>
    private async Task<long?> FetchAfterFailedStartAsync(Server gateway)
    {
        try
        {
            using var broker = await KafkaConnection.OpenAsync(cluster.Network, cluster.Test, gateway.Address, Options);
            if ((await broker.ListOffsetAsync(Topics.Orders, timeout: Options.RequestTimeout)).Error != KafkaError.RequestTimedOut)
            {
                return null;
            }

            pace.Rush();
            var offset = ledger.ExpectEnd(topics.PartitionOf(Topics.Orders, 0)).Last?.Message.Offset;
            return offset is { } last && (await broker.FetchAsync(Topics.Orders, offset: last))[0].HighWatermark > last ? last : null;
        }
        catch (IOException)
        {
            // The gateway is down or isolated, so it serves no fetch either.
            return null;
        }
    }
}
