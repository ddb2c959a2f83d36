using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Log.Broadcasts;
using Baton.Cluster.Tests.Pairs.Configuration;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Configuration;
using Baton.Functions.Log.Broadcasts;
using Microsoft.AspNetCore.Http;
using static Baton.Cluster.Tests.Log.Broadcasts.RegionBroadcasts;

namespace Baton.Cluster.Tests.Promotion;

/// <summary>Half-delivered broadcasts at a promotion.</summary>
public sealed class SupplementTests
{
    [Fact, Tier(Tier.Nightly)]
    public Task Without_incomplete_broadcasts_nothing_is_appended_also_for_fully_acked_and_tombstoned_ones() =>
        TwoChannels.SecondaryAsync(async a =>
        {
            await a.AddIncompleteAsync(10, Drop, [.. Drop.VChannels]);
            await a.AddIncompleteAsync(11, Drop, "ch1_v1");
            var broadcasts = a.ControlPlane.Service<BroadcastStore>();
            await broadcasts.UpdateAsync(11, task => BroadcastRules.Tombstone(task, task.CreatedAt), default);

            Assert.Equal(0, (await a.PromoteAsync()).BroadcastsSupplemented);

            Every.Item(await a.BroadcastRecordsAsync(), record => Assert.Equal(WalRecordType.AlterReplicateConfig, record.Type));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task Broadcasts_are_appended_where_they_are_missing_under_their_own_ids_and_in_their_order() =>
        TwoChannels.SecondaryAsync(async a =>
        {
            await a.AddIncompleteAsync(12, Drop, Control);
            await a.AddIncompleteAsync(11, Drop);

            Assert.Equal(2, (await a.PromoteAsync()).BroadcastsSupplemented);

            Assert.Equal(("ch1_v1 ch1_vcontrol ch2_v2", "ch1_v1 ch2_v2"), (await a.AppendedAsync(11), await a.AppendedAsync(12)));
            Assert.Equal([11, 12], await a.BroadcastIdsAsync("ch2_v2"));
            Assert.True(await a.BroadcastRowAsync(11) is { State: BroadcastState.Tombstone, PendingVChannels: [] });
            Assert.True(await a.BroadcastRowAsync(12) is { State: BroadcastState.Tombstone, PendingVChannels: [] });
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_channel_whose_append_fails_is_retried_and_shown_gets_nothing_later_first_and_holds_no_other_up() =>
        TwoChannels.SecondaryAsync(async a =>
        {
            foreach (var id in (int[])[10, 11, 12, 13])
            {
                await a.AddIncompleteAsync(id, Drop, Control);
            }

            var (failures, atLastFailure) = (0, "");
            a.TapAppends(async (request, http, next) =>
            {
                if (request is not { BroadcastId: 11, VChannel: "ch2_v2" } || ++failures > 2)
                {
                    await next(http);
                    return;
                }

                // The second round begins when everything that the first could do is stored.
                var waiting = await a.ControlPlane.Service<BroadcastStore>().ListAsync(BroadcastState.Replicated, 10, default);
                atLastFailure = string.Join(' ', waiting.Select(task => $"{task.BroadcastId}:{string.Join(',', task.PendingVChannels)}"));
                http.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            });

            var report = await a.PromoteAsync();

            Assert.Equal((4, "11:ch2_v2 12:ch2_v2 13:ch2_v2"), (report.BroadcastsSupplemented, atLastFailure));
            Assert.Equal([10, 11, 12, 13], await a.BroadcastIdsAsync("ch1_v1"));
            Assert.Equal([10, 11, 12, 13], await a.BroadcastIdsAsync("ch2_v2"));
            Assert.Matches(
                @"^4 of 4 \D*waited for ch2_v2 \(broadcast 11, 3 missing",
                report.Steps.Single(step => step.Name == "Supplement").Detail);
        });

    [Fact]
    public Task A_stale_change_of_configuration_is_stored_as_ignored_before_anything_of_it_is_appended() =>
        TwoChannels.SecondaryAsync(async a =>
        {
            await a.AddIncompleteAsync(10, ChangeTo(TwoChannels.FromA, Control, "ch2"), Control);
            bool? wasStoredFirst = null;
            a.TapAppends(async (request, http, next) =>
            {
                if (request.BroadcastId == 10)
                {
                    wasStoredFirst = (await a.BroadcastRowAsync(10))!.Message.AlterReplicateConfig!.Ignored;
                }

                await next(http);
            });

            await a.PromoteAsync();

            Assert.True(wasStoredFirst);
            Assert.True(Assert.Single(await a.BroadcastRecordsAsync(), record => record.BroadcastId == 10).Change().Ignored);
            Assert.Equal(BroadcastState.Tombstone, (await a.BroadcastRowAsync(10))!.State);
            Assert.Equal("a", Assert.Single((await a.ConfigurationAsync()).Clusters!)!.ClusterId);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task Switched_off_by_setting_the_report_lists_what_stays_incomplete() =>
        TwoChannels.SecondaryAsync(TwoChannels.Plan with { Settings = ["ForceUpdate:Supplement=false"] }, async a =>
        {
            await a.AddIncompleteAsync(10, Drop, Control);

            var report = await a.PromoteAsync();

            Assert.Equal((0, 10), (report.BroadcastsSupplemented, Assert.Single(report.BroadcastsIncomplete)));
            Assert.Equal((BroadcastState.Replicated, ""), ((await a.BroadcastRowAsync(10))!.State, await a.AppendedAsync(10)));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task Records_for_channels_that_only_the_old_primary_had_added_hold_no_promotion_up() => TwoChannels.SecondaryAsync(async a =>
    {
        var grown = TwoChannels.WithChannels(TwoChannels.FromB, "ch1", "ch2", "ch3");
        await a.AddIncompleteAsync(10, ChangeTo(grown, Control, "ch2", "ch3"), Control, "ch2");
        await a.AddIncompleteAsync(11, Drop with { VChannels = [Control, "ch2_v2", "ch3_v1"] }, Control);
        await a.AddIncompleteAsync(12, Drop, Control);

        var report = await a.PromoteAsync();

        Assert.Equal(1, report.BroadcastsSupplemented);
        Assert.Equal([10, 11], report.BroadcastsIncomplete);
        Assert.Equal(("", "ch2_v2", "ch1_v1 ch2_v2"), (await a.AppendedAsync(10), await a.AppendedAsync(11), await a.AppendedAsync(12)));
        Assert.Empty(await a.IncompleteBroadcastsAsync());
        Assert.Empty(await a.LocksAsync());
    });

    private static BroadcastMessage ChangeTo(ReplicateConfiguration configuration, params string[] vchannels) =>
        new(BroadcastMessage.AlterReplicateConfigKind, vchannels, ResourceLocks.ExclusiveCluster, AlterReplicateConfig: new(configuration));
}
