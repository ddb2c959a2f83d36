using System.Text.Json.Nodes;
using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Log.Aged;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Retention;
using Baton.Core.Metadata;
using Baton.Node.Log.Channels;
using Baton.Storage.Wal.Store;

namespace Baton.Cluster.Tests.Commands;

public sealed class EraseCommandTests
{
    private const string Channel = "t-0";

    private static readonly ClusterPlan Plan = new() { Nodes = 1, Gateways = 1 };

    [Theory, Tier(Tier.Nightly)]
    [ExtraData("a")]
    [InlineData("b")]
    public Task It_ends_the_window_on_both_clusters_after_a_confirmation(string asked) => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var cluster = pair.Cluster;
        await WriteAsync(pair.Primary);
        await pair.UntilEqualAsync();
        await DeleteAsync(pair.Primary);
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Matches("kept until .*restore window", await cluster.ExpectAsync($"topics erase t --dry-run -c {asked}"));
        await cluster.ExpectAsync($"topics erase t -c {asked}", 1, "Type t to go on");
        Assert.True(await IsStoredAsync(pair.Primary) && await IsStoredAsync(pair.Secondary));
        await cluster.ExpectAsync($"topics erase t --yes --reason ticket-7 -c {asked}", 0, "the journal");

        foreach (var region in new[] { pair.Primary, pair.Secondary })
        {
            Assert.False(await IsStoredAsync(region));
            await region.UntilTimelineSaysAsync("Erased partition t-0");
            Assert.Matches("By the client secret.*ticket-7", await cluster.ExpectAsync($"timeline -c {region}"));
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task It_names_the_command_for_a_cluster_that_it_cannot_reach() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        await WriteAsync(pair.Primary);
        await pair.UntilEqualAsync();
        pair.Cluster.B.Nodes[0].Kill(TimeSpan.FromHours(1));
        await pair.Primary.AppendAsync(Channel, "unmirrored");
        await DeleteAsync(pair.Primary);

        var output = await pair.Cluster.ExpectAsync("topics erase t --yes -c a", 1, "`baton topics erase t --cluster b`");

        Assert.Contains("for a secondary", output, StringComparison.Ordinal);
        Assert.True(await IsStoredAsync(pair.Primary));
    });

    [Fact]
    public Task It_needs_no_routine_cleanup_and_says_what_keeps_a_blob() =>
        TestCluster.RunAsync(Plan with { Settings = ["Node:CleanupIntervalMs=3600000"] }, async cluster =>
        {
            var a = cluster.A.Client;
            await WriteAsync(a);
            await DeleteAsync(a, beforeLsn: 2);
            await cluster.ExpectAsync("topics erase t --yes", 1, "also have live records");
            Assert.Equal("second", Assert.Single(await a.ReadAsync(Channel, from: 2)).Text);

            await DeleteAsync(a);
            await cluster.A.Nodes[0].Service<WalStore>().PinAsync(Channel, "copy", 1, TimeSpan.FromMinutes(1), default);
            await cluster.ExpectAsync("topics erase t --yes", 1, "for a replica");
            await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
            var json = JsonNode.Parse(await cluster.ExpectAsync("topics erase t --yes --json"))!;

            Assert.True((long)json["clusters"]![0]!["partitions"]![0]!["result"]!["erasedBytes"]! > 0);
            Assert.False(await IsStoredAsync(a));
        });

    [Fact]
    public Task It_waits_for_a_cleanup_that_outlasts_its_requests() => TestCluster.RunAsync(Plan, async cluster =>
    {
        var a = cluster.A.Client;
        await WriteAsync(a);
        await DeleteAsync(a);
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        var cleanup = cluster.A.Nodes[0].Service<ChannelTable>().Partition(Channel).Erasure
            .LockedAsync(() => cluster.AdvanceAsync(TimeSpan.FromMinutes(2)), default);

        await cluster.ExpectAsync("topics erase t --yes");

        Assert.True(cleanup.IsCompleted);
        Assert.False(await IsStoredAsync(a));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_request_for_another_topic_is_refused() => TestCluster.RunAsync(Plan, async cluster =>
    {
        await WriteAsync(cluster.A.Client);

        Assert.Equal(404, (await cluster.A.Client.SendAsync<EraseResponse>($"channels/{Channel}/erase", new EraseRequest(0))).Status);
    });

    private static async Task WriteAsync(RegionClient region)
    {
        await region.RunAsync(new CreateTopic("t", 1, 1));
        await region.AppendAsync(Channel, "first", "second");
    }

    private static async Task DeleteAsync(RegionClient region, long beforeLsn = DeleteMessagesRequest.All)
    {
        var (node, request) = (region.Region.Nodes[0].Host, new DeleteMessagesRequest(beforeLsn));
        Assert.Equal(200, (await region.CallAsync<DeletedMessages>(node, $"channels/{Channel}/messages/delete", request)).Status);
    }

    /// <summary>Whether the segment that begins at LSN 1 exists.</summary>
    private static async Task<bool> IsStoredAsync(RegionClient region) =>
        await new StoredLogs(region.Cluster, region.Region).BlobsAsync($"{Channel}/", "00000001.seg") is [_, ..];
}
