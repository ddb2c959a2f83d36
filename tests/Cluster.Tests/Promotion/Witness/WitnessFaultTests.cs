using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Promotion.Witness;

namespace Baton.Cluster.Tests.Promotion.Witness;

/// <summary>A pair with a witness under a <see cref="KafkaLoad"/>, and faults that leave both regions running.</summary>
public sealed class WitnessFaultTests
{
    private const string Probe = "probe-0";

    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(15);

    /// <summary>How long a fault must last to show that it promotes nobody.</summary>
    private static readonly TimeSpan BeyondDelay = Delay + TimeSpan.FromSeconds(10);

    private static readonly TimeSpan Outage = TimeSpan.FromSeconds(90);

    [Fact, Tier(Tier.Gate)]
    public Task When_the_link_is_cut_the_primary_goes_on_alone_and_lists_the_secondary_again_once_it_heals() =>
        RunAsync(promotes: false, async (pair, load) =>
        {
            var secondaryActsAt = pair.Cluster.Now + Delay;
            var healsAt = Cut(pair, "b");

            await UntilAloneAsync(pair.Primary);
            Assert.InRange(pair.Cluster.Now, TimeSpan.Zero, secondaryActsAt);
            await load.MoreAsync();

            Assert.Empty((await RecordAsync(pair.Primary)).InSync);
            Assert.True(pair.Cluster.Now < healsAt);
            await pair.Cluster.AdvanceAsync(healsAt - pair.Cluster.Now);
        });

    [Fact, Tier(Tier.Gate)]
    public Task A_primary_cut_off_from_the_secondary_and_the_witness_acknowledges_nothing_and_follows_once_the_links_heal() =>
        RunAsync(promotes: true, async (pair, load) =>
        {
            var isolated = pair.Primary;
            var healsAt = Cut(pair, "b", "w");

            Assert.Equal(503, (await isolated.AppendOnceAsync(Probe)).Status);
            await UntilAloneAsync(pair.Secondary);
            Assert.Equal(503, (await isolated.AppendOnceAsync(Probe)).Status);
            Assert.Equal(ClusterRole.Primary, await RoleAsync(isolated));
            await load.MoreAsync();
            Assert.True(pair.Cluster.Now < healsAt);

            await pair.Cluster.EventuallyAsync("it follows", async () => await RoleAsync(isolated) == ClusterRole.Secondary);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_lost_witness_stops_nothing_and_the_status_says_that_the_pair_is_unprotected() =>
        RunAsync(promotes: false, async (pair, load) =>
        {
            var witness = pair.Cluster.Accounts[^1];
            witness.Throttle();

            await KeepsWritingAsync(pair);
            await load.MoreAsync();
            foreach (var status in await Task.WhenAll(pair.Primary.MirrorAsync(), pair.Secondary.MirrorAsync()))
            {
                Assert.Equal((false, null), (status.Witness!.IsProtected, status.Witness.Record));
                Assert.NotEmpty(status.Witness.Problem!);
            }

            witness.Heal();
        });

    [Fact, Tier(Tier.Nightly)]
    public Task The_failover_of_the_primary_s_metadata_leader_promotes_nobody() => RunAsync(promotes: false, async (pair, load) =>
    {
        var leader = await pair.Primary.LeaderAsync(MetadataChannel.Name);
        leader.KillForNow();

        await load.MoreAsync();
        await KeepsWritingAsync(pair);

        await pair.Primary.StartNodeAsync(leader);
    });

    [Fact, Tier(Tier.Gate)]
    public Task Primary_storage_that_is_throttled_for_longer_than_the_delay_promotes_nobody() =>
        RunAsync(promotes: false, async (pair, _) =>
        {
            pair.Primary.Region.Storage.Throttle();

            Assert.Equal(503, (await pair.Primary.AppendOnceAsync(Probe)).Status);
            await pair.Cluster.AdvanceAsync(BeyondDelay);

            pair.Primary.Region.Storage.Heal();
        });

    /// <summary>After the fault the pair must be protected again, with the expected roles, and the applications exact.</summary>
    private static Task RunAsync(bool promotes, Func<Pair, KafkaLoad, Task> fault) =>
        Pair.RunAsync(Pair.Plan with { Nodes = 2 }, async pair =>
        {
            await pair.Primary.RunAsync(new CreateTopic("probe", 1));
            await pair.SetWitnessAsync(Delay);
            var load = await KafkaLoad.StartAsync(pair.Cluster);
            var epoch = (await RecordAsync(pair.Primary)).Epoch;

            await fault(pair, load);

            await pair.Cluster.ExpectEventuallyAsync("witness -c a", 0, "The pair is protected.");
            await pair.Cluster.ExpectEventuallyAsync("witness -c b", 0, "The pair is protected.");
            await load.MoreAsync();
            await load.AssertExactAsync();
            var record = await RecordAsync(pair.Primary);
            Assert.Equal(promotes ? ("b", epoch + 1) : ("a", epoch), (record.Primary, record.Epoch));
        });

    /// <summary>Cuts region <c>a</c> off from others. Returns when that heals.</summary>
    private static TimeSpan Cut(Pair pair, params string[] others)
    {
        pair.Cluster.Network.Cut((from, to) => Crosses(from.Region, to.Region) || Crosses(to.Region, from.Region), Outage);
        return pair.Cluster.Now + Outage;

        bool Crosses(string one, string other) => one == "a" && others.Contains(other, StringComparer.Ordinal);
    }

    private static async Task KeepsWritingAsync(Pair pair)
    {
        for (var until = pair.Cluster.Now + BeyondDelay; pair.Cluster.Now < until; await pair.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1)))
        {
            Assert.Equal(200, (await pair.Primary.AppendOnceAsync(Probe)).Status);
        }
    }

    private static Task UntilAloneAsync(RegionClient region) => region.Cluster.EventuallyAsync(
        $"{region} accepts writes alone",
        async () => await region.MirrorAsync() is { TakesWrites: true, Witness.Phase: WitnessPhase.Alone });

    private static async Task<WitnessRecord> RecordAsync(RegionClient region) => (await region.MirrorAsync()).Witness!.Record!;

    private static async Task<ClusterRole> RoleAsync(RegionClient region) =>
        (await region.GetAsync<ReplicateConfigurationView>("api/replicate-configuration")).Role;
}
