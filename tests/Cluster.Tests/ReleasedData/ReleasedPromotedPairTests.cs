using Baton.Cluster.Tests.Harness.Scenarios;

namespace Baton.Cluster.Tests.ReleasedData;

/// <summary>Applications continue on the pair of bea6c7c, whose primary is b. tests/ReleasedData/README.md has the data.</summary>
public sealed class ReleasedPromotedPairTests
{
    private const string Orders = "orders-0";

    private static readonly Release Data = new("bea6c7c", PortOfA: 21_416, PortOfB: 21_418)
    {
        Primary = "b",
        Nodes = 2,
        Settings = ["Node:CleanupIntervalMs=1000", "Node:SnapshotEveryRecords=100"],
    };

    private static readonly string[] Payments = ["payments-0", "payments-1"];
    private static readonly string[] Committed = ["committed on a", "committed on b", "committed behind the open one"];

    [Fact]
    public Task Every_record_is_at_its_offset_and_the_open_transaction_times_out() => Data.RunAsync(async clusters =>
    {
        await clusters.AssertResponsesAsync("messages", "metadata", "repeats");
        foreach (var partition in Payments.Append(Orders))
        {
            Assert.Equal(clusters.Recorded(clusters.B, partition), await clusters.B.ConsumeAsync(partition, isCommitted: false));
        }

        await AssertApplicationsAsync(clusters, clusters.B);

        await clusters.B.TransactAsync("teller", "payments", 0, 1);
        foreach (var partition in Payments)
        {
            Assert.Equal([.. Committed, ReleasedClusters.New], (await clusters.B.ConsumeAsync(partition)).Select(r => r.Value));
        }
    });

    [Fact]
    public Task The_old_primary_keeps_its_salvage_and_serves_everything_after_a_failback() => Data.RunAsync(async clusters =>
    {
        await clusters.AssertResponsesAsync("configuration");
        Assert.Equal("lost", await clusters.A.SalvageAsync("orders"));
        await clusters.B.ProduceAsync(Orders);
        var orders = await clusters.B.ConsumeAsync(Orders);
        await clusters.Pair.UntilEqualAsync();

        await clusters.Pair.SwitchOverAsync();

        Assert.Equal(ReleasedClusters.New, orders[^1].Value);
        Assert.Equal(orders, await clusters.A.ConsumeAsync(Orders));
        await AssertApplicationsAsync(clusters, clusters.A);
    });

    private static async Task AssertApplicationsAsync(ReleasedClusters clusters, RegionClient region)
    {
        foreach (var partition in Payments)
        {
            await clusters.Cluster.EventuallyAsync(
                $"the open transaction in {partition} has ended",
                async () => (await region.ConsumeAsync(partition)).Exists(r => r.Value == Committed[^1]));
            var recorded = clusters.Recorded(clusters.B, partition);
            Assert.Equal(Committed.Select(value => recorded.Single(r => r.Value == value)), await region.ConsumeAsync(partition));
        }

        await AssertCompactedAsync(clusters, region);

        // The offset of billing is that of its last committed transaction. The open transaction would move it back to o1.
        await AssertUserAsync(region, "billing", nextOrder: "o5");
        await AssertUserAsync(region, "shipping", nextOrder: "o3");
    }

    private static async Task AssertCompactedAsync(ReleasedClusters clusters, RegionClient region)
    {
        var recorded = clusters.Recorded(clusters.B, "prices-0");
        Assert.Equal(["plum=3", "lime=4", "apple=5", "pear=", "fig=510", "plum=", "lime=6"], recorded.Select(r => $"{r.Key}={r.Value}"));

        await clusters.Cluster.EventuallyAsync(
            "prices is compacted", async () => (await region.ConsumeAsync("prices-0")).Count <= recorded.Count - 2);

        Assert.Equal(recorded.Skip(2), await region.ConsumeAsync("prices-0"));
    }

    private static async Task AssertUserAsync(RegionClient region, string user, string nextOrder)
    {
        await region.ProduceAsync(Orders, user: user);
        await region.AssertDeniedAsync(Payments[0], user);
        Assert.Equal(nextOrder, await region.NextOfAsync(group: user, Orders, user));

        Assert.Equal(200, await ReadOverHttpAsync(Orders, ApplicationCalls.PasswordOf(user)));
        Assert.Equal(403, await ReadOverHttpAsync(Payments[0], ApplicationCalls.PasswordOf(user)));
        Assert.Equal(401, await ReadOverHttpAsync(Orders, "a wrong password"));

        async Task<int> ReadOverHttpAsync(string channel, string password)
        {
            var response = await region.ExchangeAsync<object>(
                HttpMethod.Get,
                region.Region.Address,
                $"channels/{channel}/messages",
                body: null,
                headers => headers.Add("Authorization", TestUsers.Basic(user, password)));
            return response.Status;
        }
    }
}
