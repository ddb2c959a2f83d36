using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Text;
using Baton.Node.Log.Channels;

namespace Baton.Cluster.Tests.Repair;

/// <summary>What outlasts the loss of the metadata's journal or own log: its definitions, and its history.</summary>
public sealed class LostJournalTests
{
    private const string Journals = "__journals", LostToDamage = "lost to damage";

    private static readonly ClusterPlan Plan = new() { Nodes = 1, Gateways = 1 };

    [Theory]
    [InlineData("topics create late --config retention.ms=86400000")]
    [InlineData("topics alter t --config retention.ms=999999999999")]
    [InlineData("topics delete t --yes")]
    [InlineData("users rotate webshop --immediately")]
    [InlineData("users grant webshop --acl deny:Read:Topic:Literal:t")]
    public Task A_change_outlasts_the_journal_as_soon_as_it_is_acknowledged(string change) => RunAsync(async cluster =>
    {
        await cluster.ExpectAsync(change);
        var before = Definitions.Of(cluster.A);
        await cluster.A.CrashAndLoseAsync(Journals);

        var output = await cluster.ExpectAsync("repair --yes");

        Assert.Equal(before, Definitions.Of(cluster.A));
        Assert.DoesNotContain("password", output, StringComparison.Ordinal);
    });

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 0)]
    [InlineData(false, 60)]
    [InlineData(true, 60)]
    public Task A_change_outlasts_the_own_log_however_the_journal_was_trimmed(bool failsOver, int seconds) => RunAsync(async cluster =>
    {
        await cluster.ExpectAsync("users rotate webshop --immediately");
        var before = Definitions.Of(cluster.A);
        if (failsOver)
        {
            cluster.A.Nodes[0].Kill(TimeSpan.FromSeconds(1));
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));
        }

        await cluster.AdvanceAsync(TimeSpan.FromSeconds(seconds));
        await cluster.A.Client.RunAsync(new CreateConsumerGroup("later"));
        await cluster.FlushJournalsAsync();
        var journals = cluster.A.Storage.Account.Blobs("wal").Count(blob => blob.Key.StartsWith(Journals, StringComparison.Ordinal));
        await cluster.A.CrashAndLoseAsync(MetadataChannel.Name);

        await cluster.ExpectAsync("repair --yes");

        Assert.Equal(before, Definitions.Of(cluster.A));
        Assert.Equal(seconds > 0, journals == 1);
    });

    [Fact]
    public Task If_both_copies_are_lost_the_repair_names_the_changes_and_no_record_expires() => RunAsync(async cluster =>
    {
        await cluster.ExpectAsync("topics alter t --config retention.ms=60000 --config segment.ms=1000 --yes");
        await cluster.A.Client.AppendAsync("t-0", "kept");
        await cluster.A.Nodes[0].RestartAsync();
        await cluster.ExpectEventuallyAsync("topics alter t --config retention.ms=-1");
        await cluster.ExpectAsync("users rotate webshop --immediately");
        await cluster.A.Client.UntilTimelineSaysAsync("webshop (password)");
        await cluster.FlushJournalsAsync();
        var start = cluster.A.LoseUntilReleased();
        Damage(cluster, "retention.ms\":\"-1");
        Damage(cluster, "PutUser");
        start();
        await cluster.ExpectEventuallyAsync("status", 1, "baton repair");

        var asked = await cluster.ExpectAsync("repair", 1, "Type a to go on");
        await cluster.ExpectAsync("repair --yes");
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(3));

        Assert.Matches("may be lost: .*webshop", asked);
        Assert.Matches("may be lost: .*retention.ms", asked);
        Assert.Equal("kept", await cluster.A.Client.TextsAsync("t-0"));
        await cluster.ExpectAsync("topics alter t --config baton.cleanup=enabled --yes");
        await cluster.UntilAsync("it expires", () => cluster.A.Nodes[0].Service<ChannelTable>().Led("t-0").Log.StartLsn > 1);
    });

    [Theory]
    [InlineData(false)]
    [ExtraData(true)]
    public Task Times_before_a_loss_can_be_restored_and_the_refusal_of_lost_ones_names_the_damage(bool hasTransactions) =>
        RunAsync(async cluster =>
        {
            var a = cluster.A.Client;
            if (hasTransactions)
            {
                await Producer.InitAsync(new KafkaClient(cluster, "app", new ClientOptions()), "app");
            }

            await a.AppendAsync("t-0", "first");
            await a.RunAsync(new CreateConsumerGroup("g"), new CommitOffset("g", "t", 0, 2));
            var readable = await MarkAsync(cluster);
            await a.AppendAsync("t-0", "second");
            await a.RunAsync(new CommitOffset("g", "t", 0, 3));
            await cluster.FlushJournalsAsync();
            var lost = await MarkAsync(cluster);

            // A second repair keeps what the first has kept.
            for (var repairs = 0; repairs < 2; repairs++)
            {
                await cluster.A.CrashAndLoseAsync(Journals);
                await cluster.ExpectAsync("repair --yes", 0, "--as-of");
            }

            await SnapshotAsync(cluster);
            await cluster.ExpectAsync($"topics restore t --at {readable} --as early --yes");
            await cluster.ExpectAsync($"groups reset g --as-of {readable} --yes");
            await cluster.ExpectAsync($"groups reset g --as-of {lost} --yes", 1, LostToDamage);
            await cluster.ExpectAsync(
                $"topics restore t --at {lost} --as late --yes", hasTransactions ? 1 : 0, hasTransactions ? LostToDamage : "");

            Assert.Equal("first", await a.TextsAsync(await a.ChannelOfAsync("early")));
            Assert.Equal(2, Definitions.MetadataOf(cluster.A).Groups["g"].OffsetOf("t", 0)?.Offset);
            Assert.True(hasTransactions || await a.TextsAsync(await a.ChannelOfAsync("late")) == "first second");
        });

    [Fact, Tier(Tier.Nightly)]
    public Task The_history_from_before_a_repair_is_deleted_when_it_leaves_the_window() =>
        TestCluster.RunAsync(Plan with { Settings = ["Wal:RetainRemovedMs=60000"] }, async cluster =>
        {
            await cluster.ExpectAsync("topics create t");
            await cluster.A.CrashAndLoseAsync(Journals);
            await cluster.ExpectAsync("repair --yes");
            var kept = MetadataSegments(cluster).FindAll(name => name.EndsWith(".cmp", StringComparison.Ordinal));
            Assert.NotEmpty(kept);

            await cluster.AdvanceAsync(TimeSpan.FromMinutes(2));
            await SnapshotAsync(cluster);

            Assert.Empty(MetadataSegments(cluster).Intersect(kept, StringComparer.Ordinal));
        });

    private static Task RunAsync(Func<TestCluster, Task> test) => TestCluster.RunAsync(Plan, async cluster =>
    {
        await cluster.ExpectAsync("topics create t");
        await cluster.ExpectAsync("users add webshop");
        await test(cluster);
    });

    private static void Damage(TestCluster cluster, string text)
    {
        while (cluster.A.Storage.DamageLog("__", text) is not null)
        {
            // The own log, the journal and its checkpoints have it.
        }
    }

    private static List<string> MetadataSegments(TestCluster cluster) =>
    [
        .. cluster.A.Storage.Account.Blobs("wal").Select(blob => blob.Key)
            .Where(name => name.StartsWith(MetadataChannel.Name, StringComparison.Ordinal)),
    ];

    /// <summary>Waits for a snapshot of the metadata, after which its history is pruned.</summary>
    private static async Task SnapshotAsync(TestCluster cluster)
    {
        await cluster.ExpectAsync("users add pruner");
        var lsn = Definitions.MetadataOf(cluster.A).LastDefinitionLsn;
        var log = cluster.A.Nodes[0].Service<ChannelTable>().Led(MetadataChannel.Name).Log;
        await cluster.UntilAsync("a snapshot is taken", () => log.Storage.Manifest.SnapshotLsn >= lsn);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
    }

    private static async Task<string> MarkAsync(TestCluster cluster)
    {
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        var at = InWords.ExactTime(cluster.Test.GetUtcNow());
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        return at;
    }
}
