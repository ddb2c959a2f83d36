using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using static Baton.Cluster.Tests.Pairs.Mirroring.SyncTopicsTests;

namespace Baton.Cluster.Tests.Pairs.Mirroring;

/// <summary>A removal has reached the secondary when it returns, or says that it has not.</summary>
public sealed class RemovalTests
{
    private const string Warning = "the secondary b has not heard of this change";

    [Fact, Tier(Tier.Nightly)]
    public Task Removals_without_a_warning_survive_a_promotion_right_after_them() => RunAsync(async (cluster, a, b) =>
    {
        cluster.Network.RegionRoundTrip = TimeSpan.FromMilliseconds(70);
        await a.AppendAsync("pay-0", "deleted", "kept");
        await cluster.ExpectAsync("users add leaver -c a");

        Assert.DoesNotContain(Warning, await cluster.ExpectAsync("users remove leaver --yes -c a"), StringComparison.Ordinal);
        Assert.Null((await DeleteFirstAsync(a)).Value.Unaware);
        cluster.A.KillForNow();
        await cluster.Pair.PromoteAsync();

        Assert.DoesNotContain("leaver", await cluster.ExpectAsync("users -c b"), StringComparison.Ordinal);
        Assert.Equal(416, (await b.SendAsync<ReadResponse>("channels/pay-0/messages?from=1")).Status);
    });

    [Fact]
    public Task Without_the_secondary_a_removal_takes_effect_and_says_so() => RunAsync(async (cluster, a, _) =>
    {
        await a.AppendAsync("pay-0", "deleted", "kept");
        await cluster.ExpectAsync("users add leaver -c a");
        cluster.B.KillForNow();

        var deleted = (await DeleteFirstAsync(a)).Value;
        await cluster.ExpectAsync("users rotate leaver --immediately -c a", 0, Warning);
        await cluster.ExpectAsync("users remove leaver --yes -c a", 0, Warning);
        await cluster.ExpectAsync("topics delete logs --yes -c a", 0, Warning);

        Assert.Equal((2, "b"), (deleted.FirstLsn, Assert.Single(deleted.Unaware!)));
        await cluster.ExpectEventuallyAsync("status -c a", 1, "Cluster b has not heard of removals in topics, groups or users, pay-0.");
        await cluster.B.StartAsync();
        await cluster.ExpectEventuallyAsync("status -c a");
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(Choose)]
    [InlineData("rpo 0 --yes -c a")]
    [InlineData("rpo 2s --yes -c a")]
    public Task Under_an_RPO_a_deletion_of_records_and_its_retry_need_the_secondary(string rpo) => RunAsync(async (cluster, a, _) =>
    {
        await cluster.ExpectAsync(rpo);
        await a.AppendAsync("pay-0", "deleted", "kept");
        var resume = await StallAsync(cluster.A, Records);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(3));

        Assert.Equal((503, 503), ((await DeleteFirstAsync(a)).Status, (await DeleteFirstAsync(a)).Status));

        resume();
        await cluster.EventuallyAsync("it succeeds", async () => (await DeleteFirstAsync(a)).Status == 200);
    });

    private static Task<Response<DeletedMessages>> DeleteFirstAsync(RegionClient primary) =>
        primary.CallAsync<DeletedMessages>(primary.Region.Nodes[0].Host, "channels/pay-0/messages/delete", new DeleteMessagesRequest(2));
}
