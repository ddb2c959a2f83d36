using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;
using static Baton.Cluster.Tests.Pairs.Mirroring.SyncTopicsTests;

namespace Baton.Cluster.Tests.Commands;

/// <summary>What <c>rpo --topic</c> waits for, and what it refuses.</summary>
public sealed class TopicRpoTests
{
    [Fact, Tier(Tier.Nightly)]
    public Task A_topic_is_called_safe_only_when_the_secondary_has_its_history() => RunAsync(async (cluster, a, b) =>
    {
        var resume = await StallAsync(cluster.A, Records);
        await a.AppendAsync("pay-0", "earlier");

        await cluster.ExpectAsync(Choose, 1, "has not caught up within 30 s");
        await cluster.ExpectAsync("promote --force --dry-run -c b", 0, "not safe yet: pay.");
        await cluster.ExpectAsync("status -c a", 1, "! RPO 0 topics: not safe yet: pay.");
        await cluster.A.Nodes[0].RestartAsync();
        await a.AppendAsync("logs-0", "the next leader is up");
        await AssertWaitsAsync(cluster, cluster.ExpectAsync(Choose, 0, Safe), resume);

        Assert.Equal("earlier", await b.TextsAsync("pay-0"));
        await a.UntilTimelineSaysAsync("RPO 0 is on for the topics pay*.");
    });

    [Fact]
    public Task It_refuses_what_it_could_not_keep() => RunAsync(async (cluster, a, _) =>
    {
        await cluster.Pair.AttachAsync("--exclude logs");
        await cluster.ExpectAsync(Choose);

        await cluster.ExpectAsync("rpo 5s --topic pay -c a", 2, "--topic needs the bound 0 or off");
        await cluster.ExpectAsync("rpo 0 --topic a/b --yes -c a", 1, "not a valid pattern");
        await cluster.ExpectAsync("rpo 0 --topic pay --yes -c b", 1, "b is a secondary");
        await cluster.ExpectAsync("rpo 0 --topic other --topic l* --yes -c a", 1, "leave out logs");
        await cluster.ExpectAsync("rpo off --topic pay -c a", 1, "by the pattern 'pay*'");
        await cluster.ExpectAsync("attach b --exclude pay --yes -c a", 0, "not safe, because not mirrored: pay.");
        await cluster.ExpectAsync("status -c a", 1, "! RPO 0 topics: not safe, because not mirrored: pay.");
        cluster.B.KillForNow();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        await cluster.ExpectAsync("rpo 0 --topic logs --yes -c a", 1, "writes would stop at once");

        Assert.Equal(["pay*"], (await a.MirrorAsync()).SyncTopics!.Patterns);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_topic_that_is_chosen_before_the_first_attach_is_copied_whole() => ShortenedAsync(async (cluster, b) =>
    {
        Assert.Equal(("old", ""), (await b.TextsAsync("pay-0"), await b.TextsAsync("logs-0")));
        await cluster.ExpectEventuallyAsync("promote --force --dry-run -c b", 0, $"{Safe}.");
    });

    [Fact]
    public Task A_shortened_topic_is_copied_anew_when_it_is_chosen() => ShortenedAsync(async (cluster, b) =>
    {
        await cluster.ExpectAsync("rpo 0 --topic logs --yes -c a", 0, "safe in every promotion: logs, pay.");

        cluster.A.KillForNow();
        await cluster.Pair.PromoteAsync();
        Assert.Equal("old", await b.TextsAsync(await b.ChannelOfAsync("logs")));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_pair_with_RPO_0_does_not_give_up_its_copy_of_a_shortened_topic() => ShortenedAsync(async (cluster, _) =>
    {
        await cluster.ExpectAsync("rpo 0 --yes -c a");

        await cluster.ExpectAsync("rpo 0 --topic logs --yes -c a", 1, "older records are not safe: logs.");
    });

    /// <summary>Chooses <c>pay</c>, and then attaches the secondary without the old record of each topic.</summary>
    private static Task ShortenedAsync(Func<TestCluster, RegionClient, Task> test) => TestCluster.RunAsync(Pair.Plan, async cluster =>
    {
        var a = cluster.A.Client;
        await a.RunAsync(new CreateTopic("pay", 1), new CreateTopic("logs", 1));
        await cluster.ExpectAsync(Choose, 0, "not safe without a secondary: pay.");
        await a.AppendAsync("pay-0", "old");
        await a.AppendAsync("logs-0", "old");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        await cluster.ExpectAsync("status -c a", 0, "but RPO 0 needs a secondary.");
        await cluster.ExpectAsync("attach a --yes -c b", 1, "would retire acknowledged records");

        await cluster.Pair.AttachAndVerifyAsync("--since 10s");
        await test(cluster, cluster.B.Client);
    });
}
