using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Kafka.Messages;
using Baton.Node.Cluster;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Cluster.Tests.Pairs.Mirroring;

/// <summary>An asynchronous pair in which <c>pay</c> has RPO 0, and <c>logs</c> has not.</summary>
public sealed class SyncTopicsTests(ITestOutputHelper output)
{
    internal const string Choose = "rpo 0 --topic pay* --yes -c a", Safe = "safe in every promotion: pay";
    internal const string Records = "POST /mirror/fetch", Metadata = "POST /mirror/metadata";

    private static readonly TimeSpan AWhile = TimeSpan.FromSeconds(10);

    [Theory]
    [InlineData("")]
    [InlineData(" --keep-all")]
    [InlineData(" --rpo-was-off")]
    public Task Clients_see_only_what_a_promotion_keeps_while_another_topic_loses_records(string flag) => RunAsync(async (cluster, a, b) =>
    {
        await cluster.ExpectAsync(Choose, 0, Safe);
        await a.AppendAsync("pay-0", "kept");
        await StallAsync(cluster.A, Records);

        var sent = ProducerAt(cluster.A).SendAsync("pay", 0, Text("kafka"));
        Assert.Equal(503, (await a.AppendOnceAsync("pay-0", "http", cluster.A.Nodes[0].Host)).Status);
        await a.AppendAsync("logs-0", "lost");

        Assert.False(sent.IsCompleted);
        Assert.Equal(("kept", "kept", "lost"), (await a.TextsAsync("pay-0"), await FetchAsync(cluster.A), await a.TextsAsync("logs-0")));
        cluster.A.KillForNow();
        await cluster.ExpectAsync("promote --dry-run --primary-timeout 1 -c b", 0, Safe);
        await cluster.Operator.InsistAsync($"promote --primary-timeout 1 --yes -c b{flag}");
        await b.AppendAsync("pay-0", "alone");
        Assert.Equal(("kept alone", ""), (await b.TextsAsync("pay-0"), await b.TextsAsync("logs-0")));
        await cluster.ExpectAsync("rpo -c b", 0, "not safe without a secondary: pay.");
        await cluster.ExpectAsync("status -c b", 0, "but RPO 0 needs a secondary.");
    });

    [Fact]
    public Task The_choice_survives_a_switchover_a_promotion_and_a_failback() => RunAsync(async (cluster, _, _) =>
    {
        var pair = cluster.Pair;
        await cluster.ExpectAsync(Choose);
        foreach (var change in new Func<Task>[] { pair.SwitchOverAsync, FailBackAsync })
        {
            await change();

            await cluster.ExpectEventuallyAsync("status -c a", 0, Safe);
            await cluster.ExpectEventuallyAsync("status -c b", 0, Safe);
            var resume = await StallAsync(pair.Primary.Region, Records);
            await AssertWaitsAsync(cluster, pair.Primary.AppendAsync("pay-0", "next"), resume);
        }

        async Task FailBackAsync()
        {
            await pair.SupersedeAsync();
            await pair.AttachAsync();
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_choice_is_confirmed_again_by_each_primary_after_a_failback() => RunAsync(async (cluster, _, _) =>
    {
        await cluster.ExpectAsync(Choose);
        await cluster.Pair.SupersedeAsync();
        await cluster.Pair.AttachAsync();
        await cluster.ExpectEventuallyAsync("status -c b", 0, Safe);
        for (var switchover = 0; switchover < 2; switchover++)
        {
            await cluster.Pair.SwitchOverAsync();

            await cluster.ExpectEventuallyAsync("status -c a", 0, Safe);
            await cluster.ExpectEventuallyAsync("status -c b", 0, Safe);
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_topic_is_created_grown_deleted_and_created_again_only_with_the_secondary() => RunAsync(async (cluster, a, b) =>
    {
        await cluster.ExpectAsync(Choose);
        MetadataCommand[] changes =
            [new CreateTopic("pay2", 1), new GrowTopic("pay2", 2), new DeleteTopic("pay"), new CreateTopic("pay", 1)];
        foreach (var (index, change) in changes.Index())
        {
            var resume = await StallAsync(cluster.A, Metadata);
            var changed = a.RunAsync(change);
            await a.RunAsync(new CreateTopic($"other{index}", 1));
            await AssertWaitsAsync(cluster, changed, resume);
        }

        await a.AppendAsync("pay2-1", "grown");
        await a.AppendAsync(await a.ChannelOfAsync("pay"), "again");
        cluster.A.KillForNow();
        await cluster.Pair.PromoteAsync();

        Assert.Equal(("grown", "again"), (await b.TextsAsync("pay2-1"), await b.TextsAsync(await b.ChannelOfAsync("pay"))));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_commit_and_the_records_behind_it_wait_for_the_cut_although_they_have_arrived(bool restartsSecondary) =>
        RunAsync(async (cluster, a, b) =>
        {
            var transaction = await BeginTransferAsync(cluster.A);
            await cluster.ExpectAsync(Choose, 0, Safe);
            var resume = await StallAsync(cluster.A, Metadata);

            var commit = transaction.EndAsync(commits: true);
            await cluster.EventuallyAsync("the other topic goes on", async () => await a.TextsAsync("logs-0") == "logged");
            var behind = a.AppendAsync("pay-0", "behind");
            await cluster.AdvanceAsync(AWhile);

            Assert.Equal("", await FetchAsync(cluster.A));
            Assert.DoesNotContain(await b.ReadAsync("pay-0", query: "&isolation=all"), entry => entry.Text == "behind");
            await (restartsSecondary ? cluster.B.Nodes[0].RestartAsync() : Task.CompletedTask);
            await AssertWaitsAsync(cluster, Task.WhenAny(commit, behind), resume);
            await Task.WhenAll(commit, behind);
            cluster.A.KillForNow();
            await cluster.Pair.PromoteAsync();
            Assert.Equal(("paid behind", "logged"), (await b.TextsAsync("pay-0"), await b.TextsAsync("logs-0")));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_restarted_leader_shows_nothing_that_the_secondary_lacks() => RunAsync(async (cluster, a, _) =>
    {
        await cluster.ExpectAsync(Choose);
        var resume = await StallAsync(cluster.A, Records);
        await a.AppendOnceAsync("pay-0", "unconfirmed", cluster.A.Nodes[0].Host);

        await cluster.A.Nodes[0].RestartAsync();
        var read = a.TextsAsync("pay-0");
        await a.AppendAsync("logs-0", "goes on");

        await AssertWaitsAsync(cluster, read, resume);
        Assert.Equal("unconfirmed", await read);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_node_that_was_out_of_the_cluster_assumes_the_choice_until_it_has_caught_up() =>
        RunAsync(Pair.Plan with { Nodes = 3 }, async (cluster, a, _) =>
        {
            var node = await a.LeaderAsync("pay-0");
            var role = node.Services.GetRequiredService<MirrorRole>();
            var joined = node.Services.GetRequiredService<MetadataCopy>().Joined;
            node.Pause(3 * AWhile);
            await a.UntilReplacedAsync(node);
            await cluster.Pair.UntilConnectedAsync();
            await cluster.ExpectAsync(Choose, 0, Safe);

            await joined;

            Assert.True(role.HasRpoZero("pay-0") && role.HasRpoZero("logs-0"));
            await cluster.UntilAsync("it has caught up", () => !role.HasRpoZero("logs-0"));
            Assert.True(role.HasRpoZero("pay-0"));
        });

    [Fact]
    public Task Without_the_secondary_other_topics_go_on_even_on_the_same_connection_until_the_choice_ends() =>
        RunAsync(Pair.Plan with { Settings = ["Kafka:MaxBatchesInFlight=16"] }, async (cluster, a, _) =>
        {
            await cluster.ExpectAsync(Choose);
            var (shared, _) = await Producer.InitAsync(ClientAt(cluster.A, "shared"));
            await shared.SendAsync("logs", 0, Text("first"));
            cluster.B.KillForNow();

            var waiting = shared.SendAsync("pay", 0, Text("waited"));
            var first = await TimeAsync(cluster, shared, "logs", 5);
            var later = await TimeAsync(cluster, shared, "logs", 30);
            var crowd = Enumerable.Range(0, 40).Select(n => ProducerAt(cluster.A, $"p{n}").SendAsync("pay", 0, Text("crowd"))).ToList();
            var beside = await TimeAsync(cluster, ProducerAt(cluster.A), "logs", 30);

            output.WriteLine($"longest: first {first.Max()}, later {later.Max()}, beside a crowd {beside.Max()} ms");
            Assert.InRange(first.Max(), 0, 15_000);
            Assert.InRange(later.Concat(beside).Max(), 0, 1_000);
            Assert.DoesNotContain(crowd.Append(waiting), sent => sent.IsCompleted);
            await cluster.ExpectAsync("status -c a", 1, "baton rpo off --topic");
            await cluster.ExpectAsync("rpo off -c a", 0, "RPO 0 stays for pay*");
            await cluster.ExpectAsync("rpo off --topic * -c a", 0, "b has not heard of this");
            await waiting;
            Assert.Single(await a.ReadAsync("pay-0"), entry => entry.Text == "waited");
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_chosen_topic_goes_on_while_the_primary_is_alone_and_is_safe_again_afterwards() => RunAsync(async (cluster, a, b) =>
    {
        await cluster.ExpectAsync(Choose);
        await cluster.Pair.SetWitnessAsync(AWhile);

        var bringBack = cluster.B.LoseUntilReleased();
        await a.AppendAsync("pay-0", "alone");
        await a.RunAsync(new CreateTopic("pay2", 1));
        await (await BeginTransferAsync(cluster.A)).EndAsync(commits: true);

        Assert.Equal("alone paid", await a.TextsAsync("pay-0"));
        var status = await cluster.ExpectAsync("status -c a", 1, "not safe while the primary continues alone: pay");
        Assert.DoesNotContain("rpo off", status, StringComparison.Ordinal);
        bringBack();
        await cluster.ExpectEventuallyAsync("status -c a", 0, Safe);
        Assert.Equal("alone paid", await b.TextsAsync("pay-0"));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_chosen_topic_takes_writes_after_an_automatic_promotion() => RunAsync(async (cluster, a, b) =>
    {
        await cluster.ExpectAsync(Choose);
        await cluster.Pair.SetWitnessAsync(AWhile);
        await a.AppendAsync("pay-0", "first");

        cluster.A.KillForNow();
        await cluster.EventuallyAsync("b has attached a", async () => await b.MirrorAsync() is { TakesWrites: true, Links: [_] });
        await b.AppendAsync("pay-0", "second");

        Assert.Equal("first second", await FetchAsync(cluster.B));
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(Choose)]
    [ExtraData("rpo 0 --yes -c a")]
    public Task A_new_leader_serves_the_confirmed_records_without_the_secondary(string rpo) =>
        RunAsync(Pair.Plan with { Nodes = 2 }, async (cluster, a, _) =>
        {
            await cluster.ExpectAsync(rpo);
            await a.AppendAsync("pay-0", "confirmed");
            var leader = await a.LeaderAsync("pay-0");
            cluster.B.KillForNow();
            Assert.Equal(503, (await a.AppendOnceAsync("pay-0", "unconfirmed", leader.Host)).Status);

            var next = cluster.A.Nodes.Single(node => node != leader);
            await a.MoveAsync("pay-0", next);

            var page = await a.CallAsync<ReadResponse>(next.Host, "channels/pay-0/messages?from=1");
            Assert.Equal(["confirmed"], Entry.Of(page.Value).Select(entry => entry.Text));
            Assert.Equal(503, (await a.CallAsync<ReadResponse>(next.Host, "channels/pay-0/messages?from=2")).Status);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task With_70_ms_between_the_regions_another_topic_is_as_fast_as_before() => RunAsync(async (cluster, _, _) =>
    {
        cluster.Network.RegionRoundTrip = TimeSpan.FromMilliseconds(70);
        var logs = ProducerAt(cluster.A, "logs");
        var pay = ProducerAt(cluster.A, "pay");
        var before = await MeasureAsync();

        await cluster.ExpectAsync(Choose);
        var after = await MeasureAsync();

        output.WriteLine($"mean ms of logs and pay: {before} before, {after} after");
        Assert.InRange(after.Logs, 0, before.Logs + 5);
        Assert.InRange(after.Pay, before.Pay + 70, before.Pay + 300);

        async Task<(double Logs, double Pay)> MeasureAsync()
        {
            var times = await Task.WhenAll(TimeAsync(cluster, logs, "logs", 200), TimeAsync(cluster, pay, "pay", 200));
            return (times[0].Skip(1).Average(), times[1].Skip(1).Average());
        }
    });

    internal static Task RunAsync(Func<TestCluster, RegionClient, RegionClient, Task> test) => RunAsync(Pair.Plan, test);

    /// <summary>Rejects a route of mirroring at a primary. Returns what ends that.</summary>
    internal static async Task<Action> StallAsync(Region primary, string route)
    {
        var tap = Tap.Reject(primary.Nodes[0], route, new ApiError(ApiErrorCode.Unavailable, "stalled"));
        await primary.Client.Cluster.UntilAsync("the request in flight has ended", () => tap.Count > 0);
        return tap.Remove;
    }

    /// <summary>Opens a transaction that writes "paid" to <c>pay</c>, and "logged" to <paramref name="other"/>.</summary>
    internal static async Task<TransactionalProducer> BeginTransferAsync(Region primary, string other = "logs", int timeoutMs = 30_000)
    {
        var transaction = await TransactionalProducer.InitAsync(ClientAt(primary, "transactional"), "transfers", timeoutMs);
        await transaction.AddPartitionsAsync(new TopicPartitions("pay", [0]), new TopicPartitions(other, [0]));
        await transaction.SendAsync("pay", 0, Text("paid"));
        await transaction.SendAsync(other, 0, Text("logged"));
        return transaction;
    }

    internal static async Task AssertWaitsAsync(TestCluster cluster, Task request, Action resume)
    {
        await cluster.AdvanceAsync(AWhile);
        Assert.False(request.IsCompleted, $"It did not wait. {request.Exception}");
        resume();
        await request;
    }

    private static Task RunAsync(ClusterPlan plan, Func<TestCluster, RegionClient, RegionClient, Task> test) =>
        Pair.RunAsync(plan, async pair =>
        {
            await pair.Primary.RunAsync(new CreateTopic("pay", 1), new CreateTopic("logs", 1));
            await pair.UntilEqualAsync();
            await test(pair.Cluster, pair.Primary, pair.Secondary);
        });

    private static Message Text(string value) => new(-1, "key", value);

    private static KafkaClient ClientAt(Region region, string name) => new(region.Client.Cluster, name, new() { PinnedTo = region });

    private static Producer ProducerAt(Region region, string name = "producer") => new(ClientAt(region, name), id: null);

    private static async Task<string> FetchAsync(Region region)
    {
        var client = ClientAt(region, "reader");
        var log = await Consumer.ReadAllAsync(client, Partition.Of(await client.TopicAsync("pay")).Single());
        return string.Join(' ', log.Messages.Select(message => message.Value));
    }

    /// <summary>The virtual milliseconds that each of some writes takes.</summary>
    private static async Task<List<double>> TimeAsync(TestCluster cluster, Producer producer, string topic, int count)
    {
        var times = new List<double>();
        while (times.Count < count)
        {
            var next = cluster.AdvanceAsync(TimeSpan.FromMilliseconds(cluster.Random.Next(200, 400)));
            var began = cluster.Now;
            await producer.SendAsync(topic, 0, Text("timed"));
            times.Add((cluster.Now - began).TotalMilliseconds);
            await next;
        }

        return times;
    }
}
