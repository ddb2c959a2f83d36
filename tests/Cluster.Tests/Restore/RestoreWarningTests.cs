using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.Core.Runtime.Text;

namespace Baton.Cluster.Tests.Restore;

/// <summary>The plan says what a restore will really do, and no option hides that.</summary>
public sealed class RestoreWarningTests
{
    private static readonly string[] Table = ["cleanup.policy=compact", "max.compaction.lag.ms=60000"];

    [Theory, Tier(Tier.Nightly)]
    [InlineData("log out", "add --group app")]
    [InlineData("log --group app", "also write out")]
    [InlineData("in", "also write log, out")]
    public Task A_part_of_an_application_is_named_with_the_command_for_all_of_it(string part, string warning) => RunAsync(async cluster =>
    {
        var (app, at) = await Counter.CreateAsync(cluster);

        var result = await cluster.Operator.RunAsync($"topics restore {part} --at {at} --replace --yes --json");
        Assert.Contains(warning, result.Error, StringComparison.Ordinal);
        Assert.False((await app.StateAsync()).IsExact);

        var whole = await cluster.ExpectAsync($"{Counter.CommandsIn(result.Error)[0]} --yes");
        Assert.DoesNotContain("stays", whole, StringComparison.Ordinal);
        await app.AssertExactAsync(2);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_second_restore_that_completes_the_first_gets_no_warning_of_its_topic() => RunAsync(async cluster =>
    {
        var (app, at) = await Counter.CreateAsync(cluster);
        await cluster.ExpectAsync($"topics restore log --at {at} --replace --yes");

        var output = await cluster.ExpectAsync($"topics restore out --group app --at {at} --replace --yes");

        Assert.DoesNotContain("stays", output, StringComparison.Ordinal);
        await app.AssertExactAsync(2);
    });

    [Fact]
    public Task The_advice_works_for_a_time_before_the_applications_first_commit_and_its_last_topic() => RunAsync(async cluster =>
    {
        var app = new Counter(cluster);
        await app.Primary.RunAsync(new CreateTopic("in", 1), new CreateTopic("log", 1));
        var at = await app.MarkAsync();
        await app.Primary.RunAsync(new CreateTopic("out", 1));
        await app.FeedAndRunAsync(2);

        var plan = await cluster.ExpectAsync($"topics restore log --at {at} --replace --dry-run", 0, "also write out");
        await cluster.ExpectAsync($"{Counter.CommandsIn(plan)[0]} --yes", 0, "from their start");

        Assert.Equal(new CounterState(Consumed: "", Counted: 0, Output: "0 1"), await app.StateAsync());
    });

    [Fact, Tier(Tier.Nightly)]
    public Task One_topic_of_a_restore_returns_by_its_id_only_with_a_warning() => RunAsync(async cluster =>
    {
        var (app, at) = await Counter.CreateAsync(cluster);
        await cluster.ExpectAsync($"topics restore log out --group app --at {at} --replace --yes");

        await cluster.ExpectAsync("topics restore log --replace --yes", 0, $"--undo {(await app.RestoresAsync())[0].Id}");
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(false, "no longer finds up to 1 messages of its input in")]
    [InlineData(true, "does not return in topic in, because it was deleted and created again")]
    public Task Input_that_a_rewound_group_no_longer_finds_is_named(bool isRecreated, string warning) => RunAsync(async cluster =>
    {
        var (app, at) = await Counter.CreateAsync(cluster);
        if (isRecreated)
        {
            await app.Primary.RunAsync(new DeleteTopic("in"), new CreateTopic("in", 1));
        }
        else
        {
            await new AdminClient(app.NewClient()).DeleteRecordsAsync(await new Orders(cluster).PartitionAsync("in"), 3);
        }

        await cluster.ExpectAsync($"topics restore log out --group app --at {at} --replace --dry-run", 0, warning);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_deadline_that_returns_is_named_although_the_present_topic_has_none() => RunAsync(async cluster =>
    {
        var orders = await Orders.CreateAsync(cluster, Table);
        await cluster.ExpectAsync("topics alter orders --delete-config max.compaction.lag.ms --yes");

        await cluster.ExpectAsync(orders.Restore("--replace"), 0, "which erases the replaced topic");
    });

    [Fact]
    public Task The_deadline_of_a_deleted_table_is_named_before_it_replaces_a_topic() => RunAsync(async cluster =>
    {
        var orders = await Orders.CreateAsync(cluster, Table);
        await orders.Primary.RunAsync(new DeleteTopic("orders"), new CreateTopic("orders", 1));

        await cluster.ExpectAsync("topics restore orders --replace --yes", 0, "which erases the replaced topic");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_shorter_retention_that_returns_is_named() => RunAsync(async cluster =>
    {
        var orders = await Orders.CreateAsync(cluster, "retention.ms=3600000");
        await cluster.ExpectAsync("topics alter orders --config retention.ms=-1");

        await cluster.ExpectAsync(orders.Restore("--replace"), 0, "deletes its restored messages");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_timelines_copy_has_no_part_of_the_name_and_warns_of_patterns() => RunAsync(async cluster =>
    {
        await Orders.CreateAndSpoilAsync(cluster);
        await cluster.ExpectEventuallyAsync("timeline", 0, "--as ");

        var printed = Counter.CommandsIn(await cluster.ExpectAsync("timeline"));
        var undo = printed.Single(line => line.Contains("--as ", StringComparison.Ordinal));

        Assert.DoesNotContain("orders", undo.Split("--as ")[1], StringComparison.Ordinal);
        await cluster.ExpectAsync(undo, 0, "subscribes by a pattern");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_group_that_returns_only_in_its_input_is_not_said_to_have_had_no_offsets() => RunAsync(async cluster =>
    {
        var (_, at) = await Counter.CreateAsync(cluster);

        var plan = await cluster.ExpectAsync($"topics restore log --group app --at {at} --replace --dry-run", 0, "Group app also returns");

        Assert.Contains("No group had offsets in this topic then.", plan, StringComparison.Ordinal);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_promoted_secondary_names_the_older_moment_of_its_cut() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var cluster = pair.Cluster;
        var (app, _) = await Counter.CreateAsync(cluster);
        await pair.UntilEqualAsync();
        var behindSince = cluster.Test.GetUtcNow();
        var release = cluster.B.LoseUntilReleased();
        await app.FeedAndRunAsync(2);
        var at = await app.MarkAsync();
        release();
        await cluster.Operator.InsistAsync("verify a b");
        await pair.SupersedeAsync();

        var output = await cluster.ExpectAsync($"topics restore log out --group app --at {at} --replace --yes -c b", 0, "older moment");

        var moment = Assert.Single<RestoreView>(await app.RestoresAsync()).Moment;
        Assert.True(moment <= behindSince);
        Assert.Contains($"Restored topic log to {InWords.Time(moment)}", output, StringComparison.Ordinal);
        await app.AssertExactAsync(4);
    });

    private static Task RunAsync(Func<TestCluster, Task> test) => TestCluster.RunAsync(KafkaScenario.Smallest, test);
}
