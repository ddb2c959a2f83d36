using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Restore;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Runtime.Errors;
using Baton.Node.Log.Channels;
using Baton.Node.Pairs.Mirroring;
using static Baton.Cluster.Tests.Pairs.Mirroring.SyncTopicsTests;

namespace Baton.Cluster.Tests.Pairs.Mirroring;

/// <summary>When a node of the primary says that the secondary has a channel.</summary>
public sealed class BarrierTests
{
    [Fact, Tier(Tier.Nightly)]
    public Task A_node_does_not_respond_before_it_has_the_metadata() => RunAsync(async (cluster, _, b) =>
    {
        var request = RequestFor(b) with { MetadataLsn = long.MaxValue };

        var refusal = await Assert.ThrowsAsync<ApiException>(() => IsReachedAsync(cluster, request));

        Assert.Equal(ApiErrorCode.Unavailable, refusal.Error.Code);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task An_acknowledgement_counts_only_for_its_records_and_on_request_only_if_it_is_new() => RunAsync(async (cluster, a, b) =>
    {
        await a.AppendAsync("pay-0", "arrives");
        await cluster.Pair.UntilEqualAsync();
        var resume = await StallAsync(cluster.A, Records);
        var (anyAck, newAck) = (RequestFor(b), RequestFor(b) with { NeedsNewAcks = true });
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
        Assert.True(await IsReachedAsync(cluster, anyAck));
        Assert.False(await IsReachedAsync(cluster, newAck));

        await a.AppendAsync("pay-0", "stalled");

        Assert.False(await IsReachedAsync(cluster, anyAck));
        resume();
        await cluster.EventuallyAsync("it has arrived", () => IsReachedAsync(cluster, newAck));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_barrier_with_a_metadata_LSN_needs_a_response_of_every_live_node() => Pair.RunAsync(
        Pair.Plan with { Nodes = 2 },
        async pair =>
        {
            var nodes = pair.Cluster.A.Nodes;
            var barriers = nodes[0].Service<Barriers>();
            var withoutChannels = new CutBarrier([], []);
            await pair.UntilEqualAsync();
            var silence = Tap.Reject(nodes[1], "POST /mirror/barrier", 503);

            Assert.False(await barriers.TryPassAsync(withoutChannels, pair.Secondary.Id, metadataLsn: 1));

            silence.Remove();
            await pair.Cluster.EventuallyAsync(
                "it passes", () => barriers.TryPassAsync(withoutChannels, pair.Secondary.Id, metadataLsn: 1));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task An_acknowledgement_with_a_problem_counts_only_for_an_empty_log() => RunAsync(async (cluster, a, b) =>
    {
        await a.AppendAsync("pay-0", "arrives");
        await cluster.Pair.UntilEqualAsync();
        await StallAsync(cluster.A, Records);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(2));

        ReportProblem("pay-0");
        ReportProblem("logs-0");

        Assert.False(await IsReachedAsync(cluster, RequestFor(b)));
        Assert.True(await IsReachedAsync(cluster, RequestFor(b, "logs-0")));

        void ReportProblem(string channel)
        {
            var secondaries = cluster.A.Nodes[0].Service<ChannelTable>().Led(channel).Mirror.Secondaries;
            var last = secondaries.Of(b.Id)!;
            secondaries.Acked(b.Id, last.Lsn, last.Version, problem: "its log has diverged");
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_node_leaves_out_a_channel_that_it_does_not_lead_or_that_has_not_skipped_the_used_offsets() =>
        RunAsync(async (cluster, a, b) =>
        {
            await a.AppendAsync("pay-0", "deleted");
            await a.RunAsync(new DeleteTopic("pay"));
            await a.RunAsync(new CreateTopic("pay", 1));
            await a.AppendAsync("pay-0", "replaced");
            await RestoreCommandTests.HoldAsync(cluster, "topics restore pay --replace --yes -c a", "skip");
            var node = cluster.A.Nodes[0];
            await cluster.UntilAsync("the restored log is open", () => node.Leads("pay-0"));

            var ofRestored = await node.Service<Barriers>().ServeAsync(RequestFor(b), CancellationToken.None);
            var ofUnknown = await node.Service<Barriers>().ServeAsync(RequestFor(b, "unknown"), CancellationToken.None);

            Assert.Empty(ofRestored.Parts);
            Assert.Empty(ofUnknown.Parts);
        });

    [Fact]
    public Task A_barrier_is_not_passed_while_the_terms_of_its_leaders_cannot_be_read() => RunAsync(async (cluster, _, b) =>
    {
        var barriers = cluster.A.Nodes[0].Service<Barriers>();
        Assert.True(await barriers.TryPassAsync(new CutBarrier(["pay-0"], []), b.Id));

        cluster.A.Storage.Faults = (_, request) => StorageService.IsTable(request) ? StorageFault.Throttled : StorageFault.None;

        Assert.False(await barriers.TryPassAsync(new CutBarrier(["pay-0"], []), b.Id));
    });

    private static BarrierRequest RequestFor(RegionClient secondary, string channel = "pay-0") =>
        new(secondary.Id, new Dictionary<string, long?>(StringComparer.Ordinal) { [channel] = null });

    private static async Task<bool> IsReachedAsync(TestCluster cluster, BarrierRequest request)
    {
        var response = await cluster.A.Nodes[0].Service<Barriers>().ServeAsync(request, CancellationToken.None);
        return Assert.Single(response.Parts).IsReached;
    }
}
