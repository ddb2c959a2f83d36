using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Repair;

/// <summary>A repair in a pair loses nothing that either cluster has, and its advice can be followed to the end.</summary>
public sealed class PairRepairTests
{
    private const string Journals = "__journals";

    /// <summary>What a repair adds to a topic's configs if both copies of some commands are lost.</summary>
    private const string Hold = "\"baton.cleanup\":\"held\",";

    [Theory]
    [InlineData(true, true, Journals)]
    [InlineData(false, true, Journals)]
    [InlineData(true, false, Journals)]
    [InlineData(false, false, Journals)]
    [InlineData(true, true, Journals, MetadataChannel.Name)]
    public Task Records_definitions_and_offsets_outlast_a_loss_at_either_cluster(bool hasRpoZero, bool atPrimary, params string[] lost) =>
        RunAsync(hasRpoZero, async pair =>
        {
            var region = (atPrimary ? pair.Primary : pair.Secondary).Region;
            var before = Definitions.Of(pair.Cluster.A);
            await region.CrashAndLoseAsync(lost);

            await pair.Cluster.ExpectAsync($"repair --yes -c {region}");

            await AssertWholeAsync(pair);
            Assert.Equal(before, Definitions.Of(pair.Cluster.A).Select(line => line.Replace(Hold, "", StringComparison.Ordinal)));
        });

    [Theory, Tier(Tier.Nightly)]
    [ExtraData(true)]
    [InlineData(false)]
    public Task A_repair_refuses_until_the_secondary_is_back(bool hasRpoZero) => RunAsync(hasRpoZero, async pair =>
    {
        var startSecondary = pair.Cluster.B.LoseUntilReleased();
        await pair.Cluster.A.CrashAndLoseAsync(Journals);

        await pair.Cluster.ExpectAsync("repair --yes -c a", 1, "Start, upgrade or repair b");
        startSecondary();
        await pair.Cluster.ExpectEventuallyAsync("repair --yes -c a");

        await AssertWholeAsync(pair);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_primary_whose_secondary_is_lost_for_good_is_repaired_after_the_advised_detach(bool hasRpoZero) =>
        RunAsync(hasRpoZero, async pair =>
        {
            pair.Cluster.B.KillForNow();
            await pair.Cluster.A.CrashAndLoseAsync(Journals);
            var refusal = await pair.Cluster.ExpectAsync("repair __metadata --yes -c a", 1, "`baton detach b --gone`");

            foreach (var advised in refusal.Split('`').Where(part => part.StartsWith("baton ", StringComparison.Ordinal)))
            {
                await pair.Cluster.ExpectAsync($"{advised["baton ".Length..]} --yes -c a");
            }

            await pair.Cluster.ExpectAsync("repair --yes -c a");

            await pair.Primary.AppendAsync("late-0", "next");
            await pair.Cluster.ExpectEventuallyAsync("status -c a");
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_damaged_primary_that_was_replaced_is_repaired_and_fails_back() => RunAsync(hasRpoZero: true, async pair =>
    {
        await pair.Cluster.A.CrashAndLoseAsync(Journals);
        await pair.PromoteAsync();

        var output = await pair.Cluster.ExpectAsync("repair --yes -c a");
        await pair.AttachAndVerifyAsync();
        await pair.SwitchOverAsync();

        Assert.DoesNotContain("promote", output, StringComparison.Ordinal);
        await AssertWholeAsync(pair);
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(Journals)]
    [InlineData("a-ch0")]
    public Task A_new_pair_switches_over_after_the_loss_of_its_configuration_record(string lost) => Pair.RunAsync(Pair.Plan, async pair =>
    {
        await pair.Cluster.ExpectAsync("rpo 0 --yes -c a");
        await pair.Cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        await (lost == Journals ? Task.CompletedTask : pair.Cluster.FlushJournalsAsync());
        await pair.Cluster.A.CrashAndLoseAsync(lost);

        await pair.Cluster.ExpectAsync("repair --yes -c a");

        await pair.Cluster.ExpectEventuallyAsync("status -c a");
        await pair.SwitchOverAsync();
    });

    [Theory]
    [ExtraData(Journals)]
    [InlineData("a-ch0")]
    public Task A_channel_without_a_topic_gets_its_messages_back_from_the_secondary(string lost) => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var (primary, large) = (pair.Primary, new string('x', 600_000));
        await pair.Cluster.ExpectAsync("rpo 0 --yes -c a");
        await primary.AppendAsync("a-ch0", "first", large);
        var txnId = await primary.BeginAsync("a-ch0", "committed");
        await primary.AppendAsync("a-ch0", large, "between");
        Assert.Equal(200, await primary.CommitAsync("a-ch0", txnId));
        await primary.AppendAsync("a-ch0", "last");
        var before = await primary.ReadAsync("a-ch0");
        await (lost == Journals ? Task.CompletedTask : pair.Cluster.FlushJournalsAsync());
        await pair.Cluster.A.CrashAndLoseAsync(lost);

        await pair.Cluster.ExpectAsync("repair --yes -c a");

        Assert.Equal(before, await primary.ReadAsync("a-ch0"));
        await primary.AppendAsync("a-ch0", "next");
        await pair.Cluster.ExpectEventuallyAsync("status -c a");
        await pair.SwitchOverAsync();
        var texts = await pair.Primary.TextsAsync("b-ch0");
        Assert.Equal("first large large between committed last next", texts.Replace(large, "large", StringComparison.Ordinal));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_channel_without_a_topic_waits_for_a_slow_secondary() => RunWithPlainMessagesAsync(async pair =>
    {
        await pair.Cluster.A.CrashAndLoseAsync("a-ch0");
        foreach (var node in pair.Cluster.B.Nodes)
        {
            Tap.Intercept(node, "POST /replicated", async (http, next) =>
            {
                await Task.Delay(TimeSpan.FromSeconds(10), pair.Cluster.Test, http.RequestAborted);
                await next(http);
            });
        }

        await pair.Cluster.ExpectAsync("repair --yes -c a");

        Assert.Equal("first second", await pair.Primary.TextsAsync("a-ch0"));
    });

    [Theory]
    [InlineData("repair --yes -c a")]
    [InlineData("repair a-ch0 --yes -c a")]
    public Task A_channel_without_a_topic_is_not_repaired_while_the_secondary_is_away(string repair) =>
        RunWithPlainMessagesAsync(async pair =>
        {
            var startSecondary = pair.Cluster.B.LoseUntilReleased();
            await pair.Cluster.A.CrashAndLoseAsync("a-ch0");

            await pair.Cluster.ExpectAsync(repair, 1, "`baton repair a-ch0 --without-secondary`");
            startSecondary();
            await pair.Cluster.ExpectEventuallyAsync(repair);

            Assert.Equal("first second", await pair.Primary.TextsAsync("a-ch0"));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_repair_without_the_secondary_still_takes_its_copy_if_it_responds() => RunWithPlainMessagesAsync(async pair =>
    {
        await pair.Cluster.A.CrashAndLoseAsync("a-ch0");

        await pair.Cluster.ExpectAsync("repair --without-secondary --yes -c a");

        Assert.Equal("first second", await pair.Primary.TextsAsync("a-ch0"));
    });

    [Fact]
    public Task A_partition_is_not_repaired_without_the_secondary() => RunAsync(hasRpoZero: true, async pair =>
    {
        await pair.Cluster.FlushJournalsAsync();
        var startSecondary = pair.Cluster.B.LoseUntilReleased();
        await pair.Cluster.A.CrashAndLoseAsync("late-0");

        await pair.Cluster.ExpectAsync("repair --without-secondary --yes -c a", 1, "Start, upgrade or repair b");
        startSecondary();
        await pair.Cluster.ExpectEventuallyAsync("repair --yes -c a");

        await AssertWholeAsync(pair);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_deleted_topic_is_repaired_once_it_is_restored() => RunAsync(hasRpoZero: false, async pair =>
    {
        await pair.Primary.AppendAsync("late-0", "unflushed");
        await pair.Cluster.ExpectEventuallyAsync("verify a b");
        await pair.Cluster.FlushJournalsAsync();
        await pair.Cluster.ExpectAsync("topics delete late --yes -c a");
        await pair.Cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        await pair.Cluster.A.CrashAndLoseAsync("late-0");

        await pair.Cluster.Operator.RunAsync("topics restore late -c a");
        await pair.Cluster.ExpectEventuallyAsync("repair --yes -c a");

        await pair.Cluster.ExpectEventuallyAsync("verify a b");
        Assert.Equal("first committed unflushed", await pair.Primary.TextsAsync(await pair.Primary.ChannelOfAsync("late")));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_second_repair_does_not_wait_for_the_metadata_once_for_each_partition() => RunAsync(hasRpoZero: false, async pair =>
    {
        await pair.Cluster.ExpectAsync("topics create wide --partitions 40 -c a");
        for (var repairs = 0; repairs < 2; repairs++)
        {
            await pair.Cluster.ExpectEventuallyAsync("verify a b");
            await pair.Cluster.A.CrashAndLoseAsync(Journals);
            var beganAt = pair.Cluster.Now;

            await pair.Cluster.ExpectAsync("repair --yes -c a");

            Assert.InRange((pair.Cluster.Now - beganAt).TotalSeconds, 0, 45);
        }
    });

    private static Task RunWithPlainMessagesAsync(Func<Pair, Task> test) => Pair.RunAsync(Pair.Plan, async pair =>
    {
        await pair.Cluster.ExpectAsync("rpo 0 --yes -c a");
        await pair.Primary.AppendAsync("a-ch0", "first", "second");
        await pair.Cluster.FlushJournalsAsync();
        await test(pair);
    });

    private static Task RunAsync(bool hasRpoZero, Func<Pair, Task> test) => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var cluster = pair.Cluster;
        if (hasRpoZero)
        {
            await cluster.ExpectAsync("rpo 0 --yes -c a");
        }

        await cluster.A.Nodes[0].RestartAsync();
        await pair.UntilConnectedAsync();
        await cluster.ExpectAsync("topics create late --config retention.ms=86400000 -c a");
        await cluster.ExpectAsync("users add webshop -c a");
        var client = new KafkaClient(cluster, "app", new ClientOptions());
        var (producer, id) = await Producer.InitAsync(client, "app");
        await pair.Primary.AppendAsync("late-0", "first");
        await pair.Primary.RunAsync(new CreateConsumerGroup("g"), new CommitOffset("g", "late", 0, 2));
        var transaction = new TransactionalProducer(client, "app", producer, id);
        await transaction.AddPartitionsAsync(new TopicPartitions("late", [0]));
        await transaction.SendAsync("late", 0, new Message(-1, "key", "committed"));
        await transaction.SendOffsetsAsync(new GroupMetadata("copiers"), "late", new TxnOffsetCommitPartition(0, 1));
        await transaction.EndAsync(commits: true);
        await cluster.ExpectEventuallyAsync("verify a b");
        await test(pair);
    });

    private static async Task AssertWholeAsync(Pair pair)
    {
        await pair.Cluster.ExpectEventuallyAsync("verify a b");
        foreach (var region in (RegionClient[])[pair.Primary, pair.Secondary])
        {
            Assert.Equal("first committed", await region.TextsAsync(await region.ChannelOfAsync("late")));
            var groups = Definitions.MetadataOf(region.Region).Groups;
            Assert.Equal(2, groups["g"].OffsetOf("late", 0)?.Offset);
            Assert.Equal(2, groups["copiers"].OffsetOf("late", 0)?.Offset);
        }

        await pair.Primary.AppendAsync(await pair.Primary.ChannelOfAsync("late"), "next");
        await pair.Cluster.ExpectEventuallyAsync("verify a b");
    }
}
