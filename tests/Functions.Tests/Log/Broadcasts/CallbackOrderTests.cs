using Baton.Core.Http.Messages;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Log.Wal;
using Baton.Functions.Log.Broadcasts;
using Baton.Functions.Tests.Harness;
using Baton.Functions.Tests.Pairs;
using Baton.Functions.Tests.Promotion;

namespace Baton.Functions.Tests.Log.Broadcasts;

/// <summary>Callbacks run in the order of the control vchannel's time tick.</summary>
public sealed class CallbackOrderTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    private const string Control = "ch1_vcontrol";

    [Fact]
    public async Task A_replicated_broadcast_waits_for_one_whose_control_record_is_before_its_own_and_says_so()
    {
        await using var plane = await StartAsync();
        await plane.PutInForceAsync(Clusters.AToB);
        await AckAsync(plane, 11, Control, tick: 5);
        await AckAsync(plane, 11, "ch1_v1", tick: 5);
        foreach (var vchannel in new[] { "ch1_v1", "ch2_v2", Control })
        {
            await AckAsync(plane, 10, vchannel, tick: 9);
        }

        await SaysAsync(plane, "broadcast-10", "broadcast 10 is waiting for the callback of broadcast 11");
        Assert.Equal(BroadcastState.Replicated, (await plane.BroadcastAsync(10)).State);
        await AckAsync(plane, 11, "ch2_v2", tick: 9);

        await ForcedPromotionTests.FinishedAsync(plane, "broadcast-10");
        await ForcedPromotionTests.FinishedAsync(plane, "broadcast-11");
        Assert.True((await plane.BroadcastAsync(11)).TombstonedAt < (await plane.BroadcastAsync(10)).TombstonedAt);
    }

    [Fact]
    public async Task Of_many_complete_at_once_one_look_carries_out_all_that_are_before_it()
    {
        await using var plane = await StartAsync();
        await plane.PutInForceAsync(Clusters.AToB);
        var message = new BroadcastMessage("drop", [Control], []);
        for (var i = 0; i < 30; i++)
        {
            await plane.Broadcasts.AckAsync(100 - i, Control, new BroadcastAck(i + 1, i + 1, i + 1), message, Source, default);
        }

        var progress = await DeliverAsync(plane, 71);

        Assert.True(progress.Done);
        var tasks = await plane.Broadcasts.ListAsync(null, 100, default);
        Every.Item(tasks, t => Assert.Equal(BroadcastState.Tombstone, t.State));
        Assert.Equal(Enumerable.Range(71, 30).Select(i => (long)i).Reverse(), tasks.OrderBy(t => t.TombstonedAt).Select(t => t.BroadcastId));
        plane.Storage.Clear();
        Assert.True((await DeliverAsync(plane, 100)).Done);
        Assert.Equal(["GET BroadcastTasks"], plane.Storage.Calls, StringComparer.Ordinal);
    }

    [Fact]
    public async Task Broadcasts_without_the_control_vchannel_wait_for_nobody()
    {
        await using var plane = await StartAsync();
        await plane.PutInForceAsync(Clusters.AToB);
        await AckAsync(plane, 9, Control, tick: 1);
        var message = new BroadcastMessage("drop", ["ch2_v2"], []);
        await plane.Broadcasts.AckAsync(10, "ch2_v2", new BroadcastAck(5, 5, 5), message, Source, default);

        Assert.True((await DeliverAsync(plane, 10)).Done);
    }

    [Fact]
    public async Task What_a_promotion_left_incomplete_is_passed_by_once_the_cluster_is_a_primary()
    {
        await using var plane = await StartAsync();
        await plane.PutInForceAsync(Clusters.AToB);
        await AckAsync(plane, 9, Control, tick: 1);
        await plane.PutInForceAsync(Clusters.BAlone);

        await ResumeDeliveredAsync(plane, 21);
        await ForcedPromotionTests.FinishedAsync(plane, "broadcast-21");

        Assert.Equal(BroadcastState.Tombstone, (await plane.BroadcastAsync(21)).State);
        Assert.Equal(BroadcastState.Replicated, (await plane.BroadcastAsync(9)).State);
        Assert.Empty(await plane.Broadcasts.ListPlacesBeforeAsync(new CallbackPlace(long.MaxValue, 0), 10, default));
    }

    [Fact]
    public async Task However_many_were_given_up_half_delivered_nobody_waits_for_them()
    {
        await using var plane = await StartAsync();
        for (var id = 1; id <= 101; id++)
        {
            var givenUp = BroadcastRules.Create(id, Scenes.Drop, plane.Time.GetUtcNow());
            await plane.Broadcasts.AddAsync(
                BroadcastRules.Ack(givenUp, id, Control, new BroadcastAck(id, id, id), Scenes.Drop, plane.Time.GetUtcNow()), default);
        }

        await ResumeDeliveredAsync(plane, 200);

        await ForcedPromotionTests.FinishedAsync(plane, "broadcast-200");
        Assert.Equal(BroadcastState.Pending, (await plane.BroadcastAsync(1)).State);
        Assert.Empty(await plane.LocksAsync());
    }

    [Fact]
    public async Task A_change_of_configuration_does_not_wait_for_one_that_was_given_up_half_delivered()
    {
        await using var plane = await StartAsync();
        var givenUp = new BroadcastMessage(BroadcastMessage.AlterReplicateConfigKind, [Control, "ch2"], ResourceLocks.ExclusiveCluster, AlterReplicateConfig: new AlterReplicateConfig(Clusters.AToB));
        await plane.Broadcasts.AddAsync(BroadcastRules.Create(9, givenUp, plane.Time.GetUtcNow()), default);
        await plane.Broadcasts.AddAsync(BroadcastRules.Create(10, givenUp, plane.Time.GetUtcNow()), default);
        await plane.Broadcasts.AckAsync(9, Control, new BroadcastAck(5, 5, 5), givenUp, null, default);

        var answer = await plane.UpdateAckedAsync(Clusters.BToA);

        Assert.Equal(200, answer.Status);
        Assert.Empty(await plane.LocksAsync());
    }

    private static SourcePosition Source => new("a", "x1", 5, 5);

    private async Task<ControlPlane> StartAsync()
    {
        var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.WithTwoChannelsAsync();

        // The tombstones' dates show the order of the callbacks only if a write takes time.
        plane.Storage.Before = _ => Task.Delay(TimeSpan.FromMilliseconds(1), plane.Time);
        return plane;
    }

    private static Task SaysAsync(ControlPlane plane, string operationId, string detail) =>
        Eventually.HoldsAsync(
            async () => (await plane.Operations.ReadStepsAsync(operationId, default)).Any(s => s.Detail == detail), detail);

    private static Task<DeliveryProgress> DeliverAsync(ControlPlane plane, long id) =>
        plane.RunAsync<DeliverBroadcast, DeliveryProgress>(
            f => f.RunAsync(new BroadcastInput(BroadcastViews.OperationId(id), id), default));

    // This cluster's own broadcast, which is acked everywhere and behind all others: only its callback is left.
    private static async Task ResumeDeliveredAsync(ControlPlane plane, long id)
    {
        var drop = Scenes.Drop;
        var acks = drop.VChannels.ToDictionary(vchannel => vchannel, _ => new BroadcastAck(500, 500, 500), StringComparer.Ordinal);
        await plane.Broadcasts.AddAsync(new BroadcastTask(id, drop, BroadcastState.Pending, acks, plane.Time.GetUtcNow()), default);
        var request = new CreateBroadcastRequest(drop.Kind, drop.VChannels, drop.Payload, drop.ResourceKeys, id);
        Assert.Equal(202, (await plane.CallAsync<BroadcastCreate>((f, r) => f.RunAsync(r, plane.Engine, default), request)).Status);
    }

    private static async Task AckAsync(ControlPlane plane, long id, string vchannel, long tick)
    {
        var answer = await plane.CallAsync<BroadcastAckReceive>(
            (f, r) => f.RunAsync(r, plane.Engine, default), new BroadcastAckRequest(vchannel, new BroadcastAck(tick, tick, tick), Scenes.Drop, Source), ("id", $"{id}"));
        Assert.Equal(200, answer.Status);
    }
}
