using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;

namespace Baton.Cluster.Tests.ReleasedData;

/// <summary>The channels that b6cc148 left open whole, and what was running goes on. tests/ReleasedData/README.md has the data.</summary>
public sealed class ReleasedChannelsTests
{
    private static readonly Release Data = new("b6cc148", PortOfA: 21_410, PortOfB: 21_411) { Nodes = 2 };
    private static readonly string[] Channels = ["a-ch0", "a-ch1", "orders-0-g2"];

    [Fact]
    public Task Messages_transactions_topics_groups_the_pair_and_the_history_are_as_they_were() => Data.RunAsync(
        clusters => clusters.AssertResponsesAsync("messages", "transactions", "catalogue", "channels", "configuration", "history"));

    [Fact]
    public Task A_repeated_write_appends_nothing_and_new_ones_follow_the_old_end() => Data.RunAsync(async clusters =>
    {
        var before = await Task.WhenAll(Channels.Select(channel => clusters.A.TextsAsync(channel)));

        await clusters.AssertResponsesAsync("repeats");

        Assert.Equal(before, await Task.WhenAll(Channels.Select(channel => clusters.A.TextsAsync(channel))));
        foreach (var channel in Channels)
        {
            var written = await clusters.A.AppendAsync(channel, ReleasedClusters.New);
            Assert.InRange(written.FirstLsn, clusters.Fact<long>($"last LSN of {channel}") + 1, long.MaxValue);
        }

        await clusters.A.RunAsync(new CommitOffset("idle", "orders", 0, 5));
    });

    [Fact]
    public Task Operations_end_and_the_secondary_and_the_replicas_catch_up() => Data.RunAsync(async clusters =>
    {
        Assert.Equal(["move", "rebalance"], clusters.Manifest.UnderWay.Select(id => id.Split('-')[0]));
        foreach (var id in clusters.Manifest.UnderWay)
        {
            var operation = await clusters.EndedAsync(id);

            // Nodes that have not joined again when something is asked of them are failed over, and a failover wins over a move.
            var isOvertaken = operation is { Kind: "move", Error.Code: nameof(ApiErrorCode.Conflict) };
            Assert.True(operation.Status == OperationStatus.Succeeded || isOvertaken, $"{id}: {operation.Error?.Detail}");
        }

        await AssertBroadcastOnceAsync(clusters);
        await clusters.Cluster.EventuallyAsync(
            "b has the message", async () => (await clusters.B.TextsAsync("b-ch0")).Contains("not on b yet", StringComparison.Ordinal));
        var onB = (await clusters.B.ReadAsync("b-ch0")).ConvertAll(entry => entry.Text);
        Assert.Single(onB, "not on b yet");
        Assert.Single(onB, "to a-ch0 as primary of b");
        await clusters.A.UntilReplicatedAsync(Channels);
        await clusters.A.MoveAsync("a-ch1", clusters.Cluster.A.Nodes[1]);
    });

    private static async Task AssertBroadcastOnceAsync(ReleasedClusters clusters)
    {
        var id = clusters.Fact<long>("half-delivered broadcast");
        await clusters.Cluster.EventuallyAsync(
            "nothing of the broadcast is pending",
            async () => (await clusters.A.GetAsync<BroadcastView>($"api/broadcasts/{id}")).State == BroadcastState.Tombstone);
        foreach (var channel in new[] { "a-ch0", "a-ch1", "b-ch0", "b-ch1" })
        {
            var region = channel[0] == 'a' ? clusters.A : clusters.B;
            var first = (await region.SendAsync<ReadResponse>($"channels/{channel}/messages?from=1")).Problem?.FirstAvailable ?? 1;
            var path = $"channels/{channel}/messages?max=1000&from={first}";
            await clusters.Cluster.EventuallyAsync(
                $"{channel} has the broadcast once",
                async () => (await region.SendAsync<ReadResponse>(path)).Value.Messages.Count(m => m.BroadcastId == id) == 1);
        }
    }
}
