using Baton.Cluster.Tests.Clusters;
using Baton.Cluster.Tests.Interception;
using Baton.Cluster.Tests.Scenarios;
using Baton.Cluster.Tests.Witness;
using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Mirror;
using Baton.Core.Witness;
using Microsoft.AspNetCore.Http;

namespace Baton.Cluster.Tests.Mirror;

/// <summary>A pair of which one cluster runs an earlier release. Taps make it look like one to the other cluster.</summary>
public sealed class OlderPeerTests
{
    private const string Survey = "GET /restores/list";
    private const string Previous = "0.10.0";

    /// <summary>A stream that is open goes on for a minute.</summary>
    private static readonly TimeSpan StreamAge = TimeSpan.FromSeconds(70);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Mirroring_pauses_until_the_last_node_of_the_other_cluster_is_upgraded(bool isPrimaryOlder) =>
        Pair.RunAsync(Pair.Plan with { Nodes = 2 }, async pair =>
        {
            var (cluster, a, b) = (pair.Cluster, pair.Primary, pair.Secondary);
            var (older, newer) = isPrimaryOlder ? (a, b) : (b, a);
            await a.RunAsync(new CreateTopic("t", 1));
            await a.AppendAsync("t-0", "before");
            await pair.AssertEqualAsync();
            await AsVersion10Async(older.Region, newer.Region);
            var oldNode = AsVersion09(older.Region.Nodes[1]);
            await cluster.AdvanceAsync(StreamAge);

            await a.AppendAsync("t-0", "meanwhile");
            await a.RunAsync(new CreateTopic("later", 1));
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

            await cluster.ExpectAsync($"status -c {newer}", 1, "0.9.0");
            Assert.Equal(Refusal(older, newer), (await newer.MirrorAsync()).Problems[0]);
            Assert.Equal("before", await b.TextsAsync("t-0"));
            Assert.Single(await b.TopicsAsync());

            oldNode.Remove();
            await pair.AssertEqualAsync();
            Assert.Equal("before meanwhile", await b.TextsAsync("t-0"));
            await cluster.ExpectEventuallyAsync("verify a b", 0, "are equal");
            Assert.Empty((await newer.MirrorAsync()).Problems);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task The_previous_release_is_mirrored_with_and_surveyed_only_now_and_then(bool isPrimaryOlder) =>
        Pair.RunAsync(Pair.Plan, async pair =>
        {
            var (older, newer) = isPrimaryOlder ? (pair.Primary, pair.Secondary) : (pair.Secondary, pair.Primary);
            var surveys = Tap.Watch(older.Region.Nodes[0], Survey);
            await pair.Cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
            Assert.Equal(0, surveys.Count);
            await AsVersion10Async(older.Region, newer.Region);

            await pair.Primary.RunAsync(new CreateTopic("t", 1));
            await pair.Primary.AppendAsync("t-0", "mirrored");
            await pair.Cluster.AdvanceAsync(TimeSpan.FromSeconds(20));

            Assert.InRange(surveys.Count, 2, 6);
            await pair.AssertEqualAsync();
            await pair.SwitchOverAsync();
        });

    [Theory]
    [InlineData("attach b --yes -c a")]
    [InlineData("attach a --yes -c b")]
    [InlineData("attach a --discard --yes -c b")]
    public Task An_attach_is_refused_before_either_cluster_changes(string command) => TestCluster.RunAsync(Pair.Plan, async cluster =>
    {
        await AsVersion10Async(cluster.B, cluster.A);
        AsVersion09(cluster.B.Nodes[0]);

        await cluster.ExpectAsync(command, 1, "Upgrade cluster b");

        Assert.Empty((await cluster.A.Client.MirrorAsync()).Links);
        Assert.Empty((await cluster.B.Client.MirrorAsync()).Links);
    });

    [Fact]
    public Task A_switchover_to_an_older_secondary_is_refused() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        await PauseAsync(pair.Cluster.B, pair.Cluster.A);

        await pair.Cluster.ExpectAsync("switchover b --yes -c a", 1, "0.9.0");

        Assert.True((await pair.Primary.MirrorAsync()).TakesWrites);
    });

    [Fact]
    public Task The_secondary_of_an_older_primary_can_be_promoted() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        await pair.Primary.RunAsync(new CreateTopic("t", 1));
        await pair.Primary.AppendAsync("t-0", "before");
        await pair.AssertEqualAsync();
        await PauseAsync(pair.Cluster.A, pair.Cluster.B);

        await pair.PromoteAsync();

        await pair.Primary.AppendAsync("t-0", "after");
        Assert.Equal("before after", await pair.Primary.TextsAsync("t-0"));
    });

    [Fact]
    public Task A_secondary_that_names_no_version_gets_no_metadata() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        MirrorTap.ChangeMetadata(pair.Cluster.A.Nodes[0], request => request with { ProgramVersion = null });

        await pair.Cluster.ExpectEventuallyAsync("status -c a", 1, "0.9.0");
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task With_a_witness_the_primary_goes_on_alone_until_the_upgrade(bool isPrimaryOlder) =>
        WitnessedPair.ProtectedAsync(async pair =>
        {
            await pair.A.Client.RunAsync(new CreateTopic("t", 1));
            var oldNode = isPrimaryOlder ? await PauseAsync(pair.A, pair.B) : await PauseAsync(pair.B, pair.A);

            await WitnessedPair.UntilInPhaseAsync(pair.A, WitnessPhase.Alone);
            await pair.A.Client.AppendAsync("t-0", "alone");
            oldNode.Remove();

            await WitnessedPair.UntilInPhaseAsync(pair.A, WitnessPhase.Protected);
            Assert.Equal("alone", await pair.B.Client.TextsAsync("t-0"));
        });

    private static string Refusal(RegionClient older, RegionClient newer) =>
        $"Cluster {older} has nodes of 0.9.0 or older, and cluster {newer} runs {ProgramVersion.Number}, which mirrors only with 0.10.0 "
        + $"or later. Upgrade cluster {older}.";

    /// <returns>The tap whose removal upgrades the older cluster to 0.10.0.</returns>
    private static async Task<Tap> PauseAsync(Region older, Region newer)
    {
        await AsVersion10Async(older, newer);
        var oldNode = AsVersion09(older.Nodes[0]);
        await older.Client.Cluster.AdvanceAsync(StreamAge);
        return oldNode;
    }

    /// <summary>Its routes and requests name that version.</summary>
    private static async Task AsVersion10Async(Region older, Region newer)
    {
        foreach (var node in newer.Nodes)
        {
            Tap.Intercept(node, MirrorTap.Route, MirrorTap.Change(request => request with { ProgramVersion = Previous }));
            MirrorTap.ChangeMetadata(node, request => request with { ProgramVersion = Previous });
        }

        List<Tap> outages = [];
        foreach (var node in older.Nodes)
        {
            Tap.Rewrite<MirrorRoute>(node, "GET /mirror/route", (_, route) => route with { ProgramVersion = Previous });
            outages.Add(Tap.Reject(node, SyncTopicsTests.Metadata, StatusCodes.Status503ServiceUnavailable));
        }

        // As after a restart, a secondary then reads the route again.
        await older.Client.Cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
        outages.ForEach(outage => outage.Remove());
    }

    // The response must have the node's own headers.
    private static Tap AsVersion09(Server node) => Tap.Intercept(node, Survey, (http, next) =>
    {
        http.Response.OnStarting(() => Task.FromResult(http.Response.StatusCode = StatusCodes.Status404NotFound));
        return next(http);
    });
}
