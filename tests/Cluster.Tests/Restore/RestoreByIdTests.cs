using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Restore;
using Baton.Node.Cluster;
using GroupMember = Baton.Cluster.Tests.Harness.Clients.GroupMember;

namespace Baton.Cluster.Tests.Restore;

/// <summary>Operators list, follow, cancel and undo the restore of a <see cref="Counter"/>.</summary>
public sealed class RestoreByIdTests
{
    [Fact, Tier(Tier.Nightly)]
    public Task An_undo_returns_topics_and_groups_happens_once_and_can_be_undone() => RunAsync(async (cluster, app, restore) =>
    {
        var undo = Counter.CommandsIn(await cluster.ExpectAsync(restore))[^1];
        await app.FeedAndRunAsync(1);
        await cluster.ExpectAsync($"{undo} --dry-run", 0, "Group app also returns");
        await cluster.ExpectAsync(undo, 1, "Nothing was done");
        await app.AssertExactAsync(5);

        var redo = Counter.CommandsIn(await cluster.ExpectAsync($"{undo} --yes"))[^1];
        await app.AssertExactAsync(4);
        await app.FeedAndRunAsync(2);
        await cluster.ExpectAsync($"{undo} --yes", 0, "was undone already");
        await app.AssertExactAsync(7);

        await cluster.ExpectAsync($"{redo} --yes");
        await app.AssertExactAsync(5);
        await cluster.ExpectAsync(restore, 0, "Nothing was changed");

        // The replaced topics have had more input since the first restore saved the group's offsets.
        var refusal = await cluster.ExpectAsync($"{undo} --yes", 1, "was in use again");
        await cluster.ExpectAsync($"{Counter.CommandsIn(refusal)[0]} --yes", 0, "delete that state");
        await app.AssertExactAsync(7);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Restores_of_the_same_topics_are_undone_in_reverse_order() => RunAsync(async (cluster, app, restore) =>
    {
        await cluster.ExpectAsync(restore.Replace("--group app ", "", StringComparison.Ordinal));
        await cluster.ExpectAsync(restore, 0, "This overlaps");
        await app.AssertExactAsync(2);
        var ids = (await app.RestoresAsync()).Select(view => view.Id).ToList();

        await cluster.ExpectAsync($"topics restore --undo {ids[0]} --yes", 1, $"--undo {ids[1]}");
        await cluster.ExpectAsync($"topics restore --undo {ids[1]} --yes", 0, "only a part of an application");
        await cluster.ExpectAsync($"topics restore --undo {ids[0]} --yes");

        await app.AssertExactAsync(4);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_undo_of_copies_deletes_them() => RunAsync(async (cluster, app, _) =>
    {
        await cluster.ExpectAsync($"topics restore log out --at {await app.MarkAsync()} --as old-*");

        var id = (await app.RestoresAsync())[0].Id;
        var undone = await cluster.ExpectAsync($"topics restore --undo {id} --yes", 0, "Deleted topic old-log");
        Assert.Equal(3, (await app.Primary.TopicsAsync()).Count);

        await cluster.ExpectAsync($"{Counter.CommandsIn(undone)[^1]} --yes", 0, "Restored topic old-log");
        Assert.Equal(5, (await app.Primary.TopicsAsync()).Count);
    });

    [Fact]
    public Task Status_shows_a_waiting_restore_and_its_cancellation_leaves_nothing() => RunAsync(async (cluster, app, restore) =>
    {
        var member = new GroupMember(app.NewClient(), Counter.Group, "in") { SessionTimeoutMs = 300_000 };
        await member.JoinAsync();
        var id = (await cluster.Operator.RunAsync($"{restore} --wait false")).Rows[^1];

        await cluster.ExpectEventuallyAsync("status", 1, $"--cancel {id}");
        await cluster.ExpectAsync($"topics restore --follow {id} --wait false", 0, "1 active member");
        var refusal = await cluster.ExpectAsync($"topics restore log --at {await app.MarkAsync()} --replace --yes", 1);
        Assert.Equal(restore, $"{Counter.CommandsIn(refusal)[0]} --yes");
        await cluster.ExpectAsync($"topics restore --cancel {id}", 0, "was cancelled");
        await member.LeaveAsync();

        await cluster.ExpectAsync($"operation {id} --wait", 1, "was cancelled");
        await cluster.ExpectAsync($"topics restore --follow {id}", 1, "Nothing was changed");
        await cluster.ExpectAsync($"topics restore --undo {id} --yes", 1, "nothing to undo");
        await cluster.ExpectAsync($"topics restore {RestoreRun.StagingPrefix}log", 1, "has not finished");
        await cluster.ExpectAsync("status");
        await app.AssertExactAsync(4);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_restore_that_is_cancelled_before_it_has_a_record_never_begins() => RunAsync(async (cluster, app, restore) =>
    {
        var begins = Tap.Reject(cluster.A.Nodes[0], "POST /restores/begin", 503);
        var id = (await cluster.Operator.RunAsync($"{restore} --wait false")).Rows[^1];

        await cluster.ExpectAsync($"topics restore --cancel {id}", 0, "was cancelled");
        begins.Remove();

        await cluster.ExpectAsync($"operation {id} --wait", 1, "was cancelled");
        await app.AssertExactAsync(4);
        await cluster.ExpectAsync(restore);
        await app.AssertExactAsync(2);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_restore_that_has_swapped_is_not_cancelled() => RunAsync(async (cluster, app, restore) =>
    {
        var (running, skips) = await RestoreCommandTests.HoldAsync(cluster, restore, "skip");
        var id = (await app.RestoresAsync())[0].Id;

        await cluster.ExpectAsync($"topics restore --cancel {id}", 1, $"--undo {id}");
        await cluster.ExpectAsync("status", 1, "their clients wait");
        skips.Remove();

        await cluster.ExpectAsync($"topics restore --follow {id}", 0, "Restored topic out");
        Assert.True((await running).Succeeded);
        await app.AssertExactAsync(2);
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData("--undo restore-0 --yes", 1, "There is no restore restore-0")]
    [InlineData("--cancel restore-0", 1, "There is no restore restore-0")]
    [InlineData("--follow restore-0", 1, "There is no restore restore-0")]
    [InlineData("log --undo restore-0", 2, "Leave a topic out")]
    [InlineData("--cancel restore-0 --dry-run", 2, "Leave --dry-run out")]
    [InlineData("--list --at 1m", 2, "Leave --at out")]
    public Task An_unknown_id_or_a_stray_option_is_refused(string arguments, int exitCode, string text) =>
        TestCluster.RunAsync(KafkaScenario.Smallest, cluster => cluster.ExpectAsync($"topics restore {arguments}", exitCode, text));

    [Fact]
    public Task The_admin_key_is_enough_for_a_restore_and_its_undo() => RunAsync(async (cluster, app, restore) =>
    {
        cluster.Operator.SaveSecrets(cluster.A, secrets => secrets with { FunctionKey = null, ClientSecret = null });

        await cluster.ExpectAsync($"{restore} --dry-run", 0, "could not be counted");
        var undo = Counter.CommandsIn(await cluster.ExpectAsync(restore, 0, "could not be counted"))[^1];
        await cluster.ExpectAsync("topics restore --list", 0, "done");
        await cluster.ExpectAsync($"topics restore --follow {undo.Split(' ')[^1]}");
        await cluster.ExpectAsync($"{undo} --dry-run");
        await cluster.ExpectAsync($"{undo} --yes");

        await app.AssertExactAsync(4);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_secondary_sends_a_cancellation_to_the_primary() => InPairAsync(async pair =>
    {
        var (app, at) = await Counter.CreateAsync(pair.Cluster);
        await pair.Cluster.ExpectAsync($"{CommandOf(at)} -c a");
        await pair.UntilEqualAsync();
        var id = Assert.Single(await app.RestoresAsync()).Id;

        await pair.Cluster.ExpectAsync($"topics restore --cancel {id} -c b", 1, $"--cancel {id} -c a");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_promotion_names_a_restore_whose_result_it_lacks() => InPairAsync(async pair =>
    {
        var (_, at) = await Counter.CreateAsync(pair.Cluster);
        await pair.UntilEqualAsync();
        var primary = pair.Cluster.A.Nodes[0];
        Tap.Rewrite<PortableMetadata>(primary, "POST /mirror/metadata", (_, news) => news with { Cut = null });
        var release = pair.Cluster.B.LoseUntilReleased();
        await pair.Cluster.ExpectAsync($"{CommandOf(at)} -c a", 0, "Cluster b is not mirroring");
        release();
        await pair.Cluster.ExpectEventuallyAsync("topics restore --list -c b", 0, "done");
        pair.Cluster.A.KillForNow();

        var promotion = await pair.Cluster.ExpectAsync("promote --yes -c b", 0, "Do not start its application");

        Assert.Contains("baton topics restore --undo restore-", promotion, StringComparison.Ordinal);
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData("copied", 4, "log out")]
    [InlineData("skip", 2, "log out")]
    [InlineData("skip", 2, "in log out")]
    public Task A_promotion_leaves_topics_and_group_at_one_moment(string step, int messages, string topics) => InPairAsync(async pair =>
    {
        var (app, at) = await Counter.CreateAsync(pair.Cluster);
        var primary = pair.Cluster.A.Nodes[0];

        // So the secondary gets the swap, but no cut with the group's new offset.
        Tap.Rewrite<PortableMetadata>(primary, "POST /mirror/metadata", (_, news) => HasSwapped() ? news with { Cut = null } : news);
        var (running, _) = await RestoreCommandTests.HoldAsync(pair.Cluster, $"{CommandOf(at, topics)} -c a", step);
        await pair.Cluster.ExpectEventuallyAsync("topics restore --list -c b", 0, step == "skip" ? "opening" : "copying");
        await pair.SupersedeAsync();
        await running;

        await app.AssertExactAsync(messages);
        await app.FeedAndRunAsync(1);
        await app.AssertExactAsync(topics.StartsWith("in", StringComparison.Ordinal) ? 3 : 5);

        bool HasSwapped() => primary.Service<MetadataCopy>().State.Restores is [{ IsBeforeSwap: false }];
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData("log out")]
    [InlineData("in log out")]
    public Task A_promoted_secondary_prints_and_runs_the_whole_undo(string topics) => InPairAsync(async pair =>
    {
        var (app, at) = await Counter.CreateAsync(pair.Cluster);
        var undo = Counter.CommandsIn(await pair.Cluster.ExpectAsync($"{CommandOf(at, topics)} -c a"))[^1];
        await pair.UntilEqualAsync();
        await pair.SupersedeAsync();

        var printed = Counter.CommandsIn(await pair.Cluster.ExpectAsync("timeline -c b"));
        Assert.Equal([$"{undo} --cluster b"], printed.Distinct(StringComparer.Ordinal));
        await pair.Cluster.ExpectAsync($"{undo} --yes -c b");

        await app.AssertExactAsync(4);
    });

    private static string CommandOf(string at, string topics = "log out") =>
        $"topics restore {topics} --at {at} --group app --replace --yes";

    private static Task InPairAsync(Func<Pair, Task> test) => Pair.RunAsync(Pair.Plan, test);

    private static Task RunAsync(Func<TestCluster, Counter, string, Task> test) => TestCluster.RunAsync(
        KafkaScenario.Smallest,
        async cluster =>
        {
            var (app, at) = await Counter.CreateAsync(cluster);
            await test(cluster, app, CommandOf(at));
        });
}
