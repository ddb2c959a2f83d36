using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Kafka;
using static Baton.Cluster.Tests.Kafka.RecordCalls;

namespace Baton.Cluster.Tests.Kafka.Produce;

/// <summary>Batches for many unavailable topics, more than a gateway admits, beside the healthy topic <c>t</c>.</summary>
public sealed class OutageAdmissionTests
{
    private static readonly string[] Budget = ["Kafka:MaxBatchesInFlight=2"];
    private static readonly string[] Topics = [.. Enumerable.Range(0, 6).Select(n => $"pay{n}"), "tax"];
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Fact, Tier(Tier.Nightly)]
    public Task Chosen_topics_without_their_secondary_delay_neither_another_topic_nor_one_that_is_no_longer_chosen() =>
        Pair.RunAsync(Pair.Plan with { Settings = Budget }, async pair =>
        {
            var cluster = pair.Cluster;
            await pair.Primary.RunAsync([.. Topics.Append("t").Select(topic => new CreateTopic(topic, 1))]);
            await pair.UntilEqualAsync();
            await cluster.ExpectAsync("rpo 0 --topic pay* --topic tax --yes -c a");
            using var healthy = await cluster.ConnectAsync(cluster.A);
            cluster.B.KillForNow();
            await cluster.AdvanceAsync(6 * Second);

            // Only four budgets of batches leave the first budget once they are admitted. A batch for a topic that is known to refuse
            // never enters it. So each topic is refused once before the others come, and the order of arrival does not matter.
            var first = CrowdAsync(cluster, connections: 1);
            await cluster.AdvanceAsync(4 * Second);
            var crowd = Task.WhenAll(first, CrowdAsync(cluster, connections: 2));
            await cluster.AdvanceAsync(6 * Second);

            await AssertStaysFastAsync(cluster, healthy);
            Assert.Equal(KafkaError.RequestTimedOut, (await healthy.WriteAsync(Plain(), 0, "pay0").WaitAsync(Second, cluster.Test)).Error);

            using var payer = await cluster.ConnectAsync(cluster.A);
            var waiting = payer.WriteAsync(Plain(), 0, "tax");
            await cluster.ExpectAsync("rpo off --topic tax -c a");
            Assert.Equal(KafkaError.None, (await waiting.WaitAsync(2 * Second, cluster.Test)).Error);
            await cluster.ExpectAsync("rpo off --topic * -c a");
            await crowd;
        });

    [Fact]
    public Task Batches_for_a_dead_leader_delay_no_other_topic() =>
        KafkaScenario.RunAsync(KafkaScenario.Smallest with { Nodes = 2, Settings = Budget }, async s =>
        {
            var stays = await s.Http.LeaderAsync(MetadataChannel.Name);
            var dies = s.Cluster.A.Nodes.Single(node => node != stays);
            foreach (var topic in Topics.Append("t"))
            {
                var (channel, node) = ($"{topic}-0", topic == "t" ? stays : dies);
                await s.CreateTopicAsync(topic);
                await s.Http.UntilReplicatedAsync(channel);
                await (await s.Http.LeaderAsync(channel) == node ? Task.CompletedTask : s.Http.MoveAsync(channel, node));
            }

            await s.Cluster.ExpectAsync("pause --for 10m --reason test");
            dies.KillForNow();
            var crowd = CrowdAsync(s.Cluster, connections: 3);

            await AssertStaysFastAsync(s.Cluster, s.Client);
            await s.Cluster.ExpectAsync("resume");
            await crowd;
        });

    /// <summary>So many connections for each topic retry a batch until it is written.</summary>
    private static Task CrowdAsync(TestCluster cluster, int connections) =>
        Task.WhenAll(Topics.SelectMany(topic => Enumerable.Repeat(topic, connections)).Select(async name =>
        {
            using var payer = await cluster.ConnectAsync(cluster.A);
            while ((await payer.WriteAsync(Plain(), 0, name)).Error != KafkaError.None)
            {
                await cluster.AdvanceAsync(Moment);
            }
        }));

    /// <summary>For longer than two holds.</summary>
    private static async Task AssertStaysFastAsync(TestCluster cluster, KafkaConnection healthy)
    {
        for (var n = 0; n < 45; n++)
        {
            Assert.Equal(KafkaError.None, (await healthy.WriteAsync(Plain(n)).WaitAsync(Second, cluster.Test)).Error);
            await cluster.AdvanceAsync(Second);
        }
    }
}
