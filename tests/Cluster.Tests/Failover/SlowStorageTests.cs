using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;

namespace Baton.Cluster.Tests.Failover;

public sealed class SlowStorageTests
{
    [Theory, Tier(Tier.Gate)]
    [ExtraData(1_200, false)]
    [ExtraData(1_900, false)]
    [ExtraData(8_000, false)]
    [InlineData(3_000, true)]
    public Task Storage_that_serves_every_call_slowly_ends_no_leadership(int callMs, bool isLowLatency) =>
        TestCluster.RunAsync(new() { Gateways = 1, Settings = [$"Wal:LowLatency={isLowLatency}"] }, async cluster =>
        {
            var client = new KafkaClient(cluster, "producer", new ClientOptions());
            await new AdminClient(client).CreateTopicAsync("orders", 1);
            var (producer, _) = await Producer.InitAsync(client);
            await SendAsync();
            var before = await TermsAsync();

            var until = cluster.Now + TimeSpan.FromSeconds(40);
            cluster.A.Storage.Delay = _ => TimeSpan.FromMilliseconds(cluster.Now < until ? callMs : 0);
            while (cluster.Now < until)
            {
                await SendAsync();
            }

            await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
            Assert.Equal(before, await TermsAsync());

            Task SendAsync() => producer.SendAsync("orders", 0, new Message(-1, "key", "value"));

            async Task<List<long>> TermsAsync() => [.. (await cluster.A.Client.TopologyAsync()).Channels.Select(channel => channel.Term)];
        });
}
