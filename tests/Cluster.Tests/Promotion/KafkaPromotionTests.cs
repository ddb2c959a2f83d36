using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Promotion;

namespace Baton.Cluster.Tests.Promotion;

/// <summary>A <see cref="KafkaLoad"/> while the roles of its clusters change.</summary>
[Tier(Tier.Quick)]
public sealed class KafkaPromotionTests
{
    [Fact]
    public Task Applications_stay_exact_through_a_switchover_a_promotion_under_RPO_0_and_a_failback() =>
        Pair.RunAsync(Pair.Plan, async pair =>
        {
            var load = await KafkaLoad.StartAsync(pair.Cluster);
            await pair.SwitchOverAsync();
            await load.MoreAsync();
            await SetRpo0Async(pair);

            pair.Primary.Region.KillForNow();
            await pair.PromoteAsync();
            await load.MoreAsync();

            var status = await pair.Primary.MirrorAsync();
            Assert.Equal((PromotionMode.Lossless, 0), (status.Cut!.Mode, status.Transactions!.TornCount));
            await pair.ReattachAsync();
            await pair.SwitchOverAsync();
            await load.MoreAsync();
            await load.AssertExactAsync();
            await pair.Cluster.ExpectAsync("verify a b --wait 60");
        });

    [Fact, Tier(Tier.Gate)]
    public Task Under_RPO_0_writes_stop_while_the_secondary_is_gone_and_go_on_without_the_limit() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var load = await KafkaLoad.StartAsync(pair.Cluster);
        await SetRpo0Async(pair);

        pair.Secondary.Region.KillForNow();
        await pair.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        var acknowledged = load.Count;
        await pair.Cluster.AdvanceAsync(TimeSpan.FromSeconds(15));
        Assert.Equal(acknowledged, load.Count);

        await pair.Cluster.ExpectAsync("rpo off --yes -c a");
        await load.MoreAsync();
        await pair.Secondary.Region.StartAsync();
        await load.AssertExactAsync();
    });

    private static async Task SetRpo0Async(Pair pair)
    {
        await pair.Cluster.ExpectAsync($"rpo 0 --yes -c {pair.Primary}");
        await pair.Cluster.EventuallyAsync(
            "a promotion would be lossless", async () => (await pair.Secondary.MirrorAsync()).Cut?.Mode == PromotionMode.Lossless);
    }
}
