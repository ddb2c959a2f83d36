using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Metadata;

/// <summary>A client that retries takes "exists" and "not found" for the success of its first attempt.</summary>
public sealed class RepeatedChangeTests
{
    [Theory]
    [InlineData("create", "new:1 orders:1")]
    [InlineData("grow", "orders:3")]
    [InlineData("delete", "")]
    public Task A_repeated_change_is_not_rejected_before_the_first_is_durable(string kind, string topics) =>
        TestCluster.RunAsync(new() { Nodes = 2, Gateways = 1 }, async cluster =>
        {
            var first = new AdminClient(new KafkaClient(cluster, "first", new ClientOptions()));
            var second = new AdminClient(new KafkaClient(cluster, "second", new ClientOptions()));
            var id = await first.CreateTopicAsync("orders", 1);
            var leader = cluster.A.BusiestNode;
            cluster.A.Storage.Faults = (caller, request) =>
                caller == leader.Process && request.RequestUri!.AbsolutePath.Contains("/wal/", StringComparison.Ordinal)
                    ? StorageFault.Throttled
                    : StorageFault.None;

            _ = ChangeAsync(first);
            await cluster.AdvanceAsync(TimeSpan.FromMilliseconds(300));
            var repeated = ChangeAsync(second);
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
            first.Client.Process.Kill();
            cluster.A.Gateways[0].Kill(TimeSpan.FromSeconds(1));
            leader.Kill(TimeSpan.FromMinutes(5));
            await repeated;

            await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
            second.Client.ForgetMetadata();
            var present = (await second.Client.RetryAsync(second.Client.MetadataAsync)).Topics;
            Assert.Equal(topics, string.Join(' ', present.Select(t => $"{t.Name}:{t.Partitions.Count}").Order(StringComparer.Ordinal)));

            Task ChangeAsync(AdminClient admin) => kind switch
            {
                "create" => admin.CreateTopicAsync("new", 1),
                "grow" => admin.GrowTopicAsync("orders", 3),
                _ => admin.DeleteTopicAsync(id!.Value),
            };
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_replaced_primary_does_not_confirm_a_deletion_that_only_it_has() =>
        TestCluster.RunAsync(new() { Regions = 2, Nodes = 1, Gateways = 1 }, async cluster =>
        {
            await cluster.Operator.InsistAsync("attach b -c a --yes");
            await cluster.Operator.InsistAsync("rpo 0 -c a --yes");
            var client = new KafkaClient(cluster, "admin", new ClientOptions { PinnedTo = cluster.A });
            var id = await new AdminClient(client).CreateTopicAsync("orders", 1);
            var delete = new DeleteTopicsRequest([new(null, id!.Value)], [], TimeoutMs: 2_000);
            cluster.Network.Cut((from, to) => (from.Region, to.Region) is ("a", "b") or ("b", "a"), TimeSpan.FromSeconds(20));
            Assert.Equal(KafkaError.RequestTimedOut, (await client.CallControllerAsync<DeleteTopicsResponse>(delete)).Topics[0].Error);

            await cluster.Operator.InsistAsync("promote --force -c b --yes");
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
            var repeated = client.CallControllerAsync<DeleteTopicsResponse>(delete with { TimeoutMs = 20_000 });
            await cluster.Operator.InsistAsync("attach a -c b --yes");

            Assert.Contains((await repeated).Topics[0].Error, (KafkaError[])[KafkaError.NotController, KafkaError.RequestTimedOut]);
        });
}
