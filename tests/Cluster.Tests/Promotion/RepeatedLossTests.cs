using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;

namespace Baton.Cluster.Tests.Promotion;

/// <summary>The promoted cluster is lost too, and the operator follows what <c>baton</c> says. No offset is used twice.</summary>
public sealed partial class RepeatedLossTests
{
    private const string Channel = "orders-0";

    private const string UnwrittenWitness = "The override has not written the witness";

    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(10);

    /// <summary>A secondary waits two minutes longer for a primary that responds and does not serve it.</summary>
    private static readonly TimeSpan LongerThanAnyDelay = Delay + TimeSpan.FromMinutes(2.5);

    private long _highestLsn;

    [Fact, Tier(Tier.Nightly)]
    public Task With_a_witness_each_region_is_lost_again_before_the_other_is_back_and_one_command_resumes_writes() => RunAsync(async pair =>
    {
        var (cluster, a, b) = (pair.Cluster, pair.Primary, pair.Secondary);
        await pair.SetWitnessAsync(Delay);

        a.Region.KillForNow();
        await WritesBeyondAllAsync(b);
        await ReplaceAsync(lost: b, back: a);
        await cluster.ExpectAsync("detach b --gone --yes -c a", 1, "baton promote --ignore-witness");
        await cluster.ExpectAsync("promote --yes -c a", 1, "FAIL  the witness allows it");
        await cluster.ExpectAsync("promote --ignore-witness --yes -c a", 0, "a accepts writes");
        await WritesBeyondAllAsync(a);
        await ReplaceAsync(lost: a, back: b);
        await cluster.ExpectAsync("promote --ignore-witness --yes -c b", 0, "b accepts writes");
        await WritesBeyondAllAsync(b);

        await FailBackAsync(primary: b, former: a);
        await cluster.ExpectAsync("rpo 0 --yes -c b", 0, "RPO 0");
        await cluster.ExpectAsync($"witness set {cluster.WitnessUrl} --delay 10s --yes -c b", 0, "The pair is protected.");
        b.Region.KillForNow();
        await WritesBeyondAllAsync(a);
        await b.Region.StartAsync();
        await cluster.ExpectEventuallyAsync("witness -c a", 0, "The pair is protected.");
        await cluster.ExpectEventuallyAsync("verify b -c a", 0, "are equal");

        async Task ReplaceAsync(RegionClient lost, RegionClient back)
        {
            lost.Region.KillForNow();
            await back.Region.StartAsync();
            await cluster.ExpectEventuallyAsync($"status -c {back}", 1, $"If {lost} is lost too, run `baton promote --ignore-witness`");
            Assert.Equal(409, (await back.SendAsync<AppendResponse>($"channels/{Channel}/messages", RegionClient.Messages("no"))).Status);
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Without_a_witness_a_superseded_primary_is_promoted_and_its_successor_stops_when_it_is_back() => RunAsync(async pair =>
    {
        var (cluster, a, b) = (pair.Cluster, pair.Primary, pair.Secondary);
        a.Region.KillForNow();
        await cluster.ExpectAsync("promote --yes -c b", 0, "b accepts writes");
        await WritesBeyondAllAsync(b);
        await a.Region.StartAsync();
        await cluster.ExpectEventuallyAsync("status -c a", 1, "If b is lost too, `baton promote`");
        await cluster.ExpectAsync("promote --yes -c a", 1, "FAIL  the primary is gone");

        b.Region.KillForNow();
        await cluster.ExpectAsync("promote --yes -c a", 0, "a accepts writes");
        await WritesBeyondAllAsync(a);

        await FailBackAsync(primary: a, former: b);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task After_a_switchover_each_region_is_lost_in_turn_and_offsets_keep_rising() => RunAsync(async pair =>
    {
        var (cluster, a, b) = (pair.Cluster, pair.Primary, pair.Secondary);
        await pair.SwitchOverAsync();
        await WritesBeyondAllAsync(b);

        b.Region.KillForNow();
        await cluster.ExpectAsync("promote --yes -c a", 0, "a accepts writes");
        await WritesBeyondAllAsync(a);
        await b.Region.StartAsync();
        await cluster.ExpectEventuallyAsync("status -c b", 1, "If a is lost too, `baton promote`");

        a.Region.KillForNow();
        await cluster.ExpectAsync("promote --yes -c b", 0, "b accepts writes");
        await WritesBeyondAllAsync(b);

        await FailBackAsync(primary: b, former: a);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_listed_secondary_that_has_seen_its_primary_go_on_alone_waits_for_an_operator() => RunAsync(async pair =>
    {
        var (cluster, a, b) = (pair.Cluster, pair.Primary, pair.Secondary);
        await OverrideAtNewPrimaryAsync(pair);
        await a.Region.StartAsync();
        await cluster.AdvanceAsync(Delay);
        await WritesBeyondAllAsync(b);

        b.Region.KillForNow();
        cluster.WitnessAccount.Heal();

        await StaysSecondaryAsync(a);
        var preview = await cluster.Operator.RunAsync("promote --dry-run -c a");
        Assert.DoesNotContain("Mode: lossless", preview.Output, StringComparison.Ordinal);
        await cluster.ExpectAsync("promote --ignore-witness --yes -c a", 0, "a accepts writes");
        await WritesBeyondAllAsync(a);
        await FailBackAsync(primary: a, former: b);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task An_override_writes_the_witness_when_that_is_back_and_the_secondary_does_not_promote_itself() => RunAsync(async pair =>
    {
        var (cluster, a, b) = (pair.Cluster, pair.Primary, pair.Secondary);
        await OverrideAtNewPrimaryAsync(pair);

        cluster.WitnessAccount.Heal();
        await cluster.EventuallyAsync(
            "b has written the witness",
            async () => !(await cluster.Operator.RunAsync("status -c b")).Output.Contains(UnwrittenWitness, StringComparison.Ordinal));
        b.Region.KillForNow();
        await a.Region.StartAsync();

        await StaysSecondaryAsync(a);
        await cluster.ExpectAsync("promote --yes -c a", 1, "FAIL  the witness allows it");
        await b.Region.StartAsync();
        await WritesBeyondAllAsync(b);
        await AttachAsync(primary: b, former: a);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_take_back_skips_the_offsets_of_a_successor_that_was_once_detached() => RunAsync(async pair =>
    {
        var (cluster, a, b) = (pair.Cluster, pair.Primary, pair.Secondary);
        await cluster.ExpectAsync("detach b --yes -c a");
        await cluster.ExpectAsync("detach --yes -c b");
        await cluster.UntilAsync("b has begun an epoch", () => b.Region.Role.Epoch > 0);
        await pair.AttachAsync();
        await pair.SetWitnessAsync(Delay);

        a.Region.KillForNow();
        await WritesBeyondAllAsync(b);
        b.Region.KillForNow();
        await a.Region.StartAsync();
        await cluster.ExpectEventuallyAsync("status -c a", 1, "If b is lost too, run `baton promote --ignore-witness`");
        await cluster.ExpectAsync("promote --ignore-witness --yes -c a", 0, "a accepts writes");

        await WritesBeyondAllAsync(a);
        await FailBackAsync(primary: a, former: b);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_former_primary_whose_token_is_rejected_is_told_of_the_promotion_before_it_accepts_a_write() => RunAsync(async pair =>
    {
        var (cluster, a, b) = (pair.Cluster, pair.Primary, pair.Secondary);
        await PromoteAndRotateAsync(pair);

        await a.Region.StartAsync();
        await cluster.EventuallyAsync("a rejects writes for good", async () =>
        {
            var response = await a.AppendOnceAsync(Channel);
            Assert.False(response.IsSuccess, response.Text);
            return response.Status == 409;
        });

        await cluster.ExpectEventuallyAsync("status -c a", 1, "Cluster b was promoted in place of this one, which now rejects writes");
        await AttachAsync(primary: b, former: a, "--rotate-tokens");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task With_both_secrets_rotated_the_promoted_cluster_says_that_it_cannot_check_the_other() => RunAsync(async pair =>
    {
        var (cluster, a, b) = (pair.Cluster, pair.Primary, pair.Secondary);
        await PromoteAndRotateAsync(pair);

        a.Region.RenewReplicationSecret();
        await a.Region.StartAsync();

        await cluster.ExpectEventuallyAsync(
            "status -c b", 1, "accepts writes too. Run `baton attach a --cluster b --rotate-tokens`");

        // Nothing has told a of the promotion, so it takes an attach for a switchover.
        await cluster.ExpectAsync("detach b --gone --yes -c a");
        await AttachAsync(primary: b, former: a, "--rotate-tokens --discard");
    });

    private static async Task StaysSecondaryAsync(RegionClient region)
    {
        await region.Cluster.AdvanceAsync(LongerThanAnyDelay);
        Assert.Equal(ClusterRole.Secondary, (await region.GetAsync<ReplicateConfigurationView>("api/replicate-configuration")).Role);
        Assert.False((await region.AppendOnceAsync(Channel)).IsSuccess);
    }

    /// <summary>Leaves <c>b</c> writing alone after a switchover, while <c>a</c> and the witness that lists it are down.</summary>
    private async Task OverrideAtNewPrimaryAsync(Pair pair)
    {
        var cluster = pair.Cluster;
        await pair.SetWitnessAsync(Delay);
        await pair.SwitchOverAsync();
        await cluster.ExpectEventuallyAsync("witness -c b", 0, "The pair is protected.");
        cluster.WitnessAccount.Throttle();
        cluster.A.KillForNow();

        var output = await cluster.ExpectAsync("promote --ignore-witness --yes -c b", 0, "b accepts writes");

        Assert.Matches("Risk: until b .*witness.* a may accept writes", output);
        Assert.Matches("Risk: if a .*promoted again.* b ", output);
        await WritesBeyondAllAsync(pair.Primary);
        await cluster.ExpectEventuallyAsync("status -c b", 1, $"{UnwrittenWitness} {cluster.WitnessUrl.Split('?')[0]}");
    }

    private async Task PromoteAndRotateAsync(Pair pair)
    {
        pair.Primary.Region.KillForNow();
        await pair.PromoteAsync();
        await pair.Primary.Region.RotateReplicationSecretAsync();
        await WritesBeyondAllAsync(pair.Primary);
    }

    private Task RunAsync(Func<Pair, Task> test) => Pair.RunAsync(Pair.Plan, async pair =>
    {
        await pair.Primary.RunAsync(new CreateTopic("orders", 1, 1));
        await WritesBeyondAllAsync(pair.Primary);
        await pair.Cluster.ExpectEventuallyAsync("verify b -c a", 0, "are equal");
        await test(pair);
    });

    /// <summary>Waits until the region accepts a write. Its offset must be beyond all that either region has used.</summary>
    private async Task WritesBeyondAllAsync(RegionClient region)
    {
        Response<AppendResponse>? written = null;
        await region.Cluster.EventuallyAsync(
            $"{region} accepts writes", async () => (written = await region.AppendOnceAsync(Channel)).IsSuccess);
        Assert.InRange(written!.Value.FirstLsn, _highestLsn + 1, long.MaxValue);
        _highestLsn = written.Value.LastLsn;
    }

    private async Task FailBackAsync(RegionClient primary, RegionClient former)
    {
        var cluster = primary.Cluster;
        await former.Region.StartAsync();
        Assert.NotEqual(200, (await former.AppendOnceAsync(Channel)).Status);
        await cluster.ExpectEventuallyAsync(
            $"status -c {former}", 1, $"Cluster {primary} was promoted in place of this one, which now rejects writes");
        await cluster.ExpectEventuallyAsync($"salvage -c {former}", 1, "orders");
        await AttachAsync(primary, former);
    }

    private async Task AttachAsync(RegionClient primary, RegionClient former, string options = "")
    {
        var cluster = primary.Cluster;
        await cluster.ExpectAsync($"attach {former} --yes -c {primary} {options}".TrimEnd(), 0, $"{former} follows {primary}");
        await WritesBeyondAllAsync(primary);
        await cluster.ExpectEventuallyAsync($"verify {former} -c {primary}", 0, "are equal");
        await cluster.ExpectEventuallyAsync($"status -c {primary}", 0, "All is well");
    }
}
