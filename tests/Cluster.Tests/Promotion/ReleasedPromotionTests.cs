using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Log.Broadcasts;
using Baton.Cluster.Tests.Pairs.Configuration;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Promotion;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Failover;
using Baton.Functions.Log.Broadcasts;
using Baton.Functions.Pairs;

namespace Baton.Cluster.Tests.Promotion;

/// <summary>Promotions that the first release had in flight: their rows are there, their orchestrations are not.</summary>
public sealed class ReleasedPromotionTests
{
    private static readonly ReplicateConfiguration Wanted = new([TwoChannels.A]);

    /// <summary>What the first release had done when it was stopped.</summary>
    private enum Left
    {
        /// <summary>It has only stored the operation.</summary>
        Asked,

        /// <summary>It has fenced in, and appended to one channel of two.</summary>
        Appending,

        /// <summary>The configuration is in force, and the supplement is planned.</summary>
        Planned,

        /// <summary>It has reported, and released the lock.</summary>
        Reported,
    }

    [Fact]
    public Task A_promotion_that_the_first_release_left_goes_on_from_its_rows_and_shows_no_token() => TwoChannels.StandaloneAsync(async a =>
    {
        var cluster = a.Client.Cluster;
        foreach (var left in Enum.GetValues<Left>())
        {
            cluster.Log.Write("test", $"left as {left}");
            var half = 10 + (int)left;
            await a.ApplyAsync(new(TwoChannels.FromB));
            await a.AddIncompleteAsync(half, RegionBroadcasts.Drop, RegionBroadcasts.Control);
            var id = PromotionOperationId.For(Wanted, (await a.StoredAsync()).Meta);
            await LeaveAsync(a, id, left, half);

            await cluster.AdvanceAsync(OperationSweep.StartGrace);
            await a.SweepOperationsAsync();

            await Promoted.AssertAsync(a, id);
            Assert.Equal(TwoChannels.A.Token, Assert.Single((await a.ConfigurationAsync()).Clusters!)!.Token);
            Assert.Equal(2, (await Promoted.ReportAsync(a, id)).Channels);
            Assert.Contains(a.Engine.Shown, text => text.Contains(id, StringComparison.Ordinal));
            Assert.DoesNotContain(a.Engine.Shown, text => text.Contains(TwoChannels.A.Token!, StringComparison.Ordinal));
        }
    });

    // In the order in which it wrote.
    private static async Task LeaveAsync(Region region, string id, Left left, long half)
    {
        var (plane, operations) = (region.ControlPlane, region.ControlPlane.Service<OperationStore>());
        var (broadcasts, channels) = (plane.Service<BroadcastStore>(), plane.Service<ChannelControl>());
        var (state, requestedAt) = (await region.StateAsync(), region.Client.Cluster.Clock.Now);
        var input = new { operationId = id, configuration = Wanted, requestedAt, supplemented = 0 };
        await operations.RequestAsync(id, "ForcedPromotion", input, OperationStarter.UnlessSucceeded, default);
        if (left == Left.Asked)
        {
            return;
        }

        await operations.RecordStepAsync(id, 1, "FenceIn", null, default);
        await plane.Service<LockStore>().TryAcquireAsync(id, ResourceLocks.ExclusiveCluster, default, first: true);
        var (broadcastId, message) = (await broadcasts.AllocateIdAsync(default), ConfigurationMessage.Forced(state, Wanted));
        await operations.KeepNoteAsync(id, "fence", new { broadcastId, message }, default);
        await broadcasts.AddAsync(BroadcastRules.Create(broadcastId, message, requestedAt), default);
        await operations.RecordStepAsync(id, 2, "Append", "0 of 2 channels", default);
        var acks = new List<(string VChannel, BroadcastAck Ack)>();
        foreach (var vchannel in left == Left.Appending ? message.VChannels.Take(1) : message.VChannels)
        {
            var appended = await channels.AppendAsync(broadcastId, vchannel, message, new KnownState(state), default);
            acks.Add((vchannel, appended.Ack));
        }

        if (left == Left.Appending)
        {
            return;
        }

        await operations.RecordStepAsync(id, 3, "Persist", null, default);
        await broadcasts.UpdateAsync(
            broadcastId,
            task => acks.Aggregate(task, (t, a) => BroadcastRules.Ack(t, t.BroadcastId, a.VChannel, a.Ack, t.Message, requestedAt)),
            default);
        var store = plane.Service<ReplicateConfigurationStore>();
        var row = await store.ReadAsync(default);
        var meta = new ReplicateConfigurationMeta(Wanted, row.Meta.Version, ForceUpdated: true, requestedAt);
        var forced = new Core.Pairs.Roles.PairEvent.Forced(null, broadcastId, Mode: null, WonBy: null, SkippedWitness: false);
        await store.PutInForceAsync(row, row with { ChangeId = id, Meta = meta, OwnBroadcastId = broadcastId }, forced, default);
        await operations.RecordStepAsync(id, 4, "Supplement", null, default);
        var step = new { broadcastId = half, kind = "drop", vChannels = 2, markIgnored = false };
        await operations.KeepNoteAsync(id, "supplement", new { steps = new[] { step }, leftIncomplete = Array.Empty<object>() }, default);
        if (left == Left.Planned)
        {
            return;
        }

        await broadcasts.UpdateAsync(half, task => BroadcastRules.Tombstone(task, requestedAt), default);
        await operations.RecordStepAsync(id, 5, "Report", null, default);
        var report = new PromotionReport(2, 0, 1, [], [], null, 5, await operations.ReadStepsAsync(id, default));
        await operations.KeepResultAsync(id, new UpdateResult(UpdateOutcome.Applied, report), default);
        await plane.Service<LockStore>().ReleaseAsync(id, default);
    }
}
