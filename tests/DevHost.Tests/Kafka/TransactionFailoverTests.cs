using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.DevHost.Clusters;
using Baton.DevHost.Tests.EndToEnd;
using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace Baton.DevHost.Tests.Kafka;

/// <summary>Kafka transactions on three nodes that are killed.</summary>
[Collection(nameof(RunsAlone))]
public abstract class TransactionFailoverTests(KafkaFailoverCluster fixture, ITestOutputHelper output)
{
    private const int Rounds = 2;
    private static readonly TimeSpan Patience = OneCluster.Patience;

    private LocalCluster Cluster => fixture.Cluster;

    [Fact, Tier(Tier.Nightly)]
    public async Task Each_transfer_is_booked_once_while_partition_leaders_the_coordinator_and_the_applications_are_killed()
    {
        var connection = Clients.Trust(new ClientConfig { BootstrapServers = $"{Cluster.Kafka}" }, Cluster.Tls?.CaFile);
        await using var bank = await Bank.StartAsync("bank", connection, output, callTimeoutSeconds: 30);
        await bank.ProgressAsync("the start");

        for (var round = 0; round < Rounds; round++)
        {
            var coordinator = await CoordinatorAsync();
            var others = (await LeadersAsync(bank.Entries)).Where(node => node != coordinator);
            await KillAsync(others.FirstOrDefault(coordinator), () => bank.ProgressAsync("the kill of a partition leader"));
            await KillAsync(await CoordinatorAsync(), () => bank.ProgressAsync("the kill of the coordinator"));
            await bank.KillApplicationsAsync();
            await bank.ProgressAsync("the kill of the applications");
        }

        await bank.AuditAsync(isLossless: true);

        // The other two have short timeouts, which a failover may take on a busy machine.
        Assert.DoesNotContain(bank.Errors, e => e.Application is ConfluentTeller.Name or "java");
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task A_transaction_over_1000_partitions_is_committed_in_all_of_them_after_its_coordinator_was_killed()
    {
        const string Topic = "wide";
        var (clients, partitions) = (new Clients($"{Cluster.Kafka}", Cluster.Tls?.CaFile), Enumerable.Range(0, 1_000).ToList());
        using var admin = clients.Admin();
        await admin.CreateTopicsAsync([new() { Name = Topic, NumPartitions = partitions.Count }], new() { RequestTimeout = Patience });
        using var producer = clients.Producer(c => (c.TransactionalId, c.TransactionTimeoutMs) = (Topic, 600_000));
        producer.InitTransactions(Patience);

        await WriteToAllAsync("aborted");
        producer.AbortTransaction(Patience);
        await WriteToAllAsync("committed");
        await KillAsync(await CoordinatorAsync(), () => Task.Run(() => producer.CommitTransaction(Patience)));

        using var consumer = clients.Consumer(c => c.EnablePartitionEof = false);
        consumer.Assign(partitions.Select(p => new TopicPartitionOffset(Topic, p, Offset.Beginning)));
        var read = partitions.ConvertAll(_ => consumer.Consume(Patience));
        Assert.Equal(partitions, read.Select(r => r.Partition.Value).Order());
        Every.Item(read, r => Assert.Equal("committed"u8.ToArray(), r.Message.Value));
        await admin.DeleteTopicsAsync([Topic], new DeleteTopicsOptions { RequestTimeout = Patience });

        Task WriteToAllAsync(string text)
        {
            producer.BeginTransaction();
            return Task.WhenAll(partitions.Select(p => producer.ProduceAsync(new TopicPartition(Topic, p), Clients.Message(text))));
        }
    }

    private async Task KillAsync(int node, Func<Task> meanwhileAsync)
    {
        output.WriteLine($"killing {Cluster.NodeId(node)}");
        await Cluster.KillNodeAsync(node);
        await meanwhileAsync();
        await Cluster.StartNodeAsync(node, CancellationToken.None);
        await Cluster.Client.WaitForNodesAsync(Cluster.NodeCount, Patience, CancellationToken.None);
    }

    private async Task<int> CoordinatorAsync() => (await LeadersAsync(MetadataChannel.Name)).Single();

    private async Task<List<int>> LeadersAsync(string channelPrefix)
    {
        List<ChannelView> channels = [];
        await ClusterClient.UntilAsync($"{channelPrefix} has leaders", HaveLeadersAsync, Patience, CancellationToken.None);
        return channels.ConvertAll(c => Cluster.NodeIndex(c.Leader!));

        async Task<bool> HaveLeadersAsync()
        {
            var topology = await Cluster.Client.TopologyAsync(CancellationToken.None);
            channels = [.. topology.Channels.Where(c => c.Name.StartsWith(channelPrefix, StringComparison.Ordinal))];
            return channels.TrueForAll(c => c.Leader is not null);
        }
    }

    public sealed class OnAzurite(KafkaFailoverCluster fixture, ITestOutputHelper output)
        : TransactionFailoverTests(fixture, output), IClassFixture<KafkaFailoverCluster>;

    public sealed class AsDeployed(DeployedKafkaCluster fixture, ITestOutputHelper output)
        : TransactionFailoverTests(fixture, output), IClassFixture<DeployedKafkaCluster>;
}
