using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Runtime.Errors;
using Baton.Node.Pairs.Mirroring;
using static Baton.Cluster.Tests.Pairs.Mirroring.SyncTopicsTests;

namespace Baton.Cluster.Tests.Pairs.Mirroring;

/// <summary>When a node of the primary says that the secondary has a channel.</summary>
public sealed class BarrierTests
{
    [Fact]
    public Task A_node_does_not_respond_before_it_has_the_metadata() => RunAsync(async (cluster, _, b) =>
    {
        var request = RequestFor(b) with { MetadataLsn = long.MaxValue };

        var refusal = await Assert.ThrowsAsync<ApiException>(() => IsReachedAsync(cluster, request));

        Assert.Equal(ApiErrorCode.Unavailable, refusal.Error.Code);
    });

    [Fact]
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

    [Fact]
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

    private static BarrierRequest RequestFor(RegionClient secondary) =>
        new(secondary.Id, new Dictionary<string, long?>(StringComparer.Ordinal) { ["pay-0"] = null });

    private static async Task<bool> IsReachedAsync(TestCluster cluster, BarrierRequest request)
    {
        var response = await cluster.A.Nodes[0].Service<Barriers>().ServeAsync(request, CancellationToken.None);
        return Assert.Single(response.Parts).IsReached;
    }
}
