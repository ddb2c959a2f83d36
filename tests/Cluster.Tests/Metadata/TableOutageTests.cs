using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Cluster.Tests.Life;
using Baton.Core.Cluster;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Metadata;

/// <summary>Tables are down for minutes, soon after the metadata leader's term began.</summary>
public sealed class TableOutageTests
{
    private const int Partitions = 24;
    private const int Rounds = 360;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    [Theory]
    [ExtraData(1, false)]
    [InlineData(1, true)]
    [ExtraData(3, false)]
    [ExtraData(3, true)]
    public Task Writes_and_large_commits_go_on_and_outlast_a_later_crash(int nodes, bool restarts) =>
        KafkaScenario.RunAsync(new ClusterPlan { Nodes = nodes, Gateways = 1 }, async s =>
        {
            await s.Cluster.Operator.InsistAsync($"topics create t --partitions {Partitions}");
            var client = new KafkaClient(s.Cluster, "application", new ClientOptions());
            var partitions = Partition.Of(await client.TopicAsync("t")).ToArray();
            using var broker = await s.Cluster.ConnectAsync(s.Cluster.A.Gateways[0]);
            await CommitAsync(client, 0);
            if (restarts)
            {
                await (await s.Http.LeaderAsync(MetadataChannel.Name)).RestartAsync();
                await CommitAsync(client, 0);
            }

            Assert.Equal(KafkaError.None, await broker.ProduceAsync("t"));
            Faults.Inject(s.Cluster, s.Cluster.A, new(0, EventKind.TableOutage, AtSecondary: false, Choice: 0, Rounds * Interval, default));
            for (var round = 1; round <= Rounds; round++)
            {
                var began = s.Cluster.Now;
                await CommitAsync(client, round);
                Assert.Equal(KafkaError.None, await broker.ProduceAsync("t"));
                Assert.InRange(s.Cluster.Now - began, TimeSpan.Zero, TimeSpan.FromSeconds(2));
                await s.Cluster.AdvanceAsync(Interval);
            }

            await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
            (await s.Http.LeaderAsync(MetadataChannel.Name)).Kill(downtime: TimeSpan.FromSeconds(2));

            var offsets = await new GroupMember(client, "g", "t").FetchOffsetsAsync(partitions);
            Assert.Equal(Enumerable.Repeat<long>(Rounds, Partitions), offsets.Values);
            Assert.Equal(Rounds + 1, (await Consumer.ReadAllAsync(client, partitions[0])).Messages.Count);
        });

    private static Task CommitAsync(KafkaClient client, int offset)
    {
        var note = new string('x', 500);
        var offsets = Enumerable.Range(0, Partitions).Select(index => new OffsetCommitPartition(index, offset, -1, note));
        var commit = new OffsetCommitRequest("g", -1, "", null, -1, [new("t", [.. offsets])]);
        return client.InsistAsync(async () =>
            KafkaException.FirstOf((await client.CallCoordinatorAsync<OffsetCommitResponse>(KafkaClient.GroupKey, "g", commit)).Topics));
    }
}
