using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Promotion.Witness;
using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Promotion.Witness;
using Microsoft.AspNetCore.Http;

namespace Baton.Cluster.Tests.Pairs.Mirroring;

/// <summary>A pair of which one cluster runs an earlier release. Taps make it look like one to the other cluster.</summary>
public sealed class OlderPeerTests
{
    private const string Route = "GET /mirror/route";
    private const string Previous = "0.11.0";

    /// <summary>A stream that is open goes on for a minute.</summary>
    private static readonly TimeSpan StreamAge = TimeSpan.FromSeconds(70);

    [Theory, Tier(Tier.Nightly)]
    [InlineData(true, null, "names no version")]
    [InlineData(false, null, "names no version")]
    [InlineData(true, "0.10.0", "runs 0.10.0")]
    [InlineData(false, "0.10.0", "runs 0.10.0")]
    public Task Mirroring_pauses_until_the_other_cluster_is_upgraded(bool isPrimaryOlder, string? version, string named) =>
        Pair.RunAsync(Pair.Plan, async pair =>
        {
            var (cluster, a, b) = (pair.Cluster, pair.Primary, pair.Secondary);
            var (older, newer) = isPrimaryOlder ? (a, b) : (b, a);
            await a.RunAsync(new CreateTopic("t", 1));
            await a.AppendAsync("t-0", "before");
            await pair.AssertEqualAsync();
            var upgrade = await AsVersionAsync(version, older.Region, newer.Region);

            await a.AppendAsync("t-0", "meanwhile");
            await a.RunAsync(new CreateTopic("later", 1));
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

            await cluster.ExpectAsync($"status -c {newer}", 1, $"Upgrade cluster {older}");
            Assert.StartsWith($"Cluster {older} {named}", (await newer.MirrorAsync()).Problems[0], StringComparison.Ordinal);
            Assert.Equal("before", await b.TextsAsync("t-0"));
            Assert.Single(await b.TopicsAsync());

            upgrade();
            await pair.AssertEqualAsync();
            Assert.Equal("before meanwhile", await b.TextsAsync("t-0"));
            await cluster.ExpectEventuallyAsync("verify a b", 0, "are equal");
            Assert.Empty((await newer.MirrorAsync()).Problems);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task The_previous_release_is_mirrored_with(bool isPrimaryOlder) => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var (older, newer) = isPrimaryOlder ? (pair.Primary, pair.Secondary) : (pair.Secondary, pair.Primary);
        await AsVersionAsync(Previous, older.Region, newer.Region);

        await pair.Primary.RunAsync(new CreateTopic("t", 1));
        await pair.Primary.AppendAsync("t-0", "mirrored");

        await pair.AssertEqualAsync();
        await pair.SwitchOverAsync();
    });

    [Theory]
    [ExtraData(null, Previous, true)]
    [InlineData(Previous, null, false)]
    public Task The_version_of_the_metadata_leader_counts(string? ofOther, string? ofLeader, bool isMirrored) =>
        Pair.RunAsync(Pair.Plan with { Nodes = 2 }, async pair =>
        {
            var a = pair.Cluster.A;
            var leading = await a.Client.LeaderAsync(MetadataChannel.Name);
            var other = a.Nodes.Single(node => node != leading);
            var outage = Tap.Reject(leading, Route, StatusCodes.Status503ServiceUnavailable);
            Tap.Rewrite<MirrorRoute>(other, Route, (_, route) => route with { ProgramVersion = ofOther });

            // The secondary then reads its routes from the other node.
            await InterruptAsync(a);
            outage.Remove();
            Tap.Rewrite<MirrorRoute>(leading, Route, (_, route) => route with { ProgramVersion = ofLeader });
            await pair.Primary.RunAsync(new CreateTopic("t", 1));
            await pair.Primary.AppendAsync("t-0", "new");
            await pair.Cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

            Assert.Equal(isMirrored ? 1 : 0, (await pair.Secondary.TopicsAsync()).Count);
            await pair.Cluster.ExpectAsync("status -c b", isMirrored ? 0 : 1);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_primary_whose_node_has_not_joined_is_not_taken_for_an_old_one() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var a = pair.Cluster.A;
        var starting = Tap.Rewrite<MirrorRoleView>(a.Nodes[0], "GET /mirror/role", (_, _) => new("a", "a", 1, "a", []));
        var join = await AsVersionAsync(null, a, pair.Cluster.B);

        var status = await pair.Cluster.ExpectAsync("status -c b", 1, "is starting");

        Assert.DoesNotContain("Upgrade", status, StringComparison.Ordinal);
        join();
        starting.Remove();
        await pair.Cluster.ExpectEventuallyAsync("status -c b", 0);
    });

    [Theory, Tier(Tier.Nightly)]
    [ExtraData("attach b --yes -c a")]
    [InlineData("attach a --yes -c b")]
    [ExtraData("attach a --discard --yes -c b")]
    public Task An_attach_is_refused_before_either_cluster_changes(string command) => TestCluster.RunAsync(Pair.Plan, async cluster =>
    {
        await AsVersionAsync(null, cluster.B, cluster.A);

        await cluster.ExpectAsync(command, 1, "Upgrade cluster b");

        Assert.Empty((await cluster.A.Client.MirrorAsync()).Links);
        Assert.Empty((await cluster.B.Client.MirrorAsync()).Links);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_switchover_to_an_older_secondary_is_refused() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        await AsVersionAsync(null, pair.Cluster.B, pair.Cluster.A);

        await pair.Cluster.ExpectAsync("switchover b --yes -c a", 1, "Upgrade cluster b");

        Assert.True((await pair.Primary.MirrorAsync()).TakesWrites);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_secondary_of_an_older_primary_can_be_promoted() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        await pair.Primary.RunAsync(new CreateTopic("t", 1));
        await pair.Primary.AppendAsync("t-0", "before");
        await pair.AssertEqualAsync();
        await AsVersionAsync(null, pair.Cluster.A, pair.Cluster.B);

        await pair.PromoteAsync();

        await pair.Primary.AppendAsync("t-0", "after");
        Assert.Equal("before after", await pair.Primary.TextsAsync("t-0"));
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(true)]
    [InlineData(false)]
    public Task With_a_witness_the_primary_goes_on_alone_until_the_upgrade(bool isPrimaryOlder) =>
        WitnessedPair.ProtectedAsync(async pair =>
        {
            await pair.A.Client.RunAsync(new CreateTopic("t", 1));
            var upgrade = isPrimaryOlder ? await AsVersionAsync(null, pair.A, pair.B) : await AsVersionAsync(null, pair.B, pair.A);

            await WitnessedPair.UntilInPhaseAsync(pair.A, WitnessPhase.Alone);
            await pair.A.Client.AppendAsync("t-0", "alone");
            upgrade();

            await WitnessedPair.UntilInPhaseAsync(pair.A, WitnessPhase.Protected);
            Assert.Equal("alone", await pair.B.Client.TextsAsync("t-0"));
        });

    /// <summary>Has the routes and requests of <paramref name="older"/> name that version. Returns what ends that.</summary>
    private static async Task<Action> AsVersionAsync(string? version, Region older, Region newer)
    {
        List<Tap> taps = [];
        foreach (var node in newer.Nodes)
        {
            taps.Add(Tap.Intercept(node, MirrorTap.Route, MirrorTap.Change(request => request with { ProgramVersion = version })));
            taps.Add(MirrorTap.ChangeMetadata(node, request => request with { ProgramVersion = version }));
        }

        foreach (var node in older.Nodes)
        {
            taps.Add(Tap.Rewrite<MirrorRoute>(node, Route, (_, route) => route with { ProgramVersion = version }));
        }

        await InterruptAsync(older);
        await older.Client.Cluster.AdvanceAsync(StreamAge);
        return () => taps.ForEach(tap => tap.Remove());
    }

    // As after a restart, a secondary then reads the route again.
    private static async Task InterruptAsync(Region primary)
    {
        var outages = primary.Nodes.Select(n => Tap.Reject(n, SyncTopicsTests.Metadata, StatusCodes.Status503ServiceUnavailable)).ToList();
        await primary.Client.Cluster.AdvanceAsync(TimeSpan.FromSeconds(3));
        outages.ForEach(outage => outage.Remove());
    }
}
