using Baton.Cluster.Tests.Harness.Scenarios;

namespace Baton.Cluster.Tests.Promotion;

/// <content>The survivor was down all the while, and has not heard that it was replaced.</content>
public sealed partial class RepeatedLossTests
{
    [Theory, Tier(Tier.Nightly)]
    [InlineData("off")]
    [InlineData("0")]
    public Task A_primary_that_never_heard_of_the_promotion_takes_its_place_back_and_keeps_it(string rpo) => RunAsync(async pair =>
    {
        var (cluster, a, b) = (pair.Cluster, pair.Primary, pair.Secondary);
        await cluster.ExpectAsync($"rpo {rpo} --yes -c a");
        await cluster.ExpectAsync("promote --take-back --yes -c a", 1, "FAIL  the primary is gone");
        await PromoteUnheardAsync(pair);

        await cluster.ExpectAsync("promote --force --yes -c a", 1, "run `baton promote --take-back`");
        await cluster.ExpectAsync("promote --take-back --yes -c a", 0, "a accepts writes");

        await WritesBeyondAllAsync(a);
        await FailBackAsync(primary: a, former: b);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Clusters_that_are_never_up_together_are_promoted_in_turn() => RunAsync(async pair =>
    {
        var (cluster, a, b) = (pair.Cluster, pair.Primary, pair.Secondary);
        await PromoteUnheardAsync(pair);
        await cluster.ExpectAsync("promote --take-back --yes -c a", 0, "a is in epoch 8.");
        await WritesBeyondAllAsync(a);

        await SwapAsync(lost: a, back: b);
        await cluster.ExpectAsync("promote --yes -c b", 0, "run `baton promote --take-back`");
        await cluster.ExpectAsync("promote --take-back --yes -c b", 0, "b is in epoch 9.");
        await WritesBeyondAllAsync(b);

        await SwapAsync(lost: b, back: a);
        await cluster.ExpectAsync("promote --take-back --yes -c a", 0, "a is in epoch 16.");
        await WritesBeyondAllAsync(a);
        await FailBackAsync(primary: a, former: b);
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(false)]
    [ExtraData(true)]
    public Task The_epoch_that_a_take_back_prints_lets_the_other_cluster_outrank_it(bool isSecondary) => RunAsync(async pair =>
    {
        var (cluster, a, b) = (pair.Cluster, pair.Primary, pair.Secondary);
        await cluster.ExpectAsync("rpo 0 --yes -c a");
        if (isSecondary)
        {
            await pair.SwitchOverAsync();
        }

        a.Region.KillForNow();
        await cluster.ExpectAsync("promote --take-back --yes -c b", 0, "b accepts writes");
        var flag = $"--above-epoch {(isSecondary ? 17 : 9)}";
        await cluster.ExpectAsync("promote --take-back --yes -c b", 0, flag);
        await WritesBeyondAllAsync(b);
        await SwapAsync(lost: b, back: a);

        await cluster.ExpectAsync("promote --above-epoch 1000001 --yes -c a", 1, "'aboveEpoch' is 1000001");
        await cluster.ExpectAsync($"promote {flag} --yes -c a", 0, "a accepts writes");

        await WritesBeyondAllAsync(a);
        await FailBackAsync(primary: a, former: b);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_secondary_that_was_only_down_is_attached_again_after_a_take_back() => RunAsync(async pair =>
    {
        var (cluster, a, b) = (pair.Cluster, pair.Primary, pair.Secondary);
        b.Region.KillForNow();
        await cluster.ExpectAsync("promote --take-back --yes -c a", 0, "a accepts writes");
        await WritesBeyondAllAsync(a);

        await b.Region.StartAsync();

        await AttachAsync(primary: a, former: b);
    });

    [Fact]
    public Task A_primary_that_the_witness_still_names_takes_its_place_back_with_the_override() => RunAsync(async pair =>
    {
        var (cluster, a, b) = (pair.Cluster, pair.Primary, pair.Secondary);
        await pair.SetWitnessAsync(Delay);
        cluster.WitnessAccount.Throttle();
        a.Region.KillForNow();
        await cluster.ExpectAsync("promote --ignore-witness --yes -c b", 0, "b accepts writes");
        await WritesBeyondAllAsync(b);
        await SwapAsync(lost: b, back: a);
        cluster.WitnessAccount.Heal();

        await cluster.ExpectAsync("promote --ignore-witness --yes -c a", 1, "run `baton promote --take-back --ignore-witness`");
        await cluster.ExpectAsync("promote --take-back --yes -c a", 1, "FAIL  the witness allows it");
        await cluster.ExpectAsync("promote --take-back --ignore-witness --yes -c a", 0, "a accepts writes");

        await WritesBeyondAllAsync(a);
        await FailBackAsync(primary: a, former: b);
    });

    [Theory]
    [ExtraData(true)]
    [InlineData(false)]
    public Task Both_clusters_report_the_split_brain_after_a_detach_and_either_can_be_kept(bool keepsPromoted) => RunAsync(async pair =>
    {
        const string remedy = "To keep b, run `baton attach a --cluster b --discard`";
        var (cluster, a, b) = (pair.Cluster, pair.Primary, pair.Secondary);
        await PromoteUnheardAsync(pair);
        await cluster.ExpectAsync("detach b --gone --yes -c a");
        await a.AppendAsync(Channel, "alone");

        await b.Region.StartAsync();

        await cluster.ExpectEventuallyAsync("status -c b", 1, remedy);
        await cluster.ExpectEventuallyAsync("status -c a", 1, remedy);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        await cluster.ExpectAsync("status -c a", 1, remedy);

        var kept = keepsPromoted ? b : a;
        var other = keepsPromoted ? a : b;
        _highestLsn = keepsPromoted ? _highestLsn : 0;
        await AttachAsync(kept, other, "--discard");
        await cluster.ExpectEventuallyAsync($"salvage -c {other}", 1, "orders");
        Assert.Equal(409, (await other.AppendOnceAsync(Channel)).Status);
    });

    private static async Task SwapAsync(RegionClient lost, RegionClient back)
    {
        lost.Region.KillForNow();
        await back.Region.StartAsync();
    }

    /// <summary>The primary is lost, the secondary is promoted and lost too, and the former primary returns.</summary>
    private async Task PromoteUnheardAsync(Pair pair)
    {
        pair.Primary.Region.KillForNow();
        await pair.PromoteAsync();
        await WritesBeyondAllAsync(pair.Primary);
        await SwapAsync(lost: pair.Primary, back: pair.Secondary);
    }
}
