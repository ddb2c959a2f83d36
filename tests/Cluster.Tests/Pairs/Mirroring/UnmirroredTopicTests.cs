using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Pairs.Mirroring;

/// <summary>The pair mirrors only <c>orders*</c>, and <c>a</c> has the topic <c>payments</c> with one message.</summary>
public sealed class UnmirroredTopicTests
{
    private static readonly MetadataRequest UsePayments = new([new("payments")], true);

    [Fact, Tier(Tier.Nightly)]
    public Task A_secondary_creates_no_topic_of_its_own() => RunAsync(async (_, _, b) =>
    {
        Assert.Equal(409, (await b.TryAsync(new CreateTopic("payments", 1))).Status);
        Assert.Equal(409, (await b.AppendOnceAsync("other-0")).Status);

        Assert.Empty(await b.TopicsAsync());
    });

    [Fact]
    public Task After_a_switchover_it_is_read_only_until_the_switch_back() => RunAsync(async (cluster, a, _) =>
    {
        using var client = await cluster.ConnectAsync(cluster.A);

        await cluster.Pair.SwitchOverAsync();

        Assert.Equal(409, (await a.AppendOnceAsync("payments-0")).Status);
        Assert.Equal(409, (await a.TryAsync(new GrowTopic("payments", 2))).Status);
        Assert.Equal(KafkaError.NotLeaderOrFollower, await client.ProduceAsync("payments"));
        Assert.Equal([KafkaError.UnknownTopicOrPartition], await client.ErrorsAsync(UsePayments));
        Assert.Equal("paid", await a.TextsAsync("payments-0"));
        await cluster.Pair.SwitchOverAsync();
        await a.AppendAsync("payments-0", "again");
        Assert.Equal("paid again", await a.TextsAsync("payments-0"));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Kafka_clients_use_only_the_primarys_topic_of_a_name_that_both_have() => RunAsync(async (cluster, _, b) =>
    {
        await cluster.Pair.SwitchOverAsync();
        await b.RunAsync(new CreateTopic("payments", 2));
        using var atA = await cluster.ConnectAsync(cluster.A);
        using var atB = await cluster.ConnectAsync(cluster.B);

        Assert.Equal(await atB.LeadersAsync("payments"), await atA.LeadersAsync("payments"));
        Assert.Equal(KafkaError.NotLeaderOrFollower, (await atA.FetchAsync("payments"))[0].Error);
        Assert.Equal(KafkaError.NotLeaderOrFollower, await atA.ProduceAsync("payments"));
        Assert.Equal(KafkaError.None, await atB.ProduceAsync("payments"));
    });

    [Fact]
    public Task A_switchover_waits_until_only_one_cluster_has_its_name() => RunAsync(async (cluster, _, b) =>
    {
        await cluster.ExpectAsync("switchover b --dry-run -c a", 0, "Kafka clients lose such a topic");
        await cluster.Pair.SwitchOverAsync();
        await b.RunAsync(new CreateTopic("payments", 1));

        await cluster.ExpectEventuallyAsync("switchover a --yes -c b", 1, "each has its own payments");

        await cluster.ExpectAsync("topics delete payments --yes -c a");
        await cluster.ExpectEventuallyAsync("switchover a --yes -c b", 0, "a accepts writes");
    });

    [Fact]
    public Task Commands_about_a_former_primarys_topic_are_not_sent_to_the_primary() => RunAsync(async (cluster, a, _) =>
    {
        await cluster.Pair.SwitchOverAsync();
        await cluster.Operator.ConnectAsync(cluster.A);

        var restore = await cluster.Operator.RunAsync("topics restore payments --at 1s --replace --yes");
        Assert.Contains("read-only until cluster a is the primary again", restore.Output, StringComparison.Ordinal);
        Assert.DoesNotMatch("(-c|--cluster) b", restore.Output);

        await cluster.ExpectAsync("topics delete payments --yes");
        await cluster.ExpectAsync("topics restore payments --yes");
        Assert.Equal("paid", await a.TextsAsync("payments-0"));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_salvage_names_it_and_the_cluster_that_has_the_loss() => RunAsync(async (cluster, _, _) =>
    {
        await cluster.Pair.SupersedeAsync();

        await cluster.ExpectEventuallyAsync("salvage -c a", 0, "only on this cluster: payments.");
        await cluster.ExpectEventuallyAsync("salvage --records -c b", 0, "`baton salvage --cluster a`");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_switchover_aborts_its_open_transaction_so_that_readers_get_past_that() => RunAsync(async (cluster, a, _) =>
    {
        var open = await TransactionalProducer.InitAsync(new KafkaClient(cluster, "open", new()), "open", 300_000);
        await open.AddPartitionsAsync(new TopicPartitions("payments", [0]));
        await open.SendAsync("payments", 0, new Message(-1, "key", "open"));
        await a.AppendAsync("payments-0", "later");

        await cluster.Pair.SwitchOverAsync();

        await cluster.EventuallyAsync("it is aborted", async () => await a.TextsAsync("payments-0") == "paid later");
        var refusal = await Assert.ThrowsAsync<KafkaException>(() => open.EndAsync(commits: true));
        Assert.Equal(KafkaError.UnknownProducerId, refusal.Error);
    });

    [Theory]
    [InlineData("promotion")]
    [InlineData("failback")]
    [InlineData("switchover")]
    public Task A_new_primary_creates_it_anew_only_if_asked_to(string change) => RunAsync(async (cluster, _, b) =>
    {
        await (change == "switchover" ? cluster.Pair.SwitchOverAsync() : cluster.Pair.SupersedeAsync());
        await (change == "failback" ? cluster.Pair.AttachAsync() : Task.CompletedTask);
        using var client = await cluster.ConnectAsync(cluster.B);

        Assert.Equal([KafkaError.UnknownTopicOrPartition], await client.ErrorsAsync(UsePayments));
        var refusal = await b.AppendOnceAsync("payments-0");
        Assert.Equal(404, refusal.Status);
        Assert.Contains("baton topics create payments --cluster b", refusal.Text, StringComparison.Ordinal);
        Assert.Empty(await b.TopicsAsync());

        await b.AppendAsync("orders2-0", "mirrored names are created");
        await cluster.ExpectAsync("topics create payments --cluster b");
        Assert.Equal(KafkaError.None, await client.ProduceAsync("payments"));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_failback_with_wider_patterns_warns_that_it_retires_it() => RunAsync(async (cluster, _, _) =>
    {
        await cluster.Pair.SupersedeAsync();

        await cluster.ExpectEventuallyAsync("attach a --include * --dry-run -c b", 0, "retires them: payments.");
    });

    private static Task RunAsync(Func<TestCluster, RegionClient, RegionClient, Task> test) =>
        TestCluster.RunAsync(Pair.Plan, async cluster =>
        {
            await cluster.Pair.AttachAsync("--include orders*");
            await cluster.A.Client.AppendAsync("payments-0", "paid");
            await cluster.Pair.UntilEqualAsync();
            await test(cluster, cluster.A.Client, cluster.B.Client);
        });
}
