using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Promotion;

namespace Baton.Cluster.Tests.Pairs.Mirroring;

/// <summary>Mirroring together with what else a cluster does: failovers, replicas and retention.</summary>
public sealed class MirrorFailoverTests
{
    private static readonly string[] Trimming =
        ["Wal:WritesPerSecond=0", "Node:SnapshotEveryRecords=100", "Wal:MaxSegmentBlocks=3", "Wal:RetainMs=0", "Wal:SnapshotsKept=1"];

    /// <summary>No heartbeat is missed before a frozen node resumes.</summary>
    private static readonly string[] OnlyPings = ["Failover:HeartbeatTimeoutMs=300000", "Failover:PingTimeoutMs=200"];

    [Fact, Tier(Tier.Nightly)]
    public Task Leaders_of_both_clusters_die_under_load_before_and_after_a_promotion_and_replicas_follow_across_the_gap() =>
        Pair.RunAsync(Pair.Plan with { Nodes = 2, Settings = ["Placement:LeaderPolicy=Spread"] }, async pair =>
        {
            var (a, b) = (pair.Primary, pair.Secondary);
            string[] channels = ["t-0", "t-1", "t-2", "t-3"];
            await a.RunAsync(new CreateTopic("t", channels.Length, 2));

            await WriteThroughFailoversAsync(pair, channels, "before");
            b.Region.Nodes.ToList().ForEach(node => node.KillForNow());
            await Task.WhenAll(channels.Select(channel => a.AppendAsync(channel, "lost")));
            await a.UntilReplicatedAsync(channels);
            a.Region.KillForNow();
            await Task.WhenAll(b.Region.Nodes.Select(b.StartNodeAsync));
            await pair.PromoteAsync();
            await pair.ReattachAsync();
            await WriteThroughFailoversAsync(pair, channels, "after");

            await Task.WhenAll(a.UntilReplicatedAsync(channels), b.UntilReplicatedAsync(channels));
            Assert.DoesNotContain("lost", await a.TextsAsync(channels[0]), StringComparison.Ordinal);
            Assert.Equal("lost lost lost lost", await a.SalvageAsync("t-"));
        });

    [Fact, Tier(Tier.Gate)]
    public Task A_new_secondary_begins_where_retention_has_left_the_log_and_nothing_that_it_lacks_is_deleted() =>
        TestCluster.RunAsync(Pair.Plan with { Settings = Trimming }, async cluster =>
        {
            var pair = cluster.Pair;
            var (a, b) = (pair.Primary, pair.Secondary);
            await a.RunAsync(new CreateTopic("t", 1));
            await TrimAsync(a, beyondLsn: 1);

            await pair.AttachAsync();
            await UntilEqualAsync(pair);

            b.Region.Nodes[0].KillForNow();
            var kept = (await a.AppendAsync("t-0", "kept")).LastLsn;
            for (var i = 0; i < 20; i++)
            {
                await AppendManyAsync(a);
            }

            Assert.Contains(new Entry(kept, "kept"), await a.ReadAsync("t-0"));
            await b.StartNodeAsync(b.Region.Nodes[0]);
            await TrimAsync(a, kept);
            await UntilEqualAsync(pair);

            await pair.PromoteAsync();
            await TrimAsync(b, beyondLsn: LogGap.LsnsPerEpoch + kept);
            await pair.AttachAsync();
            await UntilEqualAsync(pair);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task Pings_replace_a_frozen_leader_of_a_secondary_and_its_successor_serves_what_retention_has_left() =>
        TestCluster.RunAsync(Pair.Plan with { Nodes = 2, Settings = [.. Trimming, .. OnlyPings] }, async cluster =>
        {
            var pair = cluster.Pair;
            var (a, b) = (pair.Primary, pair.Secondary);
            await a.RunAsync(new CreateTopic("t", 1, 2));
            await TrimAsync(a, beyondLsn: 1);
            await pair.AttachAsync();
            await UntilEqualAsync(pair);
            var frozen = await b.LeaderAsync("t-0");

            frozen.Pause(TimeSpan.FromMinutes(1));
            await b.ReadAsync("t-0");

            Assert.NotSame(frozen, await b.LeaderAsync("t-0"));
            await a.AppendAsync("t-0", "after");
            await cluster.EventuallyAsync("the successor mirrors", async () => await b.ReadAsync("t-0") is [.., { Text: "after" }]);
            Assert.True(frozen.Process.IsPaused);
            await cluster.UntilAsync("it resumes", () => !frozen.Process.IsPaused);
            await UntilEqualAsync(pair);
        });

    /// <summary>Kills and restarts each node of both clusters in turn, while every partition is written to.</summary>
    private static async Task WriteThroughFailoversAsync(Pair pair, string[] channels, string mark)
    {
        var failovers = FailOverAsync();
        var acknowledged = await Task.WhenAll(channels.Select(WriteAsync));
        await failovers;
        await pair.AssertEqualAsync();
        foreach (var (channel, entries) in channels.Zip(acknowledged))
        {
            Assert.Equal(entries, (await pair.Secondary.ReadAsync(channel)).Where(e => e.Text.StartsWith(mark, StringComparison.Ordinal)));
        }

        async Task FailOverAsync()
        {
            foreach (var (region, index) in new[] { (pair.Secondary, 0), (pair.Primary, 0), (pair.Secondary, 1), (pair.Primary, 1) })
            {
                var node = region.Region.Nodes[index];
                node.KillForNow();
                await region.UntilReplacedAsync(node);
                await pair.UntilConnectedAsync();
                await region.StartNodeAsync(node);
            }
        }

        async Task<List<Entry>> WriteAsync(string channel)
        {
            var entries = new List<Entry>();
            while (!failovers.IsCompleted)
            {
                var text = $"{mark}{entries.Count}";
                entries.Add(new Entry((await pair.Primary.AppendAsync(channel, text)).LastLsn, text));
                await pair.Cluster.AdvanceAsync(TimeSpan.FromMilliseconds(200));
            }

            return entries;
        }
    }

    private static Task<AppendResponse> AppendManyAsync(RegionClient region) => region.AppendAsync("t-0", Enumerable.Repeat("m", 50));

    private static Task TrimAsync(RegionClient region, long beyondLsn) => region.Cluster.EventuallyAsync("retention deletes", async () =>
    {
        await AppendManyAsync(region);
        return (await region.SendAsync<ReadResponse>("channels/t-0/messages?max=1")).Problem?.FirstAvailable > beyondLsn;
    });

    // Retention may move the beginning of both logs between the two reads.
    private static async Task UntilEqualAsync(Pair pair)
    {
        await pair.UntilEqualAsync();
        await pair.Cluster.EventuallyAsync(
            "the logs are equal",
            async () => (await pair.Primary.DescribeAsync()).SequenceEqual(await pair.Secondary.DescribeAsync(), StringComparer.Ordinal));
    }
}
