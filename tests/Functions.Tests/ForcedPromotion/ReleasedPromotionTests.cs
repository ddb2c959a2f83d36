using Baton.Core.Api;
using Baton.Core.Broadcasts;
using Baton.Core.ForcedPromotion;
using Baton.Core.Operations;
using Baton.Core.Replication;
using Baton.Functions.Broadcasts;
using Baton.Functions.Operations;
using Baton.Functions.ReplicateConfiguration;
using Baton.Functions.Tests.Doubles;
using Baton.Testing;
using Configuration = Baton.Core.Replication.ReplicateConfiguration;

namespace Baton.Functions.Tests.ForcedPromotion;

/// <summary>Promotions that the first release had under way: its rows are there, its orchestrations are not.</summary>
public sealed class ReleasedPromotionTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    private const string Token = "replication-secret-of-b";
    private static readonly Configuration Wanted = new([Clusters.B with { Token = Token }]);

    /// <summary>What the first release had done when it was ended.</summary>
    public enum Left
    {
        /// <summary>Nothing but to take the operation.</summary>
        Asked,

        /// <summary>Fenced in, and one channel of two appended.</summary>
        Appending,

        /// <summary>The configuration in force, and the supplement planned.</summary>
        Planned,

        /// <summary>Reported, and the lock let go.</summary>
        Reported,
    }

    [Theory]
    [InlineData(Left.Asked)]
    [InlineData(Left.Appending)]
    [InlineData(Left.Planned)]
    [InlineData(Left.Reported)]
    public async Task A_promotion_that_the_first_release_left_goes_on_from_its_rows_and_shows_no_token(Left left)
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.WithTwoNodesAsync();
        await plane.PutInForceAsync(new Configuration([Clusters.A, .. Wanted.Clusters!], Clusters.AToB.Topology));
        await plane.AddIncompleteAsync(10, acked: ["ch1_vcontrol"]);
        var before = await plane.MetaAsync();
        var id = PromotionOperationId.For(Wanted, before);
        await LeaveAsync(plane, id, left);

        plane.Time.Advance(OperationSweep.StartGrace);
        await plane.SweepAsync();

        Assert.Equal(OperationStatus.Succeeded, (await ForcedPromotionTests.FinishedAsync(plane, id)).Status);
        var after = await plane.MetaAsync();
        Assert.Equal((before.Version + 1, true), (after.Version, after.ForceUpdated));
        Assert.Equal(Token, after.Configuration!.Clusters!.Single()!.Token);
        var forced = plane.Logs.Appended.Where(a => a.Message.AlterReplicateConfig is not null).Select(a => a.VChannel);
        Assert.Equal(["ch1_vcontrol", "ch2"], forced.Order(StringComparer.Ordinal), StringComparer.Ordinal);
        Assert.Empty(await plane.LocksAsync());
        Assert.Empty(await plane.Broadcasts.ListIncompleteAsync(default));
        Assert.Equal(2, (await plane.Operations.ReadResultAsync<UpdateResult>(id, default))!.Promotion!.Channels);
        Assert.NotEmpty(plane.Engine.Shown);
        Assert.DoesNotContain(plane.Engine.Shown, s => s.Contains(Token, StringComparison.Ordinal));
    }

    // In the order in which it wrote.
    private static async Task LeaveAsync(ControlPlane plane, string id, Left left)
    {
        var requestedAt = DateTimeOffset.UtcNow;
        var input = new { operationId = id, configuration = Wanted, requestedAt, supplemented = 0 };
        await plane.Operations.RequestAsync(id, "ForcedPromotion", input, OperationStarter.UnlessSucceeded, default);
        if (left == Left.Asked)
        {
            return;
        }

        await plane.Operations.RecordStepAsync(id, 1, "FenceIn", null, default);
        await plane.Get<LockStore>().TryAcquireAsync(id, ResourceLocks.ExclusiveCluster, default, first: true);
        var message = ConfigurationMessage.Forced(await plane.StateAsync(), Wanted);
        var fenced = new { broadcastId = await plane.Broadcasts.AllocateIdAsync(default), message };
        await plane.Operations.KeepNoteAsync(id, "fence", fenced, default);
        await plane.Broadcasts.AddAsync(BroadcastRules.Create(fenced.broadcastId, message, requestedAt), default);
        await plane.Operations.RecordStepAsync(id, 2, "Append", "0 of 2 channels", default);
        var acks = new List<(string VChannel, BroadcastAck Ack)>();
        foreach (var vchannel in left == Left.Appending ? message.VChannels.Take(1) : message.VChannels)
        {
            var request = new ControlRequest(fenced.broadcastId, vchannel, message);
            acks.Add((vchannel, plane.Logs.Append(VChannels.ChannelOf(vchannel), request).Ack));
        }

        if (left == Left.Appending)
        {
            return;
        }

        await plane.Operations.RecordStepAsync(id, 3, "Persist", null, default);
        await plane.Broadcasts.UpdateAsync(
            fenced.broadcastId,
            task => acks.Aggregate(task, (t, a) => BroadcastRules.Ack(t, t.BroadcastId, a.VChannel, a.Ack, t.Message, requestedAt)),
            default);
        await plane.Configurations.ApplyAsync(
            id,
            c => c with
            {
                Meta = new ReplicateConfigurationMeta(Wanted, c.Meta.Version, ForceUpdated: true, requestedAt),
                OwnBroadcastId = fenced.broadcastId,
            },
            default);
        await plane.Operations.RecordStepAsync(id, 4, "Supplement", null, default);
        var step = new { broadcastId = 10, kind = "drop", vChannels = 2, markIgnored = false };
        var plan = new { steps = new[] { step }, leftIncomplete = Array.Empty<object>() };
        await plane.Operations.KeepNoteAsync(id, "supplement", plan, default);
        if (left == Left.Planned)
        {
            return;
        }

        await plane.Broadcasts.UpdateAsync(10, t => BroadcastRules.Tombstone(t, requestedAt), default);
        await plane.Operations.RecordStepAsync(id, 5, "Report", null, default);
        var report = new PromotionReport(2, 0, 1, [], [], null, 5, await plane.Operations.ReadStepsAsync(id, default));
        await plane.Operations.KeepResultAsync(id, new UpdateResult(UpdateOutcome.Applied, report), default);
        await plane.Get<LockStore>().ReleaseAsync(id, default);
    }
}
