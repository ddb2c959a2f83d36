using System.Text.Json.Nodes;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Pairs.Procedures;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Restore;

namespace Baton.Cluster.Tests.Restore;

/// <summary>The restore of a deleted topic has a record like any other.</summary>
public sealed class DeletedTopicUndoTests
{
    [Theory]
    [InlineData("", "orders")]
    [ExtraData(" --as Old", "Old")]
    public Task It_is_listed_and_its_undo_deletes_the_topic_until_that_is_undone(string options, string target) => RunAsync(async cluster =>
    {
        var orders = await Orders.CreateAsync(cluster);
        await cluster.ExpectAsync("topics delete orders --yes");

        var undo = Assert.Single(Counter.CommandsIn(await cluster.ExpectAsync($"topics restore orders{options}")));

        var restore = Assert.Single(await ListAsync(cluster, cluster.A));
        Assert.Equal((RestoreState.Done, $"baton topics restore orders{options}"), (restore.State, restore.Command));
        Assert.StartsWith($"topics restore --undo {restore.Id}", undo, StringComparison.Ordinal);
        await cluster.ExpectAsync($"topics restore --follow {restore.Id}", 0, $"{target}. It was deleted at");
        await cluster.ExpectAsync($"topics restore --cancel {restore.Id}", 1, "--undo");
        await cluster.ExpectAsync($"{undo} --yes");
        await cluster.ExpectAsync($"{undo} --yes", 0, "already");
        Assert.Empty(await orders.TopicsAsync());

        await cluster.ExpectAsync($"topics restore --undo {(await ListAsync(cluster, cluster.A))[^1].Id} --yes");
        await orders.AssertRestoredAsync(target, usedOffsets: 3, withGroups: true);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task An_undo_leaves_another_topic_of_that_name_alone() => RunAsync(async cluster =>
    {
        var orders = await Orders.CreateAsync(cluster);
        var first = (await orders.Primary.TopicsAsync()).Single().TopicId;
        await orders.Primary.RunAsync(new DeleteTopic("orders"));
        var written = await orders.Primary.RunAsync(new CreateTopic("other", 1), new RestoreTopic("orders", first, "old"));
        await orders.Primary.RunAsync(new DeleteTopic("old"), new CreateTopic("old", 1));

        await cluster.ExpectAsync($"topics restore --undo {Assert.Single(written.Restores!)} --yes", 1, "is not the result");

        Assert.Equal(["old", "other"], await orders.TopicsAsync());
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_record_survives_a_failover_before_the_skip() =>
        TestCluster.RunAsync(new() { Nodes = 2, Gateways = 1 }, async cluster =>
        {
            var orders = await RecreateAsync(cluster);
            var leader = await orders.Primary.LeaderAsync(Core.Cluster.MetadataChannel.Name);
            var skips = cluster.A.Nodes.Select(node => Tap.Reject(node, "POST /restore/skip", 503)).ToList();
            var running = cluster.Operator.RunAsync("topics restore orders --replace --yes");
            await cluster.UntilAsync("the restore is written", () => skips.Exists(tap => tap.Count > 0));

            leader.Kill(StepPoint.Outage);
            skips.ForEach(tap => tap.Remove());
            await running;

            await orders.AssertRestoredAsync("orders", usedOffsets: 1);
            await cluster.Operator.InsistAsync($"topics restore --undo {Assert.Single(await ListAsync(cluster, cluster.A)).Id} --yes");
            Assert.Equal("0:x", await orders.ReadAsync("orders"));
        });

    [Theory, Tier(Tier.Nightly)]
    [ExtraData(false, false, "orders")]
    [ExtraData(true, false, "taken")]
    [ExtraData(true, true, "orders")]
    [InlineData(false, true, "taken")]
    public Task It_is_undone_after_a_promotion_or_a_failback(bool hasRpoZero, bool failsBack, string target) =>
        Pair.RunAsync(Pair.Plan, async pair =>
        {
            var cluster = pair.Cluster;
            var orders = await RecreateAsync(cluster, target);
            await (hasRpoZero ? cluster.ExpectAsync("rpo 0 --yes -c a") : Task.CompletedTask);
            await pair.UntilEqualAsync();
            var restored = await cluster.ExpectAsync($"topics restore orders --as {target} --replace --yes --json -c a");
            await (hasRpoZero ? Task.CompletedTask : pair.UntilEqualAsync());
            cluster.A.KillForNow();
            await pair.PromoteAsync();
            if (failsBack)
            {
                await pair.ReattachAsync();
                await pair.UntilEqualAsync();
                await pair.SwitchOverAsync();
            }

            await orders.AssertRestoredAsync(target, usedOffsets: 3, withGroups: true);
            var json = JsonNode.Parse(restored[restored.IndexOf('{')..(restored.LastIndexOf('}') + 1)])!;
            await cluster.Operator.InsistAsync($"topics restore --undo {json["restoreId"]} --yes -c {pair.Primary}");

            Assert.Equal(target, (string?)json["name"]);
            Assert.Equal("0:x", await orders.ReadAsync(target));
        });

    /// <summary>Deletes the topic, and creates one of this name with one message.</summary>
    private static async Task<Orders> RecreateAsync(TestCluster cluster, string name = "orders")
    {
        var orders = await Orders.CreateAsync(cluster);
        await orders.Primary.RunAsync(new DeleteTopic("orders"));
        await orders.Primary.RunAsync(new CreateTopic(name, 1));
        await orders.WriteAsync(name, "x");
        return orders;
    }

    private static async Task<IReadOnlyList<RestoreView>> ListAsync(TestCluster cluster, Region region) =>
        (await cluster.Operator.GetAsync(region, RestoreRoutes.ListRestores))!.Restores;

    private static Task RunAsync(Func<TestCluster, Task> test) => TestCluster.RunAsync(KafkaScenario.Smallest, test);
}
