using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Pairs.Configuration;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Broadcasts;
using Baton.Functions.Log.Broadcasts;
using Microsoft.AspNetCore.Http;
using static Baton.Cluster.Tests.Log.Broadcasts.RegionBroadcasts;

namespace Baton.Cluster.Tests.Log.Broadcasts;

public sealed class BroadcastDeliveryTests
{
    private const string Everywhere = "ch1_v1 ch1_vcontrol ch2_v2";

    [Fact, Tier(Tier.Nightly)]
    public Task A_broadcast_reaches_every_vchannel_once_however_often_it_is_sent_and_its_id_takes_no_other_message() =>
        TwoChannels.StandaloneAsync(async a =>
        {
            var first = await a.BroadcastAsync(Drop);
            var id = first.Value.BroadcastId;
            await AssertDeliveredAsync(a, id);

            var again = await a.BroadcastAsync(Drop, id);
            var other = await a.BroadcastAsync(Drop with { Kind = "other" }, id);

            Assert.Equal((202, 200, BroadcastState.Tombstone), (first.Status, again.Status, again.Value.State));
            Assert.Equal((409, "Conflict"), (other.Status, other.Problem!.Code));
            Assert.Equal(3, (await a.BroadcastRecordsAsync()).Count);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_broadcast_that_was_stored_and_never_started_is_started_by_the_sweep_after_its_grace() =>
        TwoChannels.StandaloneAsync(async a =>
        {
            var cluster = a.Client.Cluster;
            await a.ControlPlane.Service<BroadcastStore>().AddAsync(BroadcastRules.Create(77, Drop, cluster.Clock.Now), default);
            await SweepAsync();
            Assert.DoesNotContain("broadcast-77-1", a.Engine.InstanceIds);

            await cluster.AdvanceAsync(OrphanSweep.Grace);
            await Task.WhenAll(SweepAsync(), SweepAsync());

            Assert.Contains("broadcast-77-1", a.Engine.InstanceIds);
            await AssertDeliveredAsync(a, 77);

            Task SweepAsync() => a.ControlPlane.Service<OrphanSweep>().RunAsync(a.Engine, default);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_broadcast_that_is_being_stored_when_the_app_stops_is_started_all_the_same() => TwoChannels.StandaloneAsync(async a =>
    {
        await a.UntilIdleAsync();
        Task? stopped = null;
        a.Storage.Faults = (_, request) =>
        {
            if (OperationCalls.NameOf(request) is "POST BroadcastTasks" or "POST $batch")
            {
                stopped ??= a.ControlPlane.TerminateAsync();
            }

            return StorageFault.None;
        };

        Assert.Equal(202, (await a.BroadcastAsync(Drop, 21)).Status);

        Assert.Contains("broadcast-21-1", a.Engine.InstanceIds);
        await stopped!;
        await a.ControlPlane.UntilStartedAsync();
        await AssertDeliveredAsync(a, 21);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Two_broadcasts_on_one_exclusive_key_serialise() => TwoChannels.StandaloneAsync(async a =>
    {
        var release = Hold(a, request => request.BroadcastId == 21);
        await a.BroadcastAsync(Drop, 21);
        await a.Client.Cluster.EventuallyAsync("21 has its locks", async () => (await a.LocksAsync()).Count > 0);
        await a.BroadcastAsync(Drop, 22);

        await a.UntilStepSaysAsync("broadcast-22", "waiting for broadcast-21");
        await a.Client.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        Assert.Empty(await a.BroadcastRecordsAsync());
        release.SetResult();

        await AssertDeliveredAsync(a, 22);
        Assert.Equal([21, 21, 22, 22], (await a.BroadcastRecordsAsync("ch1")).Select(record => record.BroadcastId));
        Assert.Equal([21, 22], (await a.BroadcastRecordsAsync("ch2")).Select(record => record.BroadcastId));
    });

    [Fact]
    public Task A_broadcast_waits_for_one_that_holds_its_locks_and_is_not_acked_on_the_control_vchannel() =>
        TwoChannels.StandaloneAsync(async a =>
        {
            var release = Hold(a, request => request is { BroadcastId: 21, VChannel: Control });
            await a.BroadcastAsync(Drop, 21);
            await UntilAppendedAsync(a, 21, "ch1_v1 ch2_v2");
            await a.BroadcastAsync(Drop with { ResourceKeys = [new ResourceKey(ResourceDomain.Collection, "items")] }, 22);

            await a.UntilStepSaysAsync("broadcast-22", "callback of broadcast 21");
            release.SetResult();
            await a.UntilSucceededAsync("broadcast-21");
            await AssertDeliveredAsync(a, 22);

            // Their order is the log's, in which 22 came first.
            Assert.True((await a.BroadcastRowAsync(22))!.TombstonedAt <= (await a.BroadcastRowAsync(21))!.TombstonedAt);
        });

    [Fact]
    public Task A_replicated_broadcast_waits_for_the_promotion_in_flight() => ChannelPair.RunAsync(async pair =>
    {
        var b = pair.Secondary;
        var release = Hold(b, request => request.VChannel == Control);
        var promotion = await b.BeginUpdateAsync(await b.PromotionAsync());
        await b.UntilStepSaysAsync(promotion, "0 of 2 channels");
        var forced = Assert.Single(await b.IncompleteBroadcastsAsync()).BroadcastId;

        await pair.Primary.BroadcastAsync(Drop with { VChannels = [Control, "ch1_v1"] }, 10);

        await b.UntilStepSaysAsync("broadcast-10", $"callback of broadcast {forced}");
        release.SetResult();
        await b.UntilSucceededAsync(promotion);
        await b.UntilSucceededAsync("broadcast-10");
    });

    [Fact]
    public Task A_half_delivered_broadcast_on_a_cluster_that_became_a_secondary_lets_its_promotion_through() =>
        TwoChannels.StandaloneAsync(async a =>
        {
            var failure = Tap.Reject(a.Nodes[0], "POST /channels/ch2/control", StatusCodes.Status503ServiceUnavailable);
            await a.BroadcastAsync(Drop, 21);
            await a.UntilStepSaysAsync("broadcast-21", "is missing on ch2_v2");

            // A configuration that arrives by replication waits for no lock.
            await a.PutInForceAsync(TwoChannels.FromB);
            await a.UntilStepSaysAsync("broadcast-21", "primary again");
            failure.Remove();

            Assert.Equal(1, (await a.PromoteAsync()).BroadcastsSupplemented);
            await AssertDeliveredAsync(a, 21);
        });

    /// <summary>Delays those appends until the result is completed.</summary>
    private static TaskCompletionSource Hold(Region region, Func<ControlRequest, bool> isHeld)
    {
        var release = new TaskCompletionSource();
        region.TapAppends(async (request, http, next) =>
        {
            await (isHeld(request) ? release.Task : Task.CompletedTask);
            await next(http);
        });
        return release;
    }

    private static Task UntilAppendedAsync(Region region, long id, string vchannels) =>
        region.Client.Cluster.EventuallyAsync($"{id} is on {vchannels}", async () => await region.AppendedAsync(id) == vchannels);

    private static async Task AssertDeliveredAsync(Region region, long id)
    {
        await region.UntilSucceededAsync($"broadcast-{id}");
        Assert.Equal(Everywhere, await region.AppendedAsync(id));
        Assert.Equal(BroadcastState.Tombstone, (await region.BroadcastRowAsync(id))!.State);
        Assert.Empty(await region.LocksAsync());
    }
}
