using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Node.Pairs.Mirroring;
using static Baton.Cluster.Tests.Pairs.Mirroring.SyncTopicsTests;

namespace Baton.Cluster.Tests.Pairs.Mirroring;

/// <summary>The cut of a pair while one of its topics does not arrive.</summary>
public sealed class KeptCutTests
{
    private const string DryRun = "promote --force --dry-run -c b";

    [Fact, Tier(Tier.Nightly)]
    public Task A_restored_topic_holds_the_cut_of_the_others_and_the_status_says_so() => RunAsync(async (cluster, a, b) =>
    {
        await a.RunAsync(new CreateTopic("extra", 1));
        await a.AppendAsync("extra-0", "old");
        await cluster.ExpectAsync("topics delete extra --yes -c a");
        await cluster.Pair.UntilEqualAsync();
        await StallTopicAsync(cluster.A, "extra");

        await cluster.ExpectAsync("topics restore extra -c a");
        await (await BeginTransferAsync(cluster.A, "extra")).EndAsync(commits: true);
        await a.AppendAsync("logs-0", "plain");
        await cluster.B.Nodes[0].RestartAsync();

        await cluster.ExpectEventuallyAsync("status -c a", 1, "The cut of all topics may wait for extra.");
        await cluster.ExpectEventuallyAsync(DryRun, 0, "The cut would set aside");
        await cluster.ExpectAsync(DryRun, 0, "Incomplete topics: extra.");
        cluster.A.KillForNow();
        await cluster.Pair.PromoteAsync();
        Assert.Equal(("", "plain"), (await b.TextsAsync("pay-0"), await b.TextsAsync("logs-0")));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_restarted_primary_gives_the_age_of_a_stalled_cut_as_its_secondary_does() => RunAsync(async (cluster, a, b) =>
    {
        await StallTopicAsync(cluster.A, "logs");
        await (await BeginTransferAsync(cluster.A)).EndAsync(commits: true);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(60));

        await cluster.A.Nodes[0].RestartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));

        var ageMs = (await b.MirrorAsync()).Cut!.AgeMs!.Value;
        Assert.InRange((await a.MirrorAsync()).Links[0].CutAgeMs!.Value, Math.Max(60_000, ageMs - 2_000), ageMs + 2_000);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_promotion_under_RPO_0_does_not_claim_a_topic_whose_logs_it_lacks() => RunAsync(async (cluster, a, b) =>
    {
        await cluster.Pair.AttachAsync("--exclude extra");
        await a.AppendAsync("extra-0", "old");
        await cluster.ExpectAsync("topics delete extra --yes -c a");
        await cluster.Pair.AttachAsync("--include *");
        await cluster.ExpectAsync("rpo 0 --yes -c a");
        await StallTopicAsync(cluster.A, "extra");

        _ = cluster.Operator.RunAsync("topics restore extra -c a");

        await cluster.ExpectEventuallyAsync(DryRun, 0, "Incomplete topics: extra.");
        Assert.False((await b.MirrorAsync()).Cut!.KeepsAcknowledged);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_group_keeps_its_offset_on_a_restored_topic_that_no_cut_has_covered_yet() => RunAsync(async (cluster, a, b) =>
    {
        await a.AppendAsync("logs-0", "read", "unread");
        await a.RunAsync(new CreateConsumerGroup("readers"), new CommitOffset("readers", "logs", 0, 2));
        await cluster.Pair.UntilEqualAsync();
        await cluster.ExpectAsync("topics delete logs --yes -c a");
        await StallTopicAsync(cluster.A, "logs");

        await cluster.ExpectAsync("topics restore logs -c a");
        await cluster.ExpectEventuallyAsync(DryRun, 0, "Incomplete topics: logs.");
        cluster.A.KillForNow();
        await cluster.Pair.PromoteAsync();

        var group = (await b.SendAsync<MetadataAnswer>("metadata/groups/readers")).Value.Group!;
        Assert.Equal((2, "read unread"), (Assert.Single(group.Offsets!).Offset, await b.TextsAsync("logs-0")));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Only_the_restored_one_of_the_chosen_topics_is_not_safe_until_it_has_caught_up() => RunAsync(async (cluster, a, _) =>
    {
        await a.RunAsync(new CreateTopic("pay2", 1));
        await a.AppendAsync("pay2-0", "old");
        await cluster.ExpectAsync(Choose);
        await cluster.ExpectAsync("topics delete pay2 --yes -c a");
        var resume = await StallTopicAsync(cluster.A, "pay2");

        var restore = cluster.Operator.RunAsync("topics restore pay2 -c a");

        await cluster.EventuallyAsync("pay2 is incomplete", async () => (await a.MirrorAsync()).Links[0].IncompleteTopics is ["pay2"]);
        Assert.Equal(["pay Safe", "pay2 Unconfirmed"], (await a.MirrorAsync()).SyncTopics!.Topics.Select(t => $"{t.Name} {t.Protection}"));
        resume();
        await restore;
        await cluster.ExpectEventuallyAsync(DryRun, 0, $"{Safe}, pay2.");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_replaced_leader_of_the_secondary_retires_no_topic() => Pair.RunAsync(Pair.Plan with { Nodes = 2 }, async pair =>
    {
        await pair.Primary.RunAsync(new CreateTopic("pay", 1));
        await pair.UntilEqualAsync();
        var node = await pair.Secondary.LeaderAsync("pay-0");
        var (old, state) = (node.Service<ChannelTable>().Find("pay-0")!.Log, node.Service<MetadataCopy>().State);
        await pair.Secondary.MoveAsync("pay-0", pair.Cluster.B.Nodes.Single(other => other != node));

        await node.Service<DivergedTopics>().RetireAsync(state.Topics["pay"], old, state.Mirror!.Version, default);

        await pair.UntilEqualAsync();
        Assert.Equal(state.Topics["pay"].TopicId, Assert.Single(await pair.Secondary.TopicsAsync()).TopicId);
    });

    [Fact]
    public Task A_former_primary_has_a_cut_from_the_switchover_on() => RunAsync(async (cluster, a, _) =>
    {
        await a.AppendAsync("logs-0", "earlier");
        await StallTopicAsync(cluster.B, "logs");
        await cluster.ExpectAsync("switchover b --yes -c a");

        await (await BeginTransferAsync(cluster.B)).EndAsync(commits: true);

        await cluster.ExpectEventuallyAsync("promote --force --dry-run -c a", 0, "The cut would set aside");
        cluster.B.KillForNow();
        await cluster.Operator.InsistAsync("promote --primary-timeout 1 --yes -c a");
        Assert.Equal(("", "earlier"), (await a.TextsAsync("pay-0"), await a.TextsAsync("logs-0")));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_complete_sync_acknowledges_no_commit_whose_records_have_not_arrived(bool reportsCut) =>
        RunAsync(async (cluster, a, _) =>
        {
            await a.RunAsync(new CreateTopic("extra", 1));
            await cluster.ExpectAsync(Choose);
            await cluster.ExpectAsync("topics delete extra --yes -c a");
            var resume = await StallTopicAsync(cluster.A, "logs");
            var transaction = await BeginTransferAsync(cluster.A);
            await cluster.ExpectAsync("topics restore extra -c a");
            await cluster.ExpectEventuallyAsync(DryRun, 0, "Incomplete topics: extra.");

            var commit = transaction.EndAsync(commits: true);
            await cluster.EventuallyAsync("it is decided", async () => await a.TextsAsync("logs-0") == "logged");
            var tap = MirrorTap.ChangeMetadata(
                cluster.A.Nodes[0], request => reportsCut ? request : request with { Cut = null, IncompleteTopics = null });
            (await StallAsync(cluster.A, SyncTopicsTests.Metadata))();

            await AssertWaitsAsync(cluster, commit, resume + tap.Remove);
        });

    /// <summary>Has a primary take the fetches of one topic for those of an unknown one. Returns what ends that.</summary>
    internal static async Task<Action> StallTopicAsync(Region primary, string topic)
    {
        var tap = Tap.Intercept(primary.Nodes[0], Records, MirrorTap.Hide(topic));

        // An open stream ends at the first acknowledgement with the unknown name, within half a second.
        await primary.Client.Cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
        return tap.Remove;
    }
}
