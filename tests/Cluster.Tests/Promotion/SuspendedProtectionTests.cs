using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;

namespace Baton.Cluster.Tests.Promotion;

/// <summary>The RPO and the witness outlast a manual promotion and its failback.</summary>
public sealed class SuspendedProtectionTests
{
    private const string Channel = "orders-0", Configuration = "api/replicate-configuration", Fetch = "POST /mirror/fetch";

    [Theory, Tier(Tier.Nightly)]
    [ExtraData(0, "RPO 0")]
    [InlineData(5000, "the lag limit of 5000 ms")]
    public Task A_failback_restores_the_limit(int maxLagMs, string words) => RunAsync(maxLagMs, async pair =>
    {
        var cluster = pair.Cluster;
        await pair.SupersedeAsync();
        await cluster.ExpectEventuallyAsync("status -c b", 0, words);
        await cluster.ExpectAsync("rpo -c b", 0, words);

        await cluster.ExpectAsync("attach a --yes -c b", 0, $"Restored: {words}");

        await AssertSettledAsync(pair, maxLagMs);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Writes_go_on_during_a_long_copy_and_the_limit_returns_by_itself() => RunAsync(0, async pair =>
    {
        var stall = await AttachStalledAsync(pair);

        Assert.True((await pair.Primary.AppendOnceAsync(Channel)).IsSuccess);
        await pair.Cluster.ExpectAsync("status -c b", 1, "! Suspended since a promotion: RPO 0");
        stall.Remove();

        await AssertSettledAsync(pair, 0);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_limit_outlasts_a_second_promotion_during_the_failback() => RunAsync(0, async pair =>
    {
        await AttachStalledAsync(pair);

        await pair.SupersedeAsync();
        await pair.AttachAsync();

        await AssertSettledAsync(pair, 0);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Rpo_off_during_the_copy_drops_the_limit_on_both_clusters() => RunAsync(0, async pair =>
    {
        var stall = await AttachStalledAsync(pair);

        await pair.Cluster.ExpectAsync("rpo off -c b", 0, "Dropped: RPO 0");
        stall.Remove();

        await AssertSettledAsync(pair, null);
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData("promote --yes", "rpo off")]
    [InlineData("promote --rpo-was-off --keep-all --yes")]
    public Task A_dropped_limit_stays_off(params string[] commands) => RunAsync(0, async pair =>
    {
        await ReplaceAsync(pair, commands);

        await pair.Cluster.ExpectAsync("attach a --yes -c b", 0, "The lag limit is off");

        await AssertSettledAsync(pair, null);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task An_unreachable_witness_delays_only_itself_and_keeps_its_secret_token() => RunAsync(0, async pair =>
    {
        var cluster = pair.Cluster;
        await pair.SetWitnessAsync(TimeSpan.FromHours(1));
        cluster.WitnessAccount.Throttle();
        await ReplaceAsync(pair, "promote --ignore-witness --yes", "promote --take-back --yes");
        await cluster.ExpectAsync("witness -c b", 0, "RPO 0 and the witness");
        var shown = await cluster.B.Client.ControlAsync<object>(HttpMethod.Get, Configuration);
        Assert.DoesNotContain("sig=", shown.Text, StringComparison.Ordinal);

        await cluster.ExpectAsync("attach a --yes -c b", 0, "Suspended since a promotion: the witness");
        await cluster.ExpectAsync("switchover a --yes -c b");
        cluster.WitnessAccount.Heal();

        await cluster.ExpectEventuallyAsync("status -c a", 0, "delay 60 min, protected");
        await AssertSettledAsync(pair, 0);
    });

    [Fact]
    public Task Witness_remove_drops_only_the_witness() => RunAsync(0, async pair =>
    {
        await pair.SetWitnessAsync(TimeSpan.FromHours(1));
        await ReplaceAsync(pair, "promote --ignore-witness --yes", "witness remove --yes");

        await pair.Cluster.ExpectAsync("attach a --yes -c b", 0, "Restored: RPO 0.");

        await AssertSettledAsync(pair, 0);
        Assert.Null((await pair.Primary.MirrorAsync()).Witness);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_configuration_without_a_limit_gets_none_and_status_asks_for_a_decision() => RunAsync(0, async pair =>
    {
        var cluster = pair.Cluster;
        var before = (await pair.Primary.GetAsync<ReplicateConfigurationView>(Configuration)).Configuration!;
        var turned = PlannedSwitchover.Turned(before, "b") with
        {
            MaxLagMs = null,
            Clusters = [.. cluster.Regions.Select(region => before.Find(region.Id)! with { Token = region.ReplicationSecret })],
        };
        await ReplaceAsync(pair, "promote --yes");

        foreach (var region in cluster.Regions)
        {
            var update = new UpdateReplicateConfigurationRequest(turned);
            Assert.True((await region.Client.ControlAsync<object>(HttpMethod.Put, Configuration, update)).IsSuccess);
        }

        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        await cluster.ExpectAsync("status -c b", 1, "RPO 0. `baton attach` restores that");
        await cluster.ExpectAsync("rpo 2s --yes -c b");
        await AssertSettledAsync(pair, 2_000);
    });

    private static Task RunAsync(int maxLagMs, Func<Pair, Task> test) => Pair.RunAsync(Pair.Plan, async pair =>
    {
        await pair.Primary.RunAsync(new CreateTopic("orders", 1, 1));
        await pair.Primary.AppendAsync(Channel, "first");
        await pair.Cluster.ExpectAsync($"rpo {maxLagMs} --yes -c a");
        await test(pair);
    });

    /// <summary>Runs the commands at <c>b</c> while <c>a</c> is down.</summary>
    private static async Task ReplaceAsync(Pair pair, params string[] commands)
    {
        pair.Cluster.A.KillForNow();
        foreach (var command in commands)
        {
            await pair.Cluster.ExpectAsync($"{command} -c b");
        }

        await pair.Cluster.A.StartAsync();
        await pair.Cluster.ExpectEventuallyAsync("status -c a", 1, "which now rejects writes");
    }

    private static async Task<Tap> AttachStalledAsync(Pair pair)
    {
        await pair.SupersedeAsync();
        var stall = Tap.Reject(pair.Cluster.B.Nodes[0], Fetch, 503);
        await pair.Cluster.ExpectAsync("attach a --yes -c b", 0, "applies again when the secondary has caught up");
        return stall;
    }

    private static async Task AssertSettledAsync(Pair pair, long? maxLagMs)
    {
        foreach (var region in pair.Cluster.Regions)
        {
            await pair.Cluster.EventuallyAsync($"{region} has the limit {maxLagMs}, and nothing suspended", async () =>
                await region.Client.GetAsync<ReplicateConfigurationView>(Configuration) is { Suspended: null } view
                && view.Configuration!.MaxLagMs == maxLagMs);
            await pair.Cluster.ExpectEventuallyAsync($"status -c {region}", 0, "All is well");
        }
    }
}
