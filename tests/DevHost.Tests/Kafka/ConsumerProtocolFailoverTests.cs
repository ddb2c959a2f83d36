using System.Diagnostics;
using System.Text;
using Baton.Core.Cluster;
using Baton.DevHost.Clusters;
using Confluent.Kafka;

namespace Baton.DevHost.Tests.Kafka;

/// <summary>Groups with <c>group.protocol=consumer</c> whose coordinator is killed, with Azure's storage profile, pacing and TLS.</summary>
[Collection(nameof(RunsAlone))]
public sealed class ConsumerProtocolFailoverTests(DeployedKafkaCluster fixture, ITestOutputHelper output)
    : IClassFixture<DeployedKafkaCluster>
{
    private static readonly TimeSpan Patience = KafkaCluster.Patience;

    private LocalCluster Cluster => fixture.Cluster;

    private Clients Clients => new($"{Cluster.Kafka}", Cluster.Tls?.CaFile);

    private ClientConfig Connection => Clients.Trust(new ClientConfig { BootstrapServers = $"{Cluster.Kafka}" }, Cluster.Tls?.CaFile);

    [Fact, Tier(Tier.Nightly)]
    public async Task None_of_1000_partitions_has_two_owners_or_moves_needlessly_when_the_coordinator_is_killed()
    {
        const string Name = "wide";
        const int Partitions = 1_000;
        using var admin = Clients.Admin();
        await admin.CreateTopicsAsync([new() { Name = Name, NumPartitions = Partitions }], new() { RequestTimeout = Patience });
        using var producer = Clients.Producer();
        await using (var group = new ConsumerProtocolGroup(Name, Connection, Name))
        {
            var first = group.Join();
            group.Join();
            group.Join();
            group.Join();
            await TimedAsync("four members", () => group.BalancedAsync(Partitions));
            var revocations = group.Revocations;

            // The kill comes when one member has revoked partitions for the fifth, and others have not.
            group.Join();
            await group.UntilAsync("the rebalance has begun", () => group.Revocations > revocations);
            await KillCoordinatorAsync(() => group.BalancedAsync(Partitions));
            Assert.Equal(revocations + (Partitions / 5), group.Revocations);

            await KillCoordinatorAsync(() => Task.WhenAll(first.LeaveAsync(), group.BalancedAsync(Partitions)));
            await Task.WhenAll(
                Enumerable.Range(0, Partitions).Select(p => producer.ProduceAsync(new TopicPartition(Name, p), Clients.Message($"{p}"))));
            await group.UntilAsync("every partition is consumed", () => group.Consumed.Distinct().Count() == Partitions);
            Assert.Equal((Partitions, revocations + (2 * Partitions / 5)), (group.Consumed.Count, group.Revocations));
        }

        await admin.DeleteTopicsAsync([Name], new() { RequestTimeout = Patience });
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task A_transactional_application_copies_each_record_once_while_members_come_and_go_and_the_coordinator_is_killed()
    {
        const int Partitions = 6;
        using var admin = Clients.Admin();
        await admin.CreateTopicsAsync([new() { Name = "in", NumPartitions = Partitions }, new() { Name = "out", NumPartitions = 1 }]);
        await using var load = new KafkaLoad("in", Cluster.Tls?.CaFile);
        using var one = Transactional("one");
        using var two = Transactional("two");
        await using var group = new ConsumerProtocolGroup("copy", Connection, "in");
        var first = group.Join(c => c.EnableAutoCommit = false, (consumer, record) => Copy(one, consumer, record));
        await group.BalancedAsync(Partitions);
        load.Add(new ConfluentWriter(load, $"{Cluster.Kafka}", isIdempotent: true));
        await group.UntilAsync("it copies", () => !group.Consumed.IsEmpty);

        group.Join(c => c.EnableAutoCommit = false, (consumer, record) => Copy(two, consumer, record));
        await KillCoordinatorAsync(() => group.BalancedAsync(Partitions));
        await KillCoordinatorAsync(() => Task.WhenAll(first.LeaveAsync(), group.BalancedAsync(Partitions)));

        var written = (await load.FinishAsync()).Values.Single();
        List<string> copies = [];
        await group.UntilAsync("all are copied", () =>
            (copies = Clients.ReadAll("out").ConvertAll(r => Encoding.UTF8.GetString(r.Message.Value!))).Distinct().Count() == written);
        Assert.Equal(written, copies.Count);
    }

    private IProducer<byte[]?, byte[]?> Transactional(string id)
    {
        var producer = Clients.Producer(c => c.TransactionalId = id);
        producer.InitTransactions(Patience);
        return producer;
    }

    // A poll may revoke the partition of an earlier record, which its next owner then copies.
    private void Copy(IProducer<byte[]?, byte[]?> producer, IConsumer<Ignore, string> consumer, ConsumeResult<Ignore, string>? record)
    {
        var batch = new List<ConsumeResult<Ignore, string>>();
        for (; record is not null; record = batch.Count < 100 ? consumer.Consume(TimeSpan.Zero) : null)
        {
            batch.Add(record);
        }

        var owned = consumer.Assignment;
        batch.RemoveAll(r => !owned.Contains(r.TopicPartition));
        var partitions = batch.GroupBy(r => r.TopicPartition).ToList();
        if (batch.Count == 0)
        {
            return;
        }

        try
        {
            producer.BeginTransaction();
            batch.ForEach(r => producer.Produce("out", Clients.Message(r.Message.Value)));
            producer.SendOffsetsToTransaction(
                partitions.Select(p => new TopicPartitionOffset(p.Key, p.Last().Offset + 1)), consumer.ConsumerGroupMetadata, Patience);
            producer.CommitTransaction(Patience);
        }
        catch (KafkaTxnRequiresAbortException e)
        {
            output.WriteLine($"aborted after {e.Error.Code}");
            producer.AbortTransaction(Patience);
            partitions.ForEach(p => consumer.Seek(p.First().TopicPartitionOffset));
        }
    }

    private async Task TimedAsync(string what, Func<Task> runAsync)
    {
        var clock = Stopwatch.StartNew();
        await runAsync();
        output.WriteLine($"{what}: balanced after {clock.Elapsed.TotalSeconds:0.0} s");
    }

    private async Task KillCoordinatorAsync(Func<Task> meanwhileAsync)
    {
        var topology = await Cluster.Client.TopologyAsync(CancellationToken.None);
        var node = Cluster.NodeIndex(topology.Channels.Single(c => c.Name == MetadataChannel.Name).Leader!);
        await Cluster.KillNodeAsync(node);
        await TimedAsync($"killed {Cluster.NodeId(node)}", meanwhileAsync);
        await Cluster.StartNodeAsync(node, CancellationToken.None);
        await Cluster.Client.WaitForNodesAsync(Cluster.NodeCount, Patience, CancellationToken.None);
    }
}
