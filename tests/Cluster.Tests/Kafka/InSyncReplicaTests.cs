using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Cluster.Tests.Kafka.RecordCalls;

namespace Baton.Cluster.Tests.Kafka;

public sealed class InSyncReplicaTests
{
    [Fact]
    public Task A_partition_whose_leader_is_dead_has_no_ISR_until_the_failover() =>
        KafkaScenario.RunAsync(KafkaScenario.Smallest with { Nodes = 2 }, async s =>
        {
            await s.CreateTopicAsync("t");
            await s.CreateTopicAsync("other");
            await s.Http.UntilReplicatedAsync("t-0", "other-0");
            var stays = await s.Http.LeaderAsync(MetadataChannel.Name);
            var dies = s.Cluster.A.Nodes.Single(node => node != stays);
            foreach (var (channel, node) in new[] { ("t-0", dies), ("other-0", stays) })
            {
                await (await s.Http.LeaderAsync(channel) == node ? Task.CompletedTask : s.Http.MoveAsync(channel, node));
            }

            await s.Cluster.ExpectAsync("pause --for 10m --reason test");
            dies.KillForNow();

            await UntilAsync(s.Cluster, s.Client, "t", "in sync [], offline [1]");
            await UntilAsync(s.Cluster, s.Client, "other", "in sync [1,1,1], offline []");
            await s.Cluster.ExpectAsync("resume");
            await UntilAsync(s.Cluster, s.Client, "t", "in sync [1,1,1], offline []");
        });

    [Fact, Tier(Tier.Nightly)]
    public Task The_ISR_is_empty_while_the_loss_of_the_secondary_stops_the_writes() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var cluster = pair.Cluster;
        await pair.Primary.RunAsync(new CreateTopic("t", 1, 3));
        await pair.UntilEqualAsync();
        await cluster.ExpectAsync("rpo 0 --topic t --yes -c a");
        using var client = await cluster.ConnectAsync(cluster.A);
        cluster.B.KillForNow();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        Assert.Equal(KafkaError.RequestTimedOut, (await client.WriteAsync(Plain())).Error);

        await UntilAsync(cluster, client, "t", "in sync [], offline []");
    });

    /// <summary>Clients get a leader and no error all the while.</summary>
    private static Task UntilAsync(TestCluster cluster, KafkaConnection client, string topic, string state) =>
        cluster.EventuallyAsync($"{topic} has {state}", async () =>
        {
            var shown = (await client.CallAsync<MetadataResponse>(new MetadataRequest([new(topic)]))).Topics[0].Partitions[0];
            Assert.Equal((KafkaError.None, 1), (shown.Error, shown.LeaderId));
            return $"in sync [{string.Join(',', shown.InSyncReplicas)}], offline [{string.Join(',', shown.OfflineReplicas)}]" == state;
        });
}
