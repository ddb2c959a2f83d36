using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>AlterPartitionReassignments and <c>baton topics alter --replication-factor</c>.</summary>
public sealed class ReplicationFactorTests
{
    private const string Topic = "Orders";

    [Fact]
    public Task Terraform_raises_and_lowers_the_factor_and_the_replicas_follow() =>
        KafkaScenario.RunAsync(KafkaScenario.Smallest with { Nodes = 3 }, async s =>
        {
            await s.Http.RunAsync(new CreateTopic(Topic, 2, 1));
            Assert.Equal(KafkaError.None, await s.Client.ProduceAsync(Topic));
            using var provider = await s.ConnectAsync();
            provider.ClientId = "terraform-provider-kafka";
            foreach (var factor in (int[])[3, 2, 1, 7])
            {
                // It cuts the list, or extends it with brokers that are not in it.
                var metadata = await provider.MetadataAsync(Topic);
                var used = metadata.Topics[0].Partitions[0].Replicas;
                int[] replicas = [.. used.Concat(metadata.Brokers.Select(b => b.NodeId).Except(used)).Take(factor)];
                Assert.InRange(factor, 1, metadata.Brokers.Count);

                Assert.Empty(await provider.ErrorsAsync(Request(replicas, replicas), version: 0));

                Assert.Equal(factor, await FactorAsync(s.Client));
                await UntilPlacedAsync(s.Http, Math.Min(factor, 3));
            }

            Assert.Equal(1, (await s.Client.FetchAsync(Topic))[0].HighWatermark);
            Assert.Single((await s.Client.MetadataAsync(Topic)).Brokers);
            await s.Http.UntilTimelineSaysAsync("Orders (replication factor 7)");
        });

    [Fact]
    public Task Each_partition_gets_Kafkas_error_and_an_incomplete_request_changes_nothing() => KafkaScenario.RunAsync(async s =>
    {
        await s.Http.RunAsync(new CreateTopic(Topic, 2, 2));
        (AlterPartitionReassignmentsRequest Request, string Errors)[] cases =
        [
            (Request([1, 1], null, [1, 1]), "0 85 3"),
            (Request([[1]]), "39"),
            (Request([1], [1, 1, 1]), "39 39"),
            (Request([1], [99]), "39 39"),
            (Request([], []), "39 39"),
            (Request([1, 1, 1, 1, 1, 1, 1, 1], [1, 1]), "39 0"),
            (Request([1], [1]) with { AllowReplicationFactorChange = false }, "38 38"),
            (Request() with { Topics = [new(Topic, [new(0, [1]), new(0, [1])])] }, "39 39"),
            (Request() with { Topics = [new("none", [new(0, [1])])] }, "3"),
        ];

        foreach (var (request, errors) in cases)
        {
            var response = await s.Client.CallAsync<AlterPartitionReassignmentsResponse>(request);
            Assert.Equal(errors, string.Join(' ', response.Topics[0].Partitions.Select(p => (int)p.Error)));
        }

        Assert.Equal(2, await FactorAsync(s.Client));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_next_leader_applies_a_change_that_the_control_plane_has_missed() =>
        KafkaScenario.RunAsync(KafkaScenario.Smallest with { Nodes = 3 }, async s =>
        {
            await s.Http.RunAsync(new CreateTopic(Topic, 2, 1));
            var leader = await s.Http.LeaderAsync(MetadataChannel.Name);
            s.Cluster.A.ControlPlane.Kill(downtime: TimeSpan.FromSeconds(5));

            Assert.Empty(await s.Client.ErrorsAsync(Request([1, 1], [1, 1])));
            leader.Kill(downtime: TimeSpan.FromSeconds(10));

            await leader.UntilStartedAsync();
            await UntilPlacedAsync(s.Http, 2);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_secondary_applies_the_factor_and_can_change_it_after_a_switchover() =>
        Pair.RunAsync(Pair.Plan with { Nodes = 2 }, async pair =>
        {
            var (cluster, a, b) = (pair.Cluster, pair.Primary, pair.Secondary);
            using var atB = await cluster.ConnectAsync(b.Region);
            await a.RunAsync(new CreateTopic(Topic, 2, 1));
            await UntilPlacedAsync(b, 1);

            await cluster.ExpectAsync($"topics alter {Topic} --replication-factor 2 -c {a}");

            await UntilPlacedAsync(b, 2);
            Assert.Equal(KafkaError.NotController, (await atB.CallAsync<AlterPartitionReassignmentsResponse>(Request([1], [1]))).Error);

            await pair.SwitchOverAsync();
            await pair.UntilEqualAsync();
            await b.RunAsync(new SetReplicationFactor(Topic, 1));
            await UntilPlacedAsync(a, 1);
        });

    private static AlterPartitionReassignmentsRequest Request(params int[]?[] replicas) =>
        new(60_000, true, [new(Topic, [.. replicas.Select((brokers, index) => new ReassignablePartition(index, brokers))])]);

    private static async Task<int> FactorAsync(KafkaConnection client) =>
        (await client.MetadataAsync(Topic)).Topics[0].Partitions.Select(p => p.Replicas.Count).Distinct().Single();

    private static async Task UntilPlacedAsync(RegionClient region, int nodes)
    {
        var began = region.Cluster.Now;
        await region.Cluster.EventuallyAsync(
            $"both partitions are in sync on {nodes} nodes of {region}",
            async () => (await region.TopologyAsync()).Channels.Count(
                c => c.Topic == Topic && c.Replicas.Count + 1 == nodes && c.Replicas.All(r => r.State == ReplicaProgress.InSync)) == 2);
        Assert.InRange(region.Cluster.Now - began, TimeSpan.Zero, TimeSpan.FromSeconds(30));
    }
}
