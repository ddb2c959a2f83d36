using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Kafka;
using Baton.Node.Cluster;
using Microsoft.Extensions.DependencyInjection;
using static Baton.Cluster.Tests.Kafka.Transactions.TransactionSteps;

namespace Baton.Cluster.Tests.Metadata;

/// <summary><c>baton repair</c> of a metadata log that has lost commands.</summary>
public sealed class LostMetadataTests
{
    private static readonly ClusterPlan Plan = new() { Nodes = 2, Gateways = 1, Settings = LogDamage.Settings };

    [Fact]
    public Task A_topic_whose_creation_is_lost_keeps_its_records_and_its_later_commits() => TestCluster.RunAsync(Plan, async cluster =>
    {
        var a = cluster.A.Client;
        await a.RunAsync(new CreateTopic("orders", 2, 1));
        await a.AppendAsync("orders-1", "first");
        await a.RunAsync(new CreateConsumerGroup("g"), new CommitOffset("g", "orders", 1, 2));
        await CrashAsync(cluster.A, lose: "CreateTopic");

        var refused = await cluster.ExpectAsync("repair", 1, "Type a to go on");
        await cluster.ExpectAsync("repair --yes");

        Assert.Matches("topic orders .* orders-0 to orders-1", refused);
        Assert.Contains("baton.cleanup=enabled", refused, StringComparison.Ordinal);
        Assert.Contains("auto.offset.reset", refused, StringComparison.Ordinal);
        await a.AppendAsync("orders-1", "second");
        Assert.Equal("first second", await a.TextsAsync("orders-1"));
        Assert.Equal(2, (await UntilEqualAsync(cluster, cluster.A)).Groups["g"].OffsetOf("orders", 1)?.Offset);
        await cluster.ExpectEventuallyAsync("status");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_topic_whose_deletion_is_lost_stays_deleted_and_its_name_gets_a_new_log() => TestCluster.RunAsync(Plan, async cluster =>
    {
        var a = cluster.A.Client;
        await a.RunAsync(new CreateTopic("t", 1, 1));
        await a.AppendAsync("t-0", "old");
        await a.RunAsync(new DeleteTopic("t"));
        await cluster.EventuallyAsync("t-0 is gone", async () => (await a.TopologyAsync()).Channels.All(c => c.Name != "t-0"));
        await a.RunAsync(new CreateConsumerGroup("g"));
        await CrashAsync(cluster.A, lose: "SoftDeleteTopic");

        await cluster.ExpectAsync("repair --yes", 0, "The deletion of topic t");

        await a.RunAsync(new CreateTopic("t", 1, 1));
        Assert.Equal("", await a.TextsAsync(await a.ChannelOfAsync("t")));
        await cluster.ExpectAsync("topics restore t --as back");
        Assert.Equal("old", await a.TextsAsync("back-0"));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_transaction_whose_beginning_is_lost_cannot_commit_and_blocks_no_reader() => KafkaScenario.RunAsync(Plan, async s =>
    {
        await s.CreateTopicAsync("t");
        var app = await BeginAsync(s.Client, 0);
        await SucceedAsync(s.Client, app.Produce(0, 0));
        await s.Http.RunAsync(new CreateConsumerGroup("g"));
        await CrashAsync(s.Cluster.A, lose: "\"PutTransaction\"");

        await s.Cluster.ExpectAsync("repair --yes");

        using var client = await s.ConnectAsync();
        Assert.NotEmpty(await client.ErrorsAsync(app.Commit));
        var next = await BeginAsync(client, 0);
        await SucceedAsync(client, next.Produce(0, 0), next.Commit);
        Assert.NotEqual(app.Producer.Id, next.Producer.Id);
        Assert.Equal([KafkaError.InvalidProducerIdMapping], await client.ErrorsAsync(app.Add(0)));
        await s.Cluster.EventuallyAsync("the commit is read", async () => (await s.Http.ReadAsync("t-0")).Count == 1);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_repair_takes_lost_commands_from_the_memory_of_another_node() => TestCluster.RunAsync(Plan, async cluster =>
    {
        var a = cluster.A.Client;
        await a.RunAsync(new CreateConsumerGroup("kept"));
        await a.RunAsync(new CreateConsumerGroup("later"));
        await UntilEqualAsync(cluster, cluster.A);
        var restarted = await a.LeaderAsync(MetadataChannel.Name);
        var survivor = cluster.A.Nodes.Single(node => node != restarted);
        await cluster.FlushJournalsAsync();
        cluster.DamageMessage(MetadataChannel.Name, "kept");
        survivor.Pause(TimeSpan.FromSeconds(20));
        restarted.Kill(TimeSpan.Zero);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        Assert.Equal(restarted, await a.LeaderAsync(MetadataChannel.Name));

        await cluster.ExpectAsync("repair", 0, $"from the memory of node {survivor}");

        Assert.Equal(["kept", "later"], (await UntilEqualAsync(cluster, cluster.A)).Groups.Keys);
    });

    private static async Task CrashAsync(Region region, string lose)
    {
        var cluster = region.Client.Cluster;
        await cluster.FlushJournalsAsync();
        var start = region.LoseUntilReleased();
        cluster.DamageMessage(MetadataChannel.Name, lose);
        while (region.Storage.DamageLog("__journals", lose) is not null)
        {
            // The journal keeps a second copy, and checkpoints repeat it.
        }

        start();
        await cluster.ExpectEventuallyAsync("status", 1, "baton repair");
    }

    private static async Task<MetadataState> UntilEqualAsync(TestCluster cluster, Region region)
    {
        var copies = region.Nodes.Select(node => node.Services.GetRequiredService<MetadataCopy>()).ToList();
        await cluster.UntilAsync("all nodes have the same metadata", () => copies.TrueForAll(c => c.State.Equals(copies[0].State)));
        return copies[0].State;
    }
}
