using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Storage.Wal.Store;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Cluster.Tests.Pairs.Mirroring;

/// <summary>Topics of a pair through changes, switchovers, promotions and failbacks.</summary>
public sealed class MirroredTopicsTests
{
    private static readonly Dictionary<string, string> EagerCompaction = new(StringComparer.Ordinal)
    {
        ["cleanup.policy"] = "compact",
        ["segment.ms"] = "1",
        ["min.cleanable.dirty.ratio"] = "0",
        ["delete.retention.ms"] = "0",
    };

    [Fact, Tier(Tier.Nightly)]
    public Task Both_clusters_expire_a_quiet_topic_and_compact_a_compacted_one() =>
        Pair.RunAsync(Pair.Plan with { Settings = ["Node:MaxCleanupDelayMs=0"] }, async pair =>
        {
            var (a, b) = (pair.Primary, pair.Secondary);
            await a.RunAsync(new CreateTopic("brief", 1), new CreateTopic("table", 1, Config: EagerCompaction));
            await a.AppendAsync("brief-0", "one", "two");
            MessageBody[] updates = [new("old"u8.ToArray(), Key: "k"), new("new"u8.ToArray(), Key: "k")];
            _ = (await a.SendAsync<AppendResponse>("channels/table-0/messages", new AppendRequest(updates))).Value;
            await pair.Cluster.EventuallyAsync("it is mirrored", async () => await b.TextsAsync("brief-0") == "one two");

            await a.RunAsync(new UpdateTopicConfig("brief", Config("retention.ms", "1")));

            foreach (var region in (RegionClient[])[a, b])
            {
                await pair.Cluster.EventuallyAsync(
                    $"{region} has cleaned both",
                    async () => await region.TextsAsync("brief-0") == "" && await region.TextsAsync("table-0") == "new");
                var logs = region.Region.Nodes[0].Services.GetRequiredService<WalStore>();
                await pair.Cluster.EventuallyAsync(
                    $"{region} has erased the records", async () => (await logs.ReadManifestAsync("brief-0", default))?.FirstLsn >= 3);
            }
        });

    [Fact, Tier(Tier.Nightly)]
    public Task Topics_configs_partitions_deletions_and_offsets_follow_and_the_secondary_rejects_changes() =>
        Pair.RunAsync(Pair.Plan, async pair =>
        {
            var (a, b) = (pair.Primary, pair.Secondary);
            await a.RunAsync(new CreateTopic("kept", 1), new CreateTopic("gone", 1), new CreateTopic("again", 1));
            await a.AppendAsync("kept-0", "one", "two", "three");
            await a.AppendAsync("again-0", "old");
            await pair.AssertEqualAsync();

            await a.RunAsync(new GrowTopic("kept", 2), new UpdateTopicConfig("kept", Config("retention.ms", "-1")));
            await a.RunAsync(new DeleteTopic("gone"), new DeleteTopic("again"), new CreateTopic("again", 1));
            await a.RunAsync(new CreateConsumerGroup("group"), new CommitOffset("group", "kept", 0, 2));
            await a.AppendAsync("kept-1", "grown");
            await a.AppendAsync(await a.ChannelOfAsync("again"), "new");
            var (node, delete) = (a.Region.Nodes[0].Host, new DeleteMessagesRequest(3));
            Assert.Equal(200, (await a.CallAsync<DeletedMessages>(node, "channels/kept-0/messages/delete", delete)).Status);

            string[] expected = ["again/0 : 1:new", "kept/0 [retention.ms, -1]: 3:three", "kept/1 [retention.ms, -1]: 1:grown"];
            Assert.Equal(expected, await pair.AssertEqualAsync());
            Assert.Equal(2, Assert.Single((await b.SendAsync<MetadataAnswer>("metadata/groups/group")).Value.Group!.Offsets!).Offset);
            Problem?[] rejected =
            [
                (await b.SendAsync<AppendResponse>("channels/kept-0/messages", RegionClient.Messages("no"))).Problem,
                (await b.TryAsync(new DeleteTopic("kept"))).Problem,
                (await b.TryAsync(new CreateTopic("own"))).Problem,
                (await b.TryAsync(new CommitOffset("group", "kept", 0, 0))).Problem,
            ];
            Every.Item(rejected, problem => Assert.Equal((409, a.Id), (problem?.Status, problem?.Primary)));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_failback_makes_the_logs_equal_whatever_each_side_did_and_the_lost_records_stay_in_the_salvage() =>
        Pair.RunAsync(Pair.Plan, async pair =>
        {
            var (a, b) = (pair.Primary, pair.Secondary);
            string[] topics = ["t-tail", "t-grown", "t-deleted-old", "t-deleted-new"];
            await a.RunAsync([.. topics.Select(topic => new CreateTopic(topic, 1))]);
            await Task.WhenAll(topics.Select(topic => a.AppendAsync($"{topic}-0", "both")));
            var open = await a.BeginAsync("t-tail-0", "open");
            await pair.AssertEqualAsync();

            b.Region.Nodes[0].KillForNow();
            var lost = await a.AppendAsync("t-tail-0", "lost1", "lost2");
            await a.RunAsync(new GrowTopic("t-grown", 2), new DeleteTopic("t-deleted-old"));
            await a.RunAsync(new CreateTopic("t-only-old", 1), new CreateTopic("t-twice", 1));
            await a.AppendAsync("t-grown-1", "lost3");
            await a.AppendAsync("t-only-old-0", "lost4");
            await a.AppendAsync("t-twice-0", "lost5");
            a.Region.KillForNow();
            await b.StartNodeAsync(b.Region.Nodes[0]);
            await pair.PromoteAsync();

            Assert.Equal(409, await b.CommitAsync("t-tail-0", open));
            Assert.InRange((await b.AppendAsync("t-tail-0", "new")).FirstLsn, lost.LastLsn + 1, long.MaxValue);
            await b.RunAsync(new DeleteTopic("t-deleted-new"), new CreateTopic("t-twice", 1));
            Assert.InRange((await b.AppendAsync("t-twice-0", "new")).FirstLsn, 2, long.MaxValue);
            await pair.ReattachAsync();

            await pair.AssertEqualAsync();
            Assert.Equal("both new", await a.TextsAsync("t-tail-0"));
            var salvage = await a.SalvageAsync("t-");
            Assert.Contains("lost1 lost2 lost3 lost4 lost5", salvage, StringComparison.Ordinal);
            Assert.DoesNotContain("new", salvage, StringComparison.Ordinal);

            await pair.SwitchOverAsync();
            await a.AppendAsync("t-tail-0", "back");
            await pair.AssertEqualAsync();
            Assert.Equal("both new back", await b.TextsAsync("t-tail-0"));
            Assert.Equal(salvage, await a.SalvageAsync("t-"));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_transaction_and_a_stamped_append_continue_after_a_switchover() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var (a, b) = (pair.Primary, pair.Secondary);
        await a.RunAsync(new CreateTopic("t", 1));
        var idempotent = RegionClient.Messages("a", "b") with { Producer = new ProducerStamp("till", 1) };
        var first = (await a.SendAsync<AppendResponse>("channels/t-0/messages", idempotent)).Value;
        var open = await a.BeginAsync("t-0", "txn");

        await pair.SwitchOverAsync();

        var again = (await b.SendAsync<AppendResponse>("channels/t-0/messages", idempotent)).Value;
        Assert.Equal((first.FirstLsn, first.LastLsn), (again.FirstLsn, again.LastLsn));
        Assert.Equal(200, await b.CommitAsync("t-0", open));
        Assert.Equal(["t/0 : 1:a 2:b 4:txn"], await pair.AssertEqualAsync());
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_restored_topic_continues_in_the_logs_of_both_clusters_and_the_timeline_says_so() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var (a, b) = (pair.Primary, pair.Secondary);
        await a.RunAsync(new CreateTopic("t", 1), new CreateConsumerGroup("group"), new CommitOffset("group", "t", 0, 2));
        await a.AppendAsync("t-0", "old");
        await pair.AssertEqualAsync();
        var restore = new RestoreTopic("t", Assert.Single(await a.TopicsAsync()).TopicId, "back");
        await a.RunAsync(new DeleteTopic("t"));
        Assert.Equal(a.Id, (await b.TryAsync(restore)).Problem?.Primary);

        await a.RunAsync(restore);

        await a.AppendAsync("back-0", "new");
        Assert.Equal([$"back/0 [baton.restored.by, deleted t {restore.TopicId}]: 1:old 2:new"], await pair.AssertEqualAsync());
        Assert.Equal("t-0", await b.ChannelOfAsync("back"));
        var offset = Assert.Single((await b.SendAsync<MetadataAnswer>("metadata/groups/group")).Value.Group!.Offsets!);
        Assert.Equal(("back", 2), (offset.Topic, offset.Offset));
        await pair.Cluster.EventuallyAsync(
            "the timeline has it", async () => (await b.TimelineAsync()).Exists(e => e.Kind == "topicRestored"));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task An_excluded_topic_replaces_that_of_the_secondary_once_it_is_included() =>
        Pair.RunAsync(Pair.Plan, async pair =>
        {
            var (a, b) = (pair.Primary, pair.Secondary);
            await SetTopicsAsync(pair, "--exclude local*", new TopicFilter(["*"], ["local*"]));
            await pair.CreateAtSecondaryAsync("local", "of-b");
            await a.RunAsync(new CreateTopic("local", 1));
            await a.AppendAsync("local-0", "of-a");

            await pair.UntilEqualAsync();
            Assert.Equal("of-b", await b.TextsAsync("local-0"));
            Assert.Equal(1, (await a.MirrorAsync()).ExcludedCount);

            await SetTopicsAsync(pair, "--include * --discard", TopicFilter.All);

            Assert.Equal(["local/0 : 1:of-a"], await pair.AssertEqualAsync());
            Assert.Equal("of-b", await b.SalvageAsync("local"));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task An_empty_topic_of_the_secondary_becomes_the_copy_and_keeps_its_channel_names() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var (a, b) = (pair.Primary, pair.Secondary);
        await SetTopicsAsync(pair, "--exclude t", new TopicFilter(["*"], ["t"]));
        await pair.CreateAtSecondaryAsync("t");
        await a.RunAsync(new CreateTopic("t", 1));
        await a.AppendAsync("t-0", "one");
        Assert.Empty(await b.ReadAsync("t-0"));

        await SetTopicsAsync(pair, "--include *", TopicFilter.All);

        Assert.Equal(["t/0 : 1:one"], await pair.AssertEqualAsync());
        Assert.Equal("t-0", await b.ChannelOfAsync("t"));
    });

    [Fact]
    public Task A_lag_limit_stops_writes_when_the_secondary_is_further_behind_and_both_statuses_say_so() =>
        Pair.RunAsync(Pair.Plan, async pair =>
        {
            var (cluster, a, b) = (pair.Cluster, pair.Primary, pair.Secondary);
            await a.RunAsync(new CreateTopic("t", 1));
            await cluster.ExpectAsync("rpo 8000 --yes -c a");
            await pair.AssertEqualAsync();

            b.Region.Nodes[0].KillForNow();

            Assert.Equal(200, (await a.AppendOnceAsync("t-0")).Status);
            await cluster.EventuallyAsync("writes stop", async () => (await a.AppendOnceAsync("t-0")).Status == 503);
            await cluster.EventuallyAsync("the primary reports it", async () => (await a.MirrorAsync()).Problems.Count > 0);
            Assert.NotEmpty((await b.MirrorAsync()).Problems);
            await b.StartNodeAsync(b.Region.Nodes[0]);
            await cluster.EventuallyAsync("writes go on", async () => (await a.AppendOnceAsync("t-0")).Status == 200);
            await pair.AssertEqualAsync();
        });

    private static Dictionary<string, string?> Config(string key, string value) => new(StringComparer.Ordinal) { [key] = value };

    private static async Task SetTopicsAsync(Pair pair, string options, TopicFilter topics)
    {
        await pair.AttachAsync(options);
        await pair.Cluster.EventuallyAsync(
            "the secondary has the filter", async () => await pair.Secondary.MirrorAsync() is { Problems: [] } s && s.Topics == topics);
    }
}
