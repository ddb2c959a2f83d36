using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Failover;

/// <summary>Kafka transactions on three nodes that are killed.</summary>
public sealed class TransactionFailoverTests
{
    private static readonly ClusterPlan Plan = new()
    {
        Gateways = 1,
        Settings = ["Placement:LeaderPolicy=Spread", "Placement:AutoRebalance=false"],
    };

    [Fact, Tier(Tier.Gate)]
    public Task Each_message_is_copied_once_while_partition_leaders_and_the_coordinator_are_killed() =>
        TestCluster.RunAsync(Plan, async cluster =>
        {
            var a = cluster.A.Client;
            var load = await KafkaLoad.StartAsync(cluster);

            foreach (var channel in (string[])[$"{KafkaLoad.Output}-0", MetadataChannel.Name, $"{KafkaLoad.Input}-1", MetadataChannel.Name])
            {
                var leader = await a.LeaderAsync(channel);
                leader.KillForNow();
                await load.MoreAsync();
                await a.StartNodeAsync(leader);
            }

            await load.AssertExactAsync();
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_transaction_over_1000_partitions_commits_in_all_after_its_coordinator_was_killed() =>
        TestCluster.RunAsync(Plan, async cluster =>
        {
            const string Wide = "wide";
            int[] indexes = [.. Enumerable.Range(0, 1_000)];
            var client = new KafkaClient(cluster, "producer", new ClientOptions());
            await new AdminClient(client).CreateTopicAsync(Wide, indexes.Length);
            var (producer, id) = await Producer.InitAsync(client, Wide);

            await WriteToAllAsync("aborted");
            await EndAsync(commits: false);
            await WriteToAllAsync("committed");
            (await cluster.A.Client.LeaderAsync(MetadataChannel.Name)).KillForNow();
            await EndAsync(commits: true);

            var (consumer, read) = (new Consumer(client), new List<(int Index, string Value)>());
            Partition[] partitions = [.. Partition.Of(await client.RetryAsync(() => client.TopicAsync(Wide)))];
            await cluster.EventuallyAsync("every partition is read", async () =>
            {
                var polled = await client.RetryAsync(() => consumer.PollAsync(partitions, TimeSpan.FromSeconds(1)));
                read.AddRange(polled.SelectMany(p => p.Messages.Select(m => (p.Partition.Index, m.Value))));
                return read.Count >= indexes.Length;
            });
            Assert.Equal(indexes.Select(index => (index, "committed")), read.OrderBy(r => r.Index));

            async Task WriteToAllAsync(string value)
            {
                var add = new AddPartitionsToTxnRequest(Wide, id.Id, id.Epoch, [new(Wide, indexes)]);
                await client.InsistAsync(async () => (await CallAsync<AddPartitionsToTxnResponse>(add)).Topics[0].Partitions
                    .Select(p => p.Error).FirstOrDefault(error => error != KafkaError.None));
                await Task.WhenAll(indexes.Select(index => producer.SendAsync(Wide, index, new Message(-1, "key", value))));
            }

            Task EndAsync(bool commits) =>
                client.InsistAsync(async () => (await CallAsync<EndTxnResponse>(new EndTxnRequest(Wide, id.Id, id.Epoch, commits))).Error);

            Task<TResponse> CallAsync<TResponse>(object request) =>
                client.CallCoordinatorAsync<TResponse>(KafkaClient.TransactionKey, Wide, request);
        });
}
